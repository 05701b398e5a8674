package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** What a disk or a crash has changed is not taken for true. */
class DamagedStateTest {

    private static final KnownManagers WRITTEN = new KnownManagers(
            "m1",
            new ClusterFacts("c", true, 4790, null, 0),
            List.of(
                    new Manager("m1", "host1", Swarms.endpoint(1), "", false),
                    new Manager("m2", "host2", Swarms.endpoint(2), "", false)));

    private final MemoryFiles folder = new MemoryFiles();

    private static byte[] damaged(byte[] whole, Random random) {
        byte[] content = whole.clone();
        int at = random.nextInt(content.length);
        int length = 1 + random.nextInt(content.length - at);
        switch (random.nextInt(5)) {
            case 0 -> content[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> content[at] = (byte) (' ' + random.nextInt(95));
            case 2 -> Arrays.fill(content, at, at + length, (byte) 0);
            case 3 -> System.arraycopy(whole, 0, content, at, Math.min(length, whole.length - at));
            default -> content = Arrays.copyOf(content, at);
        }
        return content;
    }

    @Test
    void aDamagedListOfManagersIsNeverTakenForTrue() throws IOException {
        folder.save(KnownManagers.FILE, WRITTEN.content(Instant.EPOCH));
        byte[] whole = folder.read(KnownManagers.FILE);
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 5000; i++) {
            folder.replace(KnownManagers.FILE, damaged(whole, random));
            try {
                assertThat(KnownManagers.read(folder, KnownManagers.FILE)).isEqualTo(WRITTEN);
            } catch (IOException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(4500);
        byte[] changed = new String(whole, StandardCharsets.UTF_8)
                .replace("host2", "host3")
                .getBytes(StandardCharsets.UTF_8);
        folder.replace(KnownManagers.FILE, changed);
        assertThatIOException()
                .isThrownBy(() -> KnownManagers.read(folder, KnownManagers.FILE))
                .withMessage("known-managers.json is damaged: the checksum is wrong");
    }
}

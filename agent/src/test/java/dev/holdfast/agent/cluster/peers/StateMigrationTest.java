package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.StateFormat;
import dev.holdfast.swarm.host.StateMigrationCodec;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.sense.SavedJoinTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the state directories that earlier releases have written on a manager in the lab's {@code UpgradeTest}. Only
 * Docker's data root was changed in them, and the reserve was left out. Never regenerate them.
 */
class StateMigrationTest {
    @TempDir
    private Path path;

    private StateDirectory copy(String release) throws IOException {
        for (Map.Entry<String, String> file :
                readAll(Path.of("src/test/resources/state", release)).entrySet()) {
            Files.writeString(path.resolve(file.getKey()), file.getValue());
        }
        return StateDirectory.in(path);
    }

    private static Map<String, String> readAll(Path directory) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                contents.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        return contents;
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.0.0-rc.1", "0.9.0"})
    void opensEverything(String release) throws IOException {
        StateDirectory directory = copy(release);

        StateMigrationCodec.run(directory);

        assertThat(StateFormat.of(directory)).isEqualTo(StateFormat.CURRENT);
        MembersFile.Content members = new MembersFile(() -> directory).load();
        assertThat(members.list().members()).hasSize(3);
        assertThat(members.trusted().settings())
                .map(ClusterSetting::key)
                .containsExactly(SettingKey.POLICY, SettingKey.WITNESSES);
        assertThat(SavedJoinTokens.load(directory)).isPresent();
        assertThat(members.list().settings())
                .map(ClusterSetting::value)
                .containsExactly("manual", "gateway,tcp:10.77.0.1:8000", "http://10.77.0.1:8000/");
        PersistentState memory = directory
                .load(Reconciler.PERSISTENT_STATE_FILE, PersistentState.class)
                .orElseThrow();
        assertThat(memory.knownManagers().managers()).hasSize(3);
        assertThat(memory.taskMap()
                        .dataNodesOf(memory.taskMap().findService("db").orElseThrow())
                        .current())
                .containsExactly("m3");
        assertThat(countOperations(directory))
                .isPositive()
                .isEqualTo(Files.readAllLines(path.resolve(Journal.FILE)).stream()
                        .filter(line -> line.contains("\"result\":\"success\""))
                        .count());

        Map<String, String> migrated = readAll(path);
        StateMigrationCodec.run(directory);
        assertThat(readAll(path)).isEqualTo(migrated);
    }

    private static long countOperations(StateDirectory directory) {
        return new Journal(directory, HealClock.system(), _ -> {})
                .load().entries().stream().filter(entry -> entry.wasExecuted()).count();
    }

    @Test
    void doesNotCountACanceledOperationAsExecuted() throws IOException {
        StateDirectory directory = copy("1.0.0-rc.1");
        Path journal = path.resolve(Journal.FILE);
        Files.writeString(journal, Files.readString(journal).replace("\"success\"", "\"cancelled\""));

        StateMigrationCodec.run(directory);

        assertThat(countOperations(directory)).isZero();
    }

    @Test
    void leavesANewerFormatUnchanged() throws IOException {
        StateDirectory directory = copy("1.0.0-rc.1");
        Files.writeString(path.resolve(StateFormat.FILE), (StateFormat.CURRENT + 1) + "\n");
        Map<String, String> before = readAll(path);

        StateMigrationCodec.run(directory);
        new Journal(directory, HealClock.system(), _ -> {}).checkStorage();

        assertThat(directory.trySave(Reconciler.PERSISTENT_STATE_FILE, PersistentState.INITIAL))
                .isFalse();
        assertThat(readAll(path)).isEqualTo(before);
    }
}

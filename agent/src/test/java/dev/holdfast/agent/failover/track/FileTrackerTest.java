package dev.holdfast.agent.failover.track;

import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static dev.holdfast.agent.failover.track.TrackerFixtures.priority;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.config.TrackerConfig.FileConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the number in a tracked file changes an instance's base priority of 100, as keepalived.conf(5)
 * specifies.
 */
class FileTrackerTest {
    @TempDir
    private Path tempDir;

    private final Map<String, EffectivePriority> priorities = new ConcurrentHashMap<>();
    private final Trackers trackers = TrackerFixtures.trackersPublishingTo(priorities);

    @AfterEach
    void stopTrackers() {
        trackers.close();
    }

    @ParameterizedTest
    @CsvSource({
        // Columns: file content, weight, reverse, expected priority, expected fault.
        "20, 1, false, 120, false",
        "-20, 1, false, 80, false",
        "10, 2, false, 120, false",
        "10, -2, false, 80, false",
        "10, 2, true, 80, false",
        "0, 1, false, 100, false",
        "'  7 seven', 1, false, 107, false",
        // The priority is clamped to 1..254.
        "253, 1, false, 254, false",
        "9999999999999999999999, 1, false, 254, false",
        "-253, 1, false, 1, false",
        // A product of -254 or less is a fault.
        "-254, 1, false, 100, true",
        "1, -254, false, 100, true",
        "1, 254, true, 100, true",
        "-99999999999, 1, false, 100, true",
        // With weight 0, every value except 0 is a fault. Reverse inverts that.
        "0, 0, false, 100, false",
        "1, 0, false, 100, true",
        "-1, 0, false, 100, true",
        "0, 0, true, 100, true",
        "1, 0, true, 100, false"
    })
    void addsValueTimesWeightToPriority(String text, int weight, boolean reverse, int priority, boolean fault)
            throws IOException {
        Path file = Files.writeString(tempDir.resolve("number"), text);
        track(config(file, Optional.empty(), /* overwrite= */ false), weight, reverse);
        await().until(() -> status().state() == RiseFall.State.UP);
        awaitPriority(new EffectivePriority(priority, fault ? List.of("file f") : List.of()));
    }

    @ParameterizedTest
    @CsvSource({"/dev/null, not a regular file", "/proc/version, not contain a number", "number, symbolic links"})
    void keepsValueAndReportsReasonWhenFileIsUnreadable(Path target, String reason) throws IOException {
        Path file = Files.writeString(tempDir.resolve("number"), "5");
        trackWithWeightOne(file);
        awaitPriority(priority(105));
        // Replace the file with a link to the target. A link to "number" points to itself.
        Files.move(Files.createSymbolicLink(tempDir.resolve("new"), target), file, StandardCopyOption.ATOMIC_MOVE);
        await().until(() -> detail().contains(reason));
        assertThat(status().value()).isEqualTo(5);
        assertThat(status().state()).isEqualTo(RiseFall.State.UP);
        Files.move(Files.writeString(tempDir.resolve("new"), "5"), file, StandardCopyOption.ATOMIC_MOVE);
        await().until(() -> detail().equals("value 5"));
    }

    @Test
    void followsChangesAndTreatsMissingFileAsZero() throws IOException {
        Path file = tempDir.resolve("later").resolve("number");
        trackWithWeightOne(file);
        await().until(() -> status().state() == RiseFall.State.UP);
        assertThat(detail()).isEqualTo("no such file, value 0");
        Files.createDirectory(file.getParent());
        Files.writeString(file, "5\n");
        awaitPriority(priority(105));
        Files.move(Files.writeString(tempDir.resolve("new"), "-5\n"), file, StandardCopyOption.ATOMIC_MOVE);
        awaitPriority(priority(95));
        assertThat(status())
                .isEqualTo(new TrackerStatus("f", TrackerKind.FILE, RiseFall.State.UP, -5, Optional.of("value -5")));
        Files.delete(file);
        awaitPriority(priority(100));
    }

    @ParameterizedTest
    @CsvSource({"''", "seven", "7seven", "0x7", "-"})
    void keepsValueWhenContentIsNotNumeric(String text) throws IOException {
        Path file = Files.writeString(tempDir.resolve("number"), "5");
        trackWithWeightOne(file);
        awaitPriority(priority(105));
        Files.writeString(file, text);
        await().during(Duration.ofMillis(200)).until(() -> priority(105).equals(priorities.get("VI_1")));
    }

    /** Opening the FIFO would block the tracker forever, so it would never notice the deletion. */
    @Test
    void doesNotBlockOnFifo() throws Exception {
        Path fifo = tempDir.resolve("fifo");
        assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor())
                .isZero();
        track(
                config(fifo, /* initValue= */ Optional.of(7), /* overwrite= */ true),
                /* weight= */ 1,
                /* reverse= */ false);
        Files.delete(fifo);
        await().until(() -> status().state() == RiseFall.State.UP);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # existing content (blank: no file), overwrite, expected content
             , false, 7
             , true,  7
            3, false, 3
            3, true,  7
            """)
    void writesInitialValueOnlyIfMissingOrOverwriteIsSet(String existingContent, boolean overwrite, int expected)
            throws IOException {
        Path file = tempDir.resolve("number");
        if (existingContent != null) {
            Files.writeString(file, existingContent);
        }
        track(config(file, /* initValue= */ Optional.of(7), overwrite), /* weight= */ 1, /* reverse= */ false);
        awaitPriority(priority(100 + expected));
        assertThat(readOrEmpty(file).strip()).isEqualTo(Integer.toString(expected));
    }

    @Test
    void keepsValueAndFileAcrossReload() throws IOException {
        Path file = tempDir.resolve("number");
        track(
                config(file, /* initValue= */ Optional.of(7), /* overwrite= */ true),
                /* weight= */ 1,
                /* reverse= */ false);
        awaitPriority(priority(107));
        Files.writeString(file, "8");
        awaitPriority(priority(108));
        priorities.clear();
        // A changed interval replaces the tracker. The new tracker must not write the initial value again.
        FileConfig slower = new FileConfig(
                "f",
                file,
                Duration.ofMillis(30),
                /* initValue= */ Optional.of(7),
                /* overwrite= */ true,
                /* weight= */ 1,
                /* reverse= */ false);
        track(slower, /* weight= */ 2, /* reverse= */ false);
        assertThat(priorities).containsEntry("VI_1", priority(100 + 2 * 8));
        Files.writeString(file, "9");
        awaitPriority(priority(100 + 2 * 9));
    }

    private static FileConfig config(Path file, Optional<Integer> initValue, boolean overwrite) {
        return new FileConfig(
                "f", file, Duration.ofMillis(10), initValue, overwrite, /* weight= */ 1, /* reverse= */ false);
    }

    private void trackWithWeightOne(Path file) {
        track(config(file, Optional.empty(), /* overwrite= */ false), /* weight= */ 1, /* reverse= */ false);
    }

    private void track(FileConfig file, int weight, boolean reverse) {
        trackers.apply(TrackerFixtures.instanceTracking(file, weight, reverse));
    }

    private String detail() {
        return status().detail().orElse("");
    }

    private TrackerStatus status() {
        return trackers.effectsOn("VI_1").getFirst().tracker();
    }

    private void awaitPriority(EffectivePriority expected) {
        await().until(() -> expected.equals(priorities.get("VI_1")));
    }
}

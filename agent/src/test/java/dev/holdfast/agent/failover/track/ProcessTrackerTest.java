package dev.holdfast.agent.failover.track;

import static dev.holdfast.agent.failover.track.TrackerFixtures.faultFrom;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.config.TrackerConfig.ProcessConfig;
import dev.holdfast.config.TrackerConfig.ProcessConfig.ParamMatch;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests process trackers against real processes. Each test runs copies of {@code sleep} under a unique name. */
class ProcessTrackerTest {
    @TempDir
    private Path tempDir;

    private final Map<String, EffectivePriority> priorities = new ConcurrentHashMap<>();
    private final Trackers trackers = TrackerFixtures.trackersPublishingTo(priorities);
    private final List<Process> started = new ArrayList<>();
    private String name = "";
    private Path program = Path.of("/");

    @BeforeEach
    void copySleepUnderUniqueName() throws IOException {
        // The name exceeds the kernel's limit of 15 bytes, and differs from the names in concurrent test runs.
        name = "hf" + Long.toString(System.nanoTime() % 1_000_000_000_000L, 36) + "-long-name";
        program = Files.copy(Path.of("/bin/sleep").toRealPath(), tempDir.resolve(name));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterEach
    void stopTrackersAndProcesses() throws InterruptedException {
        trackers.close();
        for (Process process : started) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void faultsWhileProcessIsMissing() throws Exception {
        Process process = startProcess("600");
        track(byName(name));
        awaitState(RiseFall.State.UP);
        assertThat(detail()).isEqualTo("1 running");
        process.destroyForcibly();
        await().until(() -> faultFrom("process p").equals(priorities.get("VI_1")));
        assertThat(detail()).isEqualTo("0 running, expected: 1 or more");
        startProcess("600");
        awaitState(RiseFall.State.UP);
    }

    @Test
    void doesNotCountZombies() throws Exception {
        // The shell replaces itself with sleep, which never reaps the child.
        Process parent = new ProcessBuilder("/bin/sh", "-c", program + " 0.2 & exec sleep 600").start();
        started.add(parent);
        track(byName(name));
        await().until(() -> parent.children()
                .anyMatch(child -> read(Path.of("/proc", Long.toString(child.pid()), "stat"))
                        .contains(") Z ")));
        awaitState(RiseFall.State.DOWN);
    }

    @ParameterizedTest
    @CsvSource({
        // minimum count, maximum count (blank: none), running processes, expected state
        "1, , 1, UP",
        "2, , 1, DOWN",
        "2, , 2, UP",
        "1, 1, 2, DOWN",
        "0, 0, 1, DOWN",
        "0, 0, 0, UP",
        "0, 2, 2, UP"
    })
    void requiresProcessCountWithinQuorumRange(int quorum, Integer max, int running, RiseFall.State expected)
            throws IOException {
        for (int i = 0; i < running; i++) {
            startProcess("600");
        }
        track(config(List.of(name), /* fullCommand= */ false, ParamMatch.ANY, quorum, Optional.ofNullable(max)));
        awaitState(expected);
        assertThat(detail()).startsWith(running + " running");
    }

    @ParameterizedTest
    @CsvSource({
        // Columns: mode, configured arguments, expected state. The real arguments are "600 600".
        "ANY, 600, UP",
        "ANY, 1, UP",
        "EXACT, 600 600, UP",
        "EXACT, 600, DOWN",
        "EXACT, '', DOWN",
        // The real arguments must start with the configured ones.
        "PARTIAL, 600, UP",
        "PARTIAL, 60, DOWN",
        "PARTIAL, 600 600 600, DOWN",
        // Like PARTIAL, but the last configured argument may be abbreviated.
        "INITIAL, 60, UP",
        "INITIAL, 600 6, UP",
        "INITIAL, 60 600, DOWN"
    })
    void matchesArgumentsAccordingToMode(ParamMatch match, String params, RiseFall.State expected) throws IOException {
        startProcess("600", "600");
        List<String> words = new ArrayList<>(List.of(name));
        if (!params.isEmpty()) {
            words.addAll(List.of(params.split(" ")));
        }
        track(config(words, /* fullCommand= */ false, match, /* quorum= */ 1, Optional.empty()));
        awaitState(expected);
    }

    @Test
    void matchesFullCommandAgainstProgramPath() throws IOException {
        startProcess("600");
        track(byFullCommand(program.toString()));
        awaitState(RiseFall.State.UP);
        track(byFullCommand(name));
        awaitState(RiseFall.State.DOWN);
    }

    @Test
    void toleratesRestartWithinTerminateDelay() throws Exception {
        Process process = startProcess("600");
        Duration terminateDelay = Duration.ofSeconds(20);
        track(config(
                List.of(name),
                /* fullCommand= */ false,
                ParamMatch.ANY,
                /* quorum= */ 1,
                Optional.empty(),
                terminateDelay));
        awaitState(RiseFall.State.UP);
        process.destroyForcibly().waitFor();
        await().until(() -> detail().startsWith("0 running"));
        assertThat(status().state()).isEqualTo(RiseFall.State.UP);
        startProcess("600");
        await().until(() -> detail().startsWith("1 running"));
        assertThat(status().state()).isEqualTo(RiseFall.State.UP);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }

    private Process startProcess(String... seconds) throws IOException {
        List<String> line = new ArrayList<>(List.of(program.toString()));
        line.addAll(List.of(seconds));
        Process process = new ProcessBuilder(line).start();
        started.add(process);
        return process;
    }

    private static ProcessConfig byName(String name) {
        return config(List.of(name), /* fullCommand= */ false, ParamMatch.ANY, /* quorum= */ 1, Optional.empty());
    }

    private static ProcessConfig byFullCommand(String path) {
        return config(List.of(path), /* fullCommand= */ true, ParamMatch.ANY, /* quorum= */ 1, Optional.empty());
    }

    private static ProcessConfig config(
            List<String> process, boolean fullCommand, ParamMatch match, int quorum, Optional<Integer> max) {
        return config(process, fullCommand, match, quorum, max, Duration.ZERO);
    }

    private static ProcessConfig config(
            List<String> process,
            boolean fullCommand,
            ParamMatch match,
            int quorum,
            Optional<Integer> max,
            Duration terminateDelay) {
        return new ProcessConfig(
                "p",
                process,
                fullCommand,
                match,
                quorum,
                max,
                /* interval= */ Duration.ofMillis(20),
                /* forkDelay= */ Duration.ZERO,
                terminateDelay,
                /* weight= */ 0,
                /* reverse= */ false);
    }

    private void track(ProcessConfig process) {
        trackers.apply(TrackerFixtures.instanceTracking(process));
    }

    private String detail() {
        return status().detail().orElse("");
    }

    private TrackerStatus status() {
        return trackers.effectsOn("VI_1").getFirst().tracker();
    }

    private void awaitState(RiseFall.State state) {
        await().until(() -> status().state() == state);
    }
}

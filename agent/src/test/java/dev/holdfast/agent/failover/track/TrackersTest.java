package dev.holdfast.agent.failover.track;

import static dev.holdfast.agent.Fixtures.instance;
import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static dev.holdfast.agent.Fixtures.script;
import static dev.holdfast.agent.Fixtures.shellCommand;
import static dev.holdfast.agent.Fixtures.spec;
import static dev.holdfast.agent.failover.track.TrackerFixtures.faultFrom;
import static dev.holdfast.agent.failover.track.TrackerFixtures.priority;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.agent.ConfigFixtures;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.script.Command;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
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
 * Tests script and interface trackers, and their effect on instance "VI_1" with base priority 100. The scripts
 * really run; many succeed only while a marker file exists.
 *
 * <p>A tracker made by {@code script(...)} runs every 20 ms, and changes state after a
 * single result.
 */
class TrackersTest {
    private static final InstanceSpec VI_1 = spec("VI_1", /* virtualRouterId= */ 51, /* priority= */ 100);
    private static final InstanceSpec VI_2 = spec("VI_2", /* virtualRouterId= */ 52, /* priority= */ 100);

    @TempDir
    private Path tempDir;

    private final Map<String, EffectivePriority> priorities = new ConcurrentHashMap<>();
    private final Trackers trackers = TrackerFixtures.trackersPublishingTo(priorities);

    @AfterEach
    void stopTrackers() {
        trackers.close();
    }

    @Test
    void faultsWhileUnweightedScriptFails() throws Exception {
        Path healthyMarker = tempDir.resolve("healthy");
        Files.createFile(healthyMarker);
        trackers.apply(config(fileCheck("apiserver", healthyMarker), unweighted("apiserver")));
        awaitState("apiserver", RiseFall.State.UP);
        Files.delete(healthyMarker);
        awaitPriority(faultFrom("script apiserver"));
        Files.createFile(healthyMarker);
        awaitPriority(priority(100));
    }

    /** The NUL character makes the probe throw. That must not kill the tracker's thread and leave a stale result. */
    @Test
    void faultsWhenProbeThrows() {
        trackers.apply(config(script("s", "/bin/true", "/\0"), unweighted("s")));
        awaitPriority(faultFrom("script s"));
    }

    @Test
    void lowersPriorityByWeightWhileScriptFails() throws Exception {
        Path healthyMarker = tempDir.resolve("healthy");
        trackers.apply(config(fileCheck("s", healthyMarker), weighted("s", -30)));
        awaitPriority(priority(70));
        Files.createFile(healthyMarker);
        awaitPriority(priority(100));
    }

    @Test
    void doesNotPreemptBeforeFirstResult() {
        ScriptConfig endless = endlessScript("endless").build();
        trackers.apply(config(endless, unweighted("endless")));
        EffectivePriority withoutPreemption = new EffectivePriority(100, List.of(), /* inDoubt= */ true);
        awaitPriority(withoutPreemption);
        assertThat(statuses("VI_1"))
                .containsExactly(new TrackerStatus(
                        "endless",
                        TrackerKind.SCRIPT,
                        RiseFall.State.UNKNOWN,
                        /* forbidsPreemption= */ false,
                        Optional.empty()));
    }

    @Test
    void ignoresTrackerAddedByReloadUntilFirstResult() {
        trackers.apply(ConfigFixtures.vrrp(List.of(trackingInterfaces(VI_1, List.of())), List.of()));
        awaitPriority(priority(100));
        trackers.apply(config(script("slow", "/bin/sleep", "600"), unweighted("slow")));
        assertThat(priorities).containsEntry("VI_1", priority(100));
    }

    @Test
    void killsHungScriptBeforeRunningItAgain() {
        Path starts = tempDir.resolve("starts");
        trackers.apply(config(hangingScript("hung", "echo $$ >>" + starts + "; sleep 600"), unweighted("hung")));
        awaitPriority(faultFrom("script hung"));
        assertThat(firstTrackerDetail("VI_1")).isEqualTo("killed after 300 ms");
        // Each run logs its process ID. Once the third run has begun, the first two must be gone.
        await().until(() -> readOrEmpty(starts).lines().count() >= 3);
        List<String> pids = readOrEmpty(starts).lines().toList();
        pids.subList(0, 2).forEach(pid -> assertThat(Path.of("/proc", pid)).doesNotExist());
    }

    @Test
    void requiresConsecutiveFailuresToGoDown() throws Exception {
        Path runs = tempDir.resolve("runs");
        Path healthyMarker = Files.createFile(tempDir.resolve("healthy"));
        Command logResult = shellCommand(
                "if [ -e $1 ]; then echo up >>$2; else echo down >>$2; exit 1; fi",
                healthyMarker.toString(),
                runs.toString());
        ScriptConfig counting = new ScriptBuilder("s", logResult).fall(4).build();
        trackers.apply(config(counting, unweighted("s")));
        awaitState("s", RiseFall.State.UP);
        Files.delete(healthyMarker);
        awaitPriority(faultFrom("script s"));
        assertThat(readOrEmpty(runs).lines().filter("down"::equals).count()).isGreaterThanOrEqualTo(4);
    }

    @Test
    void reportsFailureThresholdWhileStillUp() throws Exception {
        Path healthyMarker = Files.createFile(tempDir.resolve("healthy"));
        ScriptConfig tolerant = new ScriptBuilder("s", shellCommand("test -e $1", healthyMarker.toString()))
                .fall(10_000)
                .build();
        trackers.apply(config(tolerant, unweighted("s")));
        awaitState("s", RiseFall.State.UP);
        Files.delete(healthyMarker);
        await().until(() -> firstTrackerDetail("VI_1").endsWith("; DOWN after 10000 consecutive failures"));
    }

    @Test
    void failsScriptOfUnknownUser() {
        ScriptConfig ofUnknownUser = new ScriptBuilder("s", shellCommand("exit 0"))
                .user("nobody-of-that-name")
                .build();
        trackers.apply(config(ofUnknownUser, unweighted("s")));
        awaitState("s", RiseFall.State.DOWN);
        assertThat(firstTrackerDetail("VI_1")).contains("its user does not exist on this host");
    }

    @Test
    void failsWorldWritableScriptAsRoot() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "the permission check applies only to root");
        Path program = Files.writeString(tempDir.resolve("check.sh"), "#!/bin/sh\nexit 0\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        trackers.apply(config(script("s", program.toString()), unweighted("s")));
        awaitState("s", RiseFall.State.UP);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxrwxrwx"));
        awaitPriority(faultFrom("script s"));
        assertThat(firstTrackerDetail("VI_1")).contains("any user can change " + program);
    }

    @Test
    void faultsWhileInterfaceIsMissingOrWithoutCarrier() {
        trackers.linkChanged("eth1", LinkState.UP);
        InstanceConfig missing = trackingInterfaces(VI_1, List.of(unweighted("nowhere0")));
        InstanceConfig present = trackingInterfaces(VI_2, List.of(unweighted("eth1")));
        trackers.apply(ConfigFixtures.vrrp(List.of(missing, present), List.of()));
        awaitPriority(faultFrom("interface nowhere0"));
        await().until(() -> trackers.effectsOn("VI_2").getFirst().tracker().state() == RiseFall.State.UP);
        await().until(() -> priority(100).equals(priorities.get("VI_2")));

        trackers.linkChanged("eth1", LinkState.NO_CARRIER);
        await().until(() -> faultFrom("interface eth1").equals(priorities.get("VI_2")));
        assertThat(firstTrackerDetail("VI_2")).isEqualTo("no carrier");
        trackers.linkChanged("nowhere0", LinkState.UP);
        awaitPriority(priority(100));
    }

    @Test
    void keepsUnchangedTrackerRunningAcrossReload() {
        Path starts = tempDir.resolve("starts");
        ScriptConfig once = new ScriptBuilder("s", shellCommand("echo run >>$1; exit 1", starts.toString()))
                .interval(Duration.ofHours(1))
                .build();
        trackers.apply(config(once, weighted("s", -10)));
        awaitPriority(priority(90));
        trackers.apply(config(once, weighted("s", -20)));
        assertThat(priorities).containsEntry("VI_1", priority(80));
        assertThat(readOrEmpty(starts)).isEqualTo("run\n");
    }

    @ParameterizedTest
    @CsvSource({"UP, UP", "DOWN, DOWN", "UNKNOWN, UNKNOWN"})
    void usesConfiguredInitialStateBeforeFirstResult(ScriptConfig.Init init, RiseFall.State expected) {
        ScriptConfig endless = endlessScript("s").initialState(init).build();
        trackers.apply(config(endless, unweighted("s")));
        assertThat(trackers.effectsOn("VI_1").getFirst().tracker().state()).isEqualTo(expected);
        assertThat(!priorities.get("VI_1").faults().isEmpty()).isEqualTo(expected == RiseFall.State.DOWN);
    }

    @Test
    void requiresConsecutiveSuccessesAfterStartingDown() {
        Path runs = tempDir.resolve("runs");
        ScriptConfig succeeding = new ScriptBuilder("s", shellCommand("echo run >>$1", runs.toString()))
                .rise(3)
                .initialState(ScriptConfig.Init.DOWN)
                .build();
        trackers.apply(config(succeeding, unweighted("s")));
        awaitPriority(priority(100));
        assertThat(readOrEmpty(runs).lines().count()).isGreaterThanOrEqualTo(3);
    }

    @Test
    void killsSuspendedScriptAndItsChildAtTimeout() {
        Path pids = tempDir.resolve("pids");
        trackers.apply(config(
                hangingScript(
                        "stopped", "sleep 600 & echo $! >>" + pids + "; echo $$ >>" + pids + "; kill -STOP $! $$"),
                unweighted("stopped")));
        awaitPriority(faultFrom("script stopped"));
        // Each run logs two process IDs. Once the third run has begun, the first two runs must have been killed.
        await().until(() -> readOrEmpty(pids).lines().count() >= 6);
        readOrEmpty(pids).lines().limit(4).forEach(pid -> await().until(() -> !Files.exists(Path.of("/proc", pid))));
    }

    @Test
    void carriesStateOverToChangedScript() throws Exception {
        Path healthyMarker = tempDir.resolve("healthy");
        trackers.apply(config(fileCheck("s", healthyMarker), weighted("s", -30)));
        awaitPriority(priority(70));
        priorities.clear();
        ScriptConfig endless = endlessScript("s").build();
        trackers.apply(config(endless, weighted("s", -30)));
        assertThat(trackers.effectivePriority("VI_1", 100)).isEqualTo(priority(70));
        // The unchanged priority is published again, because the reload may have recreated the instance.
        assertThat(priorities).containsEntry("VI_1", priority(70));
    }

    @Test
    void doesNotRunUnreferencedScript() {
        Path unusedRuns = tempDir.resolve("starts");
        Path trackedRuns = tempDir.resolve("other");
        trackers.apply(ConfigFixtures.vrrp(
                List.of(instance(VI_1, unweighted("tracked"))),
                List.of(
                        script("tracked", "/bin/sh", "-c", "echo run >>" + trackedRuns),
                        script("unused", "/bin/sh", "-c", "echo run >>" + unusedRuns))));
        await().until(() -> readOrEmpty(trackedRuns).lines().count() >= 3);
        assertThat(unusedRuns).doesNotExist();
    }

    private static VrrpConfig config(ScriptConfig script, TrackerReference tracked) {
        return ConfigFixtures.vrrp(List.of(instance(VI_1, tracked)), List.of(script));
    }

    private static InstanceConfig trackingInterfaces(InstanceSpec spec, List<TrackerReference> interfaces) {
        return new InstanceConfig(spec, ConfigFixtures.track(List.of(), interfaces), NotifyConfig.EMPTY);
    }

    private static ScriptConfig fileCheck(String name, Path file) {
        return script(name, "/usr/bin/test", "-e", file.toString());
    }

    private void awaitPriority(EffectivePriority expected) {
        await().until(() -> expected.equals(priorities.get("VI_1")));
    }

    private void awaitState(String name, RiseFall.State state) {
        await().until(() ->
                statuses("VI_1").stream().anyMatch(status -> status.name().equals(name) && status.state() == state));
    }

    private String firstTrackerDetail(String instance) {
        return statuses(instance).getFirst().detail().orElse("");
    }

    private List<TrackerStatus> statuses(String instance) {
        return trackers.effectsOn(instance).stream().map(TrackerEffect::tracker).toList();
    }

    /**
     * Unlike hooks, check scripts are screened for this command when the configuration is loaded, not when they
     * run.
     */
    @Test
    void runsCheckScriptThatMentionsForceNewCluster() {
        String check = "exit 1; docker swarm init --force-new-cluster";
        trackers.apply(config(script("s", "/bin/sh", "-c", check), unweighted("s")));
        awaitPriority(faultFrom("script s"));
        assertThat(firstTrackerDetail("VI_1")).isEqualTo("exit status 1");
    }

    /** Refers to a tracker without a weight, whose failure puts the instance into FAULT. */
    private static TrackerReference unweighted(String name) {
        return weighted(name, 0);
    }

    private static TrackerReference weighted(String name, int weight) {
        return new TrackerReference(name, weight, /* reverse= */ false);
    }

    /** Returns a script that is killed after 300 ms. */
    private static ScriptConfig hangingScript(String name, String shellScript) {
        return new ScriptBuilder(name, shellCommand(shellScript))
                .timeout(Duration.ofMillis(300))
                .build();
    }

    /** Starts building a script that yields no result during the test. */
    private static ScriptBuilder endlessScript(String name) {
        return new ScriptBuilder(name, shellCommand("sleep 600")).timeout(Duration.ofHours(1));
    }

    /** Builds a script tracker that by default runs often and changes state after a single result. */
    private static final class ScriptBuilder {
        private final String name;
        private final Command command;
        private Duration interval = Duration.ofMillis(20);
        private Duration timeout = Duration.ofSeconds(5);
        private int rise = 1;
        private int fall = 1;
        private ScriptConfig.Init initialState = ScriptConfig.Init.UNKNOWN;
        private Optional<String> user = Optional.empty();

        ScriptBuilder(String name, Command command) {
            this.name = name;
            this.command = command;
        }

        ScriptBuilder interval(Duration value) {
            interval = value;
            return this;
        }

        ScriptBuilder timeout(Duration value) {
            timeout = value;
            return this;
        }

        ScriptBuilder rise(int value) {
            rise = value;
            return this;
        }

        ScriptBuilder fall(int value) {
            fall = value;
            return this;
        }

        ScriptBuilder initialState(ScriptConfig.Init value) {
            initialState = value;
            return this;
        }

        ScriptBuilder user(String value) {
            user = Optional.of(value);
            return this;
        }

        ScriptConfig build() {
            return ConfigFixtures.script(
                    name,
                    command,
                    interval,
                    timeout,
                    rise,
                    fall,
                    /* weight= */ 0,
                    /* reverse= */ false,
                    initialState,
                    user);
        }
    }
}

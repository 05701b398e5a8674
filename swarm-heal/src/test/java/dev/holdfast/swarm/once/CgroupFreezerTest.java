package dev.holdfast.swarm.once;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.host.HostUptime;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against files that look like control groups: what writes to them is the real guard. */
class CgroupFreezerTest {
    private static final String FIRST = "4f5a";
    private static final String SECOND = "9c0d";

    @TempDir
    Path root;

    private Path first;
    private Path second;
    private CgroupFreezer freezer;

    @BeforeEach
    void makeGroups() throws IOException {
        first = Files.createDirectories(root.resolve("docker/" + FIRST)).resolve("freezer.state");
        second = Files.createDirectories(root.resolve("my containers.slice/docker-" + SECOND + ".scope"))
                .resolve("cgroup.freeze");
        Files.writeString(first, "THAWED\n");
        Files.writeString(second, "0\n");
        Files.writeString(
                Files.createDirectories(root.resolve("proc/11")).resolve("cgroup"),
                "1:cpu:/\n0::/docker/" + FIRST + "\n");
        Files.writeString(
                Files.createDirectories(root.resolve("proc/12")).resolve("cgroup"),
                "0::/my containers.slice/docker-" + SECOND + ".scope/init.scope\n");
        freezer = freezer(FreezeWatchdog.SCRIPT);
    }

    /** Process 1 can't be killed. */
    private CgroupFreezer freezer(String script) {
        CgroupFreezer made = new CgroupFreezer(
                root, root.resolve("proc"), new FreezeWatchdog(root.toString(), script), pid -> pid != 1);
        made.locate(List.of(FIRST, SECOND, "unknown"), container -> OptionalLong.of(container.equals(FIRST) ? 11 : 12));
        return made;
    }

    @Test
    void aGroupThatAUserHasNamedLikeTheContainerIsLeftAlone() throws IOException {
        Path victim =
                Files.writeString(Files.createDirectories(root.resolve("sshd")).resolve("cgroup.freeze"), "0");
        List<Path> others = new ArrayList<>(List.of(victim));
        for (String name :
                List.of("a/" + FIRST, "z/" + FIRST, "user/x " + victim.getParent() + " " + FIRST, "user/unknown")) {
            others.add(Files.writeString(
                    Files.createDirectories(root.resolve(name)).resolve("cgroup.freeze"), "0"));
        }
        try (CgroupFreezer later = freezer(FreezeWatchdog.SCRIPT)) {
            assertThat(later.canFreeze("unknown")).isFalse();
            later.freezeAt(0, List.of("unknown", FIRST));
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(first).hasContent("FROZEN"));
        }
        assertThat(others).allSatisfy(file -> assertThat(file).hasContent("0"));
    }

    @Test
    void anEngineInAPidNamespaceTellsTheIdThere() throws IOException {
        Files.writeString(root.resolve("proc/11/status"), "NSpid:\t11\t7\t1\n");
        Files.writeString(root.resolve("proc/12/status"), "NSpid:\t12\t77\t1\n");
        try (CgroupFreezer next =
                new CgroupFreezer(root, root.resolve("proc"), new FreezeWatchdog("next", ""), _ -> true)) {
            next.locate(List.of(FIRST, SECOND), _ -> OptionalLong.of(7));
            assertThat(next.canFreeze(FIRST)).isTrue();
            assertThat(next.canFreeze(SECOND)).isFalse();
        }
    }

    @Test
    void anAgentThatStartsWhileTheEngineHangsKnowsTheGroups() {
        try (CgroupFreezer next = new CgroupFreezer(root, root, new FreezeWatchdog("next", ""), _ -> true)) {
            next.remember(freezer.groups(List.of(FIRST)));
            next.locate(List.of(FIRST, SECOND), _ -> OptionalLong.empty());
            assertThat(next.canFreeze(FIRST)).isTrue();
            assertThat(next.canFreeze(SECOND)).isFalse();
        }
    }

    @AfterEach
    void close() {
        freezer.close();
    }

    private static long now() {
        return HostUptime.ofThisHost().sinceBoot().toMillis();
    }

    @Test
    void freezesWhenTheTimeIsUpAndNotBefore() {
        long until = now() + 1_000;
        freezer.freezeAt(until, List.of(FIRST, SECOND, "unknown"));
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> freezer.isFrozen(FIRST) && freezer.isFrozen(SECOND));
        assertThat(now()).isGreaterThanOrEqualTo(until);
        freezer.thaw(FIRST);
        freezer.thaw(SECOND);
        assertThat(first).hasContent("THAWED");
        assertThat(second).hasContent("0");
    }

    @Test
    void aWordThatArrivesInTwoPiecesIsOneWord() throws IOException {
        Process guard = new ProcessBuilder("bash", "-c", FreezeWatchdog.SCRIPT).start();
        try (Writer lines = guard.outputWriter()) {
            String word = (now() + 60_000) / 10 + "\t" + second.getParent() + "\n";
            lines.write(word.substring(0, 1));
            lines.flush();
            // Longer than the guard waits for a line.
            holds(() -> !freezer.isFrozen(SECOND));
            lines.write(word.substring(1));
            lines.flush();
            holds(() -> !freezer.isFrozen(SECOND));
            lines.write("end\n");
        }
        assertThat(guard.onExit().join().exitValue()).isZero();
    }

    private static void holds(Callable<Boolean> condition) {
        Awaitility.await()
                .during(Duration.ofMillis(700))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    @Test
    void eachWordReplacesTheOneBefore() {
        freezer.freezeAt(now() + 60_000, List.of(FIRST, SECOND));
        freezer.freezeAt(0, List.of(SECOND));
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> freezer.isFrozen(SECOND));
        assertThat(freezer.isFrozen(FIRST)).isFalse();
    }

    @Test
    void knowsWhatItCannotFreeze() {
        assertThat(freezer.canFreeze(FIRST)).isTrue();
        assertThat(freezer.canFreeze("unknown")).isFalse();
        assertThat(freezer.isFrozen("unknown")).isFalse();
    }

    @Test
    void aTaskThatCannotBeKilledIsFrozen() throws IOException {
        Files.writeString(second.resolveSibling("cgroup.procs"), "2\n1\n");
        freezer.kill(SECOND);
        assertThat(freezer.isFrozen(SECOND)).isTrue();
        Files.writeString(second.resolveSibling("cgroup.procs"), "2\n");
        freezer.kill(SECOND);
        assertThat(freezer.isFrozen(SECOND)).isFalse();
    }

    @Test
    void nothingIsGuardedWithoutAWatchdog() {
        try (CgroupFreezer broken = freezer("exit 127")) {
            Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> {
                broken.freezeAt(now() + 60_000, List.of(FIRST));
                return !broken.canFreeze(FIRST);
            });
        }
    }

    @Test
    void onlyTheWatchdogOfThisAgentsPredecessorIsEnded() throws Exception {
        Process orphan = watchdogOf(root.toString());
        Process foreign = watchdogOf("another agent");
        try {
            freezer.freezeAt(now() + 60_000, List.of(FIRST));
            freezer.cancelEarlierAgent();
            assertThat(orphan.waitFor(Duration.ofSeconds(30))).isTrue();
            freezer.freezeAt(now() + 60_000, List.of(FIRST));
            assertThat(freezer.canFreeze(FIRST)).isTrue();
            assertThat(foreign.isAlive()).isTrue();
        } finally {
            orphan.destroyForcibly();
            foreign.destroyForcibly();
        }
    }

    private static Process watchdogOf(String owner) throws IOException {
        return new ProcessBuilder("bash", "-c", FreezeWatchdog.SCRIPT, "holdfast-once", owner).start();
    }
}

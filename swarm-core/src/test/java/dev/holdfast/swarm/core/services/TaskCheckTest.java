package dev.holdfast.swarm.core.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskCheckTest {
    private static final String GIVEN_UP = "; Swarm starts no new task, but docker service update --force web does";

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final List<SwarmTask> tasks = new ArrayList<>();
    private int slot = 1;
    private Map<String, SwarmNode> unready = Map.of();
    private Set<SwarmTask> stopped = Set.of();

    private List<SwarmService.PublishedPort> ports = List.of();

    private void task(String desired, String state, int secondsAgo, String error) {
        tasks.add(new SwarmTask(
                "t" + tasks.size(), "web", "n1", slot, desired, state, error, NOW.minusSeconds(secondsAgo), Map.of()));
    }

    private List<String> checked(int replicas) {
        SwarmService service = new SwarmService(
                "web", "web", replicas, Map.of(), ports, 1, false, false, false, SwarmService.Template.of(List.of()));
        return new TaskCheck(unready, stopped, NOW)
                .check(service, tasks).stream()
                        .map(check -> (check.good() ? "good: " : "bad: ") + check.text())
                        .toList();
    }

    @Test
    void oneThatRunsAsOrderedIsGood() {
        task("running", "running", 100, "");
        task("shutdown", "failed", 10, "exit 1");
        assertThat(checked(1)).containsExactly("good: web 1/1");
        assertThat(checked(2)).containsExactly("bad: web 1/2 (last error: exit 1)");
    }

    @Test
    void aTaskOnANodeThatANewLeaderHasNotHeardIsNeitherRunningNorMissing() {
        task("running", "running", 100, "");

        nodeIs("unknown");
        assertThat(checked(1)).containsExactly("bad: web, not known yet: the leader has not heard h1");
        assertThat(checked(2)).singleElement().asString().startsWith("bad: web 0/2");
        nodeIs("down");
        assertThat(checked(1)).containsExactly("bad: web 0/1 (last error: h1 is down)");
    }

    @ParameterizedTest
    @CsvSource({"5, 'bad: web 0/1, starting'", "31, bad: web 0/1"})
    void aDeployGetsHalfAMinute(int seconds, String text) {
        task("running", "preparing", seconds, "");
        assertThat(checked(1)).containsExactly(text);
    }

    private void nodeIs(String state) {
        SwarmNode node = new SwarmNode(
                "n1", "h1", "worker", "active", state, "10.0.0.1", 1, Set.of(), null, SwarmNode.Traits.NONE);
        unready = Map.of("n1", node);
    }

    @Test
    void oneThatFailsAgainAndAgainIsNotWholeWhileItRuns() {
        task("shutdown", "failed", 20, "exit 1");
        task("shutdown", "failed", 10, "exit 2");
        task("running", "running", 1, "");
        assertThat(checked(1)).containsExactly("bad: web 1/1, fails again and again (last error: exit 2)");
    }

    @Test
    void whatAHostReportsAfterAPowerLossIsNoLoop() {
        task("shutdown", "failed", 30, "task: non-zero exit (255)");
        task("shutdown", "failed", 25, "No such container: web.1.x");
        task("shutdown", "rejected", 20, "cannot create a swarm scoped network when swarm is not active");
        task("running", "running", 1, "");
        assertThat(checked(1)).containsExactly("good: web 1/1");
    }

    @Test
    void severalThatFailedAtTheSameTimeAreNoLoop() {
        task("shutdown", "failed", 20, "");
        task("running", "running", 1, "");
        slot = 2;
        task("shutdown", "failed", 20, "");
        task("running", "running", 1, "");
        assertThat(checked(2)).containsExactly("good: web 2/2");
    }

    @Test
    void aPeriodicTaskMayWaitForItsNextRunUnlessItFailed() {
        task("ready", "waiting", 600, "");
        task("shutdown", "complete", 601, "");
        assertThat(checked(SwarmService.GLOBAL)).containsExactly("good: web 0/1, waits for its next run");
        task("shutdown", "failed", 500, "exit 1");
        assertThat(checked(1)).containsExactly("bad: web 0/1 (last error, 8 min ago: exit 1)");
    }

    @Test
    void anErrorIsNotQuotedAfterALaterTaskHasRun() {
        task("shutdown", "failed", 400, "No such container");
        task("shutdown", "running", 390, "");
        task("running", "pending", 5, "");
        assertThat(checked(1)).containsExactly("bad: web 0/1, starting");
    }

    @Test
    void aServiceThatSwarmHasGivenUpComesWithTheCommandThatStartsIt() {
        task("shutdown", "shutdown", 100, "");
        assertThat(checked(1)).containsExactly("bad: web 0/1" + GIVEN_UP);
    }

    @Test
    void anOldErrorIsToldWithItsAge() {
        task("shutdown", "failed", 400, "exit 1");
        assertThat(checked(1)).containsExactly("bad: web 0/1 (last error, 6 min ago: exit 1)" + GIVEN_UP);
    }

    @Test
    void aGlobalServiceMissesTheTaskThatWaitsForItsRestart() {
        task("ready", "ready", 1, "");
        task("shutdown", "failed", 2, "exit 1");
        assertThat(checked(-1)).containsExactly("bad: web 0/1 (last error: exit 1)");
    }

    @Test
    void aGlobalServiceMissesTheTaskThatHealingStoppedOnOneNode() {
        slot = 0;
        tasks.add(new SwarmTask("other", "web", "n2", 0, "running", "running", "", NOW.minusSeconds(900), Map.of()));
        task("shutdown", "failed", 500, "exit 1");
        assertThat(checked(SwarmService.GLOBAL))
                .as("its node may no longer be meant")
                .containsExactly("good: web 1/1");
        task("shutdown", "complete", 100, "");
        stopped = Set.of(tasks.getLast());
        assertThat(checked(SwarmService.GLOBAL))
                .singleElement()
                .asString()
                .startsWith("bad: web 1/2")
                .contains("healing stopped it");
    }

    @Test
    void aGlobalServiceWhoseOnlyHostIsLostIsMissed() {
        task("shutdown", "running", 500, "");
        assertThat(checked(SwarmService.GLOBAL)).containsExactly("bad: web 0/1");
    }

    @Test
    void aJobIsNamedOnlyWhileItFails() {
        task("complete", "running", 1, "");
        assertThat(checked(SwarmService.JOB)).isEmpty();
        task("shutdown", "failed", 7, "exit 1");
        task("shutdown", "failed", 14, "exit 1");
        assertThat(checked(SwarmService.JOB)).containsExactly("bad: web, fails again and again (last error: exit 1)");
        tasks.removeFirst();
        assertThat(checked(SwarmService.JOB)).containsExactly("bad: web, failed (last error: exit 1)");
    }

    @Test
    void oneThatWasScaledToNothingIsNotMissed() {
        task("shutdown", "failed", 7, "exit 1");
        task("shutdown", "failed", 14, "exit 1");
        assertThat(checked(0)).isEmpty();
    }

    @Test
    void oneThatHasDoneItsWorkIsGood() {
        task("shutdown", "complete", 7, "");
        assertThat(checked(1)).containsExactly("good: web 0/1, done");
    }

    @Test
    void oneThatPublishesAPortIsNeverDone() {
        ports = List.of(new SwarmService.PublishedPort("tcp", 80, true));
        assertThat(checked(SwarmService.GLOBAL)).containsExactly("bad: web, no node takes a task, so its port is dead");
        task("shutdown", "complete", 7, "");
        assertThat(checked(1)).containsExactly("bad: web 0/1, done, so its port is dead");
        assertThat(checked(0)).isEmpty();
    }

    @Test
    void aGlobalServiceWithoutATaskSaysSo() {
        assertThat(checked(SwarmService.GLOBAL)).containsExactly("good: web, no node takes a task");
    }

    @Test
    void onlyTheNewestTaskOfEverySlotCountsAsDone() {
        task("shutdown", "complete", 50, "");
        task("shutdown", "failed", 7, "exit 1");
        assertThat(checked(1)).containsExactly("bad: web 0/1 (last error: exit 1)" + GIVEN_UP);
        assertThat(checked(SwarmService.GLOBAL)).containsExactly("bad: web, failed (last error: exit 1)");
        slot = 2;
        task("shutdown", "complete", 1, "");
        assertThat(checked(2)).containsExactly("bad: web 0/2 (last error: exit 1)" + GIVEN_UP);
    }
}

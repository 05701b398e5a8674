package dev.holdfast.swarm.core.services;

import static dev.holdfast.swarm.core.cluster.TaskState.COMPLETE;
import static dev.holdfast.swarm.core.cluster.TaskState.FAILED;
import static dev.holdfast.swarm.core.cluster.TaskState.PENDING;
import static dev.holdfast.swarm.core.cluster.TaskState.READY;
import static dev.holdfast.swarm.core.cluster.TaskState.REJECTED;
import static dev.holdfast.swarm.core.cluster.TaskState.RUNNING;
import static dev.holdfast.swarm.core.cluster.TaskState.SHUTDOWN;
import static dev.holdfast.swarm.core.cluster.TaskState.WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the verdict and the text that {@link TaskCheck} derives from the task history of the service "web".
 *
 * <p>Each {@code addTask} is a row of {@code docker service ps}: desired state, current state, time and error.
 * Tasks are on node m1 and in slot 1 (the first replica) by default. Two failures in one slot within a minute
 * are a crash loop. {@code WAITING} is the state of a task that waits out a long restart delay.
 */
class TaskCheckTest {
    private static final String GIVEN_UP = "; Swarm starts no new task, but docker service update --force web does";

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final List<SwarmTask> tasks = new ArrayList<>();
    private int slot = 1;
    private Map<String, SwarmNode> unreadyNodes = Map.of();
    /** The tasks that Holdfast itself stopped while it healed the Swarm. */
    private Set<SwarmTask> stoppedByHealing = Set.of();

    private List<SwarmService.PublishedPort> ports = List.of();

    private static Instant secondsAgo(int seconds) {
        return NOW.minusSeconds(seconds);
    }

    private void addTask(TaskState desired, TaskState state, Instant updatedAt) {
        addTask(desired, state, updatedAt, "");
    }

    /** Adds a task with the given desired and current state to the current {@link #slot}. */
    private void addTask(TaskState desired, TaskState state, Instant updatedAt, String error) {
        tasks.add(new TaskBuilder("t" + tasks.size(), "web")
                .slot(slot)
                .desired(desired)
                .state(state)
                .error(error)
                .updatedAt(updatedAt)
                .build());
    }

    /** Checks the service. The result starts with "bad" if the check failed or its result is not known yet. */
    private List<String> checkWithReplicas(int replicas) {
        SwarmService service =
                new ServiceBuilder("web").replicas(replicas).ports(ports).build();
        return new TaskCheck(unreadyNodes, stoppedByHealing, NOW)
                .check(service, tasks).stream()
                        .map(check -> (check.isOk() ? "good: " : "bad: ") + check.text())
                        .toList();
    }

    @Test
    void passesOnlyWithDesiredNumberOfRunningTasks() {
        addTask(RUNNING, RUNNING, secondsAgo(100));
        addTask(SHUTDOWN, FAILED, secondsAgo(10), "exit 1");
        assertThat(checkWithReplicas(1)).containsExactly("good: web 1/1");
        assertThat(checkWithReplicas(2)).containsExactly("bad: web 1/2 (last error: exit 1)");
    }

    @Test
    void reportsUnknownWhileNodeHasNotContactedNewLeader() {
        addTask(RUNNING, RUNNING, secondsAgo(100));

        setNodeState(NodeState.UNKNOWN);
        assertThat(checkWithReplicas(1)).containsExactly("bad: web, not known yet: the leader has not heard h1");
        // The node explains only one missing task, so a second one is certainly a fault.
        assertThat(checkWithReplicas(2)).singleElement().asString().startsWith("bad: web 0/2");
        setNodeState(NodeState.DOWN);
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1 (last error: h1 is down)");
    }

    @ParameterizedTest
    @CsvSource({
        "PENDING, 5, 'bad: web 0/1, starting'",
        "PENDING, 31, bad: web 0/1",
        "PREPARING, 599, 'bad: web 0/1, starting'",
        "PREPARING, 600, bad: web 0/1",
        "STARTING, 599, 'bad: web 0/1, starting'",
        "STARTING, 600, bad: web 0/1"
    })
    void givesMoreTimeToAPullAndAHealthCheck(TaskState state, int seconds, String text) {
        addTask(RUNNING, state, secondsAgo(seconds));
        assertThat(checkWithReplicas(1)).containsExactly(text);
    }

    @ParameterizedTest
    @CsvSource({"No such container, 'bad: web 0/1, starting'", "unhealthy, 'bad: web 0/1 (last error: unhealthy)'"})
    void excusesASlowStartAfterABootButNotAfterAFailure(String error, String text) {
        addTask(SHUTDOWN, FAILED, secondsAgo(55), error);
        addTask(RUNNING, TaskState.STARTING, secondsAgo(50));
        assertThat(checkWithReplicas(1)).containsExactly(text);
    }

    private void setNodeState(NodeState state) {
        SwarmNode node = new NodeBuilder(1).hostname("h1").state(state).build();
        unreadyNodes = Map.of("m1", node);
    }

    @Test
    void reportsCrashLoopEvenWhileTaskRuns() {
        addTask(SHUTDOWN, FAILED, secondsAgo(20), "exit 1");
        addTask(SHUTDOWN, FAILED, secondsAgo(10), "exit 2");
        addTask(RUNNING, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 1/1, fails again and again (last error: exit 2)");
    }

    @Test
    void doesNotMistakeBootErrorsForCrashLoop() {
        addTask(SHUTDOWN, FAILED, secondsAgo(30), "task: non-zero exit (255)");
        addTask(SHUTDOWN, FAILED, secondsAgo(25), "No such container: web.1.x");
        addTask(SHUTDOWN, REJECTED, secondsAgo(20), "cannot create a swarm scoped network when swarm is not active");
        addTask(RUNNING, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(1)).containsExactly("good: web 1/1");
    }

    @Test
    void doesNotMistakeFailuresInDifferentSlotsForCrashLoop() {
        addTask(SHUTDOWN, FAILED, secondsAgo(20));
        addTask(RUNNING, RUNNING, secondsAgo(1));
        slot = 2;
        addTask(SHUTDOWN, FAILED, secondsAgo(20));
        addTask(RUNNING, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(2)).containsExactly("good: web 2/2");
    }

    @Test
    void acceptsWaitingPeriodicTaskUnlessLastRunFailed() {
        addTask(READY, WAITING, secondsAgo(600));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(601));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("good: web 0/1, waits for its next run");
        addTask(SHUTDOWN, FAILED, secondsAgo(500), "exit 1");
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1 (last error, 8 min ago: exit 1)");
    }

    @Test
    void acceptsPeriodicTaskWithDelayOfUnderAMinute() {
        addTask(READY, READY, secondsAgo(35));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(36));
        assertThat(checkWithReplicas(1)).containsExactly("good: web 0/1, waits for its next run");
    }

    @ParameterizedTest
    @CsvSource({"READY, READY", "RUNNING, STARTING"})
    void acceptsWorkerThatCompletesAgainAndAgain(TaskState desired, TaskState state) {
        addTask(desired, state, secondsAgo(2));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(3));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1, starting");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(13));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(23));
        assertThat(checkWithReplicas(1)).containsExactly("good: web 0/1, waits for its next run");
    }

    @Test
    void reportsServerThatExitsWithZeroAgainAndAgain() {
        ports = List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ true));
        addTask(READY, READY, secondsAgo(2));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(3));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(9));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1, starting");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(15));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1, fails again and again");
    }

    @Test
    void omitsErrorOnceLaterTaskHasRun() {
        addTask(SHUTDOWN, FAILED, secondsAgo(400), "No such container");
        addTask(SHUTDOWN, RUNNING, secondsAgo(390));
        addTask(RUNNING, PENDING, secondsAgo(5));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1, starting");
    }

    @Test
    void suggestsCommandIfSwarmHasGivenUp() {
        addTask(SHUTDOWN, SHUTDOWN, secondsAgo(100));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1" + GIVEN_UP);
    }

    @Test
    void showsAgeOfOldError() {
        addTask(SHUTDOWN, FAILED, secondsAgo(400), "exit 1");
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1 (last error, 6 min ago: exit 1)" + GIVEN_UP);
    }

    @Test
    void countsRestartingGlobalTaskAsMissing() {
        addTask(READY, READY, secondsAgo(1));
        addTask(SHUTDOWN, FAILED, secondsAgo(2), "exit 1");
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("bad: web 0/1 (last error: exit 1)");
    }

    @Test
    void countsGlobalTaskStoppedByHealingAsMissing() {
        // The tasks of a global service have the slot number 0.
        slot = 0;
        tasks.add(new TaskBuilder("other", "web")
                .nodeId("m2")
                .slot(0)
                .updatedAt(secondsAgo(900))
                .build());
        addTask(SHUTDOWN, FAILED, secondsAgo(500), "exit 1");
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .as("the failed task's node may no longer be eligible")
                .containsExactly("good: web 1/1");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(100));
        stoppedByHealing = Set.of(tasks.getLast());
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .singleElement()
                .asString()
                .startsWith("bad: web 1/2")
                .contains("healing stopped it");
    }

    @Test
    void countsGlobalTaskOnOnlyLostHostAsMissing() {
        // Swarm has given up the task, but its lost host never reported the shutdown.
        addTask(SHUTDOWN, RUNNING, secondsAgo(500));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("bad: web 0/1");
    }

    @Test
    void reportsJobOnlyWhileItFails() {
        addTask(COMPLETE, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(ServiceBuilder.JOB)).isEmpty();
        addTask(SHUTDOWN, FAILED, secondsAgo(7), "exit 1");
        addTask(SHUTDOWN, FAILED, secondsAgo(14), "exit 1");
        assertThat(checkWithReplicas(ServiceBuilder.JOB))
                .containsExactly("bad: web, fails again and again (last error: exit 1)");
        // Without the running task, the job has failed for good.
        tasks.removeFirst();
        assertThat(checkWithReplicas(ServiceBuilder.JOB)).containsExactly("bad: web, failed (last error: exit 1)");
    }

    @Test
    void ignoresServiceScaledToZero() {
        addTask(SHUTDOWN, FAILED, secondsAgo(7), "exit 1");
        addTask(SHUTDOWN, FAILED, secondsAgo(14), "exit 1");
        assertThat(checkWithReplicas(0)).isEmpty();
    }

    @Test
    void acceptsCompletedService() {
        addTask(SHUTDOWN, COMPLETE, secondsAgo(7));
        assertThat(checkWithReplicas(1)).containsExactly("good: web 0/1, done");
    }

    @Test
    void reportsDeadPortOfCompletedOrUnplacedService() {
        ports = List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ true));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .containsExactly("bad: web, no node takes a task, so its port is dead");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(7));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1, done, so its port is dead");
        assertThat(checkWithReplicas(0)).isEmpty();
    }

    @Test
    void mentionsThatGlobalServiceFitsNoNode() {
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("good: web, no node takes a task");
    }

    @Test
    void reportsDoneOnlyIfNewestTaskOfEverySlotCompleted() {
        addTask(SHUTDOWN, COMPLETE, secondsAgo(50));
        addTask(SHUTDOWN, FAILED, secondsAgo(7), "exit 1");
        assertThat(checkWithReplicas(1)).containsExactly("bad: web 0/1 (last error: exit 1)" + GIVEN_UP);
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("bad: web, failed (last error: exit 1)");
        slot = 2;
        addTask(SHUTDOWN, COMPLETE, secondsAgo(1));
        assertThat(checkWithReplicas(2)).containsExactly("bad: web 0/2 (last error: exit 1)" + GIVEN_UP);
    }
}

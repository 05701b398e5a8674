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
    private static final String GIVEN_UP =
            ". Swarm will not replace the task. To start it, run sudo docker service update --force web";

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final List<SwarmTask> tasks = new ArrayList<>();
    private int slot = 1;
    private int restartDelaySeconds = 5;
    private Map<String, SwarmNode> unreadyNodes = Map.of();
    /** The tasks that Holdfast itself stopped during a recovery. */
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

    /** Checks the service. The result starts with "good", "bad", or "unknown" if it is not known yet. */
    private List<String> checkWithReplicas(int replicas) {
        SwarmService service = new ServiceBuilder("web")
                .replicas(replicas)
                .ports(ports)
                .restartDelaySeconds(restartDelaySeconds)
                .build();
        return new TaskCheck(service, tasks, new TaskStates(unreadyNodes, stoppedByHealing, Map.of(), NOW))
                .result(/* hasLeftover= */ false).stream()
                        .map(check -> switch (check.state()) {
                                    case FAILED -> "bad: ";
                                    case NOT_KNOWN_YET -> "unknown: ";
                                    default -> "good: ";
                                }
                                + check.text())
                        .toList();
    }

    @Test
    void passesOnlyWithDesiredNumberOfRunningTasks() {
        addTask(RUNNING, RUNNING, secondsAgo(100));
        addTask(SHUTDOWN, FAILED, secondsAgo(10), "exit 1");
        assertThat(checkWithReplicas(1)).containsExactly("good: web has 1/1 replicas running");
        assertThat(checkWithReplicas(2)).containsExactly("bad: web has 1/2 replicas running (last error: exit 1)");
    }

    @Test
    void reportsUnknownWhileNodeHasNotContactedNewLeader() {
        addTask(RUNNING, RUNNING, secondsAgo(100));

        setNodeState(NodeState.UNKNOWN);
        assertThat(checkWithReplicas(1))
                .containsExactly("unknown: web has a task on h1, which has not reported to the leader yet");
        // The node explains only one missing task, so a second one is certainly a fault.
        assertThat(checkWithReplicas(2)).singleElement().asString().startsWith("bad: web has 0/2 replicas running");
        setNodeState(NodeState.DOWN);
        assertThat(checkWithReplicas(1)).containsExactly("bad: web has 0/1 replicas running (h1 is down)");
    }

    @ParameterizedTest
    @CsvSource({
        "PENDING, 5, 'unknown: web has 0/1 replicas running'",
        "PENDING, 31, bad: web has 0/1 replicas running",
        "PREPARING, 599, 'unknown: web has 0/1 replicas running'",
        "PREPARING, 600, bad: web has 0/1 replicas running",
        "STARTING, 599, 'unknown: web has 0/1 replicas running'",
        "STARTING, 600, bad: web has 0/1 replicas running"
    })
    void givesMoreTimeToAPullAndAHealthCheck(TaskState state, int seconds, String text) {
        addTask(RUNNING, state, secondsAgo(seconds));
        assertThat(checkWithReplicas(1)).containsExactly(text);
    }

    @ParameterizedTest
    @CsvSource({
        "No such container, 'unknown: web has 0/1 replicas running'",
        "unhealthy, 'bad: web has 0/1 replicas running (last error: unhealthy)'"
    })
    void toleratesASlowStartAfterABootButNotAfterAFailure(String error, String text) {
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
        assertThat(checkWithReplicas(1))
                .containsExactly(
                        "bad: web has 1/1 replicas running, but its tasks have failed repeatedly in the last minute (last error: exit 2)");
    }

    @Test
    void doesNotMistakeBootErrorsForCrashLoop() {
        addTask(SHUTDOWN, FAILED, secondsAgo(30), "task: non-zero exit (255)");
        addTask(SHUTDOWN, FAILED, secondsAgo(25), "No such container: web.1.x");
        addTask(SHUTDOWN, REJECTED, secondsAgo(20), "cannot create a swarm scoped network when swarm is not active");
        addTask(RUNNING, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(1)).containsExactly("good: web has 1/1 replicas running");
    }

    @Test
    void doesNotMistakeFailuresInDifferentSlotsForCrashLoop() {
        addTask(SHUTDOWN, FAILED, secondsAgo(20));
        addTask(RUNNING, RUNNING, secondsAgo(1));
        slot = 2;
        addTask(SHUTDOWN, FAILED, secondsAgo(20));
        addTask(RUNNING, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(2)).containsExactly("good: web has 2/2 replicas running");
    }

    @Test
    void acceptsWaitingPeriodicTaskUnlessLastRunFailed() {
        addTask(READY, WAITING, secondsAgo(600));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(601));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("good: web is waiting for its next run");
        addTask(SHUTDOWN, FAILED, secondsAgo(500), "exit 1");
        assertThat(checkWithReplicas(1))
                .containsExactly("bad: web has 0/1 replicas running (last error, 8 min ago: exit 1)");
    }

    @Test
    void acceptsPeriodicTaskWithDelayOfUnderAMinute() {
        restartDelaySeconds = 45;
        addTask(READY, READY, secondsAgo(35));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(36));
        assertThat(checkWithReplicas(1)).containsExactly("good: web is waiting for its next run");
    }

    @Test
    void reportsTaskThatWaitsLongerThanItsRestartDelay() {
        addTask(READY, READY, secondsAgo(40));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(41));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web has 0/1 replicas running");
    }

    @Test
    void acceptsWorkerThatCompletesRepeatedly() {
        addTask(RUNNING, TaskState.STARTING, secondsAgo(2));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(3));
        assertThat(checkWithReplicas(1)).containsExactly("unknown: web has 0/1 replicas running");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(13));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(23));
        assertThat(checkWithReplicas(1)).containsExactly("good: web is waiting for its next run");
    }

    @Test
    void reportsServerThatRepeatedlyExitsWithZero() {
        ports = List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ true));
        addTask(READY, READY, secondsAgo(2));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(3));
        addTask(SHUTDOWN, COMPLETE, secondsAgo(9));
        assertThat(checkWithReplicas(1)).containsExactly("unknown: web has 0/1 replicas running");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(15));
        assertThat(checkWithReplicas(1))
                .containsExactly("bad: web has 0/1 replicas running, and its tasks keep failing");
    }

    @Test
    void omitsErrorOnceLaterTaskHasRun() {
        addTask(SHUTDOWN, FAILED, secondsAgo(400), "No such container");
        addTask(SHUTDOWN, RUNNING, secondsAgo(390));
        addTask(RUNNING, PENDING, secondsAgo(5));
        assertThat(checkWithReplicas(1)).containsExactly("unknown: web has 0/1 replicas running");
    }

    @Test
    void suggestsCommandIfSwarmHasGivenUp() {
        addTask(SHUTDOWN, SHUTDOWN, secondsAgo(100));
        assertThat(checkWithReplicas(1)).containsExactly("bad: web has 0/1 replicas running" + GIVEN_UP);
    }

    @Test
    void showsAgeOfOldError() {
        addTask(SHUTDOWN, FAILED, secondsAgo(400), "exit 1");
        assertThat(checkWithReplicas(1))
                .containsExactly("bad: web has 0/1 replicas running (last error, 6 min ago: exit 1)" + GIVEN_UP);
    }

    @Test
    void countsRestartingGlobalTaskAsMissing() {
        addTask(READY, READY, secondsAgo(1));
        addTask(SHUTDOWN, FAILED, secondsAgo(2), "exit 1");
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .containsExactly("bad: web has 0/1 replicas running (last error: exit 1)");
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
                .containsExactly("good: web has 1/1 replicas running");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(100));
        stoppedByHealing = Set.of(tasks.getLast());
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .singleElement()
                .asString()
                .startsWith("bad: web has 1/2 replicas running")
                .contains("The recovery stopped a task");
    }

    @Test
    void countsGlobalTaskOnOnlyLostHostAsMissing() {
        // Swarm has told the task to shut down, but its lost host never reported that it did.
        addTask(SHUTDOWN, RUNNING, secondsAgo(500));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("bad: web has 0/1 replicas running");
    }

    @Test
    void reportsJobOnlyWhileItFails() {
        addTask(COMPLETE, RUNNING, secondsAgo(1));
        assertThat(checkWithReplicas(ServiceBuilder.JOB)).isEmpty();
        addTask(SHUTDOWN, FAILED, secondsAgo(7), "exit 1");
        addTask(SHUTDOWN, FAILED, secondsAgo(14), "exit 1");
        assertThat(checkWithReplicas(ServiceBuilder.JOB))
                .containsExactly("bad: the tasks of web keep failing (last error: exit 1)");
        // Without the running task, the job has failed permanently.
        tasks.removeFirst();
        assertThat(checkWithReplicas(ServiceBuilder.JOB))
                .containsExactly("bad: the last task of web failed (last error: exit 1)");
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
        assertThat(checkWithReplicas(1)).containsExactly("good: web has completed");
    }

    @Test
    void reportsDeadPortOfCompletedOrUnplacedService() {
        ports = List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ true));
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .containsExactly("bad: no node is eligible to run web, so nothing serves its published port");
        addTask(SHUTDOWN, COMPLETE, secondsAgo(7));
        assertThat(checkWithReplicas(1))
                .containsExactly("bad: web has completed, so nothing serves its published port");
        assertThat(checkWithReplicas(0)).isEmpty();
    }

    @Test
    void mentionsThatGlobalServiceFitsNoNode() {
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL)).containsExactly("good: no node is eligible to run web");
    }

    @Test
    void reportsDoneOnlyIfNewestTaskOfEverySlotCompleted() {
        addTask(SHUTDOWN, COMPLETE, secondsAgo(50));
        addTask(SHUTDOWN, FAILED, secondsAgo(7), "exit 1");
        assertThat(checkWithReplicas(1))
                .containsExactly("bad: web has 0/1 replicas running (last error: exit 1)" + GIVEN_UP);
        assertThat(checkWithReplicas(ServiceBuilder.GLOBAL))
                .containsExactly("bad: the last task of web failed (last error: exit 1)");
        slot = 2;
        addTask(SHUTDOWN, COMPLETE, secondsAgo(1));
        assertThat(checkWithReplicas(2))
                .containsExactly("bad: web has 0/2 replicas running (last error: exit 1)" + GIVEN_UP);
    }
}

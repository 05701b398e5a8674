package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the agent restarts a service that its forced recovery has stopped. The task of the service "web" exits
 * with 0, as databases do, so Swarm regards it as complete and does not replace it under the restart policy
 * {@code on-failure}.
 *
 * <p>In the fixture, "web" has one replica, task t1 on this host. After {@code force()}, the agent first runs its
 * recovery (drain, snapshot, restart of Docker, activate), at one action per second.
 */
class StartServiceRuleTest {

    /** Long enough for the four steps of the recovery. */
    private static final int RECOVERY_SECONDS = 5;
    /** Long enough for the recovery and for the first start of the service after it. */
    private static final int RECOVERY_AND_START_SECONDS = 7;

    private static final int SECONDS_FOR_ALL_RETRIES = 400;

    /** The advice in the status of a service that the forced recovery has stopped and that the agent does not start. */
    private static final String START_MANUALLY =
            ". The recovery stopped a task, and Swarm will not replace it. To start it, run sudo docker service update --force web";

    /** The status of a service whose task has ended by itself, so that nothing serves its published port. */
    private static final String ENDED_BY_ITSELF = "web has completed, so nothing serves its published port";

    private final RecoveryFixture host = new RecoveryFixture();

    /** Lets task t1 exit with 0 now. */
    private void letOriginalTaskExitWithZero() {
        host.tasks.set(
                0,
                RecoveryFixture.webTask("t1")
                        .desired(TaskState.SHUTDOWN)
                        .state(TaskState.COMPLETE)
                        .updatedAt(host.now())
                        .build());
    }

    /** Starts building the task with which Swarm replaces t1. Its timestamp is just after that of t1. */
    private TaskBuilder replacement() {
        return RecoveryFixture.webTask("next").updatedAt(host.now().plusNanos(1));
    }

    /** Restarts the agent, so that it must rely on its journal, and lets it run all actions that become due. */
    private void restartAgentAndRun() {
        host.builder.restartAgent();
        host.runSeconds(SECONDS_FOR_ALL_RETRIES);
    }

    /** Returns the status of "web", starting with its running and desired replicas, or "" if no task is missing. */
    private String describeMissingTasks() {
        return String.join("", host.health().describeMissingTasks());
    }

    @Test
    void startsStoppedService() {
        host.force();
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(describeMissingTasks()).isEmpty();
    }

    @Test
    void startsServiceWhoseReplacementLostItsContainer() {
        host.force();
        host.tasks.add(replacement()
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.FAILED)
                .error(SwarmTask.NO_CONTAINER)
                .build());
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(describeMissingTasks()).isEmpty();
    }

    /** A replacement in the state {@code WAITING} does not run until the service's restart delay has passed. */
    @Test
    void startsServiceWithLongRestartDelay() {
        host.force();
        host.tasks.add(
                replacement().desired(TaskState.READY).state(TaskState.WAITING).build());
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(describeMissingTasks()).isEmpty();
    }

    /** The restart of Docker ends the job's waiting task, and Swarm replaces it with another that waits. */
    @ParameterizedTest
    @CsvSource({
        // the end of the last run, the end of the waiting task
        "COMPLETE, SHUTDOWN",
        "COMPLETE, FAILED",
        "COMPLETE, REJECTED",
        "FAILED,   SHUTDOWN"
    })
    void doesNotStartJobThatWaitsForItsNextRun(TaskState lastRun, TaskState waitingTask) {
        host.force();
        host.otherServices = List.of(new ServiceBuilder("backup").build());
        addEndedTask(new TaskBuilder("last-run", "backup"), lastRun, -3600);
        addEndedTask(new TaskBuilder("never-ran", "backup"), waitingTask, 10);
        addWaitingTask(new TaskBuilder("next-run", "backup"), 11);

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isZero();
        assertThat(describeMissingTasks()).doesNotContain("The recovery stopped a task");
    }

    @Test
    void doesNotStartInterruptedJobThatHasRunSince() {
        host.force();
        letOriginalTaskExitWithZero();
        addEndedTask(RecoveryFixture.webTask("later-run"), TaskState.COMPLETE, 60);
        addEndedTask(RecoveryFixture.webTask("never-ran"), TaskState.SHUTDOWN, 70);
        addWaitingTask(RecoveryFixture.webTask("next-run"), 71);

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isZero();
    }

    /** A start replaces all tasks, so it would also run the replica that waits. */
    @Test
    void doesNotStartJobWhoseOtherReplicaWaitsForItsNextRun() {
        host.force();
        host.web = RecoveryFixture.webService().replicas(2).build();
        letOriginalTaskExitWithZero();
        addEndedTask(RecoveryFixture.webTask("last-run").slot(2), TaskState.COMPLETE, -3600);
        addEndedTask(RecoveryFixture.webTask("never-ran").slot(2), TaskState.SHUTDOWN, 10);
        addWaitingTask(RecoveryFixture.webTask("next-run").slot(2), 11);

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isZero();
    }

    private void addEndedTask(TaskBuilder task, TaskState state, int secondsFromNow) {
        host.tasks.add(task.desired(TaskState.SHUTDOWN)
                .state(state)
                .updatedAt(host.now().plusSeconds(secondsFromNow))
                .build());
    }

    private void addWaitingTask(TaskBuilder task, int secondsFromNow) {
        host.tasks.add(task.desired(TaskState.READY)
                .state(TaskState.WAITING)
                .updatedAt(host.now().plusSeconds(secondsFromNow))
                .build());
    }

    @Test
    void doesNotStartServiceWithRestartPolicyNone() {
        host.force();
        host.web = RecoveryFixture.webService().withRestartPolicyNone().build();
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(describeMissingTasks()).isEqualTo("web has 0/1 replicas running" + START_MANUALLY);
    }

    @Test
    void startsServiceWhoseReplacementWasShutDown() {
        host.force();
        host.tasks.add(replacement()
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.SHUTDOWN)
                .build());
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(describeMissingTasks()).isEmpty();
    }

    @Test
    void startsServiceThatUsedUpItsAttemptsOnceItsDatabaseRuns() {
        host.force().runSeconds(RECOVERY_SECONDS);
        letOriginalTaskExitWithZero();
        host.tasks.add(replacement()
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.FAILED)
                .build());
        host.otherServices = List.of(new ServiceBuilder("db").withLocalData().build());
        host.tasks.add(new TaskBuilder("d", "db").state(TaskState.PENDING).build());
        host.runSeconds(30).builder.advanceClock(Duration.ofHours(5));
        assertThat(host.runSeconds(30).count(Action.START_SERVICE)).isZero();

        host.tasks.set(2, new TaskBuilder("d", "db").build());

        assertThat(host.runSeconds(30).count(Action.START_SERVICE)).isEqualTo(1);
    }

    /**
     * The journal names none of the service's tasks, because the service had exited before the forced recovery or ran
     * on another host.
     */
    @ParameterizedTest
    @CsvSource({
        "FAILED, 1, 20, 1",
        "REJECTED, 1, 20, 1",
        "SHUTDOWN, 1, 20, 1",
        "COMPLETE, 1, 20, 0",
        "FAILED, 0, 20, 0",
        "FAILED, 1, -60, 0",
        "FAILED, 1, 200, 0"
    })
    void startsServiceThatSwarmStoppedRestartingDuringRecovery(
            TaskState state, int slot, int secondsAfterForce, int starts) {
        host.force();
        host.tasks.set(
                0,
                replacement()
                        .slot(slot)
                        .desired(TaskState.SHUTDOWN)
                        .state(state)
                        .updatedAt(host.now().plusSeconds(secondsAfterForce))
                        .build());

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(starts);
    }

    @Test
    void startsServiceWhoseEarlierTaskWasDatedByFastClock() {
        host.force();
        host.tasks.add(RecoveryFixture.webTask("earlier")
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.SHUTDOWN)
                .updatedAt(host.now().plus(Duration.ofHours(1)))
                .build());
        letOriginalTaskExitWithZero();

        assertThat(host.runSeconds(30).count(Action.START_SERVICE)).isEqualTo(1);
    }

    @Test
    void startsServiceWhoseOtherReplicaRuns() {
        host.force();
        host.tasks.add(RecoveryFixture.webTask("other").slot(2).build());
        host.web = RecoveryFixture.webService().replicas(2).build();
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(describeMissingTasks()).isEmpty();
    }

    /** A start replaces all tasks, so the replica that had finished its work would run a second time. */
    @Test
    void doesNotStartServiceWhoseOtherReplicaHasCompleted() {
        host.force();
        host.tasks.add(RecoveryFixture.webTask("other")
                .slot(2)
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.COMPLETE)
                .build());
        host.web = RecoveryFixture.webService().replicas(2).build();
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(describeMissingTasks()).isEqualTo("web has 0/2 replicas running" + START_MANUALLY);
    }

    @Test
    void givesUpAfterThreeFailedStarts() {
        host.force();
        host.runSeconds(RECOVERY_SECONDS);
        host.actionResult = Result.FAILURE;
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(3);
        assertThat(describeMissingTasks()).isEqualTo("web has 0/1 replicas running" + START_MANUALLY);
    }

    @Test
    void doesNotStartServiceThatCompletesLongAfterForce() {
        host.force();
        // Only a task that ends within the stop window counts as stopped by the agent.
        Duration wellPastStopWindow = Duration.ofMinutes(3).plusSeconds(20);
        host.runSeconds((int) wellPastStopWindow.toSeconds());
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(describeMissingTasks()).isEqualTo(ENDED_BY_ITSELF);
    }

    @Test
    void doesNotStartServiceIfForceWasCanceled() {
        host.force(Result.CANCELED);
        letOriginalTaskExitWithZero();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(describeMissingTasks()).isEqualTo(ENDED_BY_ITSELF);
    }

    @Test
    void startsServiceOnlyAfterDockerRestart() {
        host.force();
        letOriginalTaskExitWithZero();

        host.runSeconds(RECOVERY_AND_START_SECONDS);

        assertThat(host.actionLog()).endsWith("restart-docker; activate host1; start-service web");
    }

    /** A pin is a temporary placement constraint that keeps a service on the host that has its volume. */
    @Test
    void pinsServiceWithLocalDataToItsHostFirst() {
        host.web = RecoveryFixture.webService().withLocalData().build();
        host.runSeconds(1); // The agent records where the service runs.
        host.force();
        // No recovery step is left, and a second node is back, on which the service could start without its data.
        host.restartDaemon().withReachableManagers(2);
        letOriginalTaskExitWithZero();

        Plan plan = host.builder.plan(Rules.START_SERVICE);

        assertThat(plan.kind()).isEqualTo(Action.PIN.label());
        assertThat(plan.reason()).isEqualTo(Reason.PIN_NEEDED);
    }
}

package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.services.StoppedTasks;
import org.junit.jupiter.api.Test;

/**
 * Tests that the agent restarts a service that its force ({@code docker swarm init --force-new-cluster}) has
 * stopped. The task of the service "web" exits with 0, as databases do, so Swarm regards it as complete and does
 * not replace it under the restart policy {@code on-failure}.
 *
 * <p>In the fixture, "web" has one replica, task t1 on this host. After {@code force()}, the agent first runs
 * its recovery (drain, snapshot, restart of Docker, activate), at one action per second.
 */
class StartServiceRuleTest {

    private static final int RECOVERY_SECONDS = 5;
    private static final int SECONDS_FOR_ALL_RETRIES = 400;

    private final RecoveryFixture host = new RecoveryFixture();

    /** Lets task t1 exit with 0 now. */
    private void completeTask() {
        host.tasks.set(
                0,
                RecoveryFixture.webTask("t1")
                        .desired(TaskState.SHUTDOWN)
                        .state(TaskState.COMPLETE)
                        .updatedAt(host.now())
                        .build());
    }

    /** Starts building a newer task in the slot of the stopped task. */
    private TaskBuilder replacement() {
        return RecoveryFixture.webTask("next").updatedAt(host.now().plusNanos(1));
    }

    /** Restarts the agent, so that it must rely on its journal, and lets it run all actions that become due. */
    private void restartAgentAndRun() {
        host.builder.restartAgent();
        host.runSeconds(SECONDS_FOR_ALL_RETRIES);
    }

    /** Returns the status text about services that lack tasks. */
    private String missingTasks() {
        return String.join("", host.health().describeMissingTasks());
    }

    @Test
    void startsStoppedService() {
        host.force();
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void startsServiceWhoseReplacementLostItsContainer() {
        host.force();
        host.tasks.add(replacement()
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.FAILED)
                .error(SwarmTask.NO_CONTAINER)
                .build());
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void startsServiceWithLongRestartDelay() {
        host.force();
        host.tasks.add(
                replacement().desired(TaskState.READY).state(TaskState.WAITING).build());
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void doesNotStartServiceWithRestartPolicyNone() {
        host.force();
        host.web = RecoveryFixture.webService().withRestartPolicyNone().build();
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("web 0/1 .healing stopped.*update --force web");
    }

    @Test
    void startsServiceWhoseReplacementWasDrained() {
        host.force();
        host.tasks.add(replacement()
                .desired(TaskState.SHUTDOWN)
                .state(TaskState.SHUTDOWN)
                .build());
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void startsServiceWhoseOtherReplicaRuns() {
        host.force();
        host.tasks.add(RecoveryFixture.webTask("other").slot(2).build());
        host.web = RecoveryFixture.webService().replicas(2).build();
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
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
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("web 0/2 .healing stopped");
    }

    @Test
    void givesUpAfterThreeFailedStarts() {
        host.force();
        host.runSeconds(RECOVERY_SECONDS);
        host.actionResult = Result.FAILURE;
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(3);
        assertThat(missingTasks()).containsPattern("web 0/1 .healing stopped");
    }

    @Test
    void doesNotStartServiceThatCompletesLongAfterForce() {
        host.force();
        host.runSeconds((int) StoppedTasks.STOP_WINDOW.toSeconds() + 20);
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("done");
    }

    @Test
    void doesNotStartServiceIfForceWasCancelled() {
        host.force(Result.CANCELLED);
        completeTask();

        restartAgentAndRun();

        assertThat(host.count(Action.START_SERVICE)).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("done");
    }

    @Test
    void startsServiceOnlyAfterDockerRestart() {
        host.force();
        completeTask();
        assertThat(host.runSeconds(RECOVERY_SECONDS + 2).actionLog())
                .endsWith("restart-engine; activate host1; start-service web");
    }

    @Test
    void pinsServiceWithLocalDataToItsHostFirst() {
        host.web = RecoveryFixture.webService().withLocalData().build();
        host.runSeconds(1).force();
        // No recovery step is left, and a second node is back, on which the service could start without its data.
        host.restartDaemon().withReachableManagers(2);
        completeTask();
        assertThat(host.plan(Rules.START_SERVICE)).isEqualTo("pin keep-with-data");
    }
}

package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import org.junit.jupiter.api.Test;

/**
 * Tests that the agent restarts a service that its force ({@code docker swarm init --force-new-cluster}) has
 * stopped. The task of the service "web" exits with 0, as databases do, so Swarm regards it as complete and does not
 * replace it under the restart policy {@code on-failure}.
 */
class StartServiceRuleTest {

    private final RecoveryFixture host = new RecoveryFixture();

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

    /** Restarts the agent, so that it must rely on its journal, and counts its attempts to start the service. */
    private long countStartsAfterAgentRestart() {
        host.builder.restartAgent();
        return host.runSeconds(400).count(Action.START_SERVICE);
    }

    private String missingTasks() {
        return String.join("", host.health().describeMissingTasks());
    }

    @Test
    void startsStoppedService() {
        host.force();
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(1);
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
        assertThat(countStartsAfterAgentRestart()).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void startsServiceWithLongRestartDelay() {
        host.force();
        host.tasks.add(
                replacement().desired(TaskState.READY).state(TaskState.WAITING).build());
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void doesNotStartServiceWithRestartPolicyNone() {
        host.force();
        host.web = RecoveryFixture.webService().withRestartPolicyNone().build();
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(0);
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
        assertThat(countStartsAfterAgentRestart()).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

    @Test
    void startsServiceWhoseOtherReplicaRuns() {
        host.force();
        host.tasks.add(RecoveryFixture.webTask("other").slot(2).build());
        host.web = RecoveryFixture.webService().replicas(2).build();
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(1);
        assertThat(missingTasks()).isEmpty();
    }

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
        assertThat(countStartsAfterAgentRestart()).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("web 0/2 .healing stopped");
    }

    @Test
    void givesUpAfterThreeFailedStarts() {
        host.force();
        host.runSeconds(5);
        host.actionResult = Result.FAILURE;
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(3);
        assertThat(missingTasks()).containsPattern("web 0/1 .healing stopped");
    }

    @Test
    void doesNotStartServiceThatCompletesLongAfterForce() {
        host.force();
        host.runSeconds(200);
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("done");
    }

    @Test
    void doesNotStartServiceIfForceWasCancelled() {
        host.force(Result.CANCELLED);
        completeTask();
        assertThat(countStartsAfterAgentRestart()).isEqualTo(0);
        assertThat(missingTasks()).containsPattern("done");
    }

    @Test
    void startsServiceOnlyAfterDockerRestart() {
        host.force();
        completeTask();
        assertThat(host.runSeconds(7).actionLog()).endsWith("restart-engine; activate host1; start-service web");
    }

    @Test
    void pinsServiceWithLocalDataToItsHostFirst() {
        host.web = RecoveryFixture.webService().withLocalData().build();
        host.runSeconds(1).force().restartDaemon().withReachableManagers(2);
        completeTask();
        assertThat(host.plan(Rules.START_SERVICE)).isEqualTo("pin keep-with-data");
    }
}

package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the return of hosts 2 and 3, which kept running while host 1 forced a new cluster. Host 3 returns first. */
class OtherSideReturnTest {

    private static final String RECOVERED = "drain host1, host2, host3; snapshot; restart-docker; activate host1";

    private final RecoveryFixture host = new RecoveryFixture();

    @Test
    void activatesNoReturnedNodeWhileAnotherOneStillRunsItsOldTasks() {
        returnHost3();
        reportContainers(2, "web");
        assertThat(host.runSeconds(60).actionLog()).isEqualTo(RECOVERED);

        reportContainers(2);
        assertThat(host.runSeconds(2).actionLog()).isEqualTo(RECOVERED + "; activate host3");
    }

    @Test
    void stopsWaitingForANodeThatDoesNotReturn() {
        returnHost3();
        reportContainers(2, "web");
        assertThat(host.runSeconds(100).actionLog()).isEqualTo(RECOVERED + "; activate host3");
    }

    @Test
    void doesNotWaitForAHostThatIsOff() {
        returnHost3();
        assertThat(host.runSeconds(2).actionLog()).isEqualTo(RECOVERED + "; activate host3");
    }

    @Test
    void doesNotDelayTheRecoveryOfTheForcingHost() {
        host.force().withNode(2, NodeState.DOWN);
        reportContainers(2, "web");
        assertThat(host.runSeconds(15).actionLog()).endsWith("restart-docker; activate host1");
    }

    @ParameterizedTest
    @CsvSource({"NONE, false", "WATCHING, true", "ACTIVE, true"})
    void managerWithLeaderReportsItsServicesWhileAnotherHostHasAQuarantine(Quarantine.Phase phase, boolean reports) {
        Heartbeat other = WorldBuilder.report(2, SwarmState.HAS_LEADER);
        Heartbeat.Healing usual = other.healing();
        var healing = new Heartbeat.Healing(
                usual.policy(),
                usual.intent(),
                usual.blocker(),
                usual.foreignForce(),
                new ForceReport(Optional.empty(), /* recovering= */ false, Optional.of(phase)),
                usual.clearedForRestart(),
                usual.needsRestart(),
                usual.activatedWorkers());
        host.builder.receiveReports(
                new Heartbeat("a2", false, other.swarm(), other.containers(), healing, other.serving()));

        Heartbeat own = HeartbeatFactory.create("a1", host.runSeconds(2).builder.world());

        assertThat(own.containers().runningServices().isPresent()).isEqualTo(reports);
    }

    private void returnHost3() {
        host.force().runSeconds(100).withReturnedNode(3);
        reportContainers(3);
    }

    private void reportContainers(int number, String... services) {
        Heartbeat worker = WorldBuilder.report(number, SwarmState.WORKER);
        var containers = new Heartbeat.Containers(
                Optional.of(Set.of(services)),
                Optional.of(Map.of()),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        host.builder.receiveReports(
                new Heartbeat(worker.agent(), false, worker.swarm(), containers, worker.healing(), worker.serving()));
    }
}

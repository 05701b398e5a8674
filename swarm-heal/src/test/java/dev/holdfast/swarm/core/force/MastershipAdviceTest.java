package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the advice that {@link MastershipAdvice} gives to VRRP on a host without a Swarm leader: whether the host can
 * leave the recovery to others, and whether it should refrain from preempting (taking the VIPs from) the current
 * MASTER. In the {@link FakeCluster}, host 1 starts as MASTER, and all managers have a leader.
 */
class MastershipAdviceTest {

    @ClusterTest(managers = 5)
    void leavesRecoveryOnlyToLeaderOrCapableMaster(FakeCluster cluster) {
        // The other hosts still have a leader.
        cluster.host1.state = NO_LEADER;
        cluster.letAgentsObserve();
        assertThat(leavesRecoveryToOthers(cluster.host1)).isTrue();

        // No host has a leader. Host 1 must recover the Swarm as MASTER, and host 2 can rely on that.
        cluster.loseLeader();
        cluster.letAgentsObserve();
        assertThat(leavesRecoveryToOthers(cluster.host1)).isFalse();
        assertThat(leavesRecoveryToOthers(cluster.host2)).isTrue();

        // A MASTER under the observe policy does not recover the Swarm. That suffices only for a host that would not
        // recover the Swarm either.
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.letAgentsObserve();
        assertThat(leavesRecoveryToOthers(cluster.host2)).isFalse();
        cluster.host2.setPolicy(RecoveryPolicy.MANUAL);
        assertThat(leavesRecoveryToOthers(cluster.host2)).isTrue();

        // Two MASTERs never rely on each other.
        cluster.host2.setMaster(true);
        cluster.letAgentsObserve();
        assertThat(leavesRecoveryToOthers(cluster.host1) || leavesRecoveryToOthers(cluster.host2))
                .isFalse();
    }

    @ClusterTest(managers = 5)
    void doesNotPreemptIfMasterHasLeaderOrThisHostIsIsolated(FakeCluster cluster) {
        // Host 2 has no leader, but the MASTER has one.
        cluster.host2.state = NO_LEADER;
        cluster.letAgentsObserve();
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isTrue();

        // A MASTER has nobody to preempt.
        cluster.host2.setMaster(true);
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isFalse();

        // The MASTER has no leader either.
        cluster.host2.setMaster(false);
        cluster.host1.state = NO_LEADER;
        cluster.letAgentsObserve();
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isFalse();

        // Host 2 is isolated.
        cluster.host2.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.letAgentsObserve();
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isTrue();
    }

    /** When a cable is plugged in again, the witness can respond before the channel to the MASTER has reopened. */
    @ClusterTest(managers = 3)
    void doesNotPreemptAfterIsolationUntilMasterHasReported(FakeCluster cluster) {
        cluster.host1.agentRunning = false;
        cluster.host2.state = NO_LEADER;
        cluster.host2.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.host(3).agentRunning = false;
        cluster.runSeconds(120);

        cluster.host2.setGatewayOutcome(Witness.Outcome.ANSWERED);
        cluster.letAgentsObserve();
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isTrue();

        // The MASTER may run no agent, as during a migration from keepalived, so the wait is limited.
        cluster.runSeconds(61);
        assertThat(MastershipAdvice.shouldNotPreempt(cluster.host2.world())).isFalse();
    }

    @Test
    void leavesRecoveryToOthersIfHostWasNeverInSwarm() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 1);
        cluster.host(3).state = INACTIVE;
        cluster.letAgentsObserve();
        assertThat(leavesRecoveryToOthers(cluster.host(3))).isTrue();
    }

    /** A newly started agent waits one minute for reports, unless it has no channel to other agents. */
    @Test
    void doesNotPreemptWhileWaitingForFirstReport() {
        World world = new WorldBuilder().withDocker(NO_LEADER).world();
        KnownPeers noReportsYet =
                new KnownPeers(/* channelDisabled= */ false, /* memberCount= */ 0, List.of(), Set.of(), Map.of());
        Timestamp afterTimeout = world.now().plus(ofSeconds(61));
        assertThat(MastershipAdvice.shouldNotPreempt(world.update(new Observation.Tick(world.now(), noReportsYet))))
                .isTrue();
        assertThat(MastershipAdvice.shouldNotPreempt(
                        world.update(new Observation.Tick(world.now(), KnownPeers.DISABLED))))
                .isFalse();
        assertThat(MastershipAdvice.shouldNotPreempt(world.update(new Observation.Tick(afterTimeout, noReportsYet))))
                .isFalse();
    }

    private static boolean leavesRecoveryToOthers(FakeCluster.Host host) {
        return MastershipAdvice.canLeaveHealingToOthers(host.world());
    }
}

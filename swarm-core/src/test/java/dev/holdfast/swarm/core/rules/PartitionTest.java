package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.downWorker;
import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static dev.holdfast.swarm.core.NodeBuilder.worker;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.PartitionFindings;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.PartitionDetector;
import dev.holdfast.swarm.core.world.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests how {@link PartitionDetector} detects a <em>rival</em>: an unreachable manager that may have forced a new
 * cluster on the other side of a network partition. A manager forces a new cluster only if it reaches all witnesses
 * (outside hosts, by default the gateway). If it disappears together with the witnesses, it may still reach them, and
 * becomes a rival.
 *
 * <p>The agent under test runs on m1, which keeps its leader m3. Manager m2 is the potential rival. The fields describe
 * the network as m1 observes it; a change takes effect with the next {@link #runSeconds}.
 */
class PartitionTest {
    /** How long the witnesses must be unreachable before a lost manager becomes a rival. */
    private static final int WITNESS_TIMEOUT_SECONDS = 8;
    /** If a rival stays unreachable for this long after the witnesses are back, it is simply down. */
    private static final int RIVAL_TIMEOUT_SECONDS = 30;
    /** The same timeout for a rival whose host has responded. */
    private static final int RESPONSIVE_RIVAL_TIMEOUT_SECONDS = 120;

    private static final int ONE_MINUTE = 60;
    private static final int TEN_MINUTES = 600;

    private static final Witness GATEWAY = new Witness.Gateway();
    private static final Witness SWITCH = new Witness.Host(InetAddress.ofLiteral("10.0.0.9"));

    private final Set<Witness> reachableWitnesses = new HashSet<>(Set.of(GATEWAY, SWITCH));
    private List<Witness> witnesses = List.of(GATEWAY);
    private RecoveryPolicy policy = RecoveryPolicy.GUARDED;
    private boolean m2PortOpen = true;
    private boolean m2HostResponds;
    private boolean m2FollowsLeader = true;
    private boolean dockerRuns = true;
    private boolean m2IsManager = true;
    private String clusterId = "c1";
    private final WorldBuilder builder = RuleFixtures.worldWithoutServices().addSensor(query -> switch (query) {
        case Query.ProbeWitness(Witness witness) ->
            new Witness.ProbeResult(
                    witness,
                    reachableWitnesses.contains(witness) ? Witness.Outcome.ANSWERED : Witness.Outcome.SILENT,
                    "");
        case Query.ProbeManagerDirectly(Endpoint manager) -> probe(manager);
        default -> null;
    });

    private ProbeOutcome probe(Endpoint manager) {
        boolean isM3 = manager.host().equals("10.0.0.3");
        if (isM3 || m2PortOpen) {
            return ProbeOutcome.ANSWERS;
        }
        return m2HostResponds ? ProbeOutcome.HIDDEN : ProbeOutcome.SILENT;
    }

    private SwarmSnapshot snapshot() {
        if (!dockerRuns) {
            return new SnapshotBuilder(SwarmState.DOCKER_DOWN)
                    .connectionFault(ConnectionFault.NOT_RUNNING)
                    .build();
        }
        return SnapshotBuilder.withLeader(manager(1), leader(3), worker(4), entryOfM2())
                .cluster(RuleFixtures.clusterWithId(clusterId))
                .build();
    }

    private SwarmNode entryOfM2() {
        if (!m2IsManager) {
            return downWorker(2);
        }
        return m2FollowsLeader ? manager(2) : unreachable(2);
    }

    /** Applies the current field values, and runs a reconciliation round after each second. */
    private void runSeconds(int seconds) {
        builder.withWitnesses(witnesses).withPolicy(policy).withDocker(snapshot());
        for (int i = 0; i < seconds; i++) {
            builder.advanceClock(Duration.ofSeconds(1)).runRound();
        }
    }

    private boolean hasRival() {
        return PartitionDetector.hasRival(builder.world());
    }

    @Test
    void warnsThatChangesMayBeDroppedWhileRivalExists() {
        partitionNetwork();
        assertThat(PartitionFindings.of(builder.becomeMaster().world())).isEmpty();
        runSeconds(400);
        assertThat(hasRival()).isTrue();

        assertThat(PartitionFindings.of(builder.world()))
                .extracting(Finding::code)
                .containsExactly(FindingCode.SPLIT_BRAIN_RISK);
    }

    /** Runs the healthy cluster briefly, and then cuts m1 off from the gateway and from m2. */
    private void partitionNetwork() {
        runHealthyCluster();
        reachableWitnesses.remove(GATEWAY);
        m2PortOpen = false;
        m2FollowsLeader = false;
    }

    /** Lets the agent learn the managers, and which witnesses respond. */
    private void runHealthyCluster() {
        runSeconds(2);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void treatsManagerLostWithWitnessAsRivalUntilItFollowsLeader() {
        partitionNetwork();
        runSeconds(WITNESS_TIMEOUT_SECONDS);
        assertThat(hasRival()).isFalse();

        runSeconds(1);
        assertThat(hasRival()).isTrue();

        reachableWitnesses.add(GATEWAY);
        m2PortOpen = true;
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).as("m2 may lead its own cluster").isTrue();

        m2FollowsLeader = true;
        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void dropsRivalThatStaysUnreachableAfterWitnessReturns() {
        partitionNetwork();
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isTrue();

        reachableWitnesses.add(GATEWAY);
        runSeconds(RIVAL_TIMEOUT_SECONDS - 1);
        assertThat(hasRival()).isTrue();

        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    /** On a link with heavy packet loss, the host of m2 responds now and then, but connections to its manager fail. */
    @Test
    void keepsRivalBehindLossyLink() {
        partitionNetwork();
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isTrue();

        reachableWitnesses.add(GATEWAY);
        m2HostResponds = true;
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).as("the host of m2 responds").isTrue();

        m2HostResponds = false;
        runSeconds(RESPONSIVE_RIVAL_TIMEOUT_SECONDS - 1);
        assertThat(hasRival()).isTrue();

        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void dropsRivalThatReturnsBeforeWitness() {
        partitionNetwork();
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();

        m2PortOpen = true;
        m2FollowsLeader = true;
        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void findsNoRivalIfOnlyWitnessIsLost() {
        runHealthyCluster();
        reachableWitnesses.remove(GATEWAY);
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void findsNoRivalWhileOneWitnessIsReachable() {
        witnesses = List.of(GATEWAY, SWITCH);
        partitionNetwork();
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void ignoresWitnessThatNeverResponded() {
        reachableWitnesses.clear();
        partitionNetwork();
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"MANUAL, GUARDED, true", "MANUAL, MANUAL, false", "GUARDED, MANUAL, false", "GUARDED, OBSERVE, false"})
    void detectsRivalByPolicyOfUnreachableManager(
            RecoveryPolicy ownPolicy, RecoveryPolicy policyOfM2, boolean expected) {
        policy = ownPolicy;
        Heartbeat usual = WorldBuilder.report(2, SwarmState.HAS_LEADER);
        Heartbeat.Healing healing = new Heartbeat.Healing(
                policyOfM2,
                /* intent= */ Optional.empty(),
                /* blocker= */ Optional.empty(),
                /* foreignForce= */ Optional.empty(),
                usual.healing().forces(),
                /* clearedForRestart= */ Set.of(),
                /* needsRestart= */ false);
        builder.receiveReports(new Heartbeat(
                usual.agent(), usual.master(), usual.swarm(), usual.containers(), healing, usual.serving()));
        partitionNetwork();
        builder.stopReports(usual.agent());
        runSeconds(ONE_MINUTE);

        assertThat(hasRival()).isEqualTo(expected);
    }

    /** Agents force a new cluster automatically only under the {@code GUARDED} policy. */
    @ParameterizedTest
    @EnumSource(names = "GUARDED", mode = EnumSource.Mode.EXCLUDE)
    void detectsRivalOnlyUnderGuardedPolicyButKeepsItUnderAnyPolicy(RecoveryPolicy otherPolicy) {
        partitionNetwork();
        policy = otherPolicy;
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isFalse();

        policy = RecoveryPolicy.GUARDED;
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();

        policy = otherPolicy;
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();
    }

    @Test
    void ignoresWitnessAddedDuringPartition() {
        partitionNetwork();
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();

        witnesses = List.of(GATEWAY, SWITCH);
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isTrue();

        reachableWitnesses.add(GATEWAY);
        runSeconds(RIVAL_TIMEOUT_SECONDS);
        assertThat(hasRival()).isFalse();
    }

    /** Without the node's address, the probe cannot verify that the witness is on the Swarm's network. */
    @Test
    void ignoresWitnessReplyBeforeNodeAddressIsKnown() {
        dockerRuns = false;
        partitionNetwork();
        dockerRuns = true;
        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void detectsRivalAtStartupBeforeDockerResponds() {
        partitionNetwork();
        dockerRuns = false;
        builder.restartAgent();
        runSeconds(1);
        assertThat(hasRival()).isTrue();
    }

    @Test
    void dropsRivalThatWasDemoted() {
        partitionNetwork();
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();

        m2IsManager = false;
        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void dropsRivalWhenClusterIdChanges() {
        partitionNetwork();
        runSeconds(ONE_MINUTE);
        assertThat(hasRival()).isTrue();

        clusterId = "new";
        runSeconds(1);
        assertThat(hasRival()).isFalse();
    }

    @Test
    void remembersWitnessAndRivalAcrossAgentRestart() {
        partitionNetwork();
        builder.restartAgent();
        runSeconds(WITNESS_TIMEOUT_SECONDS + 1);
        assertThat(hasRival()).isTrue();

        builder.restartAgent();
        runSeconds(0);
        assertThat(hasRival()).isTrue();

        runSeconds(TEN_MINUTES);
        assertThat(hasRival()).isTrue();
    }
}

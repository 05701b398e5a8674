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
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.PartitionFindings;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PartitionDetector;
import dev.holdfast.swarm.core.world.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests how {@link PartitionDetector} detects a <em>rival</em>: an unreachable manager that may have forced a new
 * cluster on the other side of a network split. A manager forces only if it reaches all witnesses (outside hosts, by
 * default the gateway), so it becomes a rival when it disappears together with the witnesses.
 *
 * <p>The agent under test runs on m1, which keeps its leader m3. Manager m2 is the potential rival. The fields
 * describe the network as m1 observes it.
 */
class PartitionTest {
    private static final Witness GATEWAY = new Witness.Gateway();
    private static final Witness SWITCH = new Witness.Host(InetAddress.ofLiteral("10.0.0.9"));

    private final Set<Witness> reachableWitnesses = new HashSet<>(Set.of(GATEWAY, SWITCH));
    private List<Witness> witnesses = List.of(GATEWAY);
    private HealMode mode = HealMode.GUARDED;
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
                .cluster(RuleFixtures.with(WorldBuilder.CLUSTER, "id", clusterId))
                .build();
    }

    private SwarmNode entryOfM2() {
        if (!m2IsManager) {
            return downWorker(2);
        }
        return m2FollowsLeader ? manager(2) : unreachable(2);
    }

    /** Applies the current field values, lets the time pass, and returns whether m1 then has a rival. */
    private boolean hasRivalAfter(int seconds) {
        SwarmConfig old = builder.world().config();
        builder.apply(new Observation.ConfigReloaded(
                RuleFixtures.with(old, "heal", RuleFixtures.with(old.heal(), "witnesses", witnesses))
                        .withMode(mode)));
        builder.withDocker(snapshot());
        for (int i = 0; i < seconds; i++) {
            builder.advanceClock(Duration.ofSeconds(1)).runRound();
        }
        return PartitionDetector.hasRival(builder.world());
    }

    @Test
    void warnsThatChangesMayBeDroppedWhileRivalExists() {
        splitNetwork();
        assertThat(PartitionFindings.of(builder.becomeMaster().world())).isEmpty();
        assertThat(hasRivalAfter(400)).isTrue();
        assertThat(PartitionFindings.of(builder.world()))
                .extracting(Finding::code)
                .containsExactly(FindingCode.CHANGES_MAY_BE_DROPPED);
    }

    /** Runs the healthy cluster briefly, and then cuts m1 off from the gateway and from m2. */
    private void splitNetwork() {
        assertThat(hasRivalAfter(2)).isFalse();
        reachableWitnesses.remove(GATEWAY);
        m2PortOpen = false;
        m2FollowsLeader = false;
    }

    @Test
    void treatsManagerLostWithWitnessAsRivalUntilItFollowsLeader() {
        splitNetwork();
        assertThat(hasRivalAfter(8)).isFalse();
        assertThat(hasRivalAfter(1)).isTrue();
        reachableWitnesses.add(GATEWAY);
        m2PortOpen = true;
        assertThat(hasRivalAfter(600)).as("m2 may lead its own cluster").isTrue();
        m2FollowsLeader = true;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void dropsRivalThatStaysUnreachableAfterWitnessReturns() {
        splitNetwork();
        assertThat(hasRivalAfter(600)).isTrue();
        reachableWitnesses.add(GATEWAY);
        assertThat(hasRivalAfter(29)).isTrue();
        assertThat(hasRivalAfter(1)).isFalse();
    }

    /** With 70 % loss each way, few connections succeed. */
    @Test
    void keepsRivalBehindLossyLink() {
        splitNetwork();
        assertThat(hasRivalAfter(600)).isTrue();
        reachableWitnesses.add(GATEWAY);
        m2HostResponds = true;
        assertThat(hasRivalAfter(600)).as("the host of m2 responds").isTrue();
        m2HostResponds = false;
        assertThat(hasRivalAfter(119)).isTrue();
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void dropsRivalThatReturnsBeforeWitness() {
        splitNetwork();
        assertThat(hasRivalAfter(60)).isTrue();
        m2PortOpen = true;
        m2FollowsLeader = true;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void findsNoRivalIfOnlyWitnessIsLost() {
        splitNetwork();
        m2PortOpen = true;
        m2FollowsLeader = true;
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void findsNoRivalWhileOneWitnessIsReachable() {
        witnesses = List.of(GATEWAY, SWITCH);
        splitNetwork();
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void ignoresWitnessThatNeverResponded() {
        reachableWitnesses.clear();
        splitNetwork();
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = "GUARDED", mode = EnumSource.Mode.EXCLUDE)
    void detectsRivalOnlyInGuardedModeButKeepsItInAnyMode(HealMode otherMode) {
        splitNetwork();
        mode = otherMode;
        assertThat(hasRivalAfter(60)).isFalse();
        mode = HealMode.GUARDED;
        assertThat(hasRivalAfter(60)).isTrue();
        mode = otherMode;
        assertThat(hasRivalAfter(60)).isTrue();
    }

    @Test
    void ignoresWitnessAddedDuringSplit() {
        splitNetwork();
        assertThat(hasRivalAfter(60)).isTrue();
        witnesses = List.of(GATEWAY, SWITCH);
        assertThat(hasRivalAfter(600)).isTrue();
        reachableWitnesses.add(GATEWAY);
        assertThat(hasRivalAfter(30)).isFalse();
    }

    /** Without the node's address, the probe cannot verify that the witness is on the Swarm's network. */
    @Test
    void ignoresWitnessReplyBeforeNodeAddressIsKnown() {
        dockerRuns = false;
        splitNetwork();
        dockerRuns = true;
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void detectsRivalAtStartupBeforeDockerResponds() {
        splitNetwork();
        dockerRuns = false;
        builder.restartAgent();
        assertThat(hasRivalAfter(1)).isTrue();
    }

    @Test
    void dropsRivalThatWasDemoted() {
        splitNetwork();
        assertThat(hasRivalAfter(60)).isTrue();
        m2IsManager = false;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void dropsRivalWhenClusterIdChanges() {
        splitNetwork();
        assertThat(hasRivalAfter(60)).isTrue();
        clusterId = "new";
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void remembersWitnessAndRivalAcrossAgentRestart() {
        splitNetwork();
        builder.restartAgent();
        assertThat(hasRivalAfter(9)).isTrue();
        builder.restartAgent();
        assertThat(hasRivalAfter(0)).isTrue();
        assertThat(hasRivalAfter(600)).isTrue();
    }
}

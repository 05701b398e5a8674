package dev.holdfast.agent.failover.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.ConfigFixtures;
import dev.holdfast.agent.Fixtures;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.SwarmTracking;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how snapshots of the Swarm translate into this host's health, and so into the priority of its VRRP instance.
 *
 * <p>"Others can serve" means that another agent sees a Swarm leader or can recover the Swarm. {@code UNKNOWN} means
 * that a check yields no result, so the tracker keeps its state.
 */
@Timeout(60)
class SwarmProbeTest {

    private static final String LOCAL_ID = "local";
    private static final String LOCAL_ADDRESS = "10.0.0.1";
    private static final SwarmNode REMOTE_LEADER =
            managerNode("remote", "10.0.0.2", NodeState.READY, Availability.ACTIVE, /* leader= */ true);

    private static SwarmSnapshot snapshot(SwarmState state, SwarmNode... nodes) {
        return snapshot(state, Optional.empty(), nodes);
    }

    /** Creates a snapshot with the current time, so that it counts as a new poll. */
    private static SwarmSnapshot snapshot(SwarmState state, Optional<ConnectionFault> fault, SwarmNode... nodes) {
        List<Manager> managers = Stream.of(nodes)
                .map(SwarmNode::manager)
                .flatMap(Optional::stream)
                .toList();
        return new SwarmSnapshot(
                state,
                "detail",
                fault,
                Optional.of(LOCAL_ID),
                Optional.of(LOCAL_ADDRESS),
                managers,
                List.of(nodes),
                Optional.empty(),
                System.nanoTime(),
                Optional.empty(),
                SwarmSnapshot.LocalState.OTHER);
    }

    private static SwarmSnapshot dockerDown(ConnectionFault fault) {
        return snapshot(SwarmState.DOCKER_DOWN, Optional.of(fault));
    }

    private static SwarmNode localFollower(NodeState state, Availability availability) {
        return managerNode(LOCAL_ID, LOCAL_ADDRESS, state, availability, /* leader= */ false);
    }

    private static SwarmNode localLeader() {
        return managerNode(LOCAL_ID, LOCAL_ADDRESS, NodeState.READY, Availability.ACTIVE, /* leader= */ true);
    }

    private static SwarmNode managerNode(
            String id, String address, NodeState state, Availability availability, boolean leader) {
        String hostname = id + "-host";
        Manager manager = new Manager(
                id,
                Optional.of(hostname),
                /* endpoint= */ Optional.empty(),
                /* reachability= */ Optional.empty(),
                leader);
        return new SwarmNode(
                id,
                Optional.of(hostname),
                NodeRole.MANAGER,
                availability,
                state,
                Optional.of(address),
                /* version= */ 7,
                /* labels= */ Set.of(),
                Optional.of(manager),
                SwarmNode.Traits.EMPTY);
    }

    /** The outcome of a check, as used in the test tables. */
    enum Health {
        HEALTHY,
        UNHEALTHY,
        UNKNOWN
    }

    private static Health healthOf(Optional<ProbeResult> result) {
        if (result.isEmpty()) {
            return Health.UNKNOWN;
        }
        return result.get().success() ? Health.HEALTHY : Health.UNHEALTHY;
    }

    private static LatestSwarmSnapshot.Poll pollOfSwarmMember(SwarmSnapshot snapshot, boolean othersCanServe) {
        return new LatestSwarmSnapshot.Poll(
                snapshot,
                /* beforeFirstSwarm= */ false,
                /* inDifferentSwarm= */ false,
                () -> othersCanServe,
                () -> false);
    }

    private static LatestSwarmSnapshot.Poll pollOfNewHost(SwarmSnapshot snapshot, boolean othersCanServe) {
        return new LatestSwarmSnapshot.Poll(
                snapshot,
                /* beforeFirstSwarm= */ true,
                /* inDifferentSwarm= */ false,
                () -> othersCanServe,
                () -> false);
    }

    @ParameterizedTest
    @CsvSource({
        // node state, availability, expected health
        "READY,        ACTIVE, HEALTHY",
        "READY,        PAUSE,  HEALTHY",
        "READY,        DRAIN,  UNHEALTHY",
        "DOWN,         ACTIVE, UNHEALTHY",
        "DISCONNECTED, ACTIVE, UNHEALTHY",
        "UNKNOWN,      ACTIVE, HEALTHY",
    })
    void evaluatesNodeStateAndAvailability(NodeState state, Availability availability, Health expected) {
        SwarmSnapshot snapshot = snapshot(SwarmState.HAS_LEADER, localFollower(state, availability), REMOTE_LEADER);
        assertThat(healthOf(SwarmProbe.checkHealth(
                        pollOfSwarmMember(snapshot, /* othersCanServe= */ false), SwarmTracking.ON)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // Swarm state, connection fault, expected health
        "DOCKER_DOWN, NOT_RUNNING,       UNHEALTHY",
        "DOCKER_DOWN, NO_ANSWER,         UNHEALTHY",
        "DOCKER_DOWN, PERMISSION_DENIED, UNKNOWN",
        "DOCKER_DOWN, NOT_UNDERSTOOD,    UNKNOWN",
        "INACTIVE,    ,                  UNHEALTHY",
        "LOCKED,      ,                  UNHEALTHY",
        "BROKEN,      ,                  UNHEALTHY",
        "STARTING,    ,                  UNKNOWN",
        "ELECTING,    ,                  UNKNOWN",
        "NO_LEADER,   ,                  HEALTHY",
        "WORKER,      ,                  HEALTHY",
        "HAS_LEADER,  ,                  UNHEALTHY",
    })
    void evaluatesSwarmState(SwarmState state, @Nullable ConnectionFault fault, Health expected) {
        // The snapshot lists no nodes, so HAS_LEADER means that this node was removed from the Swarm.
        SwarmSnapshot snapshot = snapshot(state, Optional.ofNullable(fault));
        assertThat(healthOf(SwarmProbe.checkHealth(
                        pollOfSwarmMember(snapshot, /* othersCanServe= */ false), SwarmTracking.ON)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # The host joined the Swarm as 10.0.0.1.
            # current address, others can serve, expected health
            10.0.0.21, true,  UNHEALTHY
            10.0.0.21, false, UNKNOWN
            10.0.0.1,  true,  UNKNOWN
            """)
    void failsAfterAddressChangeOnlyIfOthersCanServe(String address, boolean othersCanServe, Health expected) {
        InetAddress currentAddress = InetAddress.ofLiteral(address);
        LocalAddresses host = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(currentAddress);
            }

            @Override
            public Optional<Source> sourceFor(InetAddress other) {
                return Optional.of(new Source("eth0", currentAddress));
            }

            @Override
            public List<Subnet> subnets() {
                return List.of();
            }

            @Override
            public boolean lacksRouteVia(InetAddress target, InetAddress own) {
                return false;
            }
        };
        var poll = pollOfSwarmMember(snapshot(SwarmState.NO_LEADER), othersCanServe);
        assertThat(healthOf(SwarmProbe.checkLostAddress(poll, Set.of(), host))).isEqualTo(expected);
        assertThat(SwarmProbe.checkLostAddress(poll, Set.of(InetAddress.ofLiteral(LOCAL_ADDRESS)), host))
                .as("the node address is a virtual address")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"INACTIVE,", "DOCKER_DOWN, NOT_RUNNING", "DOCKER_DOWN, NO_ANSWER"})
    void ignoresDockerInAutoModeUntilHostHasJoinedSwarm(SwarmState state, ConnectionFault fault) {
        SwarmSnapshot snapshot = snapshot(state, Optional.ofNullable(fault));
        var newHost = pollOfNewHost(snapshot, /* othersCanServe= */ false);
        var newHostNextToSwarm = pollOfNewHost(snapshot, /* othersCanServe= */ true);
        var formerMember = pollOfSwarmMember(snapshot, /* othersCanServe= */ false);

        assertThat(healthOf(SwarmProbe.checkHealth(newHost, SwarmTracking.AUTO)))
                .isEqualTo(Health.HEALTHY);
        assertThat(SwarmProbe.checkOverduePoll(newHost, SwarmTracking.AUTO)).isEmpty();
        assertThat(SwarmProbe.checkHealth(newHostNextToSwarm, SwarmTracking.AUTO)
                        .map(ProbeResult::forbidsPreemption))
                .contains(true);
        assertThat(healthOf(SwarmProbe.checkHealth(formerMember, SwarmTracking.AUTO)))
                .isEqualTo(Health.UNHEALTHY);
        assertThat(healthOf(SwarmProbe.checkHealth(newHost, SwarmTracking.ON))).isEqualTo(Health.UNHEALTHY);
    }

    /** A host with one VRRP instance of priority 100 that tracks the Swarm. */
    private static final class TrackingHost implements AutoCloseable {
        private volatile boolean shouldNotPreempt;
        private final LatestSwarmSnapshot polls = new LatestSwarmSnapshot(() -> false, () -> shouldNotPreempt);
        private final Trackers trackers = new Trackers(polls, (_, _, _, _) -> {});

        TrackingHost(SwarmTracking tracking) {
            TrackConfig track = new TrackConfig(List.of(), List.of(), List.of(), Optional.of(tracking));
            trackers.apply(ConfigFixtures.vrrp(
                    List.of(new InstanceConfig(Fixtures.spec("VI_1", 51, 100), track, NotifyConfig.EMPTY)), List.of()));
        }

        /** Publishes the same Swarm state repeatedly until the instance has the expected priority. */
        void publishUntil(EffectivePriority expected, SwarmState state, SwarmNode... nodes) {
            await().until(() -> {
                polls.update(snapshot(state, nodes), /* everInSwarm= */ true, /* inDifferentSwarm= */ false);
                return trackers.effectivePriority("VI_1", 100).equals(expected);
            });
        }

        @Override
        public void close() {
            trackers.close();
        }
    }

    private static EffectivePriority priority(int priority) {
        return new EffectivePriority(priority, List.of());
    }

    private static EffectivePriority fault() {
        return new EffectivePriority(100, List.of("swarm health"));
    }

    @Test
    void clearsFaultWhenLeaderIsLostSoThatHostCanRecoverSwarm() {
        try (TrackingHost host = new TrackingHost(SwarmTracking.ON)) {
            host.publishUntil(
                    fault(), SwarmState.HAS_LEADER, localFollower(NodeState.DOWN, Availability.ACTIVE), REMOTE_LEADER);
            host.publishUntil(priority(100), SwarmState.NO_LEADER);
        }
    }

    @Test
    void faultsAsTheLeaderOfADifferentSwarm() {
        SwarmSnapshot snapshot = snapshot(SwarmState.HAS_LEADER, localLeader());
        var poll = new LatestSwarmSnapshot.Poll(
                snapshot, /* beforeFirstSwarm= */ false, /* inDifferentSwarm= */ true, () -> true, () -> false);
        assertThat(healthOf(SwarmProbe.checkHealth(poll, SwarmTracking.AUTO))).isEqualTo(Health.UNHEALTHY);
    }

    /** The host must not be in FAULT, because it still has to take over if the MASTER fails. */
    @Test
    void doesNotPreemptAfterRecoveryUntilRejoined() {
        try (TrackingHost host = new TrackingHost(SwarmTracking.ON)) {
            host.publishUntil(priority(100), SwarmState.NO_LEADER);
            // The MASTER has recovered the Swarm without this host.
            host.shouldNotPreempt = true;
            EffectivePriority withoutPreemption = new EffectivePriority(100, List.of(), /* inDoubt= */ true);
            host.publishUntil(withoutPreemption, SwarmState.NO_LEADER);
            // This host has rejoined.
            host.publishUntil(priority(100), SwarmState.WORKER);
        }
    }

    /** A starting Docker daemon accepts a request but responds only ten seconds later, so no new snapshot arrives. */
    @Test
    void faultsDuringDockerRestartWithoutFurtherSnapshots() {
        try (TrackingHost host = new TrackingHost(SwarmTracking.ON)) {
            host.publishUntil(priority(100), SwarmState.HAS_LEADER, localLeader());
            host.polls.update(
                    dockerDown(ConnectionFault.NOT_RUNNING), /* everInSwarm= */ true, /* inDifferentSwarm= */ false);
            await().until(() -> host.trackers.effectivePriority("VI_1", 100).equals(fault()));
        }
    }

    /** If no other host can serve, a slow Docker daemon is better than none. */
    @ParameterizedTest
    @CsvSource({"true, UNHEALTHY", "false, UNKNOWN"})
    void failsOnHangingDockerOnlyIfOthersCanServe(boolean othersCanServe, Health expected) {
        var poll = pollOfSwarmMember(dockerDown(ConnectionFault.NO_ANSWER), othersCanServe);
        assertThat(healthOf(SwarmProbe.checkOverduePoll(poll, SwarmTracking.ON)))
                .isEqualTo(expected);
    }
}

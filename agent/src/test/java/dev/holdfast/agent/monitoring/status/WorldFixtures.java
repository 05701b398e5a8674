package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Builds the reconciler's {@link World} (its snapshot of Docker and the Swarm) by feeding it simulated poll results.
 */
public final class WorldFixtures {
    private static final String LOCAL_NODE_ID = "n1";

    private WorldFixtures() {}

    /** Returns the world of an agent with the default configuration that has not polled Docker yet. */
    public static World initial() {
        return World.initial(
                new Timestamp(0, Instant.EPOCH),
                new SwarmConfig(
                        /* enabled= */ true,
                        SwarmConfig.DEFAULT_DOCKER_HOST,
                        /* advertiseAddress= */ Optional.empty(),
                        HealConfig.defaults(),
                        /* vips= */ Set.of()),
                PersistentState.INITIAL);
    }

    /** Returns the world of a host on which Docker has just reported the given state. */
    public static World inState(SwarmState state) {
        return afterPolls(initial(), state, 0);
    }

    /** Returns the world after Docker has reported the same state once per second for the given time. */
    public static World afterPolls(World world, SwarmState state, int seconds) {
        return poll(world, snapshot(state, Optional.empty(), List.of()), seconds);
    }

    /** Returns the world after the connection to Docker has failed once per second for the given time. */
    public static World afterFailedPolls(World world, ConnectionFault fault, int seconds) {
        return poll(world, snapshot(SwarmState.DOCKER_DOWN, Optional.of(fault), List.of()), seconds);
    }

    /**
     * Returns the world after a poll that lists {@code managerCount} nodes with the manager role, of which the first
     * {@code voterCount} are Raft members.
     */
    public static World withManagers(World world, int voterCount, int managerCount) {
        List<SwarmNode> nodes = IntStream.rangeClosed(1, managerCount)
                .mapToObj(number -> managerNode(number, number <= voterCount))
                .toList();
        return withNodes(world, nodes);
    }

    /** Returns the world after a poll in which the leader lists the given nodes. This host is the node n1. */
    public static World withNodes(World world, List<SwarmNode> nodes) {
        return pollOnce(world, snapshot(SwarmState.HAS_LEADER, Optional.empty(), nodes));
    }

    /** Returns the world one second later, when the query has returned the given result. */
    public static <T> World withQueryResult(World world, Query<T> query, T result) {
        Timestamp now = world.now().plus(Duration.ofSeconds(1));
        return world.update(new Observation.Tick(now, world.peers()))
                .update(new Observation.QueryCompleted<>(query, result, now, now));
    }

    private static World poll(World before, SwarmSnapshot snapshot, int seconds) {
        World world = before;
        for (int second = 0; second <= seconds; second++) {
            world = pollOnce(world, snapshot);
        }
        return withQueryResult(world, new Query.CheckStorage(), StorageStatus.HEALTHY);
    }

    private static World pollOnce(World world, SwarmSnapshot snapshot) {
        return withQueryResult(
                world,
                new Query.PollDocker(),
                new DockerState.PollResult(snapshot, /* dataFolder= */ Optional.empty(), /* liveRestore= */ false));
    }

    private static SwarmNode managerNode(int number, boolean voter) {
        String id = "n" + number;
        String hostname = "m" + number;
        boolean leader = id.equals(LOCAL_NODE_ID);
        Manager raftMember = new Manager(
                id,
                Optional.of(hostname),
                /* endpoint= */ Optional.empty(),
                Optional.of(Reachability.REACHABLE),
                leader);
        return new SwarmNode(
                id,
                Optional.of(hostname),
                NodeRole.MANAGER,
                Availability.ACTIVE,
                NodeState.READY,
                /* address= */ Optional.empty(),
                /* version= */ 1,
                /* labels= */ Set.of(),
                voter ? Optional.of(raftMember) : Optional.empty(),
                SwarmNode.Traits.EMPTY);
    }

    private static SwarmSnapshot snapshot(SwarmState state, Optional<ConnectionFault> fault, List<SwarmNode> nodes) {
        Optional<String> nodeId = fault.isEmpty() ? Optional.of(LOCAL_NODE_ID) : Optional.empty();
        List<Manager> managers =
                nodes.stream().flatMap(node -> node.manager().stream()).toList();
        return new SwarmSnapshot(
                state,
                /* detail= */ "",
                fault,
                nodeId,
                /* nodeAddress= */ Optional.empty(),
                managers,
                nodes,
                /* cluster= */ Optional.empty(),
                /* observedNanos= */ 0,
                /* dockerFault= */ Optional.empty(),
                SwarmSnapshot.LocalState.OTHER);
    }
}

package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.runtime.text.JsonCodec;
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
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.StorageStatus;
import dev.holdfast.swarm.core.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Test fixtures for status reports and for the healer's {@link World}. A test writes only the JSON fields that
 * matter to it; this class adds the required ones and parses the result with the production codec.
 */
public final class Reports {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Reports() {}

    public static JsonNode parse(String json) {
        try {
            return JSON.readTree(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <T> T read(JsonNode tree, Class<T> type) {
        try {
            return JsonCodec.read(tree, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds the missing required fields to the JSON of a {@link HostReport}, in place. */
    public static JsonNode withHostDefaults(JsonNode status) {
        addDefaults(status, "{'config': {}, 'peers': {'enabled': true}}");
        status.path("instances")
                .forEach(instance -> addDefaults(
                        instance, "{'state': 'BACKUP', 'since': '2020-01-01T00:00:00Z', 'transport': 'multicast'}"));
        withSwarmDefaults(status.path("swarm"));
        return status;
    }

    /** Adds the missing required fields to the JSON of a {@link SwarmReport}, in place. */
    public static JsonNode withSwarmDefaults(JsonNode swarm) {
        return addDefaults(swarm, "{'policy': 'guarded', 'plan': 'nothing-to-do', 'lineage': {}}");
    }

    /**
     * Builds a cluster report from JSON with an {@code agents} array. The address "this host" marks the local agent.
     */
    public static ClusterReport cluster(JsonNode cluster, Instant now) {
        for (JsonNode agent : cluster.path("agents")) {
            withHostDefaults(agent.path("status"));
            addDefaults(agent, "{'self': " + agent.path("address").asText().equals("this host") + "}");
        }
        return ClusterReport.of(List.of(read(cluster.path("agents"), ClusterReport.Agent[].class)), now);
    }

    public static PeersStatus.Peer connectedPeer(String name, String address) {
        return peer(name, address, 0, Optional.empty());
    }

    public static PeersStatus.Peer disconnectedPeer(String name, String address, long heardSecondsAgo, String error) {
        return peer(name, address, heardSecondsAgo, Optional.of(error));
    }

    private static PeersStatus.Peer peer(String name, String address, long heardSecondsAgo, Optional<String> error) {
        return new PeersStatus.Peer(
                Optional.of(name),
                Optional.of(address),
                /* member= */ true,
                /* connected= */ error.isEmpty(),
                Optional.of(heardSecondsAgo),
                /* master= */ false,
                /* swarmState= */ Optional.empty(),
                error);
    }

    /** Adds the fields of {@code defaults}, which is JSON with single quotes, that the node lacks. */
    private static JsonNode addDefaults(JsonNode node, String defaults) {
        if (node instanceof ObjectNode object) {
            parse(defaults.replace('\'', '"')).forEachEntry(object::putIfAbsent);
        }
        return node;
    }

    /** Returns the world of a host on which Docker has reported the given state for the given time. */
    public static World world(SwarmState state, ConnectionFault fault, int seconds) {
        World world = World.initial(
                new Timestamp(0, Instant.EPOCH),
                new SwarmConfig(
                        true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), HealConfig.defaults(), Set.of()),
                PersistentState.INITIAL);
        return afterPolls(world, state, fault, seconds);
    }

    /**
     * Returns the world after Docker has been polled once per second for the given time, always with the same
     * result.
     */
    public static World afterPolls(World before, SwarmState state, ConnectionFault fault, int seconds) {
        var snapshot = new SwarmSnapshot(
                state,
                "",
                Optional.ofNullable(fault),
                fault == null ? "n1" : "",
                "",
                List.of(),
                List.of(),
                Optional.empty(),
                0,
                Optional.empty(),
                SwarmSnapshot.LocalState.OTHER);
        World world = before;
        for (int i = 0; i <= seconds; i++) {
            world = withQueryResult(
                    world, new Query.PollDocker(), new DockerState.PollResult(snapshot, Optional.empty(), false));
        }
        return withQueryResult(world, new Query.CheckStorage(), StorageStatus.HEALTHY);
    }

    /**
     * Returns the world one second later, when {@code managerCount} nodes have the manager role and {@code voterCount} of them
     * vote.
     */
    public static World withManagers(World world, int voterCount, int managerCount) {
        List<Manager> managers = IntStream.rangeClosed(1, voterCount)
                .mapToObj(i ->
                        new Manager("n" + i, "m" + i, Optional.empty(), Optional.of(Reachability.REACHABLE), i == 1))
                .toList();
        List<SwarmNode> nodes = IntStream.rangeClosed(1, managerCount)
                .mapToObj(i -> new SwarmNode(
                        "n" + i,
                        "m" + i,
                        NodeRole.MANAGER,
                        Availability.ACTIVE,
                        NodeState.READY,
                        "",
                        1,
                        Set.of(),
                        i <= voterCount ? Optional.of(managers.get(i - 1)) : Optional.empty(),
                        SwarmNode.Traits.EMPTY))
                .toList();
        var snapshot = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                Optional.empty(),
                "n1",
                "",
                managers,
                nodes,
                Optional.empty(),
                0,
                Optional.empty(),
                SwarmSnapshot.LocalState.OTHER);
        return withQueryResult(
                world, new Query.PollDocker(), new DockerState.PollResult(snapshot, Optional.empty(), false));
    }

    /** Returns the world one second later, when the query has returned the given result. */
    public static <T> World withQueryResult(World world, Query<T> query, T result) {
        Timestamp now = world.now().plus(Duration.ofSeconds(1));
        return world.update(new Observation.Tick(now, KnownPeers.DISABLED))
                .update(new Observation.QueryCompleted<>(query, result, now, now));
    }
}

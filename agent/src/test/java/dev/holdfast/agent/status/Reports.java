package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Reports from JSON that names only what matters to a test. They pass the real codec. */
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

    /** {@return a host's status, with all that it must have} */
    public static JsonNode host(JsonNode status) {
        fill(status, "{'config': {}, 'peers': {'enabled': true}}");
        status.path("instances")
                .forEach(each ->
                        fill(each, "{'state': 'BACKUP', 'since': '2020-01-01T00:00:00Z', 'transport': 'multicast'}"));
        swarm(status.path("swarm"));
        return status;
    }

    public static JsonNode swarm(JsonNode swarm) {
        return fill(swarm, "{'policy': 'guarded', 'plan': 'nothing-to-do', 'lineage': {}}");
    }

    public static ClusterReport cluster(JsonNode all, Instant now) {
        for (JsonNode agent : all.path("agents")) {
            host(agent.path("status"));
            fill(agent, "{'self': " + agent.path("address").asText().equals("this host") + "}");
        }
        return ClusterReport.of(List.of(read(all.path("agents"), ClusterReport.Agent[].class)), now);
    }

    private static JsonNode fill(JsonNode node, String defaults) {
        if (node instanceof ObjectNode object) {
            parse(defaults.replace('\'', '"')).forEachEntry(object::putIfAbsent);
        }
        return node;
    }

    /** {@return the world of a host whose engine has been in that state for so long} */
    public static World world(SwarmState state, ConnectionFault fault, int seconds) {
        World world = World.start(
                new Moment(0, Instant.EPOCH),
                Settings.of(
                        new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of())),
                Memory.EMPTY);
        return polled(world, state, fault, seconds);
    }

    public static World polled(World before, SwarmState state, ConnectionFault fault, int seconds) {
        var seen = new SwarmSnapshot(
                state,
                "",
                fault,
                fault == null ? "n1" : "",
                "",
                List.of(),
                List.of(),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
        World world = before;
        for (int i = 0; i <= seconds; i++) {
            world = answered(world, new Question.Poll(), new Engine.Reading(seen, "", false));
        }
        return answered(world, new Question.Disk(), Storage.WELL);
    }

    /** {@return the world a second later, in which so many of the nodes with a manager's role are in raft} */
    public static World withManagers(World world, int inRaft, int byRole) {
        List<Manager> managers = IntStream.rangeClosed(1, inRaft)
                .mapToObj(i -> new Manager("n" + i, "m" + i, null, "reachable", i == 1))
                .toList();
        List<SwarmNode> nodes = IntStream.rangeClosed(1, byRole)
                .mapToObj(i -> new SwarmNode(
                        "n" + i,
                        "m" + i,
                        "manager",
                        "active",
                        "ready",
                        "",
                        1,
                        Set.of(),
                        i <= inRaft ? managers.get(i - 1) : null,
                        SwarmNode.Traits.NONE))
                .toList();
        var seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "n1",
                "",
                managers,
                nodes,
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
        return answered(world, new Question.Poll(), new Engine.Reading(seen, "", false));
    }

    /** {@return the world a second later, with one more answer} */
    public static <T> World answered(World world, Question<T> question, T answer) {
        Moment now = world.now().plus(Duration.ofSeconds(1));
        return world.after(new Observation.Tick(now, Hosts.NONE))
                .after(new Observation.Answered<>(question, answer, now, now));
    }
}

package dev.holdfast.swarm;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Test data: managers m1, m2, ... at 10.0.0.1, 10.0.0.2, ...; this node is m1. */
public final class Swarms {

    public static final String NO_LEADER_MESSAGE =
            "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible"
                    + " that too few managers are online. Make sure more than half of the managers are online.";
    public static final ClusterFacts CLUSTER = new ClusterFacts("cluster1", false, 4789, null, 0);

    private Swarms() {}

    public static InetAddress ip(String literal) {
        return InetAddress.ofLiteral(literal);
    }

    public static Endpoint endpoint(int number) {
        return new Endpoint("10.0.0." + number, Endpoint.SWARM_PORT);
    }

    public static Manager manager(int number, boolean leader) {
        return new Manager("m" + number, "host" + number, endpoint(number), "reachable", leader);
    }

    /** m1 to m{@code count}; the one with number {@code leader} leads. */
    public static List<Manager> managers(int count, int leader) {
        List<Manager> managers = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            managers.add(manager(i, i == leader));
        }
        return managers;
    }

    /** The same as nodes, which is how a leader lists them. */
    public static List<SwarmNode> nodes(List<Manager> managers) {
        return managers.stream()
                .map(m -> new SwarmNode(
                        m.id(), m.hostname(), "manager", "active", "ready", "", 10, Set.of(), m, SwarmNode.Traits.NONE))
                .toList();
    }

    public static EngineInfo engine(String state, boolean control, List<Manager> remotes) {
        return new EngineInfo(state, control, "m1", "10.0.0.1", "", remotes, null);
    }

    public static EngineReplies hasLeader(int count, int leader) {
        return hasLeader(count, leader, 10);
    }

    /** The same with raft's index of the latest change. */
    public static EngineReplies hasLeader(int count, int leader, long index) {
        EngineInfo info = new EngineInfo("active", true, "m1", "10.0.0.1", "", managers(count, 0), CLUSTER);
        List<SwarmNode> nodes = managers(count, leader).stream()
                .map(m -> new SwarmNode(
                        m.id(),
                        m.hostname(),
                        "manager",
                        "active",
                        "ready",
                        "",
                        index,
                        Set.of(),
                        m,
                        SwarmNode.Traits.NONE))
                .toList();
        return new EngineReplies(new ApiReply.Ok<>(info), new ApiReply.Ok<>(nodes));
    }

    /** What this observation shows, as the engine of m{@code number} would show it. */
    public static EngineReplies at(int number, EngineReplies seen) {
        return seen.info() instanceof ApiReply.Ok<EngineInfo>(EngineInfo info)
                        && !info.nodeId().isEmpty()
                ? new EngineReplies(
                        new ApiReply.Ok<>(new EngineInfo(
                                info.localNodeState(),
                                info.controlAvailable(),
                                "m" + number,
                                "10.0.0." + number,
                                info.error(),
                                info.remoteManagers(),
                                info.cluster())),
                        seen.nodes())
                : seen;
    }

    public static EngineReplies noLeader(int count) {
        return new EngineReplies(
                new ApiReply.Ok<>(engine("active", true, managers(count, 0))),
                new ApiReply.Refused<>(500, NO_LEADER_MESSAGE));
    }

    /** As after a start of the engine that was followed by no leader. */
    public static EngineReplies booting(int count) {
        return new EngineReplies(
                new ApiReply.Ok<>(engine("pending", true, managers(count, 0))),
                new ApiReply.Refused<>(500, NO_LEADER_MESSAGE));
    }

    public static EngineReplies down() {
        return new EngineReplies(new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead"), new ApiReply.NotAsked<>());
    }

    public static EngineReplies electing(int count) {
        return new EngineReplies(
                new ApiReply.Ok<>(engine("active", true, managers(count, 0))),
                new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded desc = context deadline exceeded"));
    }

    /** A manager that answered at that time, as it always had. */
    public static EngineReplies inactive() {
        return new EngineReplies(
                new ApiReply.Ok<>(new EngineInfo("inactive", false, "", "", "", List.of(), null)),
                new ApiReply.NotAsked<>());
    }
}

package dev.holdfast.swarm.repair;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Makes a node connect again if the leader lists it as down although it runs and is connected.
 *
 * <p>If a node registers just when its heartbeat expires, the leader marks it down and accepts its heartbeats all the same. The node then gets no
 * task until it opens a new session, which it never does by itself. Each manager resets the node's connections to its own port, because the session
 * may pass through any of them. Source: {@code register} and {@code markNodeNotReady} in swarmkit's dispatcher.
 */
public final class DownNodeReconnector {
    /** A node that returns needs up to 8 s for its next try. */
    static final Duration CONFIRM_TIME = Duration.ofSeconds(10);

    /** If this many resets do not help, the cause is elsewhere. */
    static final int MAX_RESETS = 3;

    /** The connections that other hosts have opened to this one. */
    public interface Connections {
        /** Whether that host is connected to this port of this host. */
        boolean existFrom(InetAddress host, int port);

        /** Resets these connections, and no others. */
        ApiReply<String> resetFrom(InetAddress host, int port);
    }

    /** @param answered whether the node's engine answered at {@code checkedNanos} */
    private record Suspect(long checkedNanos, boolean answered, int resets) {}

    private final Connections connections;
    private final ManagerProbe probe;
    private final Journal journal;
    private final Supplier<HealMode> policy;
    private final Map<String, Suspect> suspects = new HashMap<>();

    public DownNodeReconnector(
            Connections connections, ManagerProbe probe, Journal journal, Supplier<HealMode> policy) {
        this.connections = connections;
        this.probe = probe;
        this.journal = journal;
        this.policy = policy;
    }

    /** Checks the nodes of the latest poll. Time is that of the polls, so an old list of nodes causes no reset. */
    public void run(SwarmSnapshot seen) {
        Endpoint own =
                seen.self().map(SwarmNode::manager).map(Manager::endpoint).orElse(null);
        List<SwarmNode> down = seen.nodes().stream()
                .filter(node -> isDownButMember(node) && !node.id().equals(seen.nodeId()))
                // A host that joined again leaves an old entry behind, and the connections are those of its new one.
                .filter(node -> seen.nodes().stream()
                        .noneMatch(other -> !other.state().equals("down")
                                && other.hostAddress().equals(node.hostAddress())))
                .toList();
        if (own != null) {
            suspects.keySet().retainAll(down.stream().map(SwarmNode::id).toList());
            down.forEach(node -> check(node, own.port(), seen.observedNanos()));
        } else {
            // After an election the nodes register again, and need their time for it.
            suspects.replaceAll((_, was) -> new Suspect(was.checkedNanos(), false, was.resets()));
        }
    }

    /** A manager outside of raft may be joining, which a reset would break. The leader's session uses no connection. */
    private static boolean isDownButMember(SwarmNode node) {
        Manager raft = node.manager();
        return node.state().equals("down")
                && (raft == null ? !node.isManagerByRole() : raft.isReached() && !raft.leader());
    }

    private void check(SwarmNode node, int port, long nowNanos) {
        Suspect before = suspects.get(node.id());
        InetAddress address = AdvertiseAddress.literal(node.hostAddress());
        if (address == null
                || (before != null
                        && (before.resets() >= MAX_RESETS
                                || nowNanos - before.checkedNanos() < CONFIRM_TIME.toNanos()))) {
            return;
        }
        // The connections of a dead host stay for minutes.
        boolean answers = connections.existFrom(address, port)
                && probe.answers(new Endpoint(node.hostAddress(), ServiceWatcher.NETWORK_PORT));
        int resets = before == null ? 0 : before.resets();
        boolean stuck = answers && before != null && before.answered();
        suspects.put(node.id(), new Suspect(nowNanos, answers && !stuck, stuck ? resets + 1 : resets));
        if (!stuck) {
            return;
        }
        Plan.Act act = new Plan.Act(
                Action.RECONNECT,
                node.hostAddress(),
                Reason.DOWN_BUT_CONNECTED,
                node.hostname(),
                policy.get() == HealMode.OBSERVE);
        journal.performOrLog("connections", act, () -> connections.resetFrom(address, port));
    }
}

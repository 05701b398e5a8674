package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the nodes that the leader hears with those that this engine gossips with. Gossip spreads the names and the addresses of tasks.
 *
 * <p>An engine looks for gossip only at the managers that it knew when it started. So the restart of one manager joins all managers, but a worker
 * that never knew the remaining ones needs a restart of its own.
 */
public final class GossipCheck {

    private GossipCheck() {}

    /**
     * {@return whether the engine is on an overlay network, but has no gossip at all} In a force, Docker up to 27 has one second to leave the
     * gossip. If it takes longer, the old gossip keeps port 7946 and no new one starts (moby, {@code clusterLeave}). Needs a manager with a leader.
     */
    public static boolean isDead(ServiceGateway gateway, String nodeAddress) {
        return gateway.gossipPeers() instanceof ApiReply.Ok<Set<String>>(Set<String> peers)
                && peers.isEmpty()
                && gateway.loadBalancers(nodeAddress) instanceof ApiReply.Ok<List<LoadBalancer>>(List<LoadBalancer> all)
                && !all.isEmpty()
                && all.stream().allMatch(each -> each.gossipNames().isEmpty());
    }

    /**
     * @param peers the addresses that this engine gossips with, and its own
     * @param blocked the ids of the nodes whose gossip port does not answer
     */
    static List<CheckResult> run(SwarmSnapshot seen, Set<String> peers, Set<String> blocked) {
        List<SwarmNode> others = seen.nodes().stream()
                .filter(node -> node.isReady() && !node.id().equals(seen.nodeId()))
                .toList();
        if (others.isEmpty() || peers.isEmpty()) {
            return List.of();
        }
        // A worker may gossip from another address than the leader lists. A manager has only one.
        long unknown = peers.stream()
                .filter(peer -> !peer.equals(seen.nodeAddress())
                        && seen.nodes().stream()
                                .noneMatch(node -> node.hostAddress().equals(peer)))
                .count();
        List<SwarmNode> unmatched = others.stream()
                .filter(node -> !peers.contains(node.hostAddress()))
                .toList();
        if (unmatched.size() <= unknown && unmatched.stream().allMatch(node -> node.manager() == null)) {
            return List.of(CheckResult.of(CheckResult.Kind.GOSSIP, seen.nodeId(), true, "gossip reaches all nodes"));
        }
        List<SwarmNode> missing =
                unmatched.stream().filter(node -> !blocked.contains(node.id())).toList();
        if (missing.stream().anyMatch(node -> node.manager() != null)) {
            String names = missing.stream().map(SwarmNode::hostname).sorted().collect(Collectors.joining(", "));
            return List.of(CheckResult.of(
                    CheckResult.Kind.GOSSIP,
                    seen.nodeId(),
                    false,
                    "the overlay network is split: this node does not gossip with " + names
                            + "; a restart of Docker on one manager joins the parts: systemctl restart docker"));
        }
        if (unknown > 0) {
            return List.of(CheckResult.notChecked(
                    "which worker does not gossip with this node, because some use other addresses"));
        }
        return missing.stream()
                .map(node -> CheckResult.of(
                        CheckResult.Kind.OVERLAY,
                        node.id(),
                        false,
                        "the worker " + node.hostname()
                                + " does not gossip with this node, so their tasks don't find each other;"
                                + " if that lasts two minutes, restart Docker on " + node.hostname()))
                .toList();
    }
}

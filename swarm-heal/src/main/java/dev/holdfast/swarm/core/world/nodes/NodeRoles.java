package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The last known role of each Swarm node, including nodes that are no longer listed. The roles distinguish a manager
 * that an operator demoted on purpose from one that was lost when a new cluster was forced; only the latter may rejoin
 * as a manager. Part of the {@link PersistentState}.
 *
 * @param ownNode the last known identity and role of the local node; empty if this host has never had a node id
 * @param byNodeId the roles by node id, oldest entry first
 */
public record NodeRoles(Optional<OwnNode> ownNode, Map<String, ListedRole> byNodeId) {
    public static final NodeRoles INITIAL = new NodeRoles(Optional.empty(), Map.of());

    private static final int MAX_NODES = 500;
    /** Long enough for an agent that crashed during a demotion to restart and observe the effect. */
    private static final Duration DEMOTION_WINDOW = Duration.ofMinutes(10);

    /** The role of one node. */
    public enum ListedRole {
        MANAGER,
        WORKER,
        /** A manager that was demoted only so that its host can join again. */
        REJOINING
    }

    /** Returns whether the last known role of the local node is manager. */
    public boolean wasManager() {
        return ownNode.filter(OwnNode::manager).isPresent();
    }

    public NodeRoles update(Observation.QueryCompleted<?> completed, SwarmSnapshot snapshot, World world) {
        if (completed.query() instanceof Query.PollDocker) {
            LinkedHashMap<String, ListedRole> next = new LinkedHashMap<>(byNodeId);
            snapshot.nodes().forEach(node -> next.put(node.id(), roleOf(node, world)));
            while (next.size() > MAX_NODES) {
                next.pollFirstEntry();
            }
            // A manager that has rejoined under a new node id can drop out again before its new role is saved. The host
            // therefore keeps its old role, and its join tokens, until a leader lists the new node. This cannot make a
            // worker a manager, because the agent that approves a rejoin only grants the role that its leader lists.
            Optional<OwnNode> previous = ownNode;
            if (hasRejoinedSameSwarm(snapshot, world)) {
                previous =
                        ownNode.map(node -> node.rejoinedAs(snapshot.nodeId().orElseThrow(), snapshot.nodeAddress()));
            }
            return new NodeRoles(
                    OwnNode.update(previous, snapshot, world.stateVersion().epoch()),
                    Collections.unmodifiableMap(next));
        }
        // Docker reports an evicted manager as a worker too, so only the leader's list can confirm a demotion.
        boolean demoted = snapshot.state() == SwarmState.WORKER
                && ownNode.isPresent()
                && confirmsDemotion(ownNode.get(), completed);
        return demoted ? new NodeRoles(ownNode.map(OwnNode::asWorker), byNodeId) : this;
    }

    /**
     * Returns whether this former manager has joined the same Swarm under a new node id, and has peers that it can ask
     * for its new role. The Swarm is recognized by its managers.
     */
    private boolean hasRejoinedSameSwarm(SwarmSnapshot snapshot, World world) {
        boolean hasNewId = snapshot.nodeId().isPresent() && !snapshot.nodeId().equals(ownNode.map(OwnNode::id));
        if (!hasNewId || !wasManager() || world.peers().channelDisabled()) {
            return false;
        }
        List<String> knownIds = world.persistentState().knownManagers().managers().stream()
                .map(Manager::id)
                .toList();
        return snapshot.managers().stream().map(Manager::id).anyMatch(knownIds::contains);
    }

    /** Returns whether the result is a peer's reply that this cluster's leader lists the local node as a worker. */
    private static boolean confirmsDemotion(OwnNode ownNode, Observation.QueryCompleted<?> completed) {
        return completed.query() instanceof Query.AskPeer(String _, PeerRequest.Standing(String nodeId))
                && nodeId.equals(ownNode.id())
                && completed.value()
                        instanceof PeerReply.Standing(Optional<String> clusterId, PeerReply.NodeStatus status)
                && clusterId.equals(ownNode.clusterId())
                && status.kind() == PeerReply.NodeStatus.Kind.WORKER;
    }

    /** Returns the role to record for a node in the leader's list. */
    ListedRole roleOf(SwarmNode node, World world) {
        if (node.isManagerByRole()) {
            return ListedRole.MANAGER;
        }
        ListedRole previous = byNodeId.get(node.id());
        // A host that asks to rejoin may need its old node demoted first. If that happens while the host is asking,
        // it is part of the rejoin, even if another agent or an operator did it.
        boolean demotedOnRequest = previous == ListedRole.MANAGER
                && (Readmission.requestingNodeIds(world).contains(node.id()) || isRejoinAnnounced(node, world));
        boolean rejoining = previous == ListedRole.REJOINING || demotedOnRequest || wasDemotedForRejoin(node, world);
        return rejoining ? ListedRole.REJOINING : ListedRole.WORKER;
    }

    /**
     * Returns whether another agent has announced a demotion, or the node's own agent a quarantine, from which it may
     * yield. This agent may have missed the request that caused the demotion.
     */
    private static boolean isRejoinAnnounced(SwarmNode node, World world) {
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .anyMatch(report -> report.healing().intent().equals(Optional.of(Action.DEMOTE))
                        || (report.isFromNode(node.id())
                                && report.healing().forces().isQuarantine(Quarantine.Phase.ACTIVE)));
    }

    private static boolean wasDemotedForRejoin(SwarmNode node, World world) {
        return world.history().executed(Action.DEMOTE).stream()
                .anyMatch(entry -> entry.act().reason() == Reason.REJOINING
                        && entry.act().subject().equals(node.id())
                        && entry.endedAt().isYoungerThan(DEMOTION_WINDOW, world.now()));
    }
}

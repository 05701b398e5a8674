package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The last known role of each Swarm node, including nodes that are no longer listed. The roles distinguish a
 * manager that an operator demoted on purpose from one that was lost when a new cluster was forced; only the
 * latter may rejoin as a manager. Part of the {@link Memory}.
 *
 * @param own the last known identity and role of the local node
 * @param listed the roles by node id, oldest entry first
 */
public record Roles(OwnNode own, Map<String, Listed> listed) {
    static final Roles NONE = new Roles(OwnNode.NONE, Map.of());

    private static final int MAX_NODES = 500;
    /** Long enough for an agent that crashed during a demotion to restart and observe the effect. */
    private static final Duration DEMOTION_WINDOW = Duration.ofMinutes(10);

    /** The role of one node. */
    public enum Listed {
        MANAGER,
        WORKER,
        /** A manager that was demoted only so that its host can join again. */
        RETURNING
    }

    Roles after(Observation.Answered<?> completed, SwarmSnapshot snapshot, World world) {
        if (completed.question() instanceof Question.Poll) {
            LinkedHashMap<String, Listed> next = new LinkedHashMap<>(listed);
            snapshot.nodes().forEach(node -> next.put(node.id(), roleOf(node, world)));
            while (next.size() > MAX_NODES) {
                next.pollFirstEntry();
            }
            return new Roles(own.after(snapshot, world.version().epoch()), Collections.unmodifiableMap(next));
        }
        boolean demoted = snapshot.state() == SwarmState.WORKER && confirmsOwnDemotion(completed);
        return demoted ? new Roles(own.asWorker(), listed) : this;
    }

    /** Returns whether the result is a peer's reply that this cluster's leader lists the local node as a worker. */
    private boolean confirmsOwnDemotion(Observation.Answered<?> completed) {
        return completed.question() instanceof Question.Ask(String _, PeerRequest.Standing(String nodeId))
                && nodeId.equals(own.id())
                && completed.value() instanceof PeerReply.Standing(String clusterId, PeerReply.NodeStatus status)
                && clusterId.equals(own.clusterId())
                && status.kind() == PeerReply.NodeStatus.Kind.WORKER;
    }

    /** Returns the role to record for a node in the leader's list. */
    Listed roleOf(SwarmNode node, World world) {
        if (node.isManagerByRole()) {
            return Listed.MANAGER;
        }
        Listed previous = listed.get(node.id());
        // Another agent or an operator may have carried out the demotion that the host was waiting for.
        boolean demotedOnRequest =
                previous == Listed.MANAGER && Readmission.asking(world).contains(node.id());
        boolean rejoining = previous == Listed.RETURNING || demotedOnRequest || wasDemotedForRejoin(node, world);
        return rejoining ? Listed.RETURNING : Listed.WORKER;
    }

    private static boolean wasDemotedForRejoin(SwarmNode node, World world) {
        return world.history().of(Action.DEMOTE).stream()
                .anyMatch(entry -> entry.act().reason() == Reason.REJOINING
                        && entry.act().subject().equals(node.id())
                        && entry.ended().isWithin(DEMOTION_WINDOW, world.now()));
    }
}

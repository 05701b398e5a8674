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
 * The roles of the nodes when they were last listed. They tell a node that was demoted and removed from one that a force lost.
 *
 * @param listed by node id, the oldest first
 */
public record Roles(OwnNode own, Map<String, Listed> listed) {
    static final Roles NONE = new Roles(OwnNode.NONE, Map.of());

    private static final int MAX_NODES = 500;
    /** Time for an agent that crashed during a demotion to see its effect. */
    private static final Duration DEMOTION_SHOWS = Duration.ofMinutes(10);

    /** The role of one node. */
    public enum Listed {
        MANAGER,
        WORKER,
        /** A manager that was demoted only so that its host can join again. */
        RETURNING
    }

    Roles after(Observation.Answered<?> answer, SwarmSnapshot seen, World world) {
        if (answer.question() instanceof Question.Poll) {
            LinkedHashMap<String, Listed> next = new LinkedHashMap<>(listed);
            seen.nodes().forEach(node -> next.put(node.id(), roleOf(node, world)));
            while (next.size() > MAX_NODES) {
                next.pollFirstEntry();
            }
            return new Roles(own.after(seen, world.version().epoch()), Collections.unmodifiableMap(next));
        }
        boolean demoted = seen.state() == SwarmState.WORKER
                && answer.question() instanceof Question.Ask(String _, PeerRequest.Standing(String nodeId))
                && nodeId.equals(own.id())
                && answer.value() instanceof PeerReply.Standing(String clusterId, PeerReply.NodeStatus status)
                && clusterId.equals(own.clusterId())
                && status.kind() == PeerReply.NodeStatus.Kind.WORKER;
        return demoted ? new Roles(own.asWorker(), listed) : this;
    }

    /** The demotion that a host waits for may also come from another agent, or from a person. */
    Listed roleOf(SwarmNode node, World world) {
        if (node.isManagerByRole()) {
            return Listed.MANAGER;
        }
        Listed before = listed.get(node.id());
        boolean returns = before == Listed.RETURNING
                || (before == Listed.MANAGER && Readmission.asking(world).contains(node.id()))
                || world.history().of(Action.DEMOTE).stream()
                        .anyMatch(entry -> entry.act().reason() == Reason.REJOINING
                                && entry.act().subject().equals(node.id())
                                && entry.ended().isWithin(DEMOTION_SHOWS, world.now()));
        return returns ? Listed.RETURNING : Listed.WORKER;
    }
}

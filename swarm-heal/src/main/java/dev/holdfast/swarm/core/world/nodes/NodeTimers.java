package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Tracks how long each Swarm node has had its current properties, so that rules act only on stable
 * states. All timers restart after a poll without a leader and after a long pause between polls, but not after a
 * slow poll.
 *
 * @param nodes the timers by node id
 * @param membersSince when the set of nodes, their roles or their Raft membership last changed
 * @param polledAt when the latest poll completed
 */
public record NodeTimers(Map<String, NodeTimer> nodes, Timestamp membersSince, Timestamp polledAt) {

    /** A node as it was last listed, and when each of its properties last changed. */
    public record NodeTimer(
            SwarmNode node,
            Timestamp healthSince,
            Timestamp membershipSince,
            Timestamp stateSince,
            Timestamp availabilitySince) {}

    public static NodeTimers initial(Timestamp now) {
        return new NodeTimers(Map.of(), now, now);
    }

    public NodeTimers update(Observation observation) {
        return observation
                .asResultOf(new Query.PollDocker())
                .map(this::withPoll)
                .orElse(this);
    }

    private NodeTimers withPoll(Observation.QueryCompleted<DockerState.PollResult> poll) {
        Timestamp now = poll.receivedAt();
        // During a long pause between polls, a node may have failed and recovered unnoticed.
        boolean pollingPaused = polledAt.hasReachedAge(SwarmSnapshot.MAX_AGE, poll.requestedAt());
        Map<String, NodeTimer> known = pollingPaused ? Map.of() : nodes;
        Map<String, NodeTimer> next = new HashMap<>();
        boolean sameMembers = true;
        // Without a leader the node list is empty, which drops all timers.
        for (SwarmNode node : poll.value().snapshot().nodes()) {
            NodeTimer previous = known.get(node.id());
            // Tests whether a property is the same as in the previous poll. If it is, its timer keeps running.
            Predicate<Function<SwarmNode, ?>> same = property ->
                    previous != null && property.apply(previous.node()).equals(property.apply(node));
            sameMembers &= same.test(SwarmNode::membership);
            // The availability is only the operator's choice, so Holdfast's own pause or drain is compared as well.
            boolean sameAvailability = same.test(SwarmNode::availability)
                    && same.test(SwarmNode::isCordoned)
                    && same.test(SwarmNode::isDrainedByHoldfast);
            next.put(
                    node.id(),
                    new NodeTimer(
                            node,
                            same.test(SwarmNode::isHealthy) ? healthSince(node) : now,
                            same.test(SwarmNode::membership) ? membershipSince(node) : now,
                            same.test(SwarmNode::state) ? stateSince(node) : now,
                            sameAvailability ? since(node, NodeTimer::availabilitySince) : now));
        }
        return new NodeTimers(
                Collections.unmodifiableMap(next),
                sameMembers && next.size() == known.size() ? membersSince : now,
                now);
    }

    /** Returns when the node last changed between healthy and unhealthy. */
    public Timestamp healthSince(SwarmNode node) {
        return since(node, NodeTimer::healthSince);
    }

    public Timestamp membershipSince(SwarmNode node) {
        return since(node, NodeTimer::membershipSince);
    }

    /** Returns when the leader first listed the node in its current state, such as ready. */
    public Timestamp stateSince(SwarmNode node) {
        return since(node, NodeTimer::stateSince);
    }

    /** Returns when the node's state or its availability last changed. */
    public Timestamp unchangedSince(SwarmNode node) {
        return Timestamp.later(stateSince(node), since(node, NodeTimer::availabilitySince));
    }

    /** Returns whether the node's latest change was one of its availability, rather than a restart of its timers. */
    public boolean sawAvailabilityChange(SwarmNode node) {
        return stateSince(node).isBefore(since(node, NodeTimer::availabilitySince));
    }

    private Timestamp since(SwarmNode node, Function<NodeTimer, Timestamp> property) {
        NodeTimer timer = nodes.get(node.id());
        return timer == null ? polledAt : property.apply(timer);
    }

    public boolean wasHealthyFor(SwarmNode node, Duration duration) {
        return node.isHealthy() && healthSince(node).hasReachedAge(duration, polledAt);
    }

    public boolean wasUnhealthyFor(SwarmNode node, Duration duration) {
        return !node.isHealthy() && healthSince(node).hasReachedAge(duration, polledAt);
    }
}

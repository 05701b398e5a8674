package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks how long each Swarm node has had its current health and membership, so that rules act only on stable
 * states. All timers restart after a poll without a leader and after a long pause between polls, but not after a
 * slow poll.
 *
 * @param nodes the timers by node id
 * @param membersSince since when the set of nodes, their roles and their Raft membership have been unchanged
 * @param polledAt when the latest poll completed
 */
public record NodeTimers(Map<String, NodeTimer> nodes, Timestamp membersSince, Timestamp polledAt) {

    /** The health and membership of one node, each with the time of its last change. */
    public record NodeTimer(
            boolean healthy, Timestamp healthSince, SwarmNode.Membership membership, Timestamp membershipSince) {}

    static NodeTimers initial(Timestamp now) {
        return new NodeTimers(Map.of(), now, now);
    }

    NodeTimers update(Observation observation) {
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
            boolean sameHealth = previous != null && previous.healthy() == node.isHealthy();
            boolean sameMembership = previous != null && previous.membership() == node.membership();
            sameMembers &= sameMembership;
            Timestamp healthSince = sameHealth ? healthSince(node) : now;
            Timestamp membershipSince = sameMembership ? membershipSince(node) : now;
            next.put(node.id(), new NodeTimer(node.isHealthy(), healthSince, node.membership(), membershipSince));
        }
        return new NodeTimers(
                Collections.unmodifiableMap(next),
                sameMembers && next.size() == known.size() ? membersSince : now,
                now);
    }

    /** Returns since when the node has been continuously healthy, or continuously unhealthy. */
    public Timestamp healthSince(SwarmNode node) {
        NodeTimer timer = nodes.get(node.id());
        return timer == null ? polledAt : timer.healthSince();
    }

    public Timestamp membershipSince(SwarmNode node) {
        NodeTimer timer = nodes.get(node.id());
        return timer == null ? polledAt : timer.membershipSince();
    }

    public boolean wasHealthyFor(SwarmNode node, Duration duration) {
        return node.isHealthy() && healthSince(node).hasReachedAge(duration, polledAt);
    }

    public boolean wasUnhealthyFor(SwarmNode node, Duration duration) {
        return !node.isHealthy() && healthSince(node).hasReachedAge(duration, polledAt);
    }
}

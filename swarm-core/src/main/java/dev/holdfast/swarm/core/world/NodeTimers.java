package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Moment;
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
 * @param polled when the latest poll completed
 */
public record NodeTimers(Map<String, Seen> nodes, Moment membersSince, Moment polled) {

    /** The health and membership of one node, each with the time of its last change. */
    public record Seen(boolean healthy, Moment healthSince, SwarmNode.Membership membership, Moment membershipSince) {}

    static NodeTimers start(Moment now) {
        return new NodeTimers(Map.of(), now, now);
    }

    NodeTimers after(Observation observation) {
        return observation.answerTo(new Question.Poll()).map(this::withPoll).orElse(this);
    }

    private NodeTimers withPoll(Observation.Answered<Engine.Reading> poll) {
        Moment now = poll.seen();
        Map<String, Seen> known = polled.isWithin(SwarmSnapshot.MAX_AGE, poll.asked()) ? nodes : Map.of();
        Map<String, Seen> next = new HashMap<>();
        boolean sameMembers = true;
        for (SwarmNode node : poll.value().snapshot().nodes()) {
            Seen previous = known.get(node.id());
            boolean sameHealth = previous != null && previous.healthy() == node.isHealthy();
            boolean sameMembership = previous != null && previous.membership() == node.membership();
            sameMembers &= sameMembership;
            Moment healthSince = sameHealth ? healthSince(node) : now;
            Moment membershipSince = sameMembership ? membershipSince(node) : now;
            next.put(node.id(), new Seen(node.isHealthy(), healthSince, node.membership(), membershipSince));
        }
        return new NodeTimers(
                Collections.unmodifiableMap(next),
                sameMembers && next.size() == known.size() ? membersSince : now,
                now);
    }

    /** Returns since when the node has been continuously healthy, or continuously unhealthy. */
    public Moment healthSince(SwarmNode node) {
        Seen timer = nodes.get(node.id());
        return timer == null ? polled : timer.healthSince();
    }

    public Moment membershipSince(SwarmNode node) {
        Seen timer = nodes.get(node.id());
        return timer == null ? polled : timer.membershipSince();
    }

    public boolean wasHealthyFor(SwarmNode node, Duration duration) {
        return node.isHealthy() && !healthSince(node).isWithin(duration, polled);
    }

    public boolean wasGoneFor(SwarmNode node, Duration duration) {
        return !node.isHealthy() && !healthSince(node).isWithin(duration, polled);
    }
}

package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * For how long each node has been as it is. A poll without a leader starts all of it anew, and so does a time in which this agent
 * did not look. A slow answer does not.
 *
 * @param membersSince since when the roles and raft's members have been the same
 * @param polled when the latest poll ended
 */
public record NodeTimers(Map<String, Seen> nodes, Moment membersSince, Moment polled) {

    /** One node. */
    public record Seen(boolean healthy, Moment healthSince, SwarmNode.Membership membership, Moment membershipSince) {}

    static NodeTimers start(Moment now) {
        return new NodeTimers(Map.of(), now, now);
    }

    NodeTimers after(Observation seen) {
        return seen.answerTo(new Question.Poll()).map(this::afterPoll).orElse(this);
    }

    private NodeTimers afterPoll(Observation.Answered<Engine.Reading> poll) {
        Moment now = poll.seen();
        Map<String, Seen> known = polled.isWithin(SwarmSnapshot.MAX_AGE, poll.asked()) ? nodes : Map.of();
        Map<String, Seen> next = new HashMap<>();
        boolean sameMembers = true;
        for (SwarmNode node : poll.value().snapshot().nodes()) {
            Seen before = known.get(node.id());
            sameMembers &= before != null && before.membership() == node.membership();
            next.put(
                    node.id(),
                    new Seen(
                            node.isHealthy(),
                            before != null && before.healthy() == node.isHealthy() ? before.healthSince() : now,
                            node.membership(),
                            before != null && before.membership() == node.membership()
                                    ? before.membershipSince()
                                    : now));
        }
        return new NodeTimers(
                Collections.unmodifiableMap(next),
                sameMembers && next.size() == known.size() ? membersSince : now,
                now);
    }

    /** {@return since when it has been healthy, or gone} */
    public Moment healthSince(SwarmNode node) {
        Seen seen = nodes.get(node.id());
        return seen == null ? polled : seen.healthSince();
    }

    public Moment membershipSince(SwarmNode node) {
        Seen seen = nodes.get(node.id());
        return seen == null ? polled : seen.membershipSince();
    }

    public boolean wasHealthyFor(SwarmNode node, Duration time) {
        return node.isHealthy() && !healthSince(node).isWithin(time, polled);
    }

    public boolean wasGoneFor(SwarmNode node, Duration time) {
        return !node.isHealthy() && !healthSince(node).isWithin(time, polled);
    }
}

package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long each node has been in its state. Immutable. A poll without a leader, or a gap between polls, resets
 * all timers.
 *
 * @param nodes what was seen of each node
 * @param membersSince since when roles and raft's members have been the same
 * @param pollNanos when the latest poll with a leader was; meaningless if {@code nodes} is empty
 */
record NodeHistory(Map<String, Seen> nodes, long membersSince, long pollNanos) {

    /** Nothing was seen yet. */
    static final NodeHistory NONE = new NodeHistory(Map.of(), 0, 0);

    /** A node's role and raft membership. */
    enum Membership {
        /** A manager by role, and a member. */
        MANAGER,
        /** A manager by role, and no member: it is joining, or stuck outside raft. */
        MANAGER_OUTSIDE,
        /** A worker by role, and still a member. */
        LEAVING,
        /** A worker. */
        WORKER
    }

    record Seen(boolean well, long healthSince, Membership membership, long membershipSince) {}

    /** {@return whether it is a manager that raft reaches, or any other node that is ready} Otherwise it is gone. */
    static boolean isHealthy(SwarmNode node) {
        Manager raft = node.manager();
        return raft != null ? raft.isReached() : node.isReady();
    }

    static Membership membershipOf(SwarmNode node) {
        boolean member = node.manager() != null;
        return node.isManagerByRole()
                ? member ? Membership.MANAGER : Membership.MANAGER_OUTSIDE
                : member ? Membership.LEAVING : Membership.WORKER;
    }

    /** {@return the history updated with a poll} */
    NodeHistory after(SwarmSnapshot poll) {
        if (poll.state() != SwarmState.HAS_LEADER) {
            return NONE;
        }
        long now = poll.observedNanos();
        boolean gap = nodes.isEmpty() || now - pollNanos > SwarmSnapshot.MAX_AGE.toNanos();
        boolean sameMembers = !gap && nodes.size() == poll.nodes().size();
        Map<String, Seen> next = new HashMap<>();
        for (SwarmNode node : poll.nodes()) {
            boolean healthy = isHealthy(node);
            Membership membership = membershipOf(node);
            @Nullable Seen before = gap ? null : nodes.get(node.id());
            sameMembers &= before != null && before.membership() == membership;
            long healthSince = before != null && before.well() == healthy ? before.healthSince() : now;
            long memberSince = before != null && before.membership() == membership ? before.membershipSince() : now;
            next.put(node.id(), new Seen(healthy, healthSince, membership, memberSince));
        }
        return new NodeHistory(Map.copyOf(next), sameMembers ? membersSince : now, now);
    }

    /** {@return how long the node has been healthy, in nanoseconds; 0 if it is gone} */
    long healthyFor(SwarmNode node, long nowNanos) {
        Seen seen = nodes.get(node.id());
        return seen != null && seen.well() ? nowNanos - seen.healthSince() : 0;
    }

    /** {@return how long the node has been gone, in nanoseconds; 0 if it is healthy} */
    long goneFor(SwarmNode node, long nowNanos) {
        Seen seen = nodes.get(node.id());
        return seen != null && !seen.well() ? nowNanos - seen.healthSince() : 0;
    }

    /** {@return since when the node's membership has been unchanged} */
    long membershipSince(SwarmNode node, long nowNanos) {
        Seen seen = nodes.get(node.id());
        return seen == null ? nowNanos : seen.membershipSince();
    }
}

package dev.holdfast.swarm.core.cluster;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node in {@code GET /nodes}, manager or worker, as the leader reports it.
 *
 * @param id the Swarm's node id
 * @param hostname empty if unknown
 * @param role the desired role: {@code manager} or {@code worker}
 * @param availability {@code active}, {@code pause} or {@code drain}
 * @param state {@code ready}, {@code down}, {@code disconnected} or {@code unknown}
 * @param address the IP address the leader sees it at, empty if unknown
 * @param version the index that an update of its spec must repeat; it grows with every change of the node
 * @param labels the keys of its labels, which constraints of services use
 * @param manager its raft membership; null for a worker, and for a manager that is not a raft member
 */
public record SwarmNode(
        String id,
        String hostname,
        String role,
        String availability,
        String state,
        String address,
        long version,
        Set<String> labels,
        @Nullable Manager manager,
        Traits traits) {

    /** The label of a node that Holdfast has drained. */
    public static final String DRAINED = "holdfast.drained";

    /**
     * What the scheduler knows besides.
     *
     * @param attributes its platform and labels, by their names in constraints
     */
    public record Traits(Map<String, String> attributes, Placements.Resources resources) {
        public static final Traits NONE = new Traits(Map.of(), Placements.Resources.NONE);
    }

    /** {@return a copy with another raft membership} */
    public SwarmNode withManager(Manager other) {
        return new SwarmNode(id, hostname, role, availability, state, address, version, labels, other, traits);
    }

    /** {@return whether its role is manager, whether or not it takes part in raft} */
    public boolean isManagerByRole() {
        return role.equals("manager");
    }

    /** {@return whether the leader has neither heard it nor given it up} That is normal for some seconds after an election. */
    public boolean isUnknown() {
        return state.equals("unknown");
    }

    /** {@return whether the leader receives its heartbeats} */
    public boolean isReady() {
        return state.equals("ready");
    }

    /** {@return whether it takes tasks} */
    public boolean isActive() {
        return availability.equals("active");
    }

    /** {@return whether it keeps its tasks, but takes no new ones} */
    public boolean isPaused() {
        return availability.equals("pause");
    }

    /**
     * {@return the host's address, empty if unknown} Prefers the raft address, because the leader may list itself as
     * 0.0.0.0.
     */
    public String hostAddress() {
        Endpoint raft = manager == null ? null : manager.endpoint();
        return raft == null ? address : raft.host();
    }

    /** {@return its host name, or else its id} */
    public String name() {
        return hostname.isEmpty() ? id : hostname;
    }

    /** {@return whether it is a manager that raft reaches, or any other node that is ready} Otherwise it is gone. */
    public boolean isHealthy() {
        return manager != null ? manager.isReached() : isReady();
    }

    public Membership membership() {
        if (isManagerByRole()) {
            return manager != null ? Membership.MANAGER : Membership.MANAGER_OUTSIDE;
        }
        return manager != null ? Membership.LEAVING : Membership.WORKER;
    }

    /** Its role, and whether raft has it. */
    public enum Membership {
        MANAGER,
        /** A manager by role, and no member: it is joining, or stuck outside raft. */
        MANAGER_OUTSIDE,
        /** A worker by role, and still a member. */
        LEAVING,
        WORKER
    }

    /** {@return whether Holdfast has drained it} Its availability and labels show only what its owner has chosen. */
    public boolean isDrainedByHoldfast() {
        return traits.attributes().containsKey("node.labels." + DRAINED);
    }
}

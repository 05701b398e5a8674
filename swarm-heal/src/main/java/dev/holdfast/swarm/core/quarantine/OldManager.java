package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import java.util.Set;

/**
 * A manager that a forced recovery has removed from Raft.
 *
 * @param endpoint its Swarm port
 * @param addresses every address from which it may connect. Raft does not bind a source address
 */
public record OldManager(String id, String host, Endpoint endpoint, Set<String> addresses, Status status) {

    /** What is known about the manager's copy of the Raft state. */
    public enum Status {
        /** Nothing is known. */
        LOST,
        /** Its Swarm port was refused and has then opened, so it has just started. */
        RESTARTED,
        /** Its Swarm port has been refused for a minute, so its manager is not running. */
        STOPPED,
        /** An operator has removed its node from the forced cluster. */
        REMOVED,
        /** It has reported another leader, or a log that is newer than the forced one was. */
        AHEAD,
        /** It has forced a new cluster too, so it sends no Raft messages here, and it is about to join this side. */
        YIELDING,
        /** It has reported a log that is no newer than the forced one was. */
        BEHIND,
        /** It was reachable at the time of the forced recovery. */
        SURVIVOR,
        /** It has nothing to lose, and has stored the quarantine. */
        ADMITTED,
        /** It has reported that it no longer has the old Raft state. */
        LEFT,
        /** It is a member of the forced cluster. */
        MERGED
    }

    /**
     * Returns whether the manager cannot be part of a quorum that has changes to lose.
     *
     * @param contested see {@link Fork#contested}
     */
    boolean isCleared(boolean contested) {
        return switch (status) {
            case LOST, AHEAD, YIELDING -> false;
            case RESTARTED, STOPPED, REMOVED -> !contested;
            case BEHIND, SURVIVOR, ADMITTED, LEFT, MERGED -> true;
        };
    }

    /** Returns whether the manager is known to have had no log entry that the forced cluster lacks. */
    boolean hadNoNewerEntry() {
        return status == Status.BEHIND || status == Status.SURVIVOR || status == Status.ADMITTED;
    }

    /**
     * Returns whether the manager may connect while others are still blocked. Being cleared is not enough for a running
     * manager: once it has joined the forced cluster, it too would tell the others to delete their state.
     */
    boolean isLetIn(boolean contested) {
        return switch (status) {
            case LOST, RESTARTED, AHEAD, BEHIND, SURVIVOR -> false;
            case STOPPED, REMOVED -> !contested;
            case YIELDING, ADMITTED, LEFT, MERGED -> true;
        };
    }

    /** Returns whether the manager may still have a Raft state of its own. */
    boolean isOutstanding() {
        return status != Status.MERGED && status != Status.LEFT;
    }

    /** Returns whether the member is this manager, or a new node at its address. */
    boolean isOnHostOf(Manager member) {
        return member.id().equals(id) || member.hasEndpoint(endpoint);
    }

    /**
     * Forgets what may have changed while the forcer was away.
     *
     * @param released whether the block had ended. Until then, admitted managers block the others, and evidence against
     *     a manager still counts
     */
    OldManager afterAbsence(boolean released) {
        boolean isOutdated = switch (status) {
            case STOPPED, BEHIND -> true;
            case SURVIVOR, ADMITTED, AHEAD, YIELDING -> released;
            case LOST, RESTARTED, REMOVED, LEFT, MERGED -> false;
        };
        return isOutdated ? withStatus(Status.LOST) : this;
    }

    OldManager withStatus(Status newStatus) {
        return new OldManager(id, host, endpoint, addresses, newStatus);
    }
}

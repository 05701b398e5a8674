package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.function.Predicate;

/**
 * Raft's majority arithmetic for a group of managers.
 *
 * @param members the number of managers in the Raft group
 * @param votes the number of those managers that are available to vote
 */
public record Quorum(int members, int votes) {

    /** Counts a vote for each member that matches the predicate. */
    public static Quorum of(List<Manager> members, Predicate<Manager> votes) {
        return new Quorum(members.size(), (int) members.stream().filter(votes).count());
    }

    /** Counts a vote for each member that the leader reports as reachable. */
    public static Quorum ofReachable(List<Manager> members) {
        return of(members, Manager::isReachable);
    }

    /** Returns the number of votes that form a majority. */
    public int requiredVotes() {
        return members / 2 + 1;
    }

    /** Returns how many more managers may fail. The number is negative if the quorum is already lost. */
    public int spareVotes() {
        return votes - requiredVotes();
    }

    /** Returns how many more votes a majority requires, or 0 if there is a majority. */
    public int missingVotes() {
        return Math.max(0, -spareVotes());
    }

    public boolean hasMajority() {
        return spareVotes() >= 0;
    }

    /** Returns the quorum after one more manager has joined. */
    public Quorum withExtraMember(boolean voting) {
        return new Quorum(members + 1, votes + (voting ? 1 : 0));
    }

    public String describe() {
        return votes + " of " + members + " managers reachable, quorum is " + requiredVotes();
    }
}

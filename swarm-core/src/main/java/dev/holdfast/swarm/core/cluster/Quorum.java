package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.function.Predicate;

/**
 * The arithmetic of a majority of managers.
 *
 * @param members how many may vote
 * @param votes how many of them do
 */
public record Quorum(int members, int votes) {

    /** {@return the quorum of these managers, of which some vote} */
    public static Quorum of(List<Manager> members, Predicate<Manager> votes) {
        return new Quorum(members.size(), (int) members.stream().filter(votes).count());
    }

    /** {@return the quorum as a leader reports it} */
    public static Quorum reached(List<Manager> members) {
        return of(members, Manager::isReached);
    }

    /** {@return the votes that it takes} */
    public int needed() {
        return members / 2 + 1;
    }

    /** {@return how many more may fail; negative if too many have} */
    public int spare() {
        return votes - needed();
    }

    /** {@return how many more votes it takes} */
    public int missing() {
        return Math.max(0, -spare());
    }

    public boolean holds() {
        return spare() >= 0;
    }

    /** {@return the quorum with one more member} */
    public Quorum plus(boolean voting) {
        return new Quorum(members + 1, votes + (voting ? 1 : 0));
    }

    public String text() {
        return votes + " of " + members + " managers reached, quorum is " + needed();
    }
}

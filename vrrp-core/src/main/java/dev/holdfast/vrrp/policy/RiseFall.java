package dev.holdfast.vrrp.policy;

/**
 * Turns single results of a check into a state that does not flap: a set number of successes in a row make it UP, a set
 * number of failures in a row DOWN. The very first result counts at once, as in keepalived, so that a start does not
 * wait for {@code rise} intervals. Not thread-safe.
 */
public final class RiseFall {
    /** What the results so far mean. */
    public enum State {
        /** No result yet. */
        UNKNOWN,
        /** Healthy. */
        UP,
        /** Failed. */
        DOWN
    }

    private final int rise;
    private final int fall;
    private State state = State.UNKNOWN;
    /** Results in a row that contradict the state. */
    private int oppositeResults;

    /**
     * @param rise successes in a row that end DOWN, at least 1
     * @param fall failures in a row that end UP, at least 1
     * @throws IllegalArgumentException if one is less than 1
     */
    public RiseFall(int rise, int fall) {
        if (rise < 1 || fall < 1) {
            throw new IllegalArgumentException("rise and fall must be at least 1, not " + rise + " and " + fall);
        }
        this.rise = rise;
        this.fall = fall;
    }

    /** The state after all results so far. */
    public State state() {
        return state;
    }

    /**
     * Records one result.
     *
     * @param success whether the check succeeded; a time-out is a failure
     * @return whether the state changed
     */
    public boolean record(boolean success) {
        State result = success ? State.UP : State.DOWN;
        if (result == state) {
            oppositeResults = 0;
            return false;
        }
        oppositeResults++;
        int needed = switch (state) {
            case UNKNOWN -> 1;
            case UP -> fall;
            case DOWN -> rise;
        };
        if (oppositeResults < needed) {
            return false;
        }
        state = result;
        oppositeResults = 0;
        return true;
    }
}

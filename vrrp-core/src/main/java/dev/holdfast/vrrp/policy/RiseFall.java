package dev.holdfast.vrrp.policy;

/**
 * Debounces the results of a health check, like keepalived's {@code rise} and {@code fall}: the state only changes
 * after a number of consecutive successes or failures. The first result takes effect immediately, so that startup does
 * not wait for {@code rise} intervals. This class is not thread-safe.
 */
public final class RiseFall {
    /** The debounced state of the check. */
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
    /** The number of consecutive results that contradict the current state. */
    private int oppositeResults;

    /**
     * @param rise the number of consecutive successes that change the state to UP
     * @param fall the number of consecutive failures that change the state to DOWN
     * @throws IllegalArgumentException if either is less than 1
     */
    public RiseFall(int rise, int fall) {
        if (rise < 1 || fall < 1) {
            throw new IllegalArgumentException("rise and fall must be at least 1, not " + rise + " and " + fall);
        }
        this.rise = rise;
        this.fall = fall;
    }

    public State state() {
        return state;
    }

    /**
     * Records the result of one check.
     *
     * @param success whether the check succeeded. A timeout counts as a failure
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

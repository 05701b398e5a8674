package dev.holdfast.keepalived;

/** Limits the work spent on variables, patterns and includes of one file. Not thread-safe. */
final class WorkLimit {
    /** The cost of one file or directory entry. Reading one character costs 1. */
    static final long FILE_COST = 1_000;

    /** About one second. A file with thousands of lines needs a hundredth of it. */
    private static final long BUDGET = 50_000_000;

    private long remaining = BUDGET;

    /** Subtracts the cost; false if that exceeds the budget. */
    boolean spend(long cost) {
        remaining -= cost;
        return remaining >= 0;
    }

    boolean isSpent() {
        return remaining < 0;
    }
}

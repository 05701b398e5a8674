package dev.holdfast.keepalived;

/** Limits the work spent on the variables, patterns and includes of one conversion. Not thread-safe. */
final class WorkLimit {
    /** The cost of one file or directory entry. Reading one character costs 1. */
    static final long FILE_COST = 1_000;

    /** The budget corresponds to about one second. A file with thousands of lines needs about 1% of it. */
    private static final long BUDGET = 50_000_000;

    private long remaining = BUDGET;

    /** Subtracts the cost from the budget, and returns false if the budget is exceeded. */
    boolean spend(long cost) {
        remaining -= cost;
        return remaining >= 0;
    }

    boolean isSpent() {
        return remaining < 0;
    }
}

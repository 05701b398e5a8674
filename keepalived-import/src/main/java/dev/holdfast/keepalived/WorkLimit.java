package dev.holdfast.keepalived;

/** Limits the work spent on variables, patterns and includes of one file. Not thread-safe. */
final class WorkLimit {
    /** What it costs to look at one file or one entry of a folder, in characters that are read. */
    static final long FILE = 1_000;

    /** About one second. A file with thousands of lines needs a hundredth of it. */
    private static final long ALL = 50_000_000;

    private long left = ALL;

    /** Whether there is enough left. */
    boolean spend(long cost) {
        left -= cost;
        return left >= 0;
    }

    boolean isSpent() {
        return left < 0;
    }
}

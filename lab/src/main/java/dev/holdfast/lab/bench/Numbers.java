package dev.holdfast.lab.bench;

import java.util.Locale;

/** Formats numbers for the results table. */
final class Numbers {
    private Numbers() {}

    /** Formats a value with about three significant digits, an integer without a fraction, and infinity as "never". */
    static String text(double value) {
        if (Double.isInfinite(value)) {
            return "never";
        }
        double size = Math.abs(value);
        if (value == Math.rint(value) || size >= 100) {
            return String.format(Locale.ROOT, "%.0f", value);
        }
        return String.format(Locale.ROOT, size >= 10 ? "%.1f" : size >= 1 ? "%.2f" : "%.3f", value);
    }
}

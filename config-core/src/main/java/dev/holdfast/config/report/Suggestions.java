package dev.holdfast.config.report;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Guesses what a mistyped word was meant to be. */
public final class Suggestions {
    private Suggestions() {}

    /** The closest known word, if the edit distance is small. Ignores case, {@code _} and {@code -}. */
    public static Optional<String> closest(String word, Collection<String> known) {
        String normalized = normalize(word);
        if (normalized.length() > 64) {
            return Optional.empty();
        }
        return known.stream()
                .filter(candidate -> isClose(normalized, normalize(candidate)))
                .min(Comparator.comparingInt(candidate -> distance(normalized, normalize(candidate))));
    }

    /** The end of a message that names the {@link #closest} word; empty if there is none. */
    public static String didYouMean(String word, Collection<String> known) {
        return closest(word, known)
                .map(meant -> "; did you mean " + meant + "?")
                .orElse("");
    }

    private static boolean isClose(String word, String candidate) {
        int most = Math.max(1, Math.max(word.length(), candidate.length()) / 3);
        // The lengths rule out most words, and cost nothing to compare.
        return Math.abs(word.length() - candidate.length()) <= most && distance(word, candidate) <= most;
    }

    private static String normalize(String word) {
        return word.toLowerCase(Locale.ROOT).replace("_", "").replace("-", "");
    }

    /** The number of letters to insert, delete or replace to get from one word to the other. */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}

package dev.holdfast.config.report;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the "did you mean" suggestion for a mistyped key or name in a configuration. */
public final class Suggestions {
    private static final int MAX_WORD_LENGTH = 64;

    /** A suggestion may differ by one edit for this many characters. */
    private static final int CHARACTERS_PER_EDIT = 3;

    private Suggestions() {}

    /** Returns the most similar known word, if any is similar enough. Ignores case, {@code _} and {@code -}. */
    public static Optional<String> closest(String word, Collection<String> known) {
        String normalized = normalize(word);
        if (normalized.length() > MAX_WORD_LENGTH) {
            return Optional.empty();
        }
        return known.stream()
                .filter(candidate -> isClose(normalized, normalize(candidate)))
                .min(Comparator.comparingInt(candidate -> distance(normalized, normalize(candidate))));
    }

    /** Returns a suffix for an error message that suggests the {@link #closest} word, or an empty string. */
    public static String didYouMean(String word, Collection<String> known) {
        return closest(word, known)
                .map(suggestion -> "; did you mean " + suggestion + "?")
                .orElse("");
    }

    private static boolean isClose(String word, String candidate) {
        int maxDistance = Math.max(1, Math.max(word.length(), candidate.length()) / CHARACTERS_PER_EDIT);
        // Compare the lengths first, which is cheap and rules out most candidates.
        return Math.abs(word.length() - candidate.length()) <= maxDistance && distance(word, candidate) <= maxDistance;
    }

    private static String normalize(String word) {
        return word.toLowerCase(Locale.ROOT).replace("_", "").replace("-", "");
    }

    /** Returns the Levenshtein distance, keeping only one row of the matrix in memory. */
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

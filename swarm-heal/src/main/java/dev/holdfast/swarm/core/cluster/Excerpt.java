package dev.holdfast.swarm.core.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Truncates lists that grow with the number of services, so that a status fits on a screen and into one message
 * to another agent.
 */
public final class Excerpt {
    private static final int MAX_CHARS = 2_000;

    private Excerpt() {}

    /**
     * Returns the leading texts up to about {@value #MAX_CHARS} characters, followed by "and N more" if any were
     * omitted.
     */
    public static List<String> of(Collection<String> texts) {
        List<String> excerpt = new ArrayList<>();
        int chars = 0;
        for (String text : texts) {
            if (chars > MAX_CHARS) {
                excerpt.add("and " + (texts.size() - excerpt.size()) + " more");
                break;
            }
            excerpt.add(text);
            chars += text.length();
        }
        return excerpt;
    }

    /** Returns the items of an excerpt, without the "and N more" that {@link #of} may have appended. */
    public static List<String> withoutRemainder(List<String> excerpt) {
        boolean isTruncated = !excerpt.isEmpty() && excerpt.getLast().matches("and \\d+ more");
        return isTruncated ? excerpt.subList(0, excerpt.size() - 1) : excerpt;
    }

    /** Truncates the texts like {@link #of} and joins them. */
    public static String join(String delimiter, Collection<String> texts) {
        return String.join(delimiter, of(texts));
    }
}

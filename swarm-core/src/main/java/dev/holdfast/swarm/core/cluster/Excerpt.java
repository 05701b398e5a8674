package dev.holdfast.swarm.core.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Shortens lists that grow with the number of services. A status must fit on a screen, and into one message to another agent. */
public final class Excerpt {
    private static final int MAX_CHARS = 2_000;

    private Excerpt() {}

    /** {@return the first texts, and then how many are left out} */
    public static List<String> of(Collection<String> texts) {
        List<String> first = new ArrayList<>();
        int chars = 0;
        for (String text : texts) {
            if (chars > MAX_CHARS) {
                first.add("and " + (texts.size() - first.size()) + " more");
                break;
            }
            first.add(text);
            chars += text.length();
        }
        return first;
    }

    /** {@return the same as one text} */
    public static String join(String delimiter, Collection<String> texts) {
        return String.join(delimiter, of(texts));
    }
}

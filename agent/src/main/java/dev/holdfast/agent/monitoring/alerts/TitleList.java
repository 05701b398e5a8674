package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.runtime.text.Printable;
import java.util.List;
import java.util.stream.Stream;

/** Lists as many titles as fit into a given number of characters, and counts the rest. */
final class TitleList {
    private static final int MAX_SENTENCE_LENGTH = 400;

    private TitleList() {}

    static String sentence(Stream<String> titles) {
        return join(titles, MAX_SENTENCE_LENGTH) + ".";
    }

    static String join(Stream<String> titles, int maxLength) {
        List<String> all = titles.distinct()
                .map(title -> Printable.truncate(title, maxLength))
                .toList();
        int shown = 1;
        while (shown < all.size()
                && String.join("; ", all.subList(0, shown + 1)).length() <= maxLength) {
            shown++;
        }
        return String.join("; ", all.subList(0, shown))
                + (all.size() > shown ? "; and " + (all.size() - shown) + " more" : "");
    }
}

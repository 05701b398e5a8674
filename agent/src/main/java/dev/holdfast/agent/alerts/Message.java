package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Instant;
import java.util.List;

/**
 * One message. The names are those of the JSON.
 *
 * @param title what has happened
 * @param text what clients notice, what Holdfast will do, and what the reader should do
 * @param problems the keys of the open problems
 * @param host the sender
 */
record Message(
        Kind kind, Event.Level level, String title, String text, List<String> problems, Instant at, String host) {
    private static final int MAX_TITLE = 120;

    /** Discord, the strictest of the receivers, takes 2,000 characters. */
    private static final int MAX_TEXT = 1_800;

    /** Why a message is sent. */
    enum Kind implements LabelledEnum {
        PROBLEM,
        RESOLVED,
        NOTICE,
        TEST
    }

    /** Filters the texts, because parts of them come from other hosts. */
    Message {
        title = Printable.line(truncate(title, MAX_TITLE));
        text = Printable.lines(truncate(text, MAX_TEXT));
    }

    static String truncate(String text, int length) {
        return text.length() <= length ? text : text.substring(0, length - 3) + "...";
    }

    /** Returns title and text together, for receivers that have no field for a title. */
    String whole() {
        return "Holdfast: " + title + "\n" + text;
    }
}

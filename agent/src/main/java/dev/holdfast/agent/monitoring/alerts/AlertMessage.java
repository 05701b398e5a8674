package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.time.Instant;
import java.util.List;

/**
 * A notification as it is sent to a webhook or a command. The component names are the documented keys of the JSON
 * payload.
 *
 * @param title what has happened, or what needs a person; see {@link Headline}
 * @param text the impact on clients, what Holdfast will do, and what the operator should do
 * @param problems the keys of all open problems
 * @param firing the keys of the problems that this notification announces
 * @param resolved the keys of the problems that this notification resolves
 * @param host the name of the sending host
 */
record AlertMessage(
        Kind kind,
        Event.Level level,
        String title,
        String text,
        List<String> problems,
        List<String> firing,
        List<String> resolved,
        Instant at,
        String host) {
    private static final int MAX_TITLE_LENGTH = 120;

    /** Keeps title and text within the 2,000 characters that Discord, the strictest receiver, accepts. */
    static final int MAX_TEXT_LENGTH = 1_800;

    /** Why a notification is sent. */
    enum Kind implements LabeledEnum {
        PROBLEM,
        RESOLVED,
        NOTICE,
        TEST
    }

    /** Truncates the texts and replaces control characters, because parts of the texts come from other hosts. */
    AlertMessage {
        title = Printable.line(Printable.truncate(title, MAX_TITLE_LENGTH));
        text = Printable.lines(Printable.truncate(text, MAX_TEXT_LENGTH));
    }

    /** Creates a notification that neither announces nor resolves a problem. */
    AlertMessage(
            Kind kind, Event.Level level, String title, String text, List<String> problems, Instant at, String host) {
        this(kind, level, title, text, problems, List.of(), List.of(), at, host);
    }

    /** Returns title and text together, for receivers that have no field for a title. */
    String titleAndText() {
        return "Holdfast: " + title + "\n" + text;
    }
}

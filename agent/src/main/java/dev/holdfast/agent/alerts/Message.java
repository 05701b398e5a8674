package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.text.Printable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * One message. The names are those of the JSON, as in the history.
 *
 * @param kind what kind of thing has happened
 * @param key the same for the beginning and the end of one thing
 * @param at when it happened
 * @param host who did or saw it
 */
record Message(String kind, Event.Level level, String key, String text, Instant at, String host) {
    private static final Duration LATE = Duration.ofMinutes(1);

    /** The texts may be another host's. */
    Message {
        key = Printable.shortLine(key);
        text = Printable.shortLine(text);
        host = Printable.shortLine(host);
    }

    String title() {
        return "Holdfast on " + host;
    }

    /**
     * Chats show when a message arrived, so a late one names its own time. It only points to the remedy, which may be wrong by the time
     * somebody reads it.
     */
    String body(Instant now) {
        String when = now.isBefore(at.plus(LATE)) ? "" : " (at " + at.truncatedTo(ChronoUnit.SECONDS) + ")";
        return text
                + when
                + switch (level) {
                    case ERROR, WARNING -> ". For what to do, run holdfast status on " + host + ".";
                    case INFO, OK -> "";
                };
    }

    String line(Instant now) {
        return title() + ": " + body(now);
    }
}

package dev.holdfast.agent.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;

/**
 * A line of the log. Always one line, whatever the message holds.
 *
 * @param text the message, and the exception if there is one
 */
record LogLine(long millis, Level level, String text) {
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

    /** Longer text is truncated, because external input can have any length. */
    private static final int MAX_CHARACTERS = 2_000;

    static LogLine of(ILoggingEvent event) {
        IThrowableProxy cause = event.getThrowableProxy();
        String message = printable(String.valueOf(event.getFormattedMessage()));
        return new LogLine(
                event.getTimeStamp(),
                event.getLevel(),
                cause == null ? message : message + ": " + printable(describe(cause)));
    }

    /** Creates a message from the logging system itself. */
    static LogLine now(Level level, String message) {
        return new LogLine(System.currentTimeMillis(), level, printable(message));
    }

    /** For files and terminals: the time in UTC, the level, the text. */
    String withTimestamp() {
        StringBuilder line = new StringBuilder(text.length() + 32);
        TIME.formatTo(Instant.ofEpochMilli(millis), line);
        return line.append(' ')
                .append(level)
                .append(" ".repeat(Math.max(0, 5 - level.toString().length())))
                .append(' ')
                .append(text)
                .toString();
    }

    /** For systemd's journal, which adds the time itself and reads the level from the prefix: sd-daemon(3). */
    String forJournal() {
        int priority = switch (level.toInt()) {
            case Level.ERROR_INT -> 3;
            case Level.WARN_INT -> 4;
            case Level.INFO_INT -> 6;
            default -> 7;
        };
        return "<" + priority + ">" + text;
    }

    private static String describe(IThrowableProxy cause) {
        String text = cause.getClassName() + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
        // Add only the top frame, for bug reports. The full stack would take many lines.
        return cause.getStackTraceElementProxyArray().length == 0
                ? text
                : text + " " + cause.getStackTraceElementProxyArray()[0].getSTEAsString();
    }

    /** Replaces control characters, which could forge a log line or control the terminal. */
    private static String printable(String text) {
        int length = Math.min(text.length(), MAX_CHARACTERS);
        StringBuilder line = new StringBuilder(length + 3);
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            line.append(Character.isISOControl(c) ? ' ' : c);
        }
        return length < text.length() ? line.append("...").toString() : line.toString();
    }
}

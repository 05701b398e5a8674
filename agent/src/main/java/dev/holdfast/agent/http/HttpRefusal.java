package dev.holdfast.agent.http;

import java.util.Locale;

/** Why the server refused an HTTP client. */
public enum HttpRefusal {
    /** The connection limit is reached, and the client's network has the most connections. */
    TOO_MANY_CONNECTIONS("too many connections are open"),
    /** The client read the response too slowly, so the server closed the connection. */
    SLOW_READER("the answer was read too slowly");

    private final String text;

    HttpRefusal(String text) {
        this.text = text;
    }

    /** The name in answers, logs and metrics, for example {@code too-many-connections}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The reason in words. */
    public String text() {
        return text;
    }
}

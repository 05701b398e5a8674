package dev.holdfast.agent.runtime.log;

/** Turns exceptions into short messages for users that do not vary between JDK updates. */
public final class ErrorText {
    private ErrorText() {}

    /**
     * Returns the exception's message, or its class name if it has none. Suffixes such as "(connect failed)", which
     * newer updates of Java 25 append, are removed.
     */
    public static String of(Throwable thrown) {
        String message = thrown.getMessage();
        return message == null || message.isBlank()
                ? thrown.getClass().getSimpleName()
                : message.replaceFirst("(?<=.) \\(\\w+ failed\\)$", "");
    }
}

package dev.holdfast.agent.log;

/** Describes an error for people, in the same words on every Java. */
public final class ErrorText {
    private ErrorText() {}

    /** {@return the message, or the name of the class if there is none} Newer updates of Java 25 add "(connect failed)", which is left out. */
    public static String of(Throwable thrown) {
        String message = thrown.getMessage();
        return message == null || message.isBlank()
                ? thrown.getClass().getSimpleName()
                : message.replaceFirst("(?<=.) \\(\\w+ failed\\)$", "");
    }
}

package dev.holdfast.config.loader;

/**
 * Thrown by a value parser for text that is well-formed but not accepted, such as port 70000. {@link HoconSection}
 * turns it into a fault that shows {@link #accepted()} to the user.
 */
final class OutOfRangeException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final String accepted;

    OutOfRangeException(String accepted) {
        super(accepted);
        this.accepted = accepted;
    }

    /** Returns a description of the valid values, such as "a port 1..65535". */
    String accepted() {
        return accepted;
    }
}

package dev.holdfast.lab;

/** Thrown when a lab operation fails. The message describes the operation and its result. */
public final class LabException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LabException(String message) {
        super(message);
    }

    public LabException(String message, Throwable cause) {
        super(message, cause);
    }
}

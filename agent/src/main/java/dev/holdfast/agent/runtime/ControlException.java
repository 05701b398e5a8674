package dev.holdfast.agent.runtime;

/**
 * Thrown when a command to the running agent cannot be delivered or executed. The message is shown to the user.
 */
public final class ControlException extends Exception {
    private static final long serialVersionUID = 1L;

    public ControlException(String message) {
        super(message);
    }
}

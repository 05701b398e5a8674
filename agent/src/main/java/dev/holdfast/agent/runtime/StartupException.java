package dev.holdfast.agent.runtime;

/** Thrown when the agent can't start on this host. The message is one line for the operator. */
public final class StartupException extends Exception {
    private static final long serialVersionUID = 1L;

    public StartupException(String message) {
        super(message);
    }
}

package dev.holdfast.vrrp.engine.status;

/** Signals that the engine cannot run on this host. The message is a single line that tells the operator why. */
public final class EngineException extends RuntimeException {
    public EngineException(String message) {
        super(message);
    }

    public EngineException(String message, Throwable cause) {
        super(message, cause);
    }
}

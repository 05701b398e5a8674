package dev.holdfast.peer;

/** Answers requests. Called from several threads at once; may block, but for less than {@link PeerLimits#request()}. */
@FunctionalInterface
public interface PeerHandler {

    /**
     * {@return the answer, no longer than {@link PeerLimits#frameBytes()}} An exception closes the connection.
     *
     * @param from the name in the caller's certificate
     */
    String answer(String from, String request);
}

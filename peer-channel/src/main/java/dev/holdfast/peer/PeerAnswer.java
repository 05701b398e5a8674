package dev.holdfast.peer;

/** The result of a request to a peer. */
public sealed interface PeerAnswer {

    record Answer(String body) implements PeerAnswer {}

    /** The peer did not answer, or can't be asked. */
    record None(PeerRefusal reason, String detail) implements PeerAnswer {}
}

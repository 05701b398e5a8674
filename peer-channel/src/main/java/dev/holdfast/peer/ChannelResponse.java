package dev.holdfast.peer;

/** The result of a request to a peer. */
public sealed interface ChannelResponse {

    record Answer(String body) implements ChannelResponse {}

    /** The peer did not answer, or can't be asked. */
    record None(PeerRefusal reason, String detail) implements ChannelResponse {}
}

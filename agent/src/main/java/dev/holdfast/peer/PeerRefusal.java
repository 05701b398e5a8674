package dev.holdfast.peer;

import java.util.Locale;
import java.util.Optional;

/**
 * The reason why a connection or request between agents was refused or failed. It appears in the status, the log
 * and metrics.
 */
public enum PeerRefusal {
    /** The first bytes are not TLS: another program, or a port scanner. */
    NOT_TLS("the peer does not use TLS"),
    /** The other side uses another TLS version, or its bytes were replayed or modified. */
    HANDSHAKE_FAILED("the TLS handshake failed"),
    /** One side's certificate does not prove any secret that the other side accepts. */
    WRONG_TOKEN("the peer has a different cluster token"),
    /** The other side knows the secret, but uses an invalid name. */
    BAD_NAME("the peer's certificate has no valid agent name"),
    /** The agent has connected to itself. */
    SELF("the address belongs to this agent"),
    /** Two different agents use the same name. */
    NAME_TAKEN("another agent uses the same name"),
    /** A handshake, request or response timed out. */
    TOO_SLOW("the peer did not respond in time"),
    /** Too many connections, in total or from one address, or too many open requests. */
    TOO_MANY("too many connections or pending requests"),
    /** A frame exceeds the size limit. */
    TOO_LARGE("the message is too large"),
    /** A frame or message cannot be parsed. */
    MALFORMED("the message is malformed"),
    /** The message type is unknown, perhaps because the sender runs a newer version. */
    UNKNOWN_REQUEST("the request type is unknown"),
    /** A policy or a list of witnesses does not carry a valid proof that a Swarm manager set it. */
    NO_MANAGER_PROOF("the setting is not signed with the manager join token that this host has"),
    /** No TCP connection could be established. */
    UNREACHABLE("the peer is unreachable"),
    /** The connection ended unexpectedly. */
    CONNECTION_CLOSED("the connection was closed");

    private final String text;

    PeerRefusal(String text) {
        this.text = text;
    }

    /** Returns the name used in the status, the log and metrics, for example {@code wrong-token}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a description for users, worded to follow "rejected ADDRESS: ". */
    public String text() {
        return text;
    }

    /** Returns the {@link #text}, followed by the detail. */
    public String explain(Optional<String> detail) {
        return detail.map(more -> text + ": " + more).orElse(text);
    }
}

package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/**
 * The reason why the agent's HTTP server rejected or disconnected a client. Rejections are counted by reason in the
 * metrics.
 */
public enum HttpRefusal implements LabeledEnum {
    /** The connection limit is reached, and the client's network has the most connections. */
    TOO_MANY_CONNECTIONS("too many connections are open"),
    /** The client read the response too slowly, so the server closed the connection. */
    SLOW_READER("the client read the response too slowly"),
    /** The Host header has a name that may belong to a web site, as in a DNS rebinding attack. */
    UNKNOWN_HOST(
            "Holdfast rejects requests for this host name, to protect against DNS rebinding. Use the host's IP address,"
                    + " or add the name to holdfast.http.allowed-hosts in holdfast.conf and run: sudo holdfast reload"),
    /** The client's address is neither private nor in a network that the configuration allows. */
    UNKNOWN_NETWORK(
            "Holdfast serves only clients on private networks by default. To allow this client, add its address or network"
                    + " to holdfast.http.allowed-networks in holdfast.conf and run: sudo holdfast reload");

    private final String text;

    HttpRefusal(String text) {
        this.text = text;
    }

    /** Returns a description for users. */
    public String text() {
        return text;
    }
}

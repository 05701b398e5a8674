package dev.holdfast.agent.http;

import java.net.InetAddress;

/** The pages that the server offers. Several virtual threads may call these methods at once. */
public interface Pages {
    /**
     * An answer.
     *
     * @param status the HTTP status
     * @param contentType of the body
     * @param body may be empty
     */
    record Page(int status, String contentType, String body) {}

    /** {@code /metrics}: Prometheus' text format. */
    Page metrics();

    /** {@code /healthz}: 200 while the event loop answers within a second, 503 otherwise. */
    Page health();

    /** {@code /readyz}: 200 once the engine runs what is configured. */
    Page readiness();

    /** {@code /api/v1/status}: JSON. */
    Page status();

    /** The same for a request with {@code Prefer: return=minimal} (RFC 7240): only what a view of many hosts needs. */
    default Page minimalStatus() {
        return status();
    }

    /**
     * {@code /api/v1/hosts}: JSON, the hosts that this agent knows.
     *
     * @param from the client's address
     * @param node the client's node name if it is an agent; otherwise empty
     */
    Page hosts(InetAddress from, String node);

    /** {@code /api/v1/cluster}: JSON, the status of all agents. */
    Page cluster();

    /**
     * {@code /api/v1/probe}: JSON, one round of test packets for {@code doctor} on another host.
     *
     * @param local the address that the client connected to
     */
    Page probe(InetAddress local, InetAddress from, String request);
}

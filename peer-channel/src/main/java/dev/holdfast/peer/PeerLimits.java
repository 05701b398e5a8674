package dev.holdfast.peer;

import java.time.Duration;

/**
 * The resource limits and timeouts of a {@link PeerChannel}. Frames are buffered completely, so memory use is at
 * most a small multiple of the number of connections times the frame size.
 *
 * @param connections the limit for authenticated incoming connections
 * @param connectionsPerAddress the limit for authenticated connections from one address
 * @param handshakes the limit for unauthenticated connections in each pool of {@link PeerConnectionLimiter}
 * @param handshakeInterval the minimum time between two handshakes in one pool
 * @param requestsPerConnection the limit for concurrent requests; reading pauses while it is reached
 * @param frameBytes the maximum size of a message
 * @param handshake the timeout for connecting, and for the TLS handshake
 * @param request the timeout for receiving a message once it has begun, and for responding
 * @param idle how long a connection may be idle
 * @param silence a request timeout causes a reconnect if no byte has arrived for this long
 * @param retryMin the initial delay between connection attempts
 * @param retryMax the maximum delay between connection attempts
 */
public record PeerLimits(
        int connections,
        int connectionsPerAddress,
        int handshakes,
        Duration handshakeInterval,
        int requestsPerConnection,
        int frameBytes,
        Duration handshake,
        Duration request,
        Duration idle,
        Duration silence,
        Duration retryMin,
        Duration retryMax) {

    public static final PeerLimits DEFAULT = new PeerLimits(
            /* maxConnections= */ 128,
            /* maxConnectionsPerAddress= */ 8,
            /* maxPendingHandshakes= */ 32,
            /* handshakeInterval= */ Duration.ofMillis(100),
            /* maxRequestsPerConnection= */ 4,
            /* maxFrameBytes= */ 64 * 1024,
            /* handshakeTimeout= */ Duration.ofSeconds(5),
            /* requestTimeout= */ Duration.ofSeconds(5),
            /* idleTimeout= */ Duration.ofSeconds(60),
            /* deadPeerTimeout= */ Duration.ofSeconds(5),
            /* minBackoff= */ Duration.ofMillis(500),
            /* maxBackoff= */ Duration.ofSeconds(5));
}

package dev.holdfast.peer;

import java.time.Duration;

/**
 * The resource limits and timeouts of a {@link PeerChannel}. Frames are buffered completely, so memory use is at
 * most a small multiple of the number of connections times the frame size.
 *
 * @param maxConnections the limit for authenticated incoming connections
 * @param maxConnectionsPerAddress the limit for authenticated connections from one address
 * @param maxPendingHandshakes the limit for unauthenticated connections in each pool of {@link PeerConnectionLimiter}
 * @param handshakeInterval the minimum time between two handshakes in one pool
 * @param maxRequestsPerConnection the limit for concurrent requests; reading pauses while it is reached
 * @param maxFrameBytes the maximum size of a message
 * @param handshakeTimeout the timeout for connecting, and for the TLS handshake
 * @param requestTimeout the timeout for receiving a message once it has begun, and for responding
 * @param idleTimeout how long a connection may be idle
 * @param deadPeerTimeout a request timeout causes a reconnect if no byte has arrived for this long
 * @param minBackoff the initial delay between connection attempts
 * @param maxBackoff the maximum delay between connection attempts
 */
public record PeerLimits(
        int maxConnections,
        int maxConnectionsPerAddress,
        int maxPendingHandshakes,
        Duration handshakeInterval,
        int maxRequestsPerConnection,
        int maxFrameBytes,
        Duration handshakeTimeout,
        Duration requestTimeout,
        Duration idleTimeout,
        Duration deadPeerTimeout,
        Duration minBackoff,
        Duration maxBackoff) {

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

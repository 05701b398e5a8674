package dev.holdfast.peer;

import java.time.Duration;

/**
 * Resource limits. Frames are buffered completely, so memory use is at most a small multiple of {@code connections}
 * times {@code frameBytes}.
 *
 * @param connections authenticated connections in total
 * @param connectionsPerAddress authenticated connections from one address
 * @param handshakes unauthenticated connections in each pool of {@link PeerConnectionLimiter}
 * @param handshakeInterval minimum time between two handshakes in one pool
 * @param requestsPerConnection concurrent requests; reading pauses at this limit
 * @param frameBytes the longest message
 * @param handshake time limit for a handshake
 * @param request time limit for receiving the rest of a message, and for answering
 * @param idle how long a connection may be idle
 * @param silence a request time-out causes a reconnect if nothing has arrived for this long
 * @param retryMin the first pause between two attempts to connect
 * @param retryMax the longest pause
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
            128,
            8,
            32,
            Duration.ofMillis(100),
            4,
            64 * 1024,
            Duration.ofSeconds(5),
            Duration.ofSeconds(5),
            Duration.ofSeconds(60),
            Duration.ofSeconds(5),
            Duration.ofMillis(500),
            Duration.ofSeconds(5));
}

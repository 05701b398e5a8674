package dev.holdfast.peer;

import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerHandler;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Starts {@link PeerChannel}s on the loopback interface, with small limits, and closes them
 * after the test.
 */
final class ChannelFixture implements AutoCloseable {
    static final ClusterSecret SECRET = ClusterSecret.parse("an old secret that is long enough for a test");
    static final ClusterSecret OTHER_SECRET = ClusterSecret.parse("hex:" + "0f1e2d3c4b5a6978".repeat(4));
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<Closeable> resources = new CopyOnWriteArrayList<>();
    private final PeerLimits defaultLimits;

    ChannelFixture(PeerLimits defaultLimits) {
        this.defaultLimits = defaultLimits;
    }

    /** A channel and its counters. */
    record Agent(PeerChannel channel, RefusalCounters counters) {
        InetSocketAddress address() {
            return new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), channel.server().port().orElseThrow());
        }

        int incomingConnections() {
            return channel.server().connectionCount();
        }

        long refusalCount(PeerRefusal refusal) {
            return counters.snapshot().get(refusal);
        }

        void connect(Agent... others) {
            channel.connect(Arrays.stream(others).map(Agent::address).toList());
        }

        ChannelResponse request(String name, String request) {
            return channel.request(name, request, TIMEOUT);
        }
    }

    static PeerLimits limits(Duration handshakeInterval, Duration timeout) {
        return new PeerLimits(
                /* maxConnections= */ 16,
                /* maxConnectionsPerAddress= */ 8,
                /* maxPendingHandshakes= */ 6,
                handshakeInterval,
                /* maxRequestsPerConnection= */ 2,
                /* maxFrameBytes= */ 64 * 1024,
                /* handshakeTimeout= */ timeout,
                /* requestTimeout= */ timeout,
                /* idleTimeout= */ Duration.ofSeconds(30),
                /* deadPeerTimeout= */ Duration.ofSeconds(1),
                /* minBackoff= */ Duration.ofMillis(50),
                /* maxBackoff= */ Duration.ofMillis(200));
    }

    /** Starts an agent that responds with "CALLER asked NAME: REQUEST". */
    Agent startAgent(String name, ClusterSecret... secrets) {
        return startAgent(name, defaultLimits, (from, request) -> from + " asked " + name + ": " + request, secrets);
    }

    Agent startAgent(String name, PeerLimits limits, PeerHandler handler, ClusterSecret... secrets) {
        return startAgent(name, /* port= */ 0, limits, handler, secrets);
    }

    Agent startAgent(String name, int port, PeerLimits limits, PeerHandler handler, ClusterSecret... secrets) {
        RefusalCounters counters = new RefusalCounters();
        try {
            PeerChannel channel = new PeerChannel(
                    name,
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                    List.of(secrets),
                    handler,
                    counters,
                    limits);
            resources.add(channel::close);
            channel.start();
            return new Agent(channel, counters);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    void closeLater(Closeable closeable) {
        resources.add(closeable);
    }

    /** Polls until the condition holds, and fails the test after {@link #TIMEOUT}. */
    static void await(String description, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("timed out waiting for " + description);
            }
            Thread.onSpinWait();
            LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
        }
    }

    static void awaitConnected(Agent agent, String name) {
        await(
                name + " to be connected",
                () -> agent.channel().peers().stream()
                        .anyMatch(peer -> peer.connected() && peer.name().equals(Optional.of(name))));
    }

    static void awaitRefusal(Agent agent, PeerRefusal refusal) {
        await(refusal.label(), () -> agent.refusalCount(refusal) > 0);
    }

    @Override
    public void close() throws IOException {
        for (Closeable closeable : resources.reversed()) {
            closeable.close();
        }
    }
}

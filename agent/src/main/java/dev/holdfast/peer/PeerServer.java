package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.Listener;
import dev.holdfast.peer.net.NetworkLoop;
import dev.holdfast.peer.net.SocketAddresses;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening side of a {@link PeerChannel}. If the address cannot be bound, it retries periodically. Each
 * incoming connection goes through these steps:
 *
 * <ol>
 *   <li>It gets a slot in the {@link PeerConnectionLimiter}. Until it is authenticated, newer connections can
 *       evict it.
 *   <li>Its TLS ClientHello arrives. A real agent sends a server name (SNI) that is derived from the cluster's
 *       secret, the "server name hint". Such a connection is prioritized: connections without the hint can no
 *       longer evict it.
 *   <li>The mutual TLS handshake runs, as soon as the rate limit permits.
 *   <li>The server sends the greeting, an empty frame which confirms that the client's certificate was accepted.
 *   <li>Requests are passed to the handler, several at a time.
 * </ol>
 *
 * <p>{@link #start} and {@link #close} block, so they must not be called on the event loop.
 */
final class PeerServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final Duration BIND_RETRY_INTERVAL = Duration.ofSeconds(2);

    private final InetSocketAddress listenAddress;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final DuplicateNames duplicateNames;
    private final PeerChannel.PeerHandler handler;
    private final RefusalLog refusalLog;
    private final Predicate<InetAddress> isPeerAddress;
    private final Consumer<InetSocketAddress> onPeerConnected;
    private final PeerConnectionLimiter limiter;
    private volatile boolean closed;
    private volatile @Nullable Listener listener;
    private volatile @Nullable String listenError = "not started";

    /**
     * Creates a server that does not listen until {@link #start} is called.
     *
     * @param isPeerAddress tests whether an address belongs to a known peer
     * @param onPeerConnected receives the address of each peer that has authenticated
     */
    PeerServer(
            InetSocketAddress listenAddress,
            TlsIdentity identity,
            PeerLimits limits,
            DuplicateNames duplicateNames,
            PeerChannel.PeerHandler handler,
            RefusalLog refusalLog,
            Predicate<InetAddress> isPeerAddress,
            Consumer<InetSocketAddress> onPeerConnected) {
        this.listenAddress = listenAddress;
        this.identity = identity;
        this.limits = limits;
        this.duplicateNames = duplicateNames;
        this.handler = handler;
        this.refusalLog = refusalLog;
        this.isPeerAddress = isPeerAddress;
        this.onPeerConnected = onPeerConnected;
        this.limiter = new PeerConnectionLimiter(limits);
    }

    synchronized void start() {
        if (closed) {
            return;
        }
        try {
            // The listener needs no client limit, because the PeerConnectionLimiter evicts connections.
            listener = new Listener(listenAddress, Integer.MAX_VALUE, client -> new Session(client).open());
            listenError = null;
            LOG.info("Peers: listening on {}", SocketAddresses.format(listenAddress));
        } catch (IOException e) {
            String reason = "cannot listen on " + SocketAddresses.format(listenAddress) + ": " + e.getMessage();
            if (!reason.equals(listenError)) {
                LOG.warn("Peers: {}; retrying", reason);
            }
            listenError = reason;
            var _ = NetworkLoop.LOOP.schedule(
                    () -> Thread.startVirtualThread(this::start),
                    BIND_RETRY_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the reason why the server is not listening, or empty if it is listening. */
    Optional<String> listenError() {
        return Optional.ofNullable(listenError);
    }

    /** Returns the bound port, or empty if the server is not listening. */
    Optional<Integer> port() {
        return Optional.ofNullable(listener).map(bound -> ((InetSocketAddress) bound.address()).getPort());
    }

    int connectionCount() {
        return limiter.connectionCount();
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (listener != null) {
            listener.close();
        }
    }

    /**
     * One incoming connection. Its mutable fields are confined to the event loop, where the listeners of {@code
     * send} also run. {@link #sendGreeting} and {@link #handleRequest} call code that may block, so they run on
     * virtual threads.
     */
    private final class Session extends PeerConnection {
        private final InetSocketAddress remoteAddress;
        private final PeerConnectionLimiter.Slot slot;
        private final Queue<Frame> queuedRequests = new ArrayDeque<>();

        /** The client, or null until the greeting is written. Requests stay queued until then. */
        private @Nullable AuthenticatedPeer greetedPeer;

        private boolean authenticated;
        private int activeRequests;

        Session(Channel client) {
            super(client, identity, limits, duplicateNames);
            remoteAddress = (InetSocketAddress) client.remoteAddress();
            slot = limiter.admit(
                    remoteAddress.getAddress(), isPeerAddress.test(remoteAddress.getAddress()), this::evict);
        }

        void open() {
            var _ = channel.closeFuture().addListener(_ -> slot.close());
            start(new HandshakeThrottle());
        }

        /** Drops this unauthenticated connection to make room for a newer one. */
        private void evict() {
            disconnect(PeerRefusal.TOO_MANY);
            NetworkLoop.reset(channel);
            // In a flood, each accepted connection evicts another. Pause accepting briefly, so that a real agent's
            // ClientHello can arrive before its connection is evicted.
            var server = channel.parent().config();
            if (server.isAutoRead()) {
                server.setAutoRead(false);
                var _ = channel.eventLoop().schedule(() -> server.setAutoRead(true), 1, TimeUnit.MILLISECONDS);
            }
        }

        /**
         * Checks the ClientHello for the {@linkplain ClusterSecret#serverNameHint server name hint}, and delays the
         * handshake until the rate limit permits it.
         */
        private final class HandshakeThrottle extends AbstractSniHandler<Boolean> {
            /** Netty suspends the handshake until this promise completes. Its value is unused. */
            private final Promise<Boolean> permit = channel.eventLoop().newPromise();

            private final Deadline retryTimer = new Deadline(channel, this::tryAcquirePermit);

            HandshakeThrottle() {
                super(MAX_HANDSHAKE_BYTES, /* handshakeTimeoutMillis= */ 0);
            }

            @Override
            protected Future<Boolean> lookup(ChannelHandlerContext context, @Nullable String serverName) {
                if (serverName != null
                        && channel.localAddress() instanceof InetSocketAddress local
                        && identity.isServerNameHint(serverName, local.getAddress())) {
                    slot.prioritize();
                }
                tryAcquirePermit();
                return permit;
            }

            private void tryAcquirePermit() {
                if (slot.tryStartHandshake()) {
                    permit.trySuccess(true);
                } else {
                    retryTimer.start(limits.handshakeInterval());
                }
            }

            @Override
            protected void onLookupComplete(
                    ChannelHandlerContext context, @Nullable String serverName, Future<Boolean> done) {
                context.pipeline().replace(this, "tls", newSslHandler(identity.newServerEngine()));
            }
        }

        @Override
        void onAuthenticated(AuthenticatedPeer peer) {
            if (!slot.markAuthenticated()) {
                disconnect(PeerRefusal.TOO_MANY);
                return;
            }
            authenticated = true;
            expectFrame();
            Thread.startVirtualThread(() -> sendGreeting(peer));
        }

        private void sendGreeting(AuthenticatedPeer peer) {
            try {
                var _ = send(GREETING_ID, "").addListener(_ -> {
                    greetedPeer = peer;
                    dispatch();
                });
                onPeerConnected.accept(remoteAddress);
            } catch (RefusedException e) {
                disconnect(e);
            }
        }

        @Override
        void onFrame(Frame request) {
            queuedRequests.add(request);
            dispatch();
        }

        /**
         * Starts queued requests up to the concurrency limit. A request stays active until its response is written,
         * which applies backpressure to a client that does not read.
         */
        private void dispatch() {
            AuthenticatedPeer peer = greetedPeer;
            while (peer != null
                    && channel.isActive()
                    && activeRequests < limits.maxRequestsPerConnection()
                    && !queuedRequests.isEmpty()) {
                Frame request = queuedRequests.remove();
                activeRequests++;
                Future<?> timer = startRequestTimer();
                Thread.startVirtualThread(() -> handleRequest(peer, request, timer));
            }
            // Stop reading while requests are waiting, which bounds the queue.
            channel.config().setAutoRead(queuedRequests.isEmpty());
        }

        private void handleRequest(AuthenticatedPeer peer, Frame request, Future<?> timer) {
            try {
                String response = handler.handle(peer.name(), request.body());
                var _ = send(request.id(), response).addListener(_ -> {
                    activeRequests--;
                    dispatch();
                });
            } catch (RefusedException e) {
                disconnect(e);
            } catch (RuntimeException e) {
                LOG.error("Peers: failed to handle a request from {}", peer.name(), e);
                disconnect(PeerRefusal.CONNECTION_CLOSED);
            } finally {
                timer.cancel(false);
            }
        }

        @Override
        void onDisconnect(RefusedException reason) {
            // CONNECTION_CLOSED only means that the connection has ended, as it does whenever an agent stops.
            boolean isNormalClose = authenticated && reason.refusal() == PeerRefusal.CONNECTION_CLOSED;
            if (!closed && !isNormalClose) {
                refusalLog.record(reason.refusal(), SocketAddresses.format(remoteAddress), reason.detail());
            }
        }
    }
}

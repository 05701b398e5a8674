package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.Listener;
import dev.holdfast.peer.net.NetworkLoop;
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
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers authenticated peers. Retries if the listen address is missing or the port is in use. */
final class PeerServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final Duration RETRY = Duration.ofSeconds(2);

    private final InetSocketAddress listen;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final PeerChannel.PeerHandler handler;
    private final RefusalLog log;
    private final Predicate<InetAddress> expected;
    private final Consumer<InetSocketAddress> onPeerConnected;
    private final PeerConnectionLimiter limiter;
    private volatile boolean closed;
    private volatile @Nullable Listener listener;
    private volatile String fault = "not started";

    /**
     * @param expected whether a peer may be at an address
     * @param onPeerConnected receives the address of each peer that connects
     */
    PeerServer(
            InetSocketAddress listen,
            TlsIdentity identity,
            PeerLimits limits,
            PeerChannel.PeerHandler handler,
            RefusalLog log,
            Predicate<InetAddress> expected,
            Consumer<InetSocketAddress> onPeerConnected) {
        this.listen = listen;
        this.identity = identity;
        this.limits = limits;
        this.handler = handler;
        this.log = log;
        this.expected = expected;
        this.onPeerConnected = onPeerConnected;
        this.limiter = new PeerConnectionLimiter(limits);
    }

    synchronized void start() {
        if (closed) {
            return;
        }
        try {
            // The limiter decides who has to go.
            listener = new Listener(listen, Integer.MAX_VALUE, client -> new Session(client).open());
            fault = "";
            LOG.info("Peers: listening at {}", text(listen));
        } catch (IOException e) {
            String reason = "cannot listen at " + text(listen) + ": " + e.getMessage();
            if (!reason.equals(fault)) {
                LOG.warn("Peers: {}; trying again", reason);
            }
            fault = reason;
            var _ = NetworkLoop.LOOP.schedule(
                    () -> Thread.startVirtualThread(this::start), RETRY.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** {@return why nobody can connect; empty if they can} */
    String fault() {
        return fault;
    }

    /** {@return the port, or 0 if it does not listen} */
    int port() {
        Listener open = listener;
        return open == null ? 0 : ((InetSocketAddress) open.address()).getPort();
    }

    int connections() {
        return limiter.connections();
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (listener != null) {
            listener.close();
        }
    }

    /** One client. The handler may block, so it is called on virtual threads. */
    private final class Session extends PeerConnection {
        private final InetSocketAddress from;
        private final PeerConnectionLimiter.Slot slot;
        private final Queue<Frame> waiting = new ArrayDeque<>();
        private @Nullable AuthenticatedPeer greeted;
        private boolean authenticated;
        private int running;

        Session(Channel client) {
            super(client, identity, limits);
            from = (InetSocketAddress) client.remoteAddress();
            slot = limiter.enter(from.getAddress(), expected.test(from.getAddress()), this::evict);
        }

        void open() {
            var _ = channel.closeFuture().addListener(_ -> slot.close());
            start(new Gate());
        }

        private void evict() {
            end(PeerRefusal.TOO_MANY, "");
            NetworkLoop.reset(channel);
            // Accept nobody for a moment, so that a peer has time to knock before a flood pushes it out.
            var server = channel.parent().config();
            if (server.isAutoRead()) {
                server.setAutoRead(false);
                var _ = channel.eventLoop().schedule(() -> server.setAutoRead(true), 1, TimeUnit.MILLISECONDS);
            }
        }

        /** Looks for the knock, and delays TLS until it is this client's turn. */
        private final class Gate extends AbstractSniHandler<Boolean> {
            private final Promise<Boolean> turn = channel.eventLoop().newPromise();
            private final Deadline nextTry = new Deadline(channel, this::tryTurn);

            Gate() {
                super(HANDSHAKE_BYTES, 0);
            }

            @Override
            protected Future<Boolean> lookup(ChannelHandlerContext context, @Nullable String serverName) {
                if (serverName != null
                        && channel.localAddress() instanceof InetSocketAddress local
                        && identity.isKnock(serverName, local.getAddress())) {
                    slot.knock();
                }
                tryTurn();
                return turn;
            }

            private void tryTurn() {
                if (slot.takeTurn()) {
                    turn.trySuccess(true);
                } else {
                    nextTry.start(limits.handshakeInterval());
                }
            }

            @Override
            protected void onLookupComplete(
                    ChannelHandlerContext context, @Nullable String serverName, Future<Boolean> done) {
                context.pipeline().replace(this, "tls", tls(null));
            }
        }

        @Override
        void onAuthenticated(AuthenticatedPeer peer) {
            if (!slot.markAuthenticated()) {
                end(PeerRefusal.TOO_MANY, "");
                return;
            }
            authenticated = true;
            expectFrame();
            Thread.startVirtualThread(() -> greet(peer));
        }

        private void greet(AuthenticatedPeer peer) {
            try {
                var _ = send(GREETING, "").addListener(_ -> {
                    greeted = peer;
                    dispatch();
                });
                onPeerConnected.accept(from);
            } catch (RefusedException e) {
                end(e);
            }
        }

        @Override
        void onFrame(Frame request) {
            waiting.add(request);
            dispatch();
        }

        /** A request counts until its answer is sent. So nothing more is read from a client that does not read. */
        private void dispatch() {
            AuthenticatedPeer peer = greeted;
            while (peer != null
                    && channel.isActive()
                    && running < limits.requestsPerConnection()
                    && !waiting.isEmpty()) {
                Frame request = waiting.remove();
                running++;
                Thread.startVirtualThread(() -> answer(peer, request));
            }
            channel.config().setAutoRead(waiting.isEmpty());
        }

        private void answer(AuthenticatedPeer peer, Frame request) {
            Future<?> timer = startRequestTimer();
            try {
                String answer = handler.answer(peer.name(), request.body());
                var _ = send(request.number(), answer).addListener(_ -> {
                    running--;
                    dispatch();
                });
            } catch (RefusedException e) {
                end(e);
            } catch (RuntimeException e) {
                LOG.error("Peers: a request of {} could not be answered", peer.name(), e);
                end(PeerRefusal.CUT_OFF, "");
            } finally {
                timer.cancel(false);
            }
        }

        @Override
        void onEnd(RefusedException reason) {
            // A peer may leave whenever it likes.
            if (!closed && !(authenticated && reason.refusal() == PeerRefusal.CUT_OFF)) {
                log.refused(reason.refusal(), text(from), reason.detail());
            }
        }
    }

    static String text(InetSocketAddress address) {
        String host = address.getAddress().getHostAddress();
        return host.indexOf(':') < 0 ? host + ":" + address.getPort() : "[" + host + "]:" + address.getPort();
    }
}

package dev.holdfast.peer;

import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a connection to one address and sends requests over it. */
final class PeerClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);

    /** Requests without an answer yet; more means that the peer does not keep up. */
    private static final int MAX_PENDING = 32;

    private static final ChannelResponse ENDED = new ChannelResponse.None(PeerRefusal.CUT_OFF, "");

    private final InetSocketAddress address;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final ConnectionsByName names;
    private final RefusalLog log;
    private final Consumer<PeerClient> onRelease;
    private final Semaphore wake = new Semaphore(0);
    private final AtomicInteger numbers = new AtomicInteger();
    private volatile boolean closed;
    private volatile @Nullable Session session;
    private volatile @Nullable String name;
    private volatile @Nullable RefusedException failure;
    private long pauseNanos;

    /** A connection and its pending requests. */
    private final class Session extends PeerConnection {
        private final Map<Integer, CompletableFuture<ChannelResponse>> pending = new ConcurrentHashMap<>();
        /** Empty if the connection ended first. */
        private final CompletableFuture<Optional<AuthenticatedPeer>> greeted = new CompletableFuture<>();

        private final CompletableFuture<RefusedException> outcome = new CompletableFuture<>();
        private @Nullable AuthenticatedPeer server;

        Session(Channel connected) {
            super(connected, identity, limits);
        }

        @Override
        void onAuthenticated(AuthenticatedPeer peer) {
            server = peer;
        }

        @Override
        void onFrame(Frame frame) {
            if (greeted.isDone()) {
                CompletableFuture<ChannelResponse> asked = pending.get(frame.number());
                if (asked != null) {
                    asked.complete(new ChannelResponse.Answer(frame.body()));
                }
            } else if (server == null || frame.number() != GREETING) {
                end(PeerRefusal.MALFORMED, "no greeting");
            } else {
                greeted.complete(Optional.of(server));
            }
        }

        @Override
        void onEnd(RefusedException reason) {
            outcome.complete(reason);
            greeted.complete(Optional.empty());
            pending.values().forEach(asked -> asked.complete(ENDED));
        }

        void close() {
            end(PeerRefusal.CUT_OFF, "closed");
        }
    }

    /** @param onRelease called when the peer's connection has ended, so that another of its addresses may try */
    PeerClient(
            InetSocketAddress address,
            TlsIdentity identity,
            PeerLimits limits,
            ConnectionsByName names,
            RefusalLog log,
            Consumer<PeerClient> onRelease) {
        this.address = address;
        this.identity = identity;
        this.limits = limits;
        this.names = names;
        this.log = log;
        this.onRelease = onRelease;
        this.pauseNanos = limits.retryMin().toNanos();
    }

    void start() {
        Thread.ofVirtual().name("peer-to-" + PeerServer.text(address)).start(this::run);
    }

    InetSocketAddress address() {
        return address;
    }

    @Nullable
    String name() {
        return name;
    }

    boolean isConnected() {
        return session != null;
    }

    PeerState state() {
        String known = name;
        boolean connected = isConnected() || (known != null && names.isHeld(known) && failure == null);
        RefusedException why = failure;
        return connected || why == null
                ? new PeerState(address, known, connected, null, "")
                : new PeerState(address, known, false, why.refusal(), why.detail());
    }

    /** Tries at once, if it is waiting for its next attempt. */
    void wake() {
        wake.release();
    }

    private void run() {
        while (!closed) {
            try {
                attempt();
            } catch (RefusedException e) {
                failed(e);
            } catch (RuntimeException e) {
                LOG.error("Peers: the connection to {} failed", PeerServer.text(address), e);
                failure = new RefusedException(PeerRefusal.CUT_OFF, e.toString());
            }
            pause();
        }
    }

    private Session connect() throws RefusedException {
        ChannelFuture connected = new Bootstrap()
                .group(NetworkLoop.LOOP)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                        limits.handshake().toMillis())
                .option(ChannelOption.AUTO_READ, false)
                .handler(NetworkLoop.initializer(_ -> {}))
                .connect(address)
                .awaitUninterruptibly();
        if (!connected.isSuccess()) {
            Throwable cause = connected.cause();
            throw new RefusedException(
                    PeerRefusal.UNREACHABLE,
                    cause instanceof ConnectTimeoutException ? "Connect timed out" : NetworkLoop.reason(cause));
        }
        Session link = new Session(connected.channel());
        NetworkLoop.LOOP.execute(() -> link.start(link.tls(address.getAddress())));
        return link;
    }

    private void attempt() throws RefusedException {
        Session link = connect();
        try {
            AuthenticatedPeer peer = link.greeted.join().orElseThrow(link.outcome::join);
            if (closed) {
                return;
            }
            switch (names.claim(peer, this)) {
                case TAKEN ->
                    throw new RefusedException(
                            PeerRefusal.NAME_TAKEN,
                            "another agent that is connected is called " + peer.name() + " too");
                case ALIAS -> {
                    name = peer.name();
                    failure = null;
                    pauseNanos = limits.idle().toNanos();
                }
                case FIRST -> runSession(link, peer);
            }
        } finally {
            link.close();
        }
    }

    private void runSession(Session current, AuthenticatedPeer peer) {
        // Set the session first: with a name and no failure, state() already reports "connected".
        session = current;
        name = peer.name();
        failure = null;
        pauseNanos = limits.retryMin().toNanos();
        LOG.info("Peers: connected to {} at {}", name, PeerServer.text(address));
        if (closed) {
            current.close();
        }
        RefusedException end = current.outcome.join();
        if (end.refusal() != PeerRefusal.CUT_OFF) {
            log.refused(end.refusal(), name + " at " + PeerServer.text(address), end.detail());
        }
        failure = end;
        session = null;
        names.release(this);
        if (!closed) {
            LOG.warn(
                    "Peers: no longer connected to {}: {}",
                    name,
                    end.detail().isEmpty() ? end.refusal().text() : end.detail());
            onRelease.accept(this);
        }
    }

    private void failed(RefusedException e) {
        failure = e;
        pauseNanos = Math.min(pauseNanos * 2, limits.retryMax().toNanos());
        // An agent that is down does not count as a refusal.
        if (!closed && e.refusal() != PeerRefusal.UNREACHABLE && e.refusal() != PeerRefusal.CUT_OFF) {
            log.refused(e.refusal(), PeerServer.text(address), e.detail());
        }
    }

    private void pause() {
        long pause = pauseNanos / 2 + ThreadLocalRandom.current().nextLong(pauseNanos / 2 + 1);
        try {
            if (!closed && wake.tryAcquire(pause, TimeUnit.NANOSECONDS)) {
                wake.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    ChannelResponse ask(String request, Duration timeout) {
        Session current = session;
        if (current == null) {
            PeerState state = state();
            return new ChannelResponse.None(
                    state.refusal() == null ? PeerRefusal.UNREACHABLE : state.refusal(), state.detail());
        }
        if (current.pending.size() >= MAX_PENDING) {
            return new ChannelResponse.None(PeerRefusal.TOO_MANY, MAX_PENDING + " requests wait for an answer");
        }
        int number = numbers.incrementAndGet();
        CompletableFuture<ChannelResponse> answer = new CompletableFuture<>();
        current.pending.put(number, answer);
        try {
            var _ = current.send(number, request);
            return current.outcome.isDone()
                    ? answer.getNow(ENDED)
                    : answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            if (current.silence().compareTo(limits.silence()) >= 0) {
                // The host or the route is down. The kernel would need 15 minutes to notice.
                current.close();
            }
            return new ChannelResponse.None(PeerRefusal.TOO_SLOW, "no answer within " + timeout.toMillis() + " ms");
        } catch (RefusedException e) {
            return new ChannelResponse.None(e.refusal(), e.detail());
        } catch (ExecutionException e) {
            return ENDED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ChannelResponse.None(PeerRefusal.CUT_OFF, "interrupted");
        } finally {
            current.pending.remove(number);
        }
    }

    @Override
    public void close() {
        closed = true;
        wake();
        Session current = session;
        if (current != null) {
            current.close();
        }
        names.release(this);
    }
}

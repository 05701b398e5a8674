package dev.holdfast.peer;

import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.net.NetworkLoop;
import dev.holdfast.peer.net.SocketAddresses;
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

/**
 * Maintains the outgoing connection to one address for a {@link PeerChannel}, and sends requests over it. A
 * virtual thread repeats these steps until {@link #close}:
 *
 * <ol>
 *   <li>Connect, run the TLS handshake, and wait for the greeting: an empty frame by which the server confirms
 *       that it has accepted this agent's certificate.
 *   <li>Claim the peer's name in {@link ConnectionsByName}. A peer with several addresses has one client for each,
 *       and only the first to claim the name keeps its connection.
 *   <li>If the claim was granted, publish the session for {@link #request}, and wait until the connection ends.
 *   <li>Sleep for the backoff, which doubles after each failed attempt.
 * </ol>
 *
 * <p>Only that thread writes {@code session}, {@code name}, {@code failure} and {@code backoffNanos}. Any thread
 * may send requests and read the state. The callbacks of a session run on the event loop, and pass their results
 * on through futures.
 */
final class PeerClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);

    /** The limit for requests in flight. Reaching it means that the peer is overloaded. */
    private static final int MAX_PENDING_REQUESTS = 32;

    private static final ChannelResponse CONNECTION_CLOSED =
            new ChannelResponse.Failure(PeerRefusal.CONNECTION_CLOSED, Optional.empty());

    private final InetSocketAddress address;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final DuplicateNames duplicateNames;
    private final ConnectionsByName connectionsByName;
    private final RefusalLog refusalLog;
    private final Runnable onConnected;
    private final Consumer<PeerClient> onDisconnected;

    /** Releasing a permit ends the backoff early. */
    private final Semaphore wakeUps = new Semaphore(0);

    private final AtomicInteger requestIds = new AtomicInteger();
    private volatile boolean closed;

    /** The connection that carries requests, or null if there is none. */
    private volatile @Nullable Session session;

    /** The agent that last authenticated at this address. The name is kept after a disconnect. */
    private volatile @Nullable String name;

    /** Why the last attempt or connection ended; null initially and after a successful attempt. */
    private volatile @Nullable RefusedException failure;

    private long backoffNanos;

    /** A connection and its pending requests. */
    private final class Session extends PeerConnection {
        private final Map<Integer, CompletableFuture<ChannelResponse>> pending = new ConcurrentHashMap<>();
        /** Completes with the peer when its greeting frame arrives, or with empty if the connection ends first. */
        private final CompletableFuture<Optional<AuthenticatedPeer>> greeting = new CompletableFuture<>();

        private final CompletableFuture<RefusedException> closeReason = new CompletableFuture<>();
        private @Nullable AuthenticatedPeer server;

        Session(Channel connected) {
            super(connected, identity, limits, duplicateNames);
        }

        @Override
        void onAuthenticated(AuthenticatedPeer peer) {
            server = peer;
        }

        @Override
        void onFrame(Frame frame) {
            if (greeting.isDone()) {
                CompletableFuture<ChannelResponse> response = pending.get(frame.id());
                if (response != null) {
                    response.complete(new ChannelResponse.Success(frame.body()));
                }
            } else if (server == null || frame.id() != GREETING_ID) {
                disconnect(PeerRefusal.MALFORMED, "no greeting");
            } else {
                greeting.complete(Optional.of(server));
            }
        }

        @Override
        void onDisconnect(RefusedException reason) {
            closeReason.complete(reason);
            greeting.complete(Optional.empty());
            pending.values().forEach(response -> response.complete(CONNECTION_CLOSED));
        }

        void close() {
            disconnect(PeerRefusal.CONNECTION_CLOSED, "closed");
        }
    }

    /**
     * Creates a client that does not connect until {@link #start} is called.
     *
     * @param onConnected called when a connection has become ready for requests
     * @param onDisconnected called after an established connection has ended, so that the peer's other addresses can be
     *     tried
     */
    PeerClient(
            InetSocketAddress address,
            TlsIdentity identity,
            PeerLimits limits,
            DuplicateNames duplicateNames,
            ConnectionsByName connectionsByName,
            RefusalLog refusalLog,
            Runnable onConnected,
            Consumer<PeerClient> onDisconnected) {
        this.address = address;
        this.identity = identity;
        this.limits = limits;
        this.duplicateNames = duplicateNames;
        this.connectionsByName = connectionsByName;
        this.refusalLog = refusalLog;
        this.onConnected = onConnected;
        this.onDisconnected = onDisconnected;
        this.backoffNanos = limits.minBackoff().toNanos();
    }

    void start() {
        Thread.ofVirtual().name("peer-to-" + SocketAddresses.format(address)).start(this::run);
    }

    InetSocketAddress address() {
        return address;
    }

    /** Returns the name of the agent that last authenticated at this address. */
    Optional<String> name() {
        return Optional.ofNullable(name);
    }

    boolean isConnected() {
        return session != null;
    }

    PeerState state() {
        Optional<String> peerName = name();
        boolean connected = isConnected()
                || peerName.filter(this::isConnectedAtOtherAddress).isPresent();
        RefusedException lastFailure = failure;
        if (connected || lastFailure == null) {
            return new PeerState(address, peerName, connected, Optional.empty(), Optional.empty());
        }
        return new PeerState(address, peerName, false, Optional.of(lastFailure.refusal()), lastFailure.detail());
    }

    private boolean isConnectedAtOtherAddress(String peerName) {
        return connectionsByName.isClaimed(peerName) && failure == null;
    }

    /** Cuts the current backoff short. */
    void reconnectNow() {
        wakeUps.release();
    }

    private void run() {
        while (!closed) {
            try {
                connectAndServe();
            } catch (RefusedException e) {
                recordFailure(e);
            } catch (RuntimeException e) {
                LOG.error("Peers: the connection to {} failed", SocketAddresses.format(address), e);
                failure = new RefusedException(PeerRefusal.CONNECTION_CLOSED, e.toString());
            }
            backOff();
        }
    }

    private Session connect() throws RefusedException {
        ChannelFuture connected = new Bootstrap()
                .group(NetworkLoop.LOOP)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                        limits.handshakeTimeout().toMillis())
                .option(ChannelOption.AUTO_READ, false)
                .handler(NetworkLoop.initializer(_ -> {}))
                .connect(address)
                .awaitUninterruptibly();
        if (!connected.isSuccess()) {
            Throwable cause = connected.cause();
            throw new RefusedException(
                    PeerRefusal.UNREACHABLE,
                    cause instanceof ConnectTimeoutException
                            ? "Connect timed out"
                            : NetworkLoop.rootCauseMessage(cause));
        }
        Session newSession = new Session(connected.channel());
        NetworkLoop.LOOP.execute(
                () -> newSession.start(newSession.newSslHandler(identity.newClientEngine(address.getAddress()))));
        return newSession;
    }

    /** Connects once, and blocks for as long as the connection is in use. */
    private void connectAndServe() throws RefusedException {
        Session newSession = connect();
        try {
            AuthenticatedPeer peer = newSession.greeting.join().orElseThrow(newSession.closeReason::join);
            if (closed) {
                return;
            }
            switch (connectionsByName.claim(peer, this)) {
                case NAME_CONFLICT ->
                    throw new RefusedException(
                            PeerRefusal.NAME_TAKEN, "an agent named " + peer.name() + " is already connected");
                case ALREADY_CONNECTED -> {
                    name = peer.name();
                    failure = null;
                    // Another client serves this peer, so this address only needs an occasional check.
                    backoffNanos = limits.idleTimeout().toNanos();
                }
                case GRANTED -> runSession(newSession, peer);
            }
        } finally {
            newSession.close();
        }
    }

    private void runSession(Session current, AuthenticatedPeer peer) {
        // Set the session first: with a name and no failure, state() already reports "connected".
        session = current;
        name = peer.name();
        failure = null;
        backoffNanos = limits.minBackoff().toNanos();
        LOG.info("Peers: connected to {} at {}", name, SocketAddresses.format(address));
        // If close() ran before the session was published, it could not close the session.
        if (closed) {
            current.close();
        }
        onConnected.run();
        RefusedException reason = current.closeReason.join();
        // A connection that merely ended (CONNECTION_CLOSED), for example because the peer stopped, is not a refusal.
        if (reason.refusal() != PeerRefusal.CONNECTION_CLOSED) {
            refusalLog.record(reason.refusal(), name + " at " + SocketAddresses.format(address), reason.detail());
        }
        failure = reason;
        session = null;
        connectionsByName.release(this);
        if (!closed) {
            LOG.warn(
                    "Peers: disconnected from {}: {}",
                    name,
                    reason.detail().orElse(reason.refusal().text()));
            onDisconnected.accept(this);
        }
    }

    private void recordFailure(RefusedException e) {
        failure = e;
        backoffNanos = Math.min(backoffNanos * 2, limits.maxBackoff().toNanos());
        // An agent that is down does not count as a refusal.
        if (!closed && e.refusal() != PeerRefusal.UNREACHABLE && e.refusal() != PeerRefusal.CONNECTION_CLOSED) {
            refusalLog.record(e.refusal(), SocketAddresses.format(address), e.detail());
        }
    }

    /** Sleeps for a random 50 to 100 percent of the backoff, or until {@link #reconnectNow} is called. */
    private void backOff() {
        if (closed) {
            return;
        }
        long delayNanos = backoffNanos / 2 + ThreadLocalRandom.current().nextLong(backoffNanos / 2 + 1);
        try {
            boolean wokenEarly = wakeUps.tryAcquire(delayNanos, TimeUnit.NANOSECONDS);
            if (wokenEarly) {
                wakeUps.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends a request and blocks for the response. Failures are returned, not thrown. */
    ChannelResponse request(String request, Duration timeout) {
        Session current = session;
        if (current == null) {
            PeerState state = state();
            return new ChannelResponse.Failure(state.refusal().orElse(PeerRefusal.UNREACHABLE), state.detail());
        }
        if (current.pending.size() >= MAX_PENDING_REQUESTS) {
            return new ChannelResponse.Failure(
                    PeerRefusal.TOO_MANY, MAX_PENDING_REQUESTS + " requests are already pending");
        }
        int requestId = requestIds.incrementAndGet();
        CompletableFuture<ChannelResponse> response = new CompletableFuture<>();
        current.pending.put(requestId, response);
        try {
            var _ = current.send(requestId, request);
            // If the connection ended before the request was registered, nothing will complete the future.
            return current.closeReason.isDone()
                    ? response.getNow(CONNECTION_CLOSED)
                    : response.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            boolean peerSeemsDead = current.timeSinceLastRead().compareTo(limits.deadPeerTimeout()) >= 0;
            if (peerSeemsDead) {
                // The host or the route is down. The kernel would need 15 minutes to notice.
                current.close();
            }
            return new ChannelResponse.Failure(
                    PeerRefusal.TOO_SLOW, "no response within " + timeout.toMillis() + " ms");
        } catch (RefusedException e) {
            return new ChannelResponse.Failure(e.refusal(), e.detail());
        } catch (ExecutionException e) {
            return CONNECTION_CLOSED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ChannelResponse.Failure(PeerRefusal.CONNECTION_CLOSED, "interrupted");
        } finally {
            current.pending.remove(requestId);
        }
    }

    @Override
    public void close() {
        closed = true;
        reconnectNow();
        Session current = session;
        if (current != null) {
            current.close();
        }
        connectionsByName.release(this);
    }

    /** Returns whether the peer is known to have this name. */
    boolean isNamed(String candidate) {
        return name().equals(Optional.of(candidate));
    }
}

package dev.holdfast.peer;

import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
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

    private final InetSocketAddress address;
    private final Handshake handshake;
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
    private record Session(PeerConnection link, Map<Integer, CompletableFuture<String>> pending) {}

    /** @param onRelease called when the peer's connection has ended, so that another of its addresses may try */
    PeerClient(
            InetSocketAddress address,
            Handshake handshake,
            ConnectionsByName names,
            RefusalLog log,
            Consumer<PeerClient> onRelease) {
        this.address = address;
        this.handshake = handshake;
        this.limits = handshake.limits();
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
                : new PeerState(address, known, false, why.refusal(), Handshake.message(why));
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

    private void attempt() throws RefusedException {
        try (PeerConnection link = handshake.connect(address)) {
            if (closed) {
                return;
            }
            PeerTrustManager.AuthenticatedPeer peer = link.peer();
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
                case FIRST -> {
                    if (handshake.keys().isPinnedToOtherKey(peer)) {
                        names.release(this);
                        throw handshake.keyChanged(peer);
                    }
                    handshake.keys().pin(peer);
                    runSession(link);
                }
            }
        }
    }

    private void runSession(PeerConnection link) {
        Session current = new Session(link, new ConcurrentHashMap<>());
        // Set the session first: with a name and no failure, state() already reports "connected".
        session = current;
        name = link.peer().name();
        failure = null;
        pauseNanos = limits.retryMin().toNanos();
        LOG.info("Peers: connected to {} at {}", name, PeerServer.text(address));
        RefusedException end = new RefusedException(PeerRefusal.CUT_OFF, "closed");
        try {
            while (!closed) {
                Frames.Frame answer = link.read();
                CompletableFuture<String> pendingAnswer = current.pending().remove(answer.number());
                if (pendingAnswer != null) {
                    pendingAnswer.complete(answer.body());
                }
            }
        } catch (RefusedException e) {
            end = e;
            log.refused(e.refusal(), name + " at " + PeerServer.text(address), Handshake.message(e));
        } catch (IOException e) {
            end = new RefusedException(PeerRefusal.CUT_OFF, Handshake.message(e));
        }
        failure = end;
        session = null;
        names.release(this);
        for (CompletableFuture<String> pendingAnswer : current.pending().values()) {
            pendingAnswer.completeExceptionally(end);
        }
        if (!closed) {
            LOG.warn("Peers: no longer connected to {}: {}", name, Handshake.message(end));
            onRelease.accept(this);
        }
    }

    private void failed(RefusedException e) {
        failure = e;
        pauseNanos = Math.min(pauseNanos * 2, limits.retryMax().toNanos());
        // An agent that is down does not count as a refusal.
        if (!closed && e.refusal() != PeerRefusal.UNREACHABLE && e.refusal() != PeerRefusal.CUT_OFF) {
            log.refused(e.refusal(), PeerServer.text(address), Handshake.message(e));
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
        if (current.pending().size() >= MAX_PENDING) {
            return new ChannelResponse.None(PeerRefusal.TOO_MANY, MAX_PENDING + " requests wait for an answer");
        }
        int number = numbers.incrementAndGet();
        CompletableFuture<String> answer = new CompletableFuture<>();
        current.pending().put(number, answer);
        long start = System.nanoTime();
        try {
            current.link().write(new Frames.Frame(number, request), timeout);
            if (!current.equals(session)) {
                return new ChannelResponse.None(PeerRefusal.CUT_OFF, "the connection has just ended");
            }
            Duration remaining = timeout.minusNanos(System.nanoTime() - start);
            return new ChannelResponse.Answer(answer.get(Math.max(0, remaining.toNanos()), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            if (current.link().silence().compareTo(limits.silence()) >= 0) {
                // The host or the route is down. The kernel would need 15 minutes to notice.
                current.link().close();
            }
            return new ChannelResponse.None(PeerRefusal.TOO_SLOW, "no answer within " + timeout.toMillis() + " ms");
        } catch (RefusedException e) {
            return new ChannelResponse.None(e.refusal(), Handshake.message(e));
        } catch (IOException | ExecutionException e) {
            current.link().close();
            return new ChannelResponse.None(PeerRefusal.CUT_OFF, "the connection ended");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ChannelResponse.None(PeerRefusal.CUT_OFF, "interrupted");
        } finally {
            current.pending().remove(number);
        }
    }

    @Override
    public void close() {
        closed = true;
        wake();
        Session current = session;
        if (current != null) {
            current.link().close();
        }
        names.release(this);
    }
}

package dev.holdfast.peer;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers authenticated peers. Retries if the listen address is missing or the port is in use. */
final class PeerServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final Duration RETRY = Duration.ofSeconds(2);
    private static final int BACKLOG = 64;
    private static final long EVICTION_PAUSE_NANOS = 1_000_000;

    private final InetSocketAddress listen;
    private final Handshake handshake;
    private final PeerLimits limits;
    private final PeerChannel.PeerHandler handler;
    private final RefusalLog log;
    private final Predicate<InetAddress> expected;
    private final Consumer<InetSocketAddress> onPeerConnected;
    private final PeerConnectionLimiter limiter;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Semaphore closing = new Semaphore(0);
    private volatile boolean closed;
    private volatile @Nullable ServerSocket server;
    private volatile String fault = "not started";

    /**
     * @param expected whether a peer may be at an address
     * @param onPeerConnected receives the address of each peer that connects
     */
    PeerServer(
            InetSocketAddress listen,
            Handshake handshake,
            PeerChannel.PeerHandler handler,
            RefusalLog log,
            Predicate<InetAddress> expected,
            Consumer<InetSocketAddress> onPeerConnected) {
        this.listen = listen;
        this.handshake = handshake;
        this.limits = handshake.limits();
        this.handler = handler;
        this.log = log;
        this.expected = expected;
        this.onPeerConnected = onPeerConnected;
        this.limiter = new PeerConnectionLimiter(limits);
    }

    void start() {
        open();
        Thread.ofVirtual().name("peer-accept").start(this::run);
    }

    /** {@return why nobody can connect; empty if they can} */
    String fault() {
        return fault;
    }

    /** {@return the port, or 0 if it does not listen} */
    int port() {
        ServerSocket open = server;
        return open == null ? 0 : open.getLocalPort();
    }

    int connections() {
        return limiter.connections();
    }

    private void open() {
        try {
            // With a bound address the constructor leaves nothing open when it fails.
            server = new ServerSocket(listen.getPort(), BACKLOG, listen.getAddress());
            fault = "";
            LOG.info("Peers: listening at {}", text(listen));
        } catch (IOException e) {
            String reason = "cannot listen at " + text(listen) + ": " + Handshake.message(e);
            if (!reason.equals(fault)) {
                LOG.warn("Peers: {}; trying again", reason);
            }
            fault = reason;
        }
    }

    private void run() {
        while (!closed) {
            ServerSocket open = server;
            try {
                if (open == null) {
                    pause();
                    open();
                } else {
                    admit(open.accept());
                }
            } catch (IOException e) {
                // Probably out of file descriptors. Waiting clients are accepted later.
                if (!closed) {
                    log.refused(PeerRefusal.TOO_MANY, "a connection", Handshake.message(e));
                    pause();
                }
            }
        }
        closeServer();
    }

    private void pause() {
        try {
            if (closing.tryAcquire(RETRY.toMillis(), java.util.concurrent.TimeUnit.MILLISECONDS)) {
                closing.release();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void admit(Socket raw) {
        InetAddress from = raw.getInetAddress();
        PeerConnectionLimiter.Slot slot = limiter.enter(from, expected.test(from), () -> {
            log.refused(PeerRefusal.TOO_MANY, text(raw), "");
            reset(raw);
            // Let the remaining connections make progress.
            LockSupport.parkNanos(EVICTION_PAUSE_NANOS);
        });
        sockets.add(raw);
        Thread.ofVirtual().name("peer-" + text(raw)).start(() -> serve(raw, slot));
        if (closed) {
            SocketDeadlines.close(raw);
        }
    }

    private void serve(Socket raw, PeerConnectionLimiter.Slot slot) {
        try (slot;
                raw) {
            PeerConnection link = handshake.accept(raw, knocked -> {
                if (knocked) {
                    slot.knock();
                }
                slot.awaitTurn();
            });
            if (!slot.markAuthenticated()) {
                throw new RefusedException(PeerRefusal.TOO_MANY, "");
            }
            onPeerConnected.accept((InetSocketAddress) raw.getRemoteSocketAddress());
            answer(link);
        } catch (RefusedException e) {
            if (!closed) {
                log.refused(e.refusal(), text(raw), Handshake.message(e));
            }
        } catch (IOException e) {
            // A disconnect is not an error here.
            LOG.debug("Peers: {} has gone: {}", text(raw), Handshake.message(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            sockets.remove(raw);
        }
    }

    private void answer(PeerConnection link) throws IOException, InterruptedException {
        Semaphore open = new Semaphore(limits.requestsPerConnection());
        while (true) {
            Frames.Frame request;
            try {
                request = link.read();
            } catch (EOFException e) {
                return;
            }
            // Another key may have been pinned for this name since the handshake.
            if (handshake.keys().isPinnedToOtherKey(link.peer())) {
                throw handshake.keyChanged(link.peer());
            }
            open.acquire();
            Thread.startVirtualThread(() -> {
                try {
                    answer(link, request);
                } finally {
                    open.release();
                }
            });
        }
    }

    private void answer(PeerConnection link, Frames.Frame request) {
        try (var _ = link.startDeadline(limits.request())) {
            String body = handler.answer(link.peer().name(), request.body());
            link.write(new Frames.Frame(request.number(), body), limits.request());
        } catch (IOException e) {
            link.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            link.close();
        } catch (RuntimeException e) {
            LOG.error(
                    "Peers: a request of {} could not be answered", link.peer().name(), e);
            link.close();
        }
    }

    /** Closes with a TCP reset, so that the kernel keeps no state. */
    private static void reset(Socket raw) {
        try {
            raw.setSoLinger(true, 0);
        } catch (IOException e) {
            // Already disconnected.
        }
        SocketDeadlines.close(raw);
    }

    private void closeServer() {
        ServerSocket open = server;
        if (open != null) {
            SocketDeadlines.close(open);
        }
    }

    @Override
    public void close() {
        closed = true;
        closing.release();
        closeServer();
        sockets.forEach(SocketDeadlines::close);
    }

    private static String text(Socket socket) {
        return socket.getRemoteSocketAddress() instanceof InetSocketAddress remote ? text(remote) : "somebody";
    }

    static String text(InetSocketAddress address) {
        String host = address.getAddress().getHostAddress();
        return host.indexOf(':') < 0 ? host + ":" + address.getPort() : "[" + host + "]:" + address.getPort();
    }
}

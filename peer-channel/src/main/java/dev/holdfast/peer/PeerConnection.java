package dev.holdfast.peer;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLSocket;

/** An authenticated connection. One thread reads, any may write. */
final class PeerConnection implements AutoCloseable {
    private final Socket raw;
    private final PeerTrustManager.AuthenticatedPeer peer;
    private final InputStream in;
    private final OutputStream out;
    private final SocketDeadlines deadlines;
    private final PeerLimits limits;
    private final ReentrantLock writeLock = new ReentrantLock();
    private volatile long lastByteNanos = System.nanoTime();

    PeerConnection(
            Socket raw,
            SSLSocket tls,
            PeerTrustManager.AuthenticatedPeer peer,
            SocketDeadlines deadlines,
            PeerLimits limits)
            throws IOException {
        this.raw = raw;
        this.peer = peer;
        this.in = tls.getInputStream();
        this.out = tls.getOutputStream();
        this.deadlines = deadlines;
        this.limits = limits;
    }

    PeerTrustManager.AuthenticatedPeer peer() {
        return peer;
    }

    /** {@return for how long nothing has arrived} */
    Duration silence() {
        return Duration.ofNanos(System.nanoTime() - lastByteNanos);
    }

    /**
     * Reads a frame. The idle limit applies to its first byte, the request limit to the rest.
     *
     * @throws EOFException if the peer has closed the connection
     */
    Frames.Frame read() throws IOException {
        int first;
        try (var idle = deadlines.start(raw, limits.idle())) {
            first = reportingTimeout(idle, in::read);
        }
        if (first < 0) {
            throw new EOFException("closed by the other side");
        }
        lastByteNanos = System.nanoTime();
        try (var rest = deadlines.start(raw, limits.request())) {
            return reportingTimeout(rest, () -> Frames.read(first, in, limits.frameBytes()));
        }
    }

    /** Writes a frame, and closes the connection if that is not done in time. */
    void write(Frames.Frame frame, Duration limit) throws IOException, InterruptedException {
        long start = System.nanoTime();
        if (!writeLock.tryLock(limit.toNanos(), TimeUnit.NANOSECONDS)) {
            throw new RefusedException(PeerRefusal.TOO_SLOW, "an earlier message is still being sent");
        }
        try (var deadline = deadlines.start(raw, limit.minusNanos(System.nanoTime() - start))) {
            reportingTimeout(deadline, () -> {
                Frames.write(out, frame, limits.frameBytes());
                return true;
            });
        } finally {
            writeLock.unlock();
        }
    }

    /** Ends the connection when the limit passes, unless the deadline is closed before. */
    SocketDeadlines.Deadline startDeadline(Duration limit) {
        return deadlines.start(raw, limit);
    }

    private interface Step<T> {
        T run() throws IOException;
    }

    private static <T> T reportingTimeout(SocketDeadlines.Deadline deadline, Step<T> step) throws IOException {
        try {
            return step.run();
        } catch (IOException e) {
            if (deadline.expired()) {
                throw new RefusedException(PeerRefusal.TOO_SLOW, "timed out");
            }
            throw e;
        }
    }

    /** Skips the TLS shutdown, which the peer could block. */
    @Override
    public void close() {
        SocketDeadlines.close(raw);
    }
}

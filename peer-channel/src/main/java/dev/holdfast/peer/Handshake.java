package dev.holdfast.peer;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a TCP connection, as client or server. In TLS 1.3 the client finishes before the server has checked its
 * certificate, so the server confirms with an empty frame.
 */
record Handshake(TlsIdentity identity, PinnedAgentKeys keys, SocketDeadlines deadlines, PeerLimits limits) {
    private static final String PROTOCOL = "TLSv1.3";
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int TLS_MAJOR = 3;
    private static final int RECORD_HEADER = 5;
    private static final int MAX_RECORD_BYTES = 4096;
    private static final int GREETING = 0;
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(300);

    /** Limits the handshake rate. */
    interface Gate {
        /**
         * Waits until the handshake may continue.
         *
         * @param knocked whether the client sent the {@linkplain CertificateAuthority#knock knock}
         */
        void pass(boolean knocked) throws IOException, InterruptedException;
    }

    /** As the server. Closes the socket on failure. */
    PeerConnection accept(Socket raw, Gate gate) throws RefusedException {
        return withDeadline(raw, null, () -> {
            raw.setTcpNoDelay(true);
            // Read before TLS starts, to detect plain HTTP and to delay clients without the knock.
            byte[] hello = firstRecord(raw.getInputStream());
            gate.pass(identity.hasKnock(hello, raw.getLocalAddress()));
            SSLSocket tls = (SSLSocket)
                    identity.context().getSocketFactory().createSocket(raw, new ByteArrayInputStream(hello), true);
            SSLParameters parameters = tls.getSSLParameters();
            PeerConnection link = tlsHandshake(raw, tls, parameters);
            boolean pinnedToOtherKey = keys.isPinnedToOtherKey(link.peer());
            // Tell the client why it is refused.
            link.write(
                    new Frames.Frame(GREETING, pinnedToOtherKey ? PeerRefusal.KEY_CHANGED.label() : ""),
                    limits.handshake());
            if (pinnedToOtherKey) {
                throw keyChanged(link.peer());
            }
            return link;
        });
    }

    /** {@return the first TLS record, truncated if it is longer than a peer's} */
    private static byte[] firstRecord(InputStream in) throws IOException {
        byte[] header = in.readNBytes(RECORD_HEADER);
        if (header.length < RECORD_HEADER) {
            throw new RefusedException(PeerRefusal.CUT_OFF, "closed before a handshake");
        }
        if (header[0] != TLS_HANDSHAKE || header[1] != TLS_MAJOR) {
            throw new RefusedException(PeerRefusal.NOT_TLS, "");
        }
        int length = Math.min(MAX_RECORD_BYTES, ((header[3] & 0xFF) << 8) | (header[4] & 0xFF));
        byte[] record = Arrays.copyOf(header, RECORD_HEADER + length);
        int read = in.readNBytes(record, RECORD_HEADER, length);
        return Arrays.copyOf(record, RECORD_HEADER + read);
    }

    /** As the client. */
    PeerConnection connect(InetSocketAddress address) throws RefusedException {
        Socket raw = new Socket();
        return withDeadline(raw, address, () -> {
            raw.setTcpNoDelay(true);
            SSLSocket tls = (SSLSocket) identity.context()
                    .getSocketFactory()
                    .createSocket(raw, address.getAddress().getHostAddress(), address.getPort(), true);
            SSLParameters parameters = tls.getSSLParameters();
            parameters.setServerNames(List.of(identity.knock(address.getAddress())));
            PeerConnection link = tlsHandshake(raw, tls, parameters);
            Frames.Frame greeting = link.read();
            if (greeting.number() != GREETING) {
                throw new RefusedException(PeerRefusal.MALFORMED, "no greeting");
            }
            if (greeting.body().equals(PeerRefusal.KEY_CHANGED.label())) {
                throw new RefusedException(
                        PeerRefusal.KEY_CHANGED,
                        link.peer().name() + " knows another key of this agent; its log says what to do there");
            }
            return link;
        });
    }

    private PeerConnection tlsHandshake(Socket raw, SSLSocket tls, SSLParameters parameters)
            throws IOException, PeerTrustManager.DistrustException {
        parameters.setProtocols(new String[] {PROTOCOL});
        parameters.setNeedClientAuth(true);
        tls.setSSLParameters(parameters);
        tls.startHandshake();
        PeerTrustManager.AuthenticatedPeer peer =
                identity.trust().authenticate(tls.getSession().getPeerCertificates());
        if (identity.isSelf(peer)) {
            throw new RefusedException(PeerRefusal.SELF, "");
        }
        if (peer.name().equals(identity.name())) {
            throw new RefusedException(PeerRefusal.NAME_TAKEN, "its name is " + peer.name() + ", as is ours");
        }
        return new PeerConnection(raw, tls, peer, deadlines, limits);
    }

    RefusedException keyChanged(PeerTrustManager.AuthenticatedPeer peer) {
        return new RefusedException(
                PeerRefusal.KEY_CHANGED, "it claims to be " + peer.name() + "; " + keys.remedy(peer.name()));
    }

    private interface Steps {
        PeerConnection run() throws IOException, PeerTrustManager.DistrustException, InterruptedException;
    }

    private PeerConnection withDeadline(Socket raw, @Nullable InetSocketAddress address, Steps steps)
            throws RefusedException {
        @Nullable PeerConnection link = null;
        try (var deadline = deadlines.start(raw, limits.handshake())) {
            try {
                if (address != null) {
                    connect(raw, address);
                }
                link = steps.run();
                return link;
            } catch (IOException | PeerTrustManager.DistrustException e) {
                RefusedException refused = deadline.expired()
                        ? new RefusedException(
                                PeerRefusal.TOO_SLOW,
                                "no handshake within " + limits.handshake().toSeconds() + " s")
                        : refused(e);
                drainInput(raw, refused);
                throw refused;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new RefusedException(PeerRefusal.CUT_OFF, "interrupted");
            }
        } finally {
            if (link == null) {
                SocketDeadlines.close(raw);
            }
        }
    }

    private void connect(Socket raw, InetSocketAddress address) throws RefusedException {
        try {
            raw.connect(address, (int) limits.handshake().toMillis());
        } catch (IOException e) {
            throw new RefusedException(PeerRefusal.UNREACHABLE, message(e));
        }
    }

    /** Drains the input. Unread bytes cause a reset, which could overtake the TLS alert. */
    private static void drainInput(Socket raw, RefusedException refused) {
        if (refused.refusal() != PeerRefusal.WRONG_SECRET || raw.isClosed()) {
            return;
        }
        try {
            raw.shutdownOutput();
            raw.setSoTimeout((int) DRAIN_TIMEOUT.toMillis());
            var _ = raw.getInputStream().readNBytes(16 * 1024);
        } catch (IOException e) {
            // Already disconnected.
        }
    }

    private static RefusedException refused(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof RefusedException ours) {
                return ours;
            }
            if (cause instanceof PeerTrustManager.DistrustException distrust) {
                return new RefusedException(distrust.refusal(), "");
            }
        }
        String message = message(e);
        if (e instanceof SSLException) {
            // Alerts such as bad_certificate or certificate_unknown: ours was rejected, or none was sent.
            return new RefusedException(
                    message.contains("ertificate") ? PeerRefusal.WRONG_SECRET : PeerRefusal.HANDSHAKE_FAILED, message);
        }
        return new RefusedException(PeerRefusal.CUT_OFF, message);
    }

    static String message(Exception e) {
        String message = e.getMessage();
        return message == null ? e.getClass().getSimpleName() : message;
    }
}

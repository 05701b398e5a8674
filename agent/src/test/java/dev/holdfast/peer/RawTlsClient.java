package dev.holdfast.peer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SSLSocket;

/**
 * A blocking TLS client that knows the cluster's secret, so that tests can send arbitrary bytes after
 * authenticating.
 */
final class RawTlsClient {
    /** The server's first frame consists of only a length and an id. */
    private static final int GREETING_BYTES = 2 * Integer.BYTES;

    private final TlsIdentity identity;

    RawTlsClient(ClusterSecret secret) {
        try {
            identity = new TlsIdentity("raw", List.of(secret));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Connects, completes the handshake, and consumes the server's greeting. */
    SSLSocket connect(InetSocketAddress address) throws IOException {
        SSLSocket tls = (SSLSocket) identity.context().getSocketFactory().createSocket();
        tls.connect(address);
        tls.startHandshake();
        tls.getInputStream().readNBytes(GREETING_BYTES);
        return tls;
    }

    /** Connects, and returns whether an earlier TLS session was resumed, which would skip the certificate check. */
    boolean resumesSession(InetSocketAddress address) {
        long before = System.currentTimeMillis();
        try (SSLSocket tls = connect(address)) {
            return tls.getSession().getCreationTime() < before;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

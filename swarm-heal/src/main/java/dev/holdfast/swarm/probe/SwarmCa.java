package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The CA of a Swarm, which identifies it. A forced copy keeps the same CA, and an outsider cannot sign with it.
 *
 * @param clusterId the Swarm's id, which is in every certificate
 * @param trustRoot the CA's certificate, PEM, as the engine reports it
 */
public record SwarmCa(String clusterId, String trustRoot) {

    private static final Pattern MANAGER = Pattern.compile("CN=([0-9a-z]+),OU=swarm-manager,O=([0-9a-z]+)");

    /**
     * {@return whether a manager of this Swarm listens there, other than this node} The TLS handshake proves that it has the key of a manager
     * certificate signed by the CA.
     *
     * @param ownNodeId rejected, because an attacker could redirect a node back to itself
     * @param timeout for the whole check
     */
    public boolean verifyManager(Endpoint manager, String ownNodeId, Duration timeout) {
        int millis = (int) timeout.toMillis();
        try (Socket raw = new Socket()) {
            // A total deadline also stops a slow sender.
            CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS).execute(() -> close(raw));
            raw.connect(new InetSocketAddress(manager.host(), manager.port()), millis);
            try (SSLSocket tls = (SSLSocket) tlsContext(trustRoot, null)
                    .getSocketFactory()
                    .createSocket(raw, manager.host(), manager.port(), true)) {
                tls.startHandshake();
                Certificate[] chain = tls.getSession().getPeerCertificates();
                Matcher subject = MANAGER.matcher(
                        ((X509Certificate) chain[0]).getSubjectX500Principal().getName());
                return subject.matches()
                        && subject.group(2).equals(clusterId)
                        && !subject.group(1).equals(ownNodeId);
            }
        } catch (IOException | GeneralSecurityException e) {
            return false;
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // It is closed already.
        }
    }

    /** {@return a TLS context that trusts only the certificates of a PEM text, and presents these keys, if any} */
    public static SSLContext tlsContext(String pem, KeyManager @Nullable [] keys)
            throws GeneralSecurityException, IOException {
        KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
        roots.load(null, null);
        for (Certificate root : CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)))) {
            roots.setCertificateEntry("root" + roots.size(), root);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(roots);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, trust.getTrustManagers(), null);
        return context;
    }
}

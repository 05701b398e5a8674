package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * A Swarm's certificate authority, which is used to verify that an endpoint really is a manager of that Swarm. The CA
 * survives a forced recovery, and an outsider cannot obtain a manager certificate from it.
 *
 * @param clusterId the cluster ID, which is part of every node certificate
 * @param trustRoot the CA's certificate in PEM format
 */
public record SwarmCa(String clusterId, String trustRoot) {

    private static final Pattern MANAGER_SUBJECT =
            Pattern.compile("CN=(?<node>[0-9a-z]+),OU=swarm-manager,O=(?<cluster>[0-9a-z]+)");

    /** Returns the cluster's CA, if Docker has reported its certificate. */
    public static Optional<SwarmCa> of(ClusterFacts cluster) {
        return cluster.trustRoot().map(pem -> new SwarmCa(cluster.id(), pem));
    }

    /**
     * Returns whether another manager of this Swarm listens at the endpoint. The TLS handshake proves that the
     * server has the key of a manager certificate signed by this CA.
     *
     * @param ownNodeId this node's ID, which is rejected because an attacker could redirect the connection back to
     *     this node
     * @param timeout the time limit of the whole check
     */
    public boolean verifyManager(Endpoint manager, Optional<String> ownNodeId, Duration timeout) {
        int millis = (int) timeout.toMillis();
        try (Socket raw = new Socket()) {
            // Close the socket at the deadline. A read timeout would not stop a peer that sends very slowly.
            CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS).execute(() -> close(raw));
            raw.connect(new InetSocketAddress(manager.host(), manager.port()), millis);
            try (SSLSocket tls = (SSLSocket)
                    createTlsContext().getSocketFactory().createSocket(raw, manager.host(), manager.port(), true)) {
                tls.startHandshake();
                Certificate[] chain = tls.getSession().getPeerCertificates();
                Matcher subject = MANAGER_SUBJECT.matcher(
                        ((X509Certificate) chain[0]).getSubjectX500Principal().getName());
                if (!subject.matches()) {
                    return false;
                }
                boolean isOwnNode = ownNodeId.isPresent() && ownNodeId.get().equals(subject.group("node"));
                return subject.group("cluster").equals(clusterId) && !isOwnNode;
            }
        } catch (IOException | GeneralSecurityException e) {
            return false;
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is already closed.
        }
    }

    /** Creates a TLS context that trusts only this CA. */
    private SSLContext createTlsContext() throws GeneralSecurityException, IOException {
        KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
        roots.load(null, null);
        for (Certificate root : CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(trustRoot.getBytes(StandardCharsets.UTF_8)))) {
            roots.setCertificateEntry("root" + roots.size(), root);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(roots);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}

package dev.holdfast.peer;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * An agent's TLS configuration. It generates a key pair, has the {@link CertificateAuthority} of the cluster's
 * secret sign a certificate for it, and trusts only certificates that were signed the same way. Nothing is
 * stored on disk.
 */
final class TlsIdentity {

    private static final String ISSUER = "CN=holdfast";
    private static final String ALIAS = "agent";
    private static final int SERIAL_BITS = 127;

    /**
     * A session timeout above the 7 days that RFC 8446, section 4.6.1, allows for tickets. The JDK then issues no
     * tickets, so sessions are never resumed and each connection is authenticated in full.
     */
    private static final int NO_TICKETS_SECONDS = 8 * 24 * 3600;

    private final String name;
    private final BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0);
    private final List<ClusterSecret> secrets;
    private final SSLContext context;

    /**
     * Creates a new key and certificate.
     *
     * @param secrets the first secret signs the certificate; peers may use any of them
     */
    TlsIdentity(String name, List<ClusterSecret> secrets) throws GeneralSecurityException {
        this.name = name;
        this.secrets = List.copyOf(secrets);
        List<KeyPair> authorities = new ArrayList<>();
        for (ClusterSecret secret : secrets) {
            authorities.add(CertificateAuthority.deriveKeyPair(secret));
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(CertificateAuthority.curveParameters());
        KeyPair keyPair = generator.generateKeyPair();
        PeerTrustManager trust = new PeerTrustManager(
                authorities.stream().map(KeyPair::getPublic).toList());
        X509Certificate certificate =
                issueCertificate(keyPair, authorities.getFirst().getPrivate());
        this.context = SSLContext.getInstance("TLSv1.3");
        context.init(keyManagers(keyPair.getPrivate(), certificate), new TrustManager[] {trust}, null);
        context.getServerSessionContext().setSessionTimeout(NO_TICKETS_SECONDS);
    }

    /** Returns key managers that offer this key and certificate. The store stays in memory. */
    private static KeyManager[] keyManagers(PrivateKey key, X509Certificate certificate)
            throws GeneralSecurityException {
        // Not PKCS12, whose key derivation would slow down the start and protect nothing.
        KeyStore store = KeyStore.getInstance("JKS");
        try {
            store.load(null, null);
        } catch (IOException e) {
            throw new GeneralSecurityException("cannot create a key store", e);
        }
        char[] noPassword = {};
        store.setKeyEntry(ALIAS, key, noPassword, new X509Certificate[] {certificate});
        KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
        factory.init(store, noPassword);
        return factory.getKeyManagers();
    }

    /** Issues this agent's certificate. It never expires, because the hosts' clocks may be wrong. */
    private X509Certificate issueCertificate(KeyPair keyPair, PrivateKey authority) throws GeneralSecurityException {
        try {
            var holder = new JcaX509v3CertificateBuilder(
                            new X500Name(ISSUER),
                            serial,
                            Date.from(Instant.EPOCH),
                            Date.from(Instant.parse("9999-12-31T23:59:59Z")),
                            new X500Name("CN=" + name),
                            keyPair.getPublic())
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority));
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(holder.getEncoded()));
        } catch (Exception e) {
            // Catching a Bouncy Castle exception by name would load it with this class, and verifying its signed jar
            // would slow down the start of every command.
            throw new GeneralSecurityException("cannot create a certificate", e);
        }
    }

    String name() {
        return name;
    }

    /** Creates the TLS engine for an outgoing connection, which sends the server name hint. */
    SSLEngine newClientEngine(InetAddress server) {
        SSLEngine engine = newEngine(/* clientMode= */ true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(
                List.of(new SNIHostName(CertificateAuthority.serverNameHint(secrets.getFirst(), server))));
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Creates the TLS engine for an incoming connection, which requires a client certificate. */
    SSLEngine newServerEngine() {
        return newEngine(/* clientMode= */ false);
    }

    private SSLEngine newEngine(boolean clientMode) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(clientMode);
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        engine.setNeedClientAuth(true);
        return engine;
    }

    /** Returns whether a server name is the {@linkplain CertificateAuthority#serverNameHint hint} for an accepted secret. */
    boolean isServerNameHint(String serverName, InetAddress localAddress) {
        return secrets.stream()
                .anyMatch(secret -> serverName.equals(CertificateAuthority.serverNameHint(secret, localAddress)));
    }

    SSLContext context() {
        return context;
    }

    /** Returns this agent as its peers see it. */
    PeerTrustManager.AuthenticatedPeer self() {
        return new PeerTrustManager.AuthenticatedPeer(name, serial);
    }

    /** Returns whether the peer presented this identity's own certificate. */
    boolean isSelf(PeerTrustManager.AuthenticatedPeer peer) {
        return peer.serial().equals(serial);
    }
}

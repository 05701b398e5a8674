package dev.holdfast.peer;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.wildfly.security.x500.cert.X509CertificateBuilder;

/**
 * An agent's TLS configuration. It generates a key pair and a self-signed certificate, whose {@linkplain
 * ClusterSecret#certificateSerial serial number} proves that it has the cluster's secret. Nothing is stored on disk.
 */
final class TlsIdentity {

    private static final String ALIAS = "agent";

    /**
     * A session timeout above the 7 days that RFC 8446, section 4.6.1, allows for tickets. The JDK then issues no
     * tickets, so sessions are never resumed and each connection is authenticated in full.
     */
    private static final int NO_TICKETS_SECONDS = 8 * 24 * 3600;

    private final String name;
    private final BigInteger serial;
    private final List<ClusterSecret> secrets;
    private final SSLContext context;

    /**
     * Creates a new key and certificate.
     *
     * @param secrets the first secret authenticates this agent's certificate; peers may use any of them
     */
    TlsIdentity(String name, List<ClusterSecret> secrets) throws GeneralSecurityException {
        this.name = name;
        this.secrets = List.copyOf(secrets);
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        KeyPair keyPair = generator.generateKeyPair();
        X500Principal subject = new X500Principal("CN=" + name);
        this.serial = secrets.getFirst().certificateSerial(keyPair.getPublic(), subject);
        X509Certificate certificate = selfSigned(keyPair, subject, serial);
        this.context = SSLContext.getInstance("TLSv1.3");
        context.init(
                keyManagers(keyPair.getPrivate(), certificate),
                new TrustManager[] {new PeerTrustManager(secrets)},
                null);
        context.getServerSessionContext().setSessionTimeout(NO_TICKETS_SECONDS);
    }

    /** Returns key managers that offer this key and certificate. The store stays in memory. */
    static KeyManager[] keyManagers(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        // Avoid PKCS12, whose key derivation would slow down startup without protecting anything.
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

    /** Returns a certificate that never expires, because the hosts' clocks may be wrong. */
    static X509Certificate selfSigned(KeyPair keyPair, X500Principal subject, BigInteger serial)
            throws GeneralSecurityException {
        return new X509CertificateBuilder()
                .setSerialNumber(serial)
                .setIssuerDn(subject)
                .setSubjectDn(subject)
                .setNotValidBefore(Instant.EPOCH.atZone(ZoneOffset.UTC))
                .setNotValidAfter(ZonedDateTime.parse("9999-12-31T23:59:59Z"))
                .setPublicKey(keyPair.getPublic())
                .setSigningKey(keyPair.getPrivate())
                .setSignatureAlgorithmName("SHA256withECDSA")
                .build();
    }

    String name() {
        return name;
    }

    /** Creates the TLS engine for an outgoing connection, which sends the server name hint. */
    SSLEngine newClientEngine(InetAddress server) {
        SSLEngine engine = newEngine(/* clientMode= */ true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(secrets.getFirst().serverNameHint(server))));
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
        // The JVM only uses the CPU's AES instructions in the C2 compiler, which the agent disables. Without them,
        // ChaCha20 is five times as fast. RFC 8446, section 9.1, requires the second suite.
        engine.setEnabledCipherSuites(new String[] {"TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256"});
        engine.setNeedClientAuth(true);
        return engine;
    }

    /** Returns whether a server name is the {@linkplain ClusterSecret#serverNameHint hint} for an accepted secret. */
    boolean isServerNameHint(String serverName, InetAddress localAddress) {
        return secrets.stream().anyMatch(secret -> serverName.equals(secret.serverNameHint(localAddress)));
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

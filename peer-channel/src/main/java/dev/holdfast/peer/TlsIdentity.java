package dev.holdfast.peer;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** This agent's TLS setup: a key and a certificate created at start, and the trusted authorities. */
final class TlsIdentity {

    private static final String ISSUER = "CN=holdfast";
    private static final String ALIAS = "agent";
    private static final int SERIAL_BITS = 127;

    /** Longer than a session ticket may live (RFC 8446, 4.6.1), so none are issued: each connection proves the secret. */
    private static final int NO_TICKETS_SECONDS = 8 * 24 * 3600;

    private final String name;
    private final BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0);
    private final List<ClusterSecret> secrets;
    private final SSLContext context;

    /** @param secrets the first signs; all are accepted */
    TlsIdentity(String name, List<ClusterSecret> secrets) throws GeneralSecurityException {
        this.name = name;
        this.secrets = List.copyOf(secrets);
        List<KeyPair> authorities = new ArrayList<>();
        for (ClusterSecret secret : secrets) {
            authorities.add(CertificateAuthority.of(secret));
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(CertificateAuthority.parameters());
        KeyPair own = generator.generateKeyPair();
        PeerTrustManager trust = new PeerTrustManager(
                authorities.stream().map(KeyPair::getPublic).toList());
        X509Certificate certificate = certificate(own, authorities.getFirst().getPrivate());
        this.context = SSLContext.getInstance("TLSv1.3");
        context.init(new KeyManager[] {new OneKey(own.getPrivate(), certificate)}, new TrustManager[] {trust}, null);
        context.getServerSessionContext().setSessionTimeout(NO_TICKETS_SECONDS);
    }

    /** Never expires, because clocks may be wrong. Each process creates a new one. */
    private X509Certificate certificate(KeyPair own, PrivateKey authority) throws GeneralSecurityException {
        try {
            var holder = new JcaX509v3CertificateBuilder(
                            new X500Name(ISSUER),
                            serial,
                            Date.from(Instant.EPOCH),
                            Date.from(Instant.parse("9999-12-31T23:59:59Z")),
                            new X500Name("CN=" + name),
                            own.getPublic())
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority));
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new java.io.ByteArrayInputStream(holder.getEncoded()));
        } catch (Exception e) {
            // If this named an exception of Bouncy Castle, each command would verify its signed jar at the start.
            throw new GeneralSecurityException("cannot create a certificate", e);
        }
    }

    String name() {
        return name;
    }

    /** @param server the address to connect to; null to be the server */
    SSLEngine engine(@Nullable InetAddress server) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(server != null);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setNeedClientAuth(true);
        if (server != null) {
            parameters.setServerNames(List.of(new SNIHostName(CertificateAuthority.knock(secrets.getFirst(), server))));
        }
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** {@return whether a server name is the {@linkplain CertificateAuthority#knock knock} of one of our secrets} */
    boolean isKnock(String serverName, InetAddress localAddress) {
        return secrets.stream().anyMatch(secret -> serverName.equals(CertificateAuthority.knock(secret, localAddress)));
    }

    SSLContext context() {
        return context;
    }

    /** {@return whether the certificate belongs to this process} */
    boolean isSelf(PeerTrustManager.AuthenticatedPeer peer) {
        return peer.serial().equals(serial);
    }

    /** Always offers the same key. */
    private static final class OneKey extends X509ExtendedKeyManager {
        private final PrivateKey key;
        private final X509Certificate certificate;

        OneKey(PrivateKey key, X509Certificate certificate) {
            this.key = key;
            this.certificate = certificate;
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {certificate};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }
    }
}

package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests handshakes with an attacker who has seen cube01's certificate, both as the client and as the server. */
@ParameterizedClass
@ValueSource(booleans = {true, false})
class ForgedCertificateTest {
    private static final ClusterSecret SECRET = ClusterSecret.random();
    private static final X500Principal CUBE01 = new X500Principal("CN=cube01");
    private static final int MAX_FLIGHTS = 20;

    @Parameter
    boolean attackerIsClient;

    private final KeyPair genuineKeys;
    private final KeyPair attackerKeys;
    private final BigInteger genuineSerial;

    ForgedCertificateTest() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        genuineKeys = generator.generateKeyPair();
        attackerKeys = generator.generateKeyPair();
        genuineSerial = SECRET.certificateSerial(genuineKeys.getPublic(), CUBE01);
    }

    @Test
    void acceptsGenuineCertificate() throws Exception {
        assertThat(handshake(TlsIdentity.selfSigned(genuineKeys, CUBE01, genuineSerial), genuineKeys.getPrivate()))
                .isEqualTo(CUBE01.getName());
    }

    @Test
    void refusesSerialUnderAnotherName() throws Exception {
        assertWrongToken(
                TlsIdentity.selfSigned(genuineKeys, new X500Principal("CN=cube03"), genuineSerial),
                genuineKeys.getPrivate());
    }

    @Test
    void refusesSerialWithAnotherKey() throws Exception {
        assertWrongToken(TlsIdentity.selfSigned(attackerKeys, CUBE01, genuineSerial), attackerKeys.getPrivate());
    }

    @Test
    void refusesSerialFromAnotherToken() throws Exception {
        BigInteger serial = ClusterSecret.random().certificateSerial(attackerKeys.getPublic(), CUBE01);
        assertWrongToken(TlsIdentity.selfSigned(attackerKeys, CUBE01, serial), attackerKeys.getPrivate());
    }

    @Test
    void refusesCopiedCertificateWithoutItsKey() throws Exception {
        X509Certificate copy = TlsIdentity.selfSigned(genuineKeys, CUBE01, genuineSerial);
        assertThatThrownBy(() -> handshake(copy, attackerKeys.getPrivate()))
                .isInstanceOf(SSLException.class)
                .hasMessageContaining("CertificateVerify");
    }

    private void assertWrongToken(X509Certificate certificate, PrivateKey key) {
        assertThatThrownBy(() -> handshake(certificate, key))
                .rootCause()
                .isInstanceOfSatisfying(
                        PeerTrustManager.UntrustedCertificateException.class,
                        e -> assertThat(e.refusal()).isEqualTo(PeerRefusal.WRONG_TOKEN));
    }

    /** Returns the subject that the agent has authenticated. */
    private String handshake(X509Certificate certificate, PrivateKey key)
            throws GeneralSecurityException, SSLException {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(
                TlsIdentity.keyManagers(key, certificate),
                new TrustManager[] {new PeerTrustManager(List.of(SECRET))},
                null);
        SSLEngine attacker = context.createSSLEngine();
        attacker.setUseClientMode(attackerIsClient);
        TlsIdentity identity = new TlsIdentity("cube02", List.of(SECRET));
        SSLEngine agent = attackerIsClient
                ? identity.newServerEngine()
                : identity.newClientEngine(InetAddress.getLoopbackAddress());
        attacker.beginHandshake();
        agent.beginHandshake();
        for (int flight = 0; flight < MAX_FLIGHTS; flight++) {
            transfer(attacker, agent);
            transfer(agent, attacker);
        }
        return agent.getSession().getPeerPrincipal().getName();
    }

    private static void transfer(SSLEngine from, SSLEngine to) throws SSLException {
        ByteBuffer wire = ByteBuffer.allocate(from.getSession().getPacketBufferSize());
        from.wrap(ByteBuffer.allocate(0), wire);
        to.unwrap(wire.flip(), ByteBuffer.allocate(to.getSession().getApplicationBufferSize()));
        for (Runnable task = to.getDelegatedTask(); task != null; task = to.getDelegatedTask()) {
            task.run();
        }
    }
}

package dev.holdfast.peer;

import java.math.BigInteger;
import java.net.Socket;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts a certificate if and only if its {@linkplain ClusterSecret#certificateSerial serial number} was derived from
 * its public key, its subject and one of the cluster's secrets. The TLS handshake proves that the peer has the matching
 * private key. Host names and validity dates are not checked, because an agent's address proves nothing and its clock
 * may be wrong.
 */
final class PeerTrustManager extends X509ExtendedTrustManager {
    private static final Pattern SUBJECT = Pattern.compile("CN=([A-Za-z0-9._-]{1,253})");

    private final List<ClusterSecret> secrets;

    PeerTrustManager(List<ClusterSecret> secrets) {
        this.secrets = List.copyOf(secrets);
    }

    /**
     * The identity in a verified certificate.
     *
     * @param name the agent's name
     * @param serial the certificate's serial number, which changes with the key when the agent restarts
     */
    record AuthenticatedPeer(String name, BigInteger serial) {}

    /** Carries a {@link PeerRefusal} through the JDK's TLS stack. */
    static final class UntrustedCertificateException extends CertificateException {
        private static final long serialVersionUID = 1L;

        private final PeerRefusal refusal;

        UntrustedCertificateException(PeerRefusal refusal) {
            super(refusal.text());
            this.refusal = refusal;
        }

        PeerRefusal refusal() {
            return refusal;
        }
    }

    private void authenticate(Certificate @Nullable [] chain) throws UntrustedCertificateException {
        if (chain == null || chain.length != 1 || !(chain[0] instanceof X509Certificate certificate)) {
            throw new UntrustedCertificateException(PeerRefusal.WRONG_TOKEN);
        }
        if (secrets.stream().noneMatch(secret -> hasValidSerial(secret, certificate))) {
            throw new UntrustedCertificateException(PeerRefusal.WRONG_TOKEN);
        }
        var _ = identify(certificate);
    }

    /** Extracts the peer's identity from a certificate that was already verified. */
    static AuthenticatedPeer identify(X509Certificate certificate) throws UntrustedCertificateException {
        var subject = SUBJECT.matcher(certificate.getSubjectX500Principal().getName());
        if (!subject.matches()) {
            throw new UntrustedCertificateException(PeerRefusal.BAD_NAME);
        }
        return new AuthenticatedPeer(subject.group(1), certificate.getSerialNumber());
    }

    private static boolean hasValidSerial(ClusterSecret secret, X509Certificate certificate) {
        BigInteger expected =
                secret.certificateSerial(certificate.getPublicKey(), certificate.getSubjectX500Principal());
        return MessageDigest.isEqual(
                expected.toByteArray(), certificate.getSerialNumber().toByteArray());
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        authenticate(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}

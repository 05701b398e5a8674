package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECPoint;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/**
 * Freezes the keys that are derived from a cluster's token. Hosts are upgraded one at a time. If a new version derived
 * other keys, old and new hosts would reject each other's certificates and VRRP adverts, and the cluster would split.
 *
 * <p>The expected values were computed with independent implementations of HKDF and P-256. Never update them.
 */
class KeyDerivationTest {
    private static final ClusterSecret SECRET = ClusterSecret.parse("a token whose derived keys must never change");

    @Test
    void derivesKnownCertificateAuthority() throws GeneralSecurityException {
        KeyPair authority = CertificateAuthority.deriveKeyPair(SECRET);

        BigInteger privateScalar = ((ECPrivateKey) authority.getPrivate()).getS();
        ECPoint publicPoint = ((ECPublicKey) authority.getPublic()).getW();
        assertThat(privateScalar.toString(16))
                .isEqualTo("54d9aa8bfa1d2ea0e799aacb30a64dc371e7c68e7db0855d7d6a8c9a241e43e9");
        assertThat(publicPoint.getAffineX().toString(16))
                .isEqualTo("753a2247419ea96e8d1e763cccbc2097e11f821d3320a11667c3bb9d89a24842");
        assertThat(publicPoint.getAffineY().toString(16))
                .isEqualTo("bd949215e4c4079ccd92a4e0f38250f25c38fe13edd5628e93e950d1530146e9");
    }

    @Test
    void derivesKnownAdvertKey() {
        assertThat(HexFormat.of().formatHex(SECRET.advertKey()))
                .isEqualTo("08f34ddaf60bd8e109fed134d16c38ffc3c2408e5258b9e9793377e7226cc4c5");
        assertThat(SECRET.advertKeyId()).isEqualTo(183);
    }

    /** A server recognizes real agents by this TLS server name during a connection flood. */
    @Test
    void derivesKnownServerNameHint() {
        assertThat(CertificateAuthority.serverNameHint(SECRET, InetAddress.ofLiteral("10.0.0.1")))
                .isEqualTo("k92b8069bc90ea39748efa153ef7549bb");
    }
}

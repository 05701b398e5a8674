package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;

/**
 * Freezes the keys that are derived from a cluster's token. Hosts are upgraded one at a time. If a new version derived
 * other keys, old and new hosts would reject each other's certificates and VRRP advertisements, and the cluster would
 * split.
 *
 * <p>The expected values were computed with an independent implementation of HKDF. Never update them.
 */
class KeyDerivationTest {
    private static final ClusterSecret SECRET = ClusterSecret.parse("a token whose derived keys must never change");

    @Test
    void derivesKnownCertificateSerial() throws GeneralSecurityException {
        byte[] encoded = HexFormat.of()
                .parseHex("3059301306072a8648ce3d020106082a8648ce3d03010703420004"
                        + "753a2247419ea96e8d1e763cccbc2097e11f821d3320a11667c3bb9d89a24842"
                        + "bd949215e4c4079ccd92a4e0f38250f25c38fe13edd5628e93e950d1530146e9");
        PublicKey key = KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(encoded));
        assertThat(SECRET.certificateSerial(key, new X500Principal("CN=cube01")).toString(16))
                .isEqualTo("d011bd28337f7bb487bdf6bf05eff9bfe30350");
    }

    @Test
    void derivesKnownAdvertisementKey() {
        assertThat(HexFormat.of().formatHex(SECRET.advertisementKey()))
                .isEqualTo("08f34ddaf60bd8e109fed134d16c38ffc3c2408e5258b9e9793377e7226cc4c5");
        assertThat(SECRET.advertisementKeyId()).isEqualTo(183);
    }

    /** A server recognizes real agents by this TLS server name during a connection flood. */
    @Test
    void derivesKnownServerNameHint() {
        assertThat(SECRET.serverNameHint(InetAddress.ofLiteral("10.0.0.1")))
                .isEqualTo("k92b8069bc90ea39748efa153ef7549bb");
    }
}

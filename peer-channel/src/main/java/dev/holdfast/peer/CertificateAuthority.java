package dev.holdfast.peer;

import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.util.HexFormat;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import org.bouncycastle.crypto.ec.CustomNamedCurves;

/**
 * The certificate authority derived from a secret. HKDF (RFC 5869) with SHA-256 gives 48 bytes, which are reduced to a
 * P-256 key with negligible bias (FIPS 186-5 appendix A.2.1).
 */
final class CertificateAuthority {
    private static final String CURVE = "secp256r1";
    private static final int SEED_BYTES = 48;
    private static final byte[] SALT = "holdfast peer channel".getBytes(StandardCharsets.UTF_8);
    private static final String INFO = "authority, P-256, 1";
    private static final String KNOCK_INFO = "knock, 2, ";
    private static final int KNOCK_BYTES = 16;

    private CertificateAuthority() {}

    static KeyPair of(ClusterSecret secret) throws GeneralSecurityException {
        byte[] seed = derive(secret, INFO, SEED_BYTES);
        var curve = CustomNamedCurves.getByName(CURVE);
        BigInteger scalar = new BigInteger(1, seed)
                .mod(curve.getN().subtract(BigInteger.ONE))
                .add(BigInteger.ONE);
        var point = curve.getG().multiply(scalar).normalize();
        ECParameterSpec parameters = parameters();
        KeyFactory factory = KeyFactory.getInstance("EC");
        PrivateKey privateKey = factory.generatePrivate(new ECPrivateKeySpec(scalar, parameters));
        PublicKey publicKey = factory.generatePublic(new ECPublicKeySpec(
                new ECPoint(
                        point.getAffineXCoord().toBigInteger(),
                        point.getAffineYCoord().toBigInteger()),
                parameters));
        return new KeyPair(publicKey, privateKey);
    }

    /**
     * {@return the knock: a TLS server name (SNI) derived from the token} It is sent in clear text, so it proves
     * nothing. It only tells a peer from other users of the same host.
     *
     * @param at the target address, so that a name captured at another address is useless here
     */
    static String knock(ClusterSecret secret, InetAddress at) {
        String info = KNOCK_INFO + HexFormat.of().formatHex(at.getAddress());
        try {
            return "k" + HexFormat.of().formatHex(derive(secret, info, KNOCK_BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the authority was derived by the same algorithm", e);
        }
    }

    static byte[] derive(ClusterSecret secret, String info, int bytes) throws GeneralSecurityException {
        return KDF.getInstance("HKDF-SHA256")
                .deriveData(HKDFParameterSpec.ofExtract()
                        .addIKM(secret.bytes())
                        .addSalt(SALT)
                        .thenExpand(info.getBytes(StandardCharsets.UTF_8), bytes));
    }

    static ECParameterSpec parameters() throws GeneralSecurityException {
        var algorithm = java.security.AlgorithmParameters.getInstance("EC");
        algorithm.init(new java.security.spec.ECGenParameterSpec(CURVE));
        return algorithm.getParameterSpec(ECParameterSpec.class);
    }
}

package dev.holdfast.peer;

import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.util.HexFormat;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import org.bouncycastle.crypto.ec.CustomNamedCurves;

/**
 * Derives the cluster's certificate authority from its shared secret. Every agent with the same secret computes
 * the same key pair, so agents can verify each other without distributing certificates.
 *
 * <p>HKDF (RFC 5869) with SHA-256 yields 48 bytes, which are reduced to a P-256 key with negligible bias (FIPS
 * 186-5, appendix A.2.1).
 */
final class CertificateAuthority {
    private static final String CURVE = "secp256r1";
    private static final int SEED_BYTES = 48;
    private static final byte[] SALT = "holdfast peer channel".getBytes(StandardCharsets.UTF_8);
    // HKDF "info" labels. They are part of the protocol: changing one changes the derived value.
    private static final String AUTHORITY_INFO = "authority, P-256, 1";
    private static final String HINT_INFO = "knock, 2, ";
    private static final int HINT_BYTES = 16;

    private CertificateAuthority() {}

    static KeyPair deriveKeyPair(ClusterSecret secret) throws GeneralSecurityException {
        byte[] seed = derive(secret, AUTHORITY_INFO, SEED_BYTES);
        var curve = CustomNamedCurves.getByName(CURVE);
        BigInteger scalar = new BigInteger(1, seed)
                .mod(curve.getN().subtract(BigInteger.ONE))
                .add(BigInteger.ONE);
        var point = curve.getG().multiply(scalar).normalize();
        ECParameterSpec parameters = curveParameters();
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
     * Returns the TLS server name (SNI) that a client sends as a hint that it knows the secret. The hint travels in
     * clear text and so authenticates nobody. The server only uses it to prioritize handshakes during a connection
     * flood.
     *
     * @param serverAddress is part of the derivation, so that a hint captured at one server is useless at another
     */
    static String serverNameHint(ClusterSecret secret, InetAddress serverAddress) {
        String info = HINT_INFO + HexFormat.of().formatHex(serverAddress.getAddress());
        try {
            return "k" + HexFormat.of().formatHex(derive(secret, info, HINT_BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the authority was derived by the same algorithm", e);
        }
    }

    /** Derives {@code length} bytes from the secret. Different {@code info} labels yield independent values. */
    static byte[] derive(ClusterSecret secret, String info, int length) throws GeneralSecurityException {
        return KDF.getInstance("HKDF-SHA256")
                .deriveData(HKDFParameterSpec.ofExtract()
                        .addIKM(secret.bytes())
                        .addSalt(SALT)
                        .thenExpand(info.getBytes(StandardCharsets.UTF_8), length));
    }

    static ECParameterSpec curveParameters() throws GeneralSecurityException {
        var algorithm = AlgorithmParameters.getInstance("EC");
        algorithm.init(new ECGenParameterSpec(CURVE));
        return algorithm.getParameterSpec(ECParameterSpec.class);
    }
}

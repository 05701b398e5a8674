package dev.holdfast.peer;

import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import javax.security.auth.x500.X500Principal;

/**
 * The secret that all agents of a cluster share, which users know as the "token". The proofs in the TLS certificates
 * and the key that signs VRRP advertisements are derived from it. The secret must be random, because anybody who can
 * connect to an agent can test guesses offline.
 */
public final class ClusterSecret {
    /** The minimum length of a secret, in bytes. */
    public static final int MIN_LENGTH = 32;

    /** The maximum length of a secret, in bytes. */
    public static final int MAX_LENGTH = 1024;

    /** Describes the input that {@link #parse} accepts, for error messages. */
    public static final String FORMAT_DESCRIPTION =
            "32..1024 bytes of text, or hex: followed by 64..2048 hexadecimal digits, without quotes or a comment"
                    + " (generate one with openssl rand -hex 32)";

    private static final String HEX_PREFIX = "hex:";
    /** Matches a token as {@link #random} and {@code openssl rand -hex 32} print it. */
    private static final Pattern GENERATED = Pattern.compile("\\b[0-9a-f]{64}\\b");

    private static final byte[] SALT = "holdfast peer channel".getBytes(StandardCharsets.UTF_8);
    private static final int HINT_BYTES = 16;

    /** With its sign, a serial number may have 20 bytes (RFC 5280, section 4.1.2.2). */
    private static final int SERIAL_BYTES = 19;

    private final byte[] bytes;

    private final String token;

    private ClusterSecret(byte[] bytes, String token) {
        if (bytes.length < MIN_LENGTH || bytes.length > MAX_LENGTH) {
            throw new IllegalArgumentException("a token must have 32..1024 bytes, not " + bytes.length);
        }
        this.bytes = bytes;
        this.token = token;
    }

    /** Generates a new random secret. */
    public static ClusterSecret random() {
        byte[] random = new byte[MIN_LENGTH];
        new SecureRandom().nextBytes(random);
        return parse(HexFormat.of().formatHex(random));
    }

    /**
     * Parses a token. Text that starts with {@code hex:} is decoded as hexadecimal; other text is used as UTF-8
     * bytes.
     *
     * @throws IllegalArgumentException if the token is invalid; the message never quotes the token
     */
    public static ClusterSecret parse(String text) {
        // Any text can be a token, so a copying mistake would otherwise yield a valid token that no other host has.
        if (text.indexOf('\0') >= 0 || text.indexOf('\uFFFD') >= 0) {
            throw new IllegalArgumentException("the token must be UTF-8 text, not UTF-16 or binary data");
        }
        if (GENERATED.matcher(text).find() && !text.matches("[\\w:.+/-]+")) {
            throw new IllegalArgumentException(
                    "the token is surrounded by other characters, such as quotes, spaces or a comment; remove them");
        }
        if (!text.startsWith(HEX_PREFIX)) {
            return new ClusterSecret(text.getBytes(StandardCharsets.UTF_8), text);
        }
        byte[] bytes;
        try {
            bytes = HexFormat.of().parseHex(text.substring(HEX_PREFIX.length()));
        } catch (IllegalArgumentException e) {
            // Omit the cause: it quotes part of the secret.
            throw new IllegalArgumentException("the token must be pairs of hexadecimal digits");
        }
        return new ClusterSecret(bytes, text);
    }

    /** Returns the secret in the text form that {@link #parse} accepts. */
    public String token() {
        return token;
    }

    /** Returns the HMAC key that signs VRRP advertisements. It is independent of the TLS keys. */
    public byte[] advertisementKey() {
        return derive("advert key, 1", MIN_LENGTH);
    }

    /**
     * Returns the id of the {@link #advertisementKey}, from 1 to 255. The id is derived from the secret and not from
     * its position in the configuration, because hosts may list their secrets in any order.
     */
    public int advertisementKeyId() {
        return 1 + Byte.toUnsignedInt(derive("advert key id, 1", 1)[0]) % 255;
    }

    /**
     * Returns the serial number that a certificate must have. It is a message authentication code, so only a holder of
     * the secret can compute it, and it fits no other key or subject.
     */
    BigInteger certificateSerial(PublicKey key, X500Principal subject) {
        String purpose = "certificate, 1, " + HexFormat.of().formatHex(key.getEncoded()) + ", " + subject.getName();
        return new BigInteger(1, derive(purpose, SERIAL_BYTES));
    }

    /**
     * Returns the TLS server name (SNI) that a client sends as a hint that it knows the secret. The hint travels in
     * clear text and so authenticates nobody. The server only uses it to prioritize handshakes during a connection
     * flood.
     *
     * @param server is part of the derivation, so that a hint captured at one server is useless at another
     */
    String serverNameHint(InetAddress server) {
        return "k"
                + HexFormat.of()
                        .formatHex(derive("knock, 2, " + HexFormat.of().formatHex(server.getAddress()), HINT_BYTES));
    }

    /** Derives a value with HKDF (RFC 5869). The purpose strings are part of the protocol and must never change. */
    private byte[] derive(String purpose, int length) {
        try {
            return KDF.getInstance("HKDF-SHA256")
                    .deriveData(HKDFParameterSpec.ofExtract()
                            .addIKM(bytes)
                            .addSalt(SALT)
                            .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), length));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HKDF", e);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClusterSecret secret && MessageDigest.isEqual(bytes, secret.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Keeps the secret out of logs and dumps. */
    @Override
    public String toString() {
        return "ClusterSecret[********]";
    }
}

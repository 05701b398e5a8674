package dev.holdfast.peer;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;

/** The shared secret of a cluster. It must be random, because anybody who connects can test guesses offline. */
public final class ClusterSecret {
    /** In bytes. */
    public static final int MIN_LENGTH = 32;

    /** In bytes. */
    public static final int MAX_LENGTH = 1024;

    /** What {@link #parse} accepts. */
    public static final String ACCEPTED =
            "32..1024 bytes of text, or hex: and 64..2048 hexadecimal digits (openssl rand -hex 32 makes one)";

    private static final String HEX = "hex:";

    private final byte[] bytes;

    private final String token;

    private ClusterSecret(byte[] bytes, String token) {
        if (bytes.length < MIN_LENGTH || bytes.length > MAX_LENGTH) {
            throw new IllegalArgumentException("a token must have 32..1024 bytes, not " + bytes.length);
        }
        this.bytes = bytes;
        this.token = token;
    }

    /** {@return a new secret} */
    public static ClusterSecret random() {
        byte[] random = new byte[MIN_LENGTH];
        new SecureRandom().nextBytes(random);
        return parse(HexFormat.of().formatHex(random));
    }

    /**
     * {@code hex:} and pairs of hexadecimal digits, or else the text's own bytes (UTF-8).
     *
     * @throws IllegalArgumentException if it is invalid; the message does not quote the text
     */
    public static ClusterSecret parse(String text) {
        if (!text.startsWith(HEX)) {
            return new ClusterSecret(text.getBytes(StandardCharsets.UTF_8), text);
        }
        byte[] bytes;
        try {
            bytes = HexFormat.of().parseHex(text.substring(HEX.length()));
        } catch (IllegalArgumentException e) {
            // Omit the cause: it quotes part of the secret.
            throw new IllegalArgumentException("the token must be pairs of hexadecimal digits");
        }
        return new ClusterSecret(bytes, text);
    }

    /** {@return the secret itself, as {@link #parse} reads it} */
    public String token() {
        return token;
    }

    /** {@return the key that signs adverts} It reveals nothing about the channel's keys. */
    public byte[] advertKey() {
        return derive("advert key, 1", MIN_LENGTH);
    }

    /** {@return that key's id, 1..255} It comes from the token, because hosts may list their secrets in any order. */
    public int advertKeyId() {
        return 1 + Byte.toUnsignedInt(derive("advert key id, 1", 1)[0]) % 255;
    }

    private byte[] derive(String purpose, int length) {
        try {
            return CertificateAuthority.derive(this, purpose, length);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HKDF", e);
        }
    }

    byte[] bytes() {
        return bytes.clone();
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

package dev.holdfast.vrrp.wire;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;

/** A secret key for signing advertisements, and the ID that identifies it in the trailer. */
public final class HmacKey {
    /** The minimum key length in bytes, to prevent guessing. */
    public static final int MIN_LENGTH = 32;

    /** The maximum key length in bytes: one SHA-256 block. A longer key would be hashed first. */
    public static final int MAX_LENGTH = 64;

    /** Describes the input that {@link #parse} accepts, for error messages. */
    public static final String ACCEPTED = "32..64 bytes of text, or hex: and 64..128 hexadecimal digits";

    private static final String HEX = "hex:";

    private final int id;
    private final byte[] secret;

    /**
     * @param id 1..255
     * @param secret 32..64 bytes
     * @throws IllegalArgumentException if either is out of range. The message never quotes the secret
     */
    public HmacKey(int id, byte[] secret) {
        if (id < 1 || id > 255) {
            throw new IllegalArgumentException("the ID of an HMAC key must be 1..255, not " + id);
        }
        if (secret.length < MIN_LENGTH || secret.length > MAX_LENGTH) {
            throw new IllegalArgumentException("HMAC key " + id + " must have 32..64 bytes, not " + secret.length);
        }
        this.id = id;
        this.secret = secret.clone();
    }

    /**
     * Parses a configured key. Text that starts with {@code hex:} is decoded as hexadecimal, and any other text is used
     * as UTF-8 bytes.
     *
     * @throws IllegalArgumentException if the key is invalid. The message never quotes it
     */
    public static HmacKey parse(int id, String text) {
        if (!text.startsWith(HEX)) {
            return new HmacKey(id, text.getBytes(StandardCharsets.UTF_8));
        }
        byte[] secret;
        try {
            secret = HexFormat.of().parseHex(text.substring(HEX.length()));
        } catch (IllegalArgumentException e) {
            // Omit the cause, because it quotes part of the key.
            throw new IllegalArgumentException("HMAC key " + id + " must consist of pairs of hexadecimal digits");
        }
        return new HmacKey(id, secret);
    }

    /** Returns the key ID, 1..255. */
    public int id() {
        return id;
    }

    byte[] secret() {
        return secret.clone();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof HmacKey key && id == key.id && MessageDigest.isEqual(secret, key.secret);
    }

    @Override
    public int hashCode() {
        return 31 * id + Arrays.hashCode(secret);
    }

    /** Shows only the id, so that a log or a dump never shows the secret. */
    @Override
    public String toString() {
        return "HmacKey[" + id + ", ********]";
    }
}

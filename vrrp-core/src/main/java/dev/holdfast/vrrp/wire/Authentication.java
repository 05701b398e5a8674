package dev.holdfast.vrrp.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The authentication of VRRPv2 advertisements (RFC 2338 section 5.3.6). Version 3 has none. */
public sealed interface Authentication {
    /** Returns the value of the Auth Type field. */
    int type();

    /** Appends the eight bytes of the Authentication Data field. */
    void writeTo(ByteBuffer buffer);

    /** Type 0: no authentication. */
    record None() implements Authentication {
        @Override
        public int type() {
            return 0;
        }

        @Override
        public void writeTo(ByteBuffer buffer) {
            buffer.put(new byte[Pass.LENGTH]);
        }
    }

    /** Type 1: a cleartext password of eight bytes. It protects against misconfiguration, but not against attackers. */
    final class Pass implements Authentication {
        /** The length of a password on the wire, in bytes. A longer password is truncated, as in keepalived. */
        public static final int LENGTH = 8;

        static final int TYPE = 1;

        private final byte[] data;

        /** @param password the password, of which only the first {@link #LENGTH} bytes of UTF-8 are used */
        public Pass(String password) {
            this(Arrays.copyOf(password.getBytes(StandardCharsets.UTF_8), LENGTH));
        }

        private Pass(byte[] data) {
            this.data = data;
        }

        static Pass read(ByteBuffer message, int offset) {
            byte[] data = new byte[LENGTH];
            message.get(offset, data);
            return new Pass(data);
        }

        @Override
        public int type() {
            return TYPE;
        }

        @Override
        public void writeTo(ByteBuffer buffer) {
            buffer.put(data);
        }

        /** Compares the password with the bytes at the offset, in constant time. */
        boolean matches(ByteBuffer message, int offset) {
            int difference = 0;
            for (int i = 0; i < LENGTH; i++) {
                difference |= data[i] ^ message.get(offset + i);
            }
            return difference == 0;
        }

        /** Returns the eight bytes that are sent, padded with zeros. */
        public byte[] data() {
            return data.clone();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Pass pass && Arrays.equals(data, pass.data);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(data);
        }

        /** Shows only the type, so that a log or a dump never shows the password. */
        @Override
        public String toString() {
            return "Pass[********]";
        }
    }
}

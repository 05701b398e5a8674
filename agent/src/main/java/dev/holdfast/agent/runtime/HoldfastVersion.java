package dev.holdfast.agent.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Holdfast's version, from a resource that the build writes. */
public final class HoldfastVersion {
    private static final String CURRENT = read();

    private HoldfastVersion() {}

    /** Returns the version of this build, for example {@code 1.0.0}. */
    public static String current() {
        return CURRENT;
    }

    private static String read() {
        try (InputStream in = HoldfastVersion.class.getResourceAsStream("version")) {
            if (in == null) {
                throw new IllegalStateException("the build left out the version");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

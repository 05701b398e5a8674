package dev.holdfast.agent.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The Linux capabilities that the agent uses, named as in Docker's {@code --cap-add}; see capabilities(7). */
public enum Capability {
    NET_ADMIN(12),
    NET_RAW(13),
    /** Only for real-time scheduling. */
    SYS_NICE(23);

    private static final String EFFECTIVE = "CapEff:";

    private final int bit;

    Capability(int bit) {
        this.bit = bit;
    }

    public boolean isIn(long set) {
        return (set >>> bit & 1) == 1;
    }

    /** Returns the capabilities that the agent requires and that are missing from the bit set. */
    public static List<Capability> missingFrom(long set) {
        return Stream.of(NET_ADMIN, NET_RAW).filter(needed -> !needed.isIn(set)).toList();
    }

    /** Returns this process's effective capabilities as a bit set, or empty if they cannot be read. */
    public static OptionalLong ofThisProcess() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1)) {
            return lines.filter(line -> line.startsWith(EFFECTIVE))
                    .mapToLong(line -> Long.parseUnsignedLong(
                            line.substring(EFFECTIVE.length()).strip(), 16))
                    .findFirst();
        } catch (IOException e) {
            return OptionalLong.empty();
        }
    }
}

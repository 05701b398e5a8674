package dev.holdfast.swarm.core.cluster;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Cuts the address out of the notations that contain one. The address itself is not validated. */
public final class AddressText {
    private static final Pattern WITH_PORT =
            Pattern.compile("(?:\\[(?<bracketed>[^\\]]+)]|(?<plain>[^:]+)):(?<port>\\d{1,5})");

    /**
     * The parts of {@code HOST:PORT}.
     *
     * @param host an IP address without brackets, or a name
     * @param port up to five digits, which may be out of range
     */
    public record HostAndPort(String host, int port) {}

    private AddressText() {}

    /** Returns {@code 10.0.0.70} for {@code 10.0.0.70/24}. Text without a prefix length is returned as it is. */
    public static String withoutPrefix(String cidr) {
        return before('/', cidr);
    }

    /** Returns {@code fe80::1} for {@code fe80::1%eth0}. Text without a zone is returned as it is. */
    public static String withoutZone(String address) {
        return before('%', address);
    }

    /** Splits {@code 10.0.0.1:9652} or {@code [fd00::1]:9652}. Returns empty if the text has no port. */
    public static Optional<HostAndPort> splitPort(String text) {
        Matcher parts = WITH_PORT.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        String host = Objects.requireNonNullElse(parts.group("bracketed"), parts.group("plain"));
        return Optional.of(new HostAndPort(host, Integer.parseInt(parts.group("port"))));
    }

    private static String before(char separator, String text) {
        int index = text.indexOf(separator);
        return index < 0 ? text : text.substring(0, index);
    }
}

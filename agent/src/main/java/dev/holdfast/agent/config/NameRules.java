package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.regex.Pattern;

/** Validates names and host addresses. */
final class NameRules {
    /** The accepted form of an interface name, for messages. */
    static final String INTERFACE_FORM = "the name of a network interface, 1..15 characters without spaces and /";

    /** The accepted form of a user name, for messages. */
    static final String USER_FORM = "the name of a user, or \"USER:GROUP\"";

    private static final String NAME_FORM = "a name of 1..64 characters without spaces, quotes, \\, { and }";
    // Spaces delimit names in the state file and the log, and quotes delimit them in metrics.
    private static final Pattern NAME = Pattern.compile("[^\\s\\p{Cc}\"'\\\\{}]{1,64}");
    private static final Pattern INTERFACE = Pattern.compile("[^\\s\\p{Cc}/\"'\\\\{}]{1,15}");
    private static final Pattern USER = Pattern.compile("\\w[\\w.@-]{0,255}\\$?(:\\w[\\w.@-]{0,255})?");
    private static final IpAddress BROADCAST = IpAddress.parse("255.255.255.255");

    private NameRules() {}

    /** Reports an invalid name of an instance, group or tracker. */
    static void check(ConfigReport report, String path, String name) {
        if (!NAME.matcher(name).matches()) {
            report.fault(FaultReason.MALFORMED, path, "", NAME_FORM);
        }
    }

    static String networkInterface(String text) {
        if (!INTERFACE.matcher(text).matches() || text.equals(".") || text.equals("..")) {
            throw new IllegalArgumentException(INTERFACE_FORM);
        }
        return text;
    }

    static String user(String text) {
        if (!USER.matcher(text).matches()) {
            throw new IllegalArgumentException(USER_FORM);
        }
        return text;
    }

    /** Whether the address can belong to one host: not multicast, broadcast, unspecified or loopback. */
    static boolean isHostAddress(IpAddress address) {
        boolean special = address.family() == IpFamily.IPV4
                ? address.low() >>> 24 == 0 || address.low() >>> 24 == 127 || address.equals(BROADCAST)
                : address.high() == 0 && address.low() <= 1 && address.low() >= 0;
        return !special && !address.isMulticast();
    }

    /** Parses an address that can belong to one host; {@code accepted} is the message for any other. */
    static IpAddress hostAddress(String text, String accepted) {
        IpAddress address = IpAddress.parse(text);
        if (!isHostAddress(address)) {
            throw new HoconSection.OutOfRangeException(accepted);
        }
        return address;
    }
}

package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.regex.Pattern;

/**
 * Validation of names and IP addresses that several configuration readers share. The methods that take only text
 * throw {@link IllegalArgumentException} for invalid input, which {@link HoconSection} turns into a fault.
 */
final class NameRules {
    /** Describes a valid interface name in error messages. */
    static final String ACCEPTED_INTERFACE = "the name of a network interface, 1..15 characters without spaces or /";

    static final ValueType<String> USER =
            ValueType.matching("\\w[\\w.@-]{0,255}\\$?(:\\w[\\w.@-]{0,255})?", "the name of a user, or \"USER:GROUP\"");

    private static final String ACCEPTED_NAME = "a name of 1..64 characters without spaces, quotes, \\, { and }";
    // Spaces delimit names in the state file and the log, and quotes delimit them in metrics.
    private static final Pattern NAME = Pattern.compile("[^\\s\\p{Cc}\"'\\\\{}]{1,64}");
    private static final Pattern INTERFACE = Pattern.compile("[^\\s\\p{Cc}/\"'\\\\{}]{1,15}");
    private static final int LOOPBACK_FIRST_OCTET = 127;
    private static final IpAddress BROADCAST = IpAddress.parse("255.255.255.255");

    private NameRules() {}

    /** Reports an invalid name of an instance, group or tracker. */
    static void checkName(ConfigReport report, String path, String name) {
        if (!NAME.matcher(name).matches()) {
            report.addFault(FaultReason.MALFORMED, path, ACCEPTED_NAME);
        }
    }

    static String validateInterface(String text) {
        if (!INTERFACE.matcher(text).matches() || text.equals(".") || text.equals("..")) {
            throw new IllegalArgumentException(ACCEPTED_INTERFACE);
        }
        return text;
    }

    /** Returns whether the address can identify a host: it is not multicast, broadcast, unspecified or loopback. */
    static boolean isHostAddress(IpAddress address) {
        if (address.isMulticast()) {
            return false;
        }
        if (address.family() == IpFamily.IPV4) {
            long firstOctet = address.low() >>> 24;
            return firstOctet != 0 && firstOctet != LOOPBACK_FIRST_OCTET && !address.equals(BROADCAST);
        }
        boolean isUnspecifiedOrLoopback = address.high() == 0 && (address.low() == 0 || address.low() == 1);
        return !isUnspecifiedOrLoopback;
    }

    /** Parses a {@linkplain #isHostAddress host address}; {@code accepted} describes a valid value in the error. */
    static IpAddress parseHostAddress(String text, String accepted) {
        IpAddress address = IpAddress.parse(text);
        if (!isHostAddress(address)) {
            throw new OutOfRangeException(accepted);
        }
        return address;
    }
}

package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpFamily;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Marks addresses in the kernel as added by Holdfast, so that even a later agent can recognize them.
 *
 * <p>Since Linux 5.18, the marker is the IFA_PROTO attribute, which is cleared when another program, such as a DHCP
 * client, takes the address over. On older kernels, the marker is a value that has no effect and that no other program
 * sets: for IPv4 an undefined flag, and for IPv6 an explicit route metric that equals the default.
 */
final class AddressOwnership {
    private static final Pattern RELEASE = Pattern.compile("(\\d{1,4})\\.(\\d{1,4}).*");
    private static final int FIRST_MAJOR = 5;
    private static final int FIRST_MINOR = 18;

    /** The marker of an IPv4 address. */
    static final int IPV4_MARKER_FLAG = 0x4000_0000;

    /** The marker of an IPv6 address: IP6_RT_PRIO_ADDRCONF of the kernel. */
    static final int IPV6_MARKER_METRIC = 256;

    /** Whether this kernel keeps IFA_PROTO. */
    static final boolean KERNEL_KEEPS_PROTOCOL = keepsProtocol(System.getProperty("os.version", ""));

    private AddressOwnership() {}

    /** @param release the output of {@code uname -r}. A release that cannot be parsed is assumed to be recent */
    static boolean keepsProtocol(String release) {
        Matcher version = RELEASE.matcher(release);
        if (!version.matches()) {
            return true;
        }
        int major = Integer.parseInt(version.group(1));
        return major > FIRST_MAJOR || (major == FIRST_MAJOR && Integer.parseInt(version.group(2)) >= FIRST_MINOR);
    }

    /**
     * Derives the equivalent of IFA_PROTO from the markers that are used on older kernels.
     *
     * @param flags IFA_F_*
     * @param metric IFA_RT_PRIORITY, or 0
     * @return {@link HostAddress#HOLDFAST} if Holdfast added the address, and otherwise 0
     */
    static int protocol(IpFamily family, int flags, int metric) {
        boolean ours = switch (family) {
            case IPV4 -> (flags & IPV4_MARKER_FLAG) != 0;
            case IPV6 -> (flags & HostAddress.IFA_F_NODAD) != 0 && metric == IPV6_MARKER_METRIC;
        };
        return ours ? HostAddress.HOLDFAST : 0;
    }
}

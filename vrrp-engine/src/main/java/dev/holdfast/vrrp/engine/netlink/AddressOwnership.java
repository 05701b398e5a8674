package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpFamily;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How the kernel's table shows that we added an address, in this run or an earlier one. Since Linux 5.18 it keeps
 * IFA_PROTO, and forgets it when somebody else, such as a DHCP client, makes the address its own. Older ones keep
 * nothing of the kind. There our addresses get a marker that has no effect and that nobody else uses: over IPv4 a flag
 * that those kernels don't know and keep, over IPv6 the metric that their routes have anyhow.
 */
final class AddressOwnership {
    private static final Pattern RELEASE = Pattern.compile("(\\d{1,4})\\.(\\d{1,4}).*");
    private static final int FIRST_MAJOR = 5;
    private static final int FIRST_MINOR = 18;

    /** The marker of an IPv4 address. */
    static final int FLAG = 0x4000_0000;

    /** The marker of an IPv6 address: IP6_RT_PRIO_ADDRCONF of the kernel. */
    static final int DEFAULT_METRIC = 256;

    /** Whether this kernel keeps IFA_PROTO. */
    static final boolean KEEPS_PROTOCOL = keepsProtocol(System.getProperty("os.version", ""));

    private AddressOwnership() {}

    /** @param release as {@code uname -r} has it; one that is unreadable counts as new */
    static boolean keepsProtocol(String release) {
        Matcher version = RELEASE.matcher(release);
        if (!version.matches()) {
            return true;
        }
        int major = Integer.parseInt(version.group(1));
        return major > FIRST_MAJOR || (major == FIRST_MAJOR && Integer.parseInt(version.group(2)) >= FIRST_MINOR);
    }

    /**
     * Who added an address, on a kernel without IFA_PROTO.
     *
     * @param flags IFA_F_*
     * @param metric IFA_RT_PRIORITY, or 0
     * @return {@link HostAddress#HOLDFAST}, or 0 for anybody else
     */
    static int protocol(IpFamily family, int flags, int metric) {
        boolean ours = switch (family) {
            case IPV4 -> (flags & FLAG) != 0;
            case IPV6 -> (flags & HostAddress.IFA_F_NODAD) != 0 && metric == DEFAULT_METRIC;
        };
        return ours ? HostAddress.HOLDFAST : 0;
    }
}

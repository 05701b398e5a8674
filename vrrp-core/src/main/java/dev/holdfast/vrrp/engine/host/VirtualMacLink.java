package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.netlink.Ipv4Conf;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The macvlan that carries an instance's virtual MAC. It exists as long as the instance and its interface do. It is up
 * only while the instance is MASTER, so a BACKUP neither answers for the MAC nor makes a switch learn the wrong port.
 *
 * <p>Advertisements are received on the parent interface. This needs bridge mode: a private macvlan consumes all
 * multicast from hosts with the same MAC, including the advertisements of another MASTER.
 */
public final class VirtualMacLink {
    private static final Logger LOG = LoggerFactory.getLogger(VirtualMacLink.class);
    private static final Path IPV4_SYSCTLS = Path.of("/proc/sys/net/ipv4/conf");
    private static final Path IPV6_SYSCTLS = Path.of("/proc/sys/net/ipv6/conf");
    private static final int RP_FILTER_LOOSE = 2;

    /**
     * The macvlan's IPv4 settings. Reverse path filtering must be loose, because packets arrive on the macvlan while
     * the return route uses the parent interface.
     */
    private static final Map<Ipv4Conf, Integer> IPV4_SETTINGS = Map.of(
            Ipv4Conf.ARP_IGNORE,
            ArpSettings.REPLY_ONLY_FOR_OWN_ADDRESSES,
            Ipv4Conf.RP_FILTER,
            RP_FILTER_LOOSE,
            Ipv4Conf.PROMOTE_SECONDARIES,
            1);

    private final HostServices services;
    private final NetlinkClient netlink;
    private final ArpSettings arp;
    private final VirtualMac virtual;
    private int ifindex;

    /** The parent interface whose ARP settings this macvlan has restricted, or 0 if there is none. */
    private int arpParentIfindex;

    private boolean isUp;
    private @Nullable RawSocket socket;
    private @Nullable String fault;
    private @Nullable String configureError;
    private boolean configuredForIpv6;

    /** Creates the object, but not yet the macvlan; see {@link #updateLink}. */
    public VirtualMacLink(HostServices services, VirtualMac virtual) {
        this.services = services;
        this.netlink = services.netlink();
        this.arp = services.arpSettings();
        this.virtual = virtual;
    }

    String interfaceName() {
        return virtual.interfaceName();
    }

    /** Returns the macvlan's interface index, or 0 if it does not exist. */
    public int ifindex() {
        return ifindex;
    }

    /** Returns the socket for advertisements, or null if it is not open or the parent interface is used instead. */
    public @Nullable RawSocket socket() {
        return socket;
    }

    /** Returns why the macvlan is missing or unusable, or null if it works. */
    public @Nullable String fault() {
        return fault != null ? fault : configureError;
    }

    /** Creates the macvlan if needed, provided that the parent interface exists. */
    public void updateLink(@Nullable Link base, InstanceSpec spec) {
        fault = null;
        Link link = base == null ? null : findOrCreate(base);
        int index = link == null ? 0 : link.index();
        if (index != ifindex) {
            resetState();
        }
        if (base == null || link == null) {
            return;
        }
        restrictParentArp(link, base, spec);
        isUp = link.isUp();
        if (index != ifindex) {
            ifindex = index;
            configure(spec);
            // A killed agent may have left the macvlan up. It is brought up again when the instance becomes MASTER.
            bringDown();
        } else if (configureError != null
                || configuredForIpv6 != hasFamily(spec, IpFamily.IPV6)
                || hasStrictReversePathFilter()) {
            configure(spec);
        }
    }

    /**
     * Returns whether rp_filter has been changed from loose, which makes the VIPs unreachable. On RHEL, udev applies
     * the host's sysctl files to each new interface, just after Holdfast has configured it.
     */
    private boolean hasStrictReversePathFilter() {
        try {
            return !Files.readString(
                            IPV4_SYSCTLS.resolve(virtual.interfaceName()).resolve("rp_filter"))
                    .startsWith(Integer.toString(RP_FILTER_LOOSE));
        } catch (IOException e) {
            return false;
        }
    }

    private @Nullable Link findOrCreate(Link base) {
        Link link = services.network().link(virtual.interfaceName());
        if (link == null) {
            return create(base);
        }
        if (isReusable(link, base)) {
            return link;
        }
        Optional<VirtualMacAlias> alias = alias(link);
        if (alias.isEmpty() || alias.get().belongsToOtherProcess()) {
            fault = "interface " + link.name() + " exists and is not the virtual MAC of this instance"
                    + alias.map(other -> "; it belongs to process " + other.process() + " (" + other.instance() + ")")
                            .orElse("; remove it (ip link del " + link.name() + ") or configure another name");
            return null;
        }
        remove(services, link);
        return create(base);
    }

    private static Optional<VirtualMacAlias> alias(Link link) {
        return Optional.ofNullable(link.macvlan()).map(Link.Macvlan::alias).flatMap(VirtualMacAlias::parse);
    }

    /**
     * Returns whether an existing link can be used. It has no alias if its creator was killed before it could set one.
     */
    private boolean isReusable(Link link, Link base) {
        Link.Macvlan macvlan = link.macvlan();
        // A macvlan on top of a macvlan gets the same parent.
        int parent = base.macvlan() == null ? base.index() : base.macvlan().base();
        if (macvlan == null
                || macvlan.base() != parent
                || macvlan.mode() != Link.Macvlan.BRIDGE
                || link.mac() != virtual.address()) {
            return false;
        }
        return link.index() == ifindex
                || alias(link)
                        .map(alias -> !alias.belongsToOtherProcess())
                        .orElse(macvlan.alias().isEmpty() && !link.isUp());
    }

    private @Nullable Link create(Link base) {
        int result = netlink.addMacvlan(virtual.interfaceName(), virtual.addressBytes(), base.index());
        if (result == 0 || Errno.EEXIST.is(result)) {
            result = netlink.link(
                    virtual.interfaceName(), created -> services.network().accept(new NetlinkMessage.NewLink(created)));
        }
        Link created = services.network().link(virtual.interfaceName());
        if (result < 0 || created == null) {
            fault = "cannot create the virtual MAC " + virtual.interfaceName() + " on " + base.name() + ": "
                    + netlink.describe(result);
            return null;
        }
        return created;
    }

    /** Stops the parent interface from answering ARP requests for the addresses on the macvlan. */
    private void restrictParentArp(Link link, Link base, InstanceSpec spec) {
        int previousParent = arpParentIfindex;
        arpParentIfindex = hasFamily(spec, IpFamily.IPV4) ? base.index() : 0;
        boolean hasNewParent = arpParentIfindex != 0 && arpParentIfindex != previousParent;
        if (previousParent != 0 && previousParent != arpParentIfindex) {
            arp.release(previousParent);
        }
        if (hasNewParent) {
            // If an earlier agent has changed the settings, only its alias still has the original values.
            alias(link).flatMap(VirtualMacAlias::before).ifPresent(original -> arp.inherit(arpParentIfindex, original));
        }
        // Save the old settings first, in case this process is killed after the change.
        writeAlias(link, base, spec);
        if (hasNewParent) {
            arp.acquire(arpParentIfindex, base.name());
        }
    }

    private void writeAlias(Link link, Link base, InstanceSpec spec) {
        Optional<ArpSettings.Values> before =
                arpParentIfindex == 0 ? Optional.empty() : Optional.of(arp.original(arpParentIfindex, base.name()));
        String text = new VirtualMacAlias(ProcessHandle.current().pid(), before, spec.name()).toString();
        if (link.macvlan() != null && !link.macvlan().alias().equals(text)) {
            int result = netlink.setAlias(link.index(), text);
            if (result < 0) {
                LOG.warn("Cannot mark interface {} as owned by Holdfast: {}", link.name(), netlink.describe(result));
            } else {
                services.network().accept(new NetlinkMessage.NewLink(link.withAlias(text)));
            }
        }
    }

    private void configure(InstanceSpec spec) {
        configureError = null;
        int result = netlink.setIpv4(ifindex, IPV4_SETTINGS);
        if (result < 0) {
            configureError =
                    "cannot configure the virtual MAC " + virtual.interfaceName() + ": " + netlink.describe(result);
        }
        configuredForIpv6 = hasFamily(spec, IpFamily.IPV6);
        if (configuredForIpv6) {
            enableIpv6();
        } else {
            writeIpv6Sysctl("disable_ipv6", 1);
        }
        if (virtual.transmit() == VirtualMac.Transmit.VIRTUAL && socket == null) {
            try {
                socket = RawSocket.openToSend(services.libc(), spec.family(), ifindex);
            } catch (SystemCallException e) {
                configureError = "the virtual MAC " + virtual.interfaceName() + ": " + e.getMessage();
            }
        }
    }

    /**
     * Enables IPv6, without a generated link-local address and without autoconfiguration from router advertisements.
     */
    private void enableIpv6() {
        int result = netlink.setNoGeneratedAddress(ifindex);
        boolean enabled = writeIpv6Sysctl("disable_ipv6", 0);
        if (result < 0 || !enabled) {
            configureError = "cannot enable IPv6 on the virtual MAC " + virtual.interfaceName()
                    + (result < 0 ? ": " + netlink.describe(result) : "");
        }
        writeIpv6Sysctl("accept_ra", 0);
        writeIpv6Sysctl("autoconf", 0);
    }

    private boolean writeIpv6Sysctl(String setting, int value) {
        Path file = IPV6_SYSCTLS.resolve(virtual.interfaceName()).resolve(setting);
        String wanted = Integer.toString(value);
        try {
            if (Files.readString(file).strip().equals(wanted)) {
                return true;
            }
            Files.writeString(file, wanted);
            return true;
        } catch (IOException e) {
            LOG.debug("Cannot set {} to {}", file, value, e);
            return false;
        }
    }

    /** Returns whether the instance uses an address family. Its excluded addresses may be in the other one. */
    private static boolean hasFamily(InstanceSpec spec, IpFamily family) {
        return spec.family() == family
                || spec.excludedAddresses().stream()
                        .anyMatch(vip -> vip.address().family() == family);
    }

    /**
     * Brings the macvlan up, which only a MASTER may do.
     *
     * @return 0, or -errno
     */
    public int bringUp() {
        return isUp || ifindex == 0 ? 0 : setUp(/* up= */ true);
    }

    /** Brings the macvlan down. */
    public void bringDown() {
        if (isUp && ifindex != 0) {
            setUp(/* up= */ false);
        }
    }

    private int setUp(boolean up) {
        int result = netlink.setUp(ifindex, up);
        if (result < 0) {
            LOG.debug("Cannot set {} {}: {}", interfaceName(), up ? "up" : "down", netlink.describe(result));
            return result;
        }
        isUp = up;
        Link link = services.network().link(virtual.interfaceName());
        if (link != null) {
            services.network().accept(new NetlinkMessage.NewLink(link.withUp(up)));
        }
        return 0;
    }

    /** Removes the macvlan. */
    public void close() {
        Link link = services.network().link(virtual.interfaceName());
        if (link != null && link.index() == ifindex) {
            netlink.removeLink(ifindex);
            services.network().accept(new NetlinkMessage.LinkGone(ifindex));
        }
        resetState();
    }

    private void resetState() {
        if (socket != null) {
            socket.close();
            socket = null;
        }
        if (arpParentIfindex != 0) {
            arp.release(arpParentIfindex);
            arpParentIfindex = 0;
        }
        ifindex = 0;
        isUp = false;
        configureError = null;
    }

    /** Removes a macvlan left by an earlier run and restores the settings of its parent. */
    private static void remove(HostServices services, Link link) {
        Link.Macvlan macvlan = link.macvlan();
        if (macvlan == null) {
            return;
        }
        alias(link)
                .flatMap(VirtualMacAlias::before)
                .ifPresent(before -> services.arpSettings().inherit(macvlan.base(), before));
        int result = services.netlink().removeLink(link.index());
        if (result == 0 || Errno.ENODEV.is(result)) {
            services.network().accept(new NetlinkMessage.LinkGone(link.index()));
        }
        LOG.info("Removing stale interface {}, left over from a previous run", link.name());
    }

    /** Removes macvlans of earlier runs that no instance needs. */
    public static void removeLeftovers(HostServices services, Iterable<InstanceSpec> wanted) {
        for (Link link : services.network().links()) {
            if (alias(link).filter(alias -> !alias.belongsToOtherProcess()).isPresent() && !isWanted(link, wanted)) {
                remove(services, link);
            }
        }
        services.arpSettings().restoreUnused();
    }

    private static boolean isWanted(Link link, Iterable<InstanceSpec> wanted) {
        for (InstanceSpec spec : wanted) {
            if (spec.virtualMac()
                    .filter(mac -> mac.interfaceName().equals(link.name()))
                    .isPresent()) {
                return true;
            }
        }
        return false;
    }

    /**
     * The interface alias of a macvlan, which {@code ip link show} displays. It lets a later agent recognize what a
     * killed one has left behind, and restore the parent interface's settings.
     *
     * @param process the ID of the process that created the macvlan
     * @param before the parent's original settings; empty if they were not changed
     * @param instance the instance's name
     */
    record VirtualMacAlias(long process, Optional<ArpSettings.Values> before, String instance) {
        private static final Pattern FORM =
                Pattern.compile("holdfast process (\\d{1,10})(?: arp_ignore (\\d) arp_announce (\\d))? instance (.*)");

        /** Parses an alias, or returns empty if Holdfast did not write it. */
        static Optional<VirtualMacAlias> parse(String alias) {
            Matcher parts = FORM.matcher(alias);
            if (!parts.matches()) {
                return Optional.empty();
            }
            Optional<ArpSettings.Values> before = Optional.ofNullable(parts.group(2))
                    .map(ignore -> new ArpSettings.Values(Integer.parseInt(ignore), Integer.parseInt(parts.group(3))));
            return Optional.of(new VirtualMacAlias(Long.parseLong(parts.group(1)), before, parts.group(4)));
        }

        /**
         * Returns whether another agent that is still running has created the macvlan. The process must be a JVM,
         * because a process ID from a container, such as 1, belongs to an unrelated program on the host.
         */
        boolean belongsToOtherProcess() {
            return process != ProcessHandle.current().pid()
                    && ProcessHandle.of(process)
                            .filter(other ->
                                    other.info().command().orElse("java").endsWith("java"))
                            .isPresent();
        }

        @Override
        public String toString() {
            return "holdfast process " + process
                    + before.map(values -> " arp_ignore " + values.ignore() + " arp_announce " + values.announce())
                            .orElse("")
                    + " instance " + instance;
        }
    }
}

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
 * <p>Adverts are received on the parent interface. This needs bridge mode: a private macvlan consumes all multicast
 * from hosts with the same MAC, including the adverts of another MASTER.
 */
public final class VirtualMacLink {
    private static final Logger LOG = LoggerFactory.getLogger(VirtualMacLink.class);
    private static final Path IPV6 = Path.of("/proc/sys/net/ipv6/conf");

    /** Loose: the way back to a client leads over the interface below, where its packets did not come from. */
    private static final Map<Ipv4Conf, Integer> IPV4_SETTINGS =
            Map.of(Ipv4Conf.ARP_IGNORE, 1, Ipv4Conf.RP_FILTER, 2, Ipv4Conf.PROMOTE_SECONDARIES, 1);

    private final HostServices host;
    private final NetlinkClient requests;
    private final ArpSettings arp;
    private final VirtualMac virtual;
    private int ifindex;
    private int quietBase;
    private boolean raised;
    private @Nullable RawSocket socket;
    private @Nullable String fault;
    private @Nullable String refused;
    private boolean ipv6;

    /** Does not create the macvlan yet. */
    public VirtualMacLink(HostServices host, VirtualMac virtual) {
        this.host = host;
        this.requests = host.requests();
        this.arp = host.arpSettings();
        this.virtual = virtual;
    }

    String interfaceName() {
        return virtual.interfaceName();
    }

    /** The macvlan; 0 while there is none. */
    public int ifindex() {
        return ifindex;
    }

    /** What adverts leave by; null while there is nothing, or if they leave by the interface below. */
    public @Nullable RawSocket socket() {
        return socket;
    }

    /** Why there is no macvlan as it should be, or null. */
    public @Nullable String fault() {
        return fault != null ? fault : refused;
    }

    /** Creates the macvlan if needed, provided that the parent interface exists. */
    public void follow(@Nullable Link base, InstanceSpec spec) {
        fault = null;
        Link link = base == null ? null : findOrMake(base);
        int index = link == null ? 0 : link.index();
        if (index != ifindex) {
            forget();
        }
        if (base == null || link == null) {
            return;
        }
        quieten(link, base, spec);
        raised = link.isUp();
        if (index != ifindex) {
            ifindex = index;
            configure(spec);
            // A killed run left it up. The instance sets it up again as MASTER.
            lower();
        } else if (refused != null || ipv6 != hasFamily(spec, IpFamily.IPV6)) {
            configure(spec);
        }
    }

    private @Nullable Link findOrMake(Link base) {
        Link link = host.network().link(virtual.interfaceName());
        if (link == null) {
            return make(base);
        }
        if (isFit(link, base)) {
            return link;
        }
        Optional<VirtualMacAlias> mark = mark(link);
        if (mark.isEmpty() || mark.get().isAnothers()) {
            fault = "interface " + link.name() + " exists and is not the virtual MAC of this instance"
                    + mark.map(other -> ", but that of process " + other.process() + " (" + other.instance() + ")")
                            .orElse("; remove it (ip link del " + link.name() + ") or configure another name");
            return null;
        }
        remove(host, link);
        return make(base);
    }

    private static Optional<VirtualMacAlias> mark(Link link) {
        return Optional.ofNullable(link.macvlan()).map(Link.Macvlan::alias).flatMap(VirtualMacAlias::parse);
    }

    /** Whether it is the one that this class would make; one without a mark was made a moment before its maker was killed. */
    private boolean isFit(Link link, Link base) {
        Link.Macvlan macvlan = link.macvlan();
        // A macvlan over a macvlan has the same link below.
        int below = base.macvlan() == null ? base.index() : base.macvlan().base();
        if (macvlan == null
                || macvlan.base() != below
                || macvlan.mode() != Link.Macvlan.BRIDGE
                || link.mac() != virtual.address()) {
            return false;
        }
        return link.index() == ifindex
                || mark(link)
                        .map(mark -> !mark.isAnothers())
                        .orElse(macvlan.alias().isEmpty() && !link.isUp());
    }

    private @Nullable Link make(Link base) {
        int result = requests.addMacvlan(virtual.interfaceName(), virtual.addressBytes(), base.index());
        if (result == 0 || Errno.EEXIST.is(result)) {
            result = requests.link(
                    virtual.interfaceName(), made -> host.network().accept(new NetlinkMessage.LinkIs(made)));
        }
        Link made = host.network().link(virtual.interfaceName());
        if (result < 0 || made == null) {
            fault = "the virtual MAC " + virtual.interfaceName() + " can't be created on " + base.name() + ": "
                    + requests.describe(result);
            return null;
        }
        return made;
    }

    /** The interface below must not answer for IPv4 addresses that are on the macvlan. */
    private void quieten(Link link, Link base, InstanceSpec spec) {
        int before = quietBase;
        quietBase = hasFamily(spec, IpFamily.IPV4) ? base.index() : 0;
        if (before != 0 && before != quietBase) {
            arp.release(before);
        }
        if (quietBase != 0 && quietBase != before) {
            mark(link).flatMap(VirtualMacAlias::before).ifPresent(own -> arp.inherit(quietBase, own));
        }
        // Save the old settings first, in case this process is killed after the change.
        mark(link, base, spec);
        if (quietBase != 0 && quietBase != before) {
            arp.hold(quietBase, base.name());
        }
    }

    private void mark(Link link, Link base, InstanceSpec spec) {
        Optional<ArpSettings.Values> before =
                quietBase == 0 ? Optional.empty() : Optional.of(arp.own(quietBase, base.name()));
        String alias = new VirtualMacAlias(ProcessHandle.current().pid(), before, spec.name()).toString();
        if (link.macvlan() != null && !link.macvlan().alias().equals(alias)) {
            int result = requests.setAlias(link.index(), alias);
            if (result < 0) {
                LOG.warn("{} can't be marked: {}", link.name(), requests.describe(result));
            } else {
                host.network().accept(new NetlinkMessage.LinkIs(link.withAlias(alias)));
            }
        }
    }

    private void configure(InstanceSpec spec) {
        refused = null;
        int result = requests.setIpv4(ifindex, IPV4_SETTINGS);
        if (result < 0) {
            refused =
                    "the virtual MAC " + virtual.interfaceName() + " can't be configured: " + requests.describe(result);
        }
        ipv6 = hasFamily(spec, IpFamily.IPV6);
        if (ipv6) {
            enableIpv6();
        } else {
            writeIpv6("disable_ipv6", 1);
        }
        if (virtual.transmit() == VirtualMac.Transmit.VIRTUAL && socket == null) {
            try {
                socket = RawSocket.openToSend(host.libc(), spec.family(), ifindex);
            } catch (SystemCallException e) {
                refused = "the virtual MAC " + virtual.interfaceName() + ": " + e.getMessage();
            }
        }
    }

    /** No address but the virtual ones: none from the MAC, none from routers. */
    private void enableIpv6() {
        int result = requests.setNoGeneratedAddress(ifindex);
        boolean enabled = writeIpv6("disable_ipv6", 0);
        if (result < 0 || !enabled) {
            refused = "the virtual MAC " + virtual.interfaceName() + " can't have IPv6"
                    + (result < 0 ? ": " + requests.describe(result) : "");
        }
        writeIpv6("accept_ra", 0);
        writeIpv6("autoconf", 0);
    }

    private boolean writeIpv6(String setting, int value) {
        Path file = IPV6.resolve(virtual.interfaceName()).resolve(setting);
        String wanted = Integer.toString(value);
        try {
            if (Files.readString(file).strip().equals(wanted)) {
                return true;
            }
            Files.writeString(file, wanted);
            return true;
        } catch (IOException e) {
            LOG.debug("{} can't be set to {}", file, value, e);
            return false;
        }
    }

    /** An instance of the one family may hold excluded addresses of the other. */
    private static boolean hasFamily(InstanceSpec spec, IpFamily family) {
        return spec.family() == family
                || spec.excludedAddresses().stream()
                        .anyMatch(vip -> vip.address().family() == family);
    }

    /**
     * Sets the macvlan up for a MASTER.
     *
     * @return 0, or -errno
     */
    public int raise() {
        return raised || ifindex == 0 ? 0 : setUp(true);
    }

    /** Sets the macvlan down. */
    public void lower() {
        if (raised && ifindex != 0) {
            setUp(false);
        }
    }

    private int setUp(boolean up) {
        int result = requests.setUp(ifindex, up);
        if (result < 0) {
            LOG.debug("{} can't be set {}: {}", interfaceName(), up ? "up" : "down", requests.describe(result));
            return result;
        }
        raised = up;
        Link link = host.network().link(virtual.interfaceName());
        if (link != null) {
            host.network().accept(new NetlinkMessage.LinkIs(link.withUp(up)));
        }
        return 0;
    }

    /** The instance ends, and its macvlan with it. */
    public void close() {
        Link link = host.network().link(virtual.interfaceName());
        if (link != null && link.index() == ifindex) {
            requests.removeLink(ifindex);
            host.network().accept(new NetlinkMessage.LinkGone(ifindex));
        }
        forget();
    }

    private void forget() {
        if (socket != null) {
            host.outbox().flush();
            socket.close();
            socket = null;
        }
        if (quietBase != 0) {
            arp.release(quietBase);
            quietBase = 0;
        }
        ifindex = 0;
        raised = false;
        refused = null;
    }

    /** Removes a macvlan left by an earlier run and restores the settings of its parent. */
    private static void remove(HostServices host, Link link) {
        Link.Macvlan macvlan = link.macvlan();
        if (macvlan == null) {
            return;
        }
        mark(link)
                .flatMap(VirtualMacAlias::before)
                .ifPresent(before -> host.arpSettings().inherit(macvlan.base(), before));
        int result = host.requests().removeLink(link.index());
        if (result == 0 || Errno.ENODEV.is(result)) {
            host.network().accept(new NetlinkMessage.LinkGone(link.index()));
        }
        LOG.info("removing {}, which an earlier run had left behind", link.name());
    }

    /** Removes macvlans of earlier runs that no instance needs. */
    public static void removeLeftovers(HostServices host, Iterable<InstanceSpec> wanted) {
        for (Link link : host.network().links()) {
            if (mark(link).filter(mark -> !mark.isAnothers()).isPresent() && !isWanted(link, wanted)) {
                remove(host, link);
            }
        }
        host.arpSettings().restoreUnused();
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
     * The text that a virtual MAC's link carries (its alias, {@code ip link show}), so that a later run knows what a killed one
     * left behind, and what the interface below had before.
     *
     * @param process who made the link
     * @param before the settings of the interface below; empty if they were not changed
     * @param instance whose it is
     */
    record VirtualMacAlias(long process, Optional<ArpSettings.Values> before, String instance) {
        private static final Pattern FORM =
                Pattern.compile("holdfast process (\\d{1,10})(?: arp_ignore (\\d) arp_announce (\\d))? instance (.*)");

        /** Reads an alias; empty if it is none of ours. */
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
         * Whether another process than this one made it, and still runs. One in a container was process 1, which is another
         * program outside.
         */
        boolean isAnothers() {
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

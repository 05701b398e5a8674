package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.engine.host.VirtualMacLink;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks the interface and the source address that an instance sends from, and any fault that prevents it. */
public final class SendingInterface {
    private static final long RETRY_NANOS = 1_000_000_000;

    private final AdvertisementServices services;
    private final AdvertisementDispatcher dispatcher;

    /** The macvlan interface, or null if the instance uses no virtual MAC. */
    private final @Nullable VirtualMacLink virtualMac;

    private int ifindex;
    private @Nullable IpAddress source;
    private @Nullable String fault;
    private boolean sendingImpossible;
    /** The address owner's VIPs that have been seen as this host's own addresses. */
    private final Set<IpAddress> ownAddresses = new HashSet<>();

    private long retryAtNanos = Long.MAX_VALUE;

    /** Starts without an interface; {@link #refresh} finds it. */
    public SendingInterface(AdvertisementServices services, AdvertisementDispatcher dispatcher, InstanceSpec spec) {
        this.services = services;
        this.dispatcher = dispatcher;
        this.virtualMac =
                spec.virtualMac().map(mac -> new VirtualMacLink(services, mac)).orElse(null);
    }

    /** Returns the index of the default interface for the VIPs, or 0 if it does not exist. */
    public int ifindex() {
        return virtualMac == null ? ifindex : virtualMac.ifindex();
    }

    /** Returns the socket for sending advertisements, or null if none is open. */
    public @Nullable RawSocket socket() {
        RawSocket ofVirtual = virtualMac == null ? null : virtualMac.socket();
        return ofVirtual != null ? ofVirtual : dispatcher.socket();
    }

    /** Returns the index of the interface on which advertisements are sent. */
    public int sendIfindex() {
        return virtualMac == null || virtualMac.socket() == null ? ifindex : virtualMac.ifindex();
    }

    /**
     * Brings the virtual MAC up, if there is one.
     *
     * @return 0, or -errno
     */
    public int bringUp() {
        return virtualMac == null ? 0 : virtualMac.bringUp();
    }

    /** Brings the virtual MAC down, if there is one. */
    public void bringDown() {
        if (virtualMac != null) {
            virtualMac.bringDown();
        }
    }

    /** Removes the virtual MAC, if there is one. */
    public void close() {
        if (virtualMac != null) {
            virtualMac.close();
        }
    }

    /** Returns the last known source address, even if it has since been removed, or null if there never was one. */
    public @Nullable IpAddress source() {
        return source;
    }

    /** Returns why the instance must be in FAULT, or null if its interfaces are usable. */
    public @Nullable String fault() {
        return fault;
    }

    /**
     * Returns whether advertisements can be sent. After a fault of another interface, the instance can still send its
     * resignation.
     */
    public boolean canSend() {
        return !sendingImpossible;
    }

    /** Returns when {@link #refresh} must retry a failed system call, or {@link Long#MAX_VALUE} for never. */
    public long retryAtNanos() {
        return retryAtNanos;
    }

    /**
     * Checks the current state of the host.
     *
     * @return whether the interface or the source changed
     */
    public boolean refresh(long now, InstanceSpec spec) {
        Link link = services.network().link(spec.interfaceName());
        int index = link == null ? 0 : link.index();
        boolean changed = index != ifindex;
        ifindex = index;
        dispatcher.updateLink(link);
        // Retry periodically, because no event reports that file descriptors or memory are available again.
        retryAtNanos = dispatcher.isComplete() ? Long.MAX_VALUE : now + RETRY_NANOS;
        if (virtualMac != null) {
            int before = virtualMac.ifindex();
            virtualMac.updateLink(link, spec);
            changed |= virtualMac.ifindex() != before;
            // Poll the macvlan, because no event reports a change of its sysctl settings.
            retryAtNanos = now + RETRY_NANOS;
        }
        IpAddress newSource = link == null ? null : chooseSource(spec, link);
        fault = interfaceFault(spec, link, newSource);
        sendingImpossible = link == null
                || LinkState.of(link) != LinkState.UP
                || (fault != null && !hasLostOnlySource(spec, newSource));
        if (fault == null) {
            fault = otherLinkFault(spec);
        }
        String addressRemoved = ownAddressFault(spec);
        fault = fault == null ? addressRemoved : fault;
        if (newSource != null && !newSource.equals(source)) {
            source = newSource;
            changed = true;
        }
        return changed;
    }

    /**
     * Returns whether the only fault is that the source address is gone. The instance can then still resign from that
     * address, because a multicast advertisement needs no route.
     */
    private boolean hasLostOnlySource(InstanceSpec spec, @Nullable IpAddress newSource) {
        return newSource == null
                && source != null
                && spec.family() == IpFamily.IPV4
                && spec.transport() instanceof Transport.Multicast
                && dispatcher.fault() == null;
    }

    private @Nullable String interfaceFault(InstanceSpec spec, @Nullable Link link, @Nullable IpAddress newSource) {
        String name = spec.interfaceName();
        String linkFault = linkFault(name, link);
        // A direct cable to the other host has no carrier when that host is down.
        if (linkFault != null && (link == null || spec.followsInterface())) {
            return linkFault;
        }
        if (newSource == null) {
            return spec.transport()
                    .source()
                    .or(() -> Optional.ofNullable(source).filter(last -> isInPeerList(spec, last)))
                    .map(configured -> "source address " + configured + " is not on this host")
                    .orElse("interface " + name + " has no " + describeSourceKind(spec)
                            + " address of its own to send advertisements from");
        }
        return dispatcher.fault();
    }

    /**
     * Returns a fault if the address owner's own address was removed, or else null. Holdfast does not restore the
     * address, because a DHCP server may have assigned it to another host. There is no fault as long as another of the
     * owner's addresses remains, because that one would then be on both this host and the new MASTER.
     */
    private @Nullable String ownAddressFault(InstanceSpec spec) {
        if (spec.priority() != RouterSettings.OWNER_PRIORITY) {
            ownAddresses.clear();
            return null;
        }
        boolean hasOwn = false;
        String addressRemoved = null;
        for (VipAddress vip : spec.addresses()) {
            List<HostAddress> entries = services.network().find(ifindex, vip.address());
            if (entries.stream().anyMatch(entry -> !entry.isManaged())) {
                ownAddresses.add(vip.address());
                hasOwn = true;
            } else if (entries.isEmpty() && ownAddresses.contains(vip.address())) {
                addressRemoved =
                        "this host's own address " + vip.address() + " was removed from " + spec.interfaceName();
            }
        }
        return hasOwn ? null : addressRemoved;
    }

    /** Returns the fault of the virtual MAC or of a VIP's separate device, or null. */
    private @Nullable String otherLinkFault(InstanceSpec spec) {
        String ofVirtual = virtualMac == null ? null : virtualMac.fault();
        return ofVirtual == null ? deviceFault(spec) : ofVirtual;
    }

    /** Returns the fault of a tracked device that one of the VIPs is assigned to, or null. */
    private @Nullable String deviceFault(InstanceSpec spec) {
        String fault = deviceFault(spec, spec.addresses());
        return fault == null ? deviceFault(spec, spec.excludedAddresses()) : fault;
    }

    private @Nullable String deviceFault(InstanceSpec spec, List<VipAddress> addresses) {
        for (VipAddress vip : addresses) {
            if (vip.options().device().isPresent() && vip.options().track()) {
                String fault = linkFault(spec.deviceOf(vip), services.network().link(spec.deviceOf(vip)));
                if (fault != null) {
                    return fault + ", and is needed for " + vip;
                }
            }
        }
        return null;
    }

    private @Nullable String linkFault(String name, @Nullable Link link) {
        return switch (services.network().state(link)) {
            case UP -> null;
            case COMING_UP -> "interface " + name + " is waiting for its up delay";
            case NO_CARRIER -> "interface " + name + " has no carrier";
            case DOWN -> "interface " + name + " is down";
            case ABSENT -> "interface " + name + " does not exist";
        };
    }

    private static boolean isInPeerList(InstanceSpec spec, @Nullable IpAddress address) {
        return spec.transport() instanceof Transport.Unicast unicast
                && unicast.peers().stream().anyMatch(peer -> peer.address().equals(address));
    }

    private static String describeSourceKind(InstanceSpec spec) {
        if (spec.family() == IpFamily.IPV4) {
            return "IPv4";
        }
        return usesLinkLocalSource(spec) ? "link-local IPv6" : "global IPv6";
    }

    private static boolean usesLinkLocalSource(InstanceSpec spec) {
        return !(spec.transport() instanceof Transport.Unicast unicast)
                || unicast.peers().isEmpty()
                || unicast.peers().getFirst().address().isLinkLocal();
    }

    /**
     * Chooses the source address. In order of preference, this is the configured address, one that is in the list of
     * unicast peers, the current source, or the interface's first address that is not a VIP. Only the address owner may
     * fall back to a VIP. Over IPv6 the source is link-local, unless the peers have global addresses.
     */
    private @Nullable IpAddress chooseSource(InstanceSpec spec, Link link) {
        Optional<IpAddress> configured = spec.transport().source();
        if (configured.isPresent()) {
            IpAddress address = configured.get();
            return services.network().isHostAddress(link.index(), address.family(), address.high(), address.low())
                    ? address
                    : null;
        }
        IpAddress best = null;
        IpAddress firstVip = null;
        for (HostAddress entry : services.network().addresses(link.index(), spec.family())) {
            IpAddress address = entry.address();
            if (!hasSuitableScope(spec, entry) || !entry.isUsable() || entry.isManaged()) {
                continue;
            }
            if (services.isVirtual().test(link.name(), address)) {
                firstVip = firstVip == null ? address : firstVip;
            } else if (isBetterSource(spec, address, best)) {
                best = address;
            }
        }
        if (isInPeerList(spec, source) && !isInPeerList(spec, best) && !isInPeerList(spec, firstVip)) {
            // The peers know this host only by the address that is gone.
            return null;
        }
        return best == null && spec.priority() == RouterSettings.OWNER_PRIORITY ? firstVip : best;
    }

    private static boolean hasSuitableScope(InstanceSpec spec, HostAddress entry) {
        boolean linkLocal = entry.address().isLinkLocal();
        if (spec.family() == IpFamily.IPV4) {
            // A DHCP client without a lease assigns itself a link-local address, which unicast peers would reject.
            return !linkLocal || usesLinkLocalSource(spec);
        }
        boolean temporary = (entry.flags() & HostAddress.IFA_F_SECONDARY) != 0;
        return linkLocal == usesLinkLocalSource(spec) && !temporary;
    }

    /** Prefers an address in the peer list and, among equals, the current source. */
    private boolean isBetterSource(InstanceSpec spec, IpAddress candidate, @Nullable IpAddress best) {
        boolean isCurrent = candidate.equals(source);
        if (isInPeerList(spec, candidate)) {
            return isCurrent || !isInPeerList(spec, best);
        }
        return best == null || (isCurrent && !isInPeerList(spec, best));
    }
}

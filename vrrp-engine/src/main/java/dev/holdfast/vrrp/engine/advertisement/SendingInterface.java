package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.host.VirtualMacLink;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An instance's interface and source address, or the reason why it can't send. */
public final class SendingInterface {
    private static final long RETRY_NANOS = 1_000_000_000;

    private final AdvertisementServices services;
    private final AdvertisementDispatcher dispatcher;
    private final @Nullable VirtualMacLink virtual;
    private int ifindex;
    private @Nullable IpAddress source;
    private @Nullable String fault;
    private boolean sendingImpossible;
    /** Virtual addresses that were seen as this host's own addresses. */
    private final Set<IpAddress> own = new HashSet<>();

    private long retryAtNanos = Long.MAX_VALUE;

    /** Starts without an interface; {@link #refresh} finds it. */
    public SendingInterface(AdvertisementServices services, AdvertisementDispatcher dispatcher, InstanceSpec spec) {
        this.services = services;
        this.dispatcher = dispatcher;
        this.virtual =
                spec.virtualMac().map(mac -> new VirtualMacLink(services, mac)).orElse(null);
    }

    /** The link for addresses that name no other device; 0 while there is none. */
    public int ifindex() {
        return virtual == null ? ifindex : virtual.ifindex();
    }

    /** The socket for sending advertisements; null while there is none. */
    public @Nullable RawSocket socket() {
        RawSocket ofVirtual = virtual == null ? null : virtual.socket();
        return ofVirtual != null ? ofVirtual : dispatcher.socket();
    }

    /** The link that advertisements are sent on. */
    public int sendIfindex() {
        return virtual == null || virtual.socket() == null ? ifindex : virtual.ifindex();
    }

    /**
     * Prepares the link for MASTER; call it before the first advertisement.
     *
     * @return 0, or -errno
     */
    public int bringUp() {
        return virtual == null ? 0 : virtual.bringUp();
    }

    /** Sets the virtual MAC down, if there is one. */
    public void bringDown() {
        if (virtual != null) {
            virtual.bringDown();
        }
    }

    /** Removes the virtual MAC, if there is one. */
    public void close() {
        if (virtual != null) {
            virtual.close();
        }
    }

    /** The last source address; it stays known while it is missing. */
    public @Nullable IpAddress source() {
        return source;
    }

    /** Why the instance can't serve, or null. */
    public @Nullable String fault() {
        return fault;
    }

    /** Whether advertisements can be sent. After a fault of another interface, the instance can still send its resignation. */
    public boolean canSend() {
        return !sendingImpossible;
    }

    /** When {@link #refresh} must retry a failed system call; {@link Long#MAX_VALUE}: never. */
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
        // No event reports that descriptors or memory are available again.
        retryAtNanos = dispatcher.isComplete() ? Long.MAX_VALUE : now + RETRY_NANOS;
        if (virtual != null) {
            int before = virtual.ifindex();
            virtual.updateLink(link, spec);
            changed |= virtual.ifindex() != before;
            // No event reports a change of its settings either.
            retryAtNanos = now + RETRY_NANOS;
        }
        IpAddress found = link == null ? null : chooseSource(spec, link);
        fault = interfaceFault(spec, link, found);
        sendingImpossible = link == null
                || LinkState.of(link) != LinkState.UP
                || (fault != null && !hasLostOnlySource(spec, found));
        if (fault == null) {
            fault = otherLinkFault(spec);
        }
        String gone = ownAddressFault(spec);
        fault = fault == null ? gone : fault;
        if (found != null && !found.equals(source)) {
            source = found;
            changed = true;
        }
        return changed;
    }

    /** If only the source address is gone, the instance can still resign from it: multicast advertisements need no reply. */
    private boolean hasLostOnlySource(InstanceSpec spec, @Nullable IpAddress found) {
        return found == null
                && source != null
                && spec.family() == IpFamily.IPV4
                && spec.transport() instanceof Transport.Multicast
                && dispatcher.fault() == null;
    }

    private @Nullable String interfaceFault(InstanceSpec spec, @Nullable Link link, @Nullable IpAddress found) {
        String name = spec.interfaceName();
        String broken = linkFault(name, link);
        // A direct cable to the other host has no carrier when that host is down.
        if (broken != null && (link == null || spec.followsInterface())) {
            return broken;
        }
        if (found == null) {
            String family = spec.family() == IpFamily.IPV4
                    ? "IPv4"
                    : usesLinkLocalSource(spec) ? "link-local IPv6" : "global IPv6";
            return spec.transport()
                    .source()
                    .or(() -> Optional.ofNullable(source).filter(last -> isListed(spec, last)))
                    .map(configured -> "source address " + configured + " is not on this host")
                    .orElse("interface " + name + " has no " + family
                            + " address of its own to send advertisements from");
        }
        return dispatcher.fault();
    }

    /**
     * The fault of an owner whose own address was removed. Holdfast does not put it back: it would become a virtual
     * address, and a DHCP server may have given it to another host. Null if nothing is gone. Also null if other own
     * addresses remain, because they would stay here in FAULT while another host took them too.
     */
    private @Nullable String ownAddressFault(InstanceSpec spec) {
        if (spec.priority() != RouterSettings.OWNER_PRIORITY) {
            own.clear();
            return null;
        }
        boolean hasOwn = false;
        String gone = null;
        for (VipAddress vip : spec.addresses()) {
            List<HostAddress> entries = services.network().find(ifindex, vip.address());
            if (entries.stream().anyMatch(entry -> !entry.isManaged())) {
                own.add(vip.address());
                hasOwn = true;
            } else if (entries.isEmpty() && own.contains(vip.address())) {
                gone = "this host's own address " + vip.address() + " was removed from " + spec.interfaceName();
            }
        }
        return hasOwn ? null : gone;
    }

    /** Why the links besides the interface can't serve, or null. */
    private @Nullable String otherLinkFault(InstanceSpec spec) {
        String ofVirtual = virtual == null ? null : virtual.fault();
        return ofVirtual == null ? deviceFault(spec) : ofVirtual;
    }

    /** Why another interface that holds some of the addresses can't serve, or null. */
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

    private static boolean isListed(InstanceSpec spec, @Nullable IpAddress address) {
        return spec.transport() instanceof Transport.Unicast unicast
                && unicast.peers().stream().anyMatch(peer -> peer.address().equals(address));
    }

    private static boolean usesLinkLocalSource(InstanceSpec spec) {
        return !(spec.transport() instanceof Transport.Unicast unicast)
                || unicast.peers().isEmpty()
                || unicast.peers().getFirst().address().isLinkLocal();
    }

    /**
     * Prefers the configured address, then one in the list of peers, then the current source, then the interface's first address that is not
     * virtual. An owner may use a virtual one. Over IPv6 it is link-local, unless the peers have global addresses.
     */
    private @Nullable IpAddress chooseSource(InstanceSpec spec, Link link) {
        Optional<IpAddress> configured = spec.transport().source();
        if (configured.isPresent()) {
            IpAddress address = configured.get();
            return services.network().isHostAddress(link.index(), address.family(), address.high(), address.low())
                    ? address
                    : null;
        }
        IpAddress first = null;
        IpAddress virtual = null;
        for (HostAddress entry : services.network().addresses(link.index(), spec.family())) {
            IpAddress address = entry.address();
            // A DHCP client without a lease makes up a link-local address. Unicast peers would not know it.
            boolean fits = spec.family() == IpFamily.IPV4
                    ? !address.isLinkLocal() || usesLinkLocalSource(spec)
                    : (address.isLinkLocal() == usesLinkLocalSource(spec)
                            && (entry.flags() & HostAddress.IFA_F_SECONDARY) == 0);
            if (!fits || !entry.isUsable() || entry.isManaged()) {
                continue;
            }
            if (services.isVirtual().test(link.name(), address)) {
                virtual = virtual == null ? address : virtual;
            } else if (isListed(spec, address) && (address.equals(source) || !isListed(spec, first))) {
                first = address;
            } else if (first == null || (address.equals(source) && !isListed(spec, first))) {
                first = address;
            }
        }
        if (isListed(spec, source) && !isListed(spec, first) && !isListed(spec, virtual)) {
            // The peers know this host only by the address that is gone.
            return null;
        }
        return first != null || spec.priority() != RouterSettings.OWNER_PRIORITY ? first : virtual;
    }
}

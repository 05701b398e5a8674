package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.host.VirtualMacLink.VirtualMacAlias;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache of this host's network interfaces and addresses, which is updated from netlink messages and performs no I/O.
 */
public final class HostNetwork {
    private static final int MAX_REMOVERS = 1024;

    private final LinkDebouncer debouncer = new LinkDebouncer();
    private final Map<Integer, Link> links = new HashMap<>();

    /** The netlink port ID that last removed each address. */
    private final Map<IpAddress, Integer> removers = new HashMap<>();

    /** The addresses in the kernel's order, in which an interface's primary address comes first. */
    private final List<HostAddress> addresses = new ArrayList<>();

    /** Empties the cache before a new dump is loaded. */
    public void clear() {
        links.clear();
        addresses.clear();
    }

    /**
     * Applies a kernel message.
     *
     * @return whether something changed
     */
    public boolean accept(NetlinkMessage message) {
        return switch (message) {
            case NetlinkMessage.NewLink(Link link) -> !link.equals(links.put(link.index(), link));
            case NetlinkMessage.LinkGone(int ifindex) -> {
                boolean hadAddresses = addresses.removeIf(a -> a.ifindex() == ifindex);
                yield links.remove(ifindex) != null || hadAddresses;
            }
            case NetlinkMessage.NewAddress(HostAddress address) -> put(address);
            case NetlinkMessage.AddressGone(HostAddress address, int port) -> {
                if (removers.size() >= MAX_REMOVERS) {
                    removers.clear();
                }
                removers.put(address.address(), port);
                yield addresses.removeIf(address::sameEntry);
            }
            case NetlinkMessage.Ack _, NetlinkMessage.Done _, NetlinkMessage.Interrupted _, NetlinkMessage.Route _ ->
                false;
        };
    }

    private boolean put(HostAddress address) {
        for (int i = 0; i < addresses.size(); i++) {
            if (addresses.get(i).sameEntry(address)) {
                return !address.equals(addresses.set(i, address));
            }
        }
        addresses.add(address);
        return true;
    }

    /** Returns the link with this name, or null. */
    public @Nullable Link link(String name) {
        for (Link link : links.values()) {
            if (link.name().equals(name)) {
                return link;
            }
        }
        return null;
    }

    /** Returns the debouncer that applies the up and down delays to {@link #state}. */
    public LinkDebouncer debouncer() {
        return debouncer;
    }

    /** Passes the current link states to the debouncer. */
    public void debounce(long now) {
        Map<String, LinkState> actual = new HashMap<>();
        links.values().forEach(link -> actual.put(link.name(), LinkState.of(link)));
        debouncer.update(now, actual);
    }

    /** Returns a link's effective state for instances and trackers, with its up and down delays applied. */
    public LinkState state(@Nullable Link link) {
        return link == null ? LinkState.ABSENT : debouncer.state(link.name(), LinkState.of(link));
    }

    /** Returns the effective state of every link, by name. */
    Map<String, LinkState> linkStates() {
        Map<String, LinkState> states = new HashMap<>();
        links.values().forEach(link -> states.put(link.name(), state(link)));
        return states;
    }

    /** Returns the link with this index, or null. */
    public @Nullable Link link(int ifindex) {
        return links.get(ifindex);
    }

    List<Link> links() {
        return List.copyOf(links.values());
    }

    /** Returns the index of a macvlan's parent, or 0 for any other link. */
    int parentOf(int ifindex) {
        Link link = links.get(ifindex);
        return link == null || link.macvlan() == null ? 0 : link.macvlan().base();
    }

    /**
     * Returns whether a link of this host has that MAC. Virtual MACs do not count, because other hosts have them too.
     */
    public boolean hasMac(long mac) {
        for (Link link : links.values()) {
            if (link.mac() == mac && !isVirtualMac(link)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether an interface is the macvlan of a virtual MAC. */
    public boolean isVirtualMac(int ifindex) {
        Link link = links.get(ifindex);
        return link != null && isVirtualMac(link);
    }

    private static boolean isVirtualMac(Link link) {
        return link.macvlan() != null
                && VirtualMacAlias.parse(link.macvlan().alias()).isPresent();
    }

    /** Returns the netlink port ID that last removed the address, or 0 if it is unknown. */
    int removerOf(IpAddress address) {
        return removers.getOrDefault(address, 0);
    }

    /** Returns an interface's addresses of one family, in the kernel's order. */
    public List<HostAddress> addresses(int ifindex, IpFamily family) {
        return addresses.stream()
                .filter(entry -> entry.ifindex() == ifindex && entry.address().family() == family)
                .toList();
    }

    /** Returns a copy of all addresses on all interfaces. */
    public List<HostAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** Returns an interface's entries for an address. There can be several with different prefix lengths. */
    public List<HostAddress> find(int ifindex, IpAddress address) {
        return addresses.stream()
                .filter(entry -> entry.ifindex() == ifindex && entry.address().equals(address))
                .toList();
    }

    /** Returns whether an interface has the address, and it has not failed duplicate address detection. */
    boolean hasUsable(int ifindex, IpAddress address) {
        return find(ifindex, address).stream().anyMatch(entry -> !entry.isDadFailed());
    }

    /** Returns whether an interface has the address, with any prefix length. */
    public boolean has(int ifindex, IpAddress address) {
        return !find(ifindex, address).isEmpty();
    }

    /**
     * Returns whether an address is one of the host's own, as opposed to a VIP that Holdfast has added. This runs for
     * every packet, so it takes the halves of the {@link IpAddress} and allocates no memory.
     *
     * @param ifindex the interface to check if the address is link-local. Other addresses match on any interface
     */
    public boolean isHostAddress(int ifindex, IpFamily family, long high, long low) {
        for (int i = 0; i < addresses.size(); i++) {
            HostAddress entry = addresses.get(i);
            IpAddress address = entry.address();
            if (address.low() == low
                    && address.high() == high
                    && address.family() == family
                    && !entry.isManaged()
                    && (entry.ifindex() == ifindex || !address.isLinkLocal())) {
                return true;
            }
        }
        return false;
    }
}

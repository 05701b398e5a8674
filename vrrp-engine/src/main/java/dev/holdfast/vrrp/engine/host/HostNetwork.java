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
 * A cache of this host's links and addresses, updated from netlink messages. Does no I/O. {@link #isHostAddress} allocates nothing, because it runs for each
 * datagram.
 */
public final class HostNetwork {
    private static final int MAX_REMOVERS = 1024;

    private final LinkDebouncer debouncer = new LinkDebouncer();
    private final Map<Integer, Link> links = new HashMap<>();

    /** Who removed an address last, by netlink port. */
    private final Map<IpAddress, Integer> removers = new HashMap<>();

    /** In the kernel's order, in which the first address of an interface is its primary one. */
    private final List<HostAddress> addresses = new ArrayList<>();

    /** Forgets everything, before a dump. */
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
            case NetlinkMessage.Ack _, NetlinkMessage.Done _ -> false;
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

    /** The link of that name, or null. */
    public @Nullable Link link(String name) {
        for (Link link : links.values()) {
            if (link.name().equals(name)) {
                return link;
            }
        }
        return null;
    }

    /** What delays the changes of {@link #state}. */
    public LinkDebouncer debouncer() {
        return debouncer;
    }

    /** Starts and ends the delays of links. */
    public void debounce(long now) {
        Map<String, LinkState> actual = new HashMap<>();
        links.values().forEach(link -> actual.put(link.name(), LinkState.of(link)));
        debouncer.update(now, actual);
    }

    /** The state that counts for instances and trackers: the kernel's, after the link's delays. */
    public LinkState state(@Nullable Link link) {
        return link == null ? LinkState.ABSENT : debouncer.state(link.name(), LinkState.of(link));
    }

    /** Every link by its name. */
    Map<String, LinkState> linkStates() {
        Map<String, LinkState> states = new HashMap<>();
        links.values().forEach(link -> states.put(link.name(), state(link)));
        return states;
    }

    /** The link of that index, or null. */
    public @Nullable Link link(int ifindex) {
        return links.get(ifindex);
    }

    /** All links. */
    List<Link> links() {
        return List.copyOf(links.values());
    }

    /** The parent of a macvlan; 0 for other links. */
    int parentOf(int ifindex) {
        Link link = links.get(ifindex);
        return link == null || link.macvlan() == null ? 0 : link.macvlan().base();
    }

    /** Whether a link of this host has that MAC. Virtual MACs don't count, because other hosts have them too. */
    public boolean hasMac(long mac) {
        for (Link link : links.values()) {
            if (link.mac() == mac && !isVirtualMac(link)) {
                return true;
            }
        }
        return false;
    }

    /** Whether an interface was made for a virtual MAC, so that it has no addresses but virtual ones. */
    public boolean isVirtualMac(int ifindex) {
        Link link = links.get(ifindex);
        return link != null && isVirtualMac(link);
    }

    private static boolean isVirtualMac(Link link) {
        return link.macvlan() != null
                && VirtualMacAlias.parse(link.macvlan().alias()).isPresent();
    }

    /** The netlink port that removed the address last; 0 if that is not known. */
    int removerOf(IpAddress address) {
        return removers.getOrDefault(address, 0);
    }

    /** The addresses of one family on an interface, in the kernel's order. */
    public List<HostAddress> addresses(int ifindex, IpFamily family) {
        return addresses.stream()
                .filter(entry -> entry.ifindex() == ifindex && entry.address().family() == family)
                .toList();
    }

    /** Returns a copy of all addresses on all interfaces. */
    public List<HostAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** The entries with that address on an interface: none, one, or several that differ in the prefix length. */
    public List<HostAddress> find(int ifindex, IpAddress address) {
        return addresses.stream()
                .filter(entry -> entry.ifindex() == ifindex && entry.address().equals(address))
                .toList();
    }

    /** Whether an interface has the address, and it has not failed duplicate address detection. */
    boolean uses(int ifindex, IpAddress address) {
        return find(ifindex, address).stream().anyMatch(entry -> !entry.isDadFailed());
    }

    /** Whether an interface has the address, with whatever prefix. */
    public boolean has(int ifindex, IpAddress address) {
        return !find(ifindex, address).isEmpty();
    }

    /**
     * Whether any interface has the address and Holdfast did not add it; {@code high} and {@code low} as in {@link IpAddress}.
     *
     * @param ifindex the link that is asked about: a link-local address is valid only on its link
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

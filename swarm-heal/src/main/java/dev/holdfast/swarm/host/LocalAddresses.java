package dev.holdfast.swarm.host;

import dev.holdfast.swarm.core.cluster.Subnet;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The IP addresses and routes of this host. Self-healing uses them to validate the address that a node advertises, and
 * to notice when that address has changed.
 */
public interface LocalAddresses {
    /** The interface and the source address that the kernel chooses for outgoing packets. */
    record Source(String interfaceName, InetAddress address) {}

    /** Returns an implementation that queries the kernel. */
    static LocalAddresses ofThisHost() {
        return new KernelAddresses();
    }

    /** Returns the current addresses of all interfaces, or an empty set if they cannot be read. */
    Set<InetAddress> current();

    /** Returns the networks of all interfaces, each with this host's address in it. */
    List<Subnet> subnets();

    /** Returns the source for packets to the target, or empty if there is no route. No packet is sent. */
    Optional<Source> sourceFor(InetAddress target);

    /**
     * Returns whether the target is unroutable, or is routed over an interface other than the one with the address
     * {@code own}. Returns false if no interface has that address.
     */
    boolean lacksRouteVia(InetAddress target, InetAddress own);

    /**
     * Returns the source that has replaced a former address of this host, for example after a new DHCP lease. The
     * result is empty if the host still has the address or has no route yet, and is never one of the VIPs.
     */
    default Optional<Source> replacementFor(InetAddress lost, Set<InetAddress> vips) {
        if (current().contains(lost)) {
            return Optional.empty();
        }
        Source source = sourceFor(lost).orElse(null);
        if (source == null) {
            return Optional.empty();
        }
        if (source.address().isSiteLocalAddress() != lost.isSiteLocalAddress()) {
            // One private and one public address suggest NAT, as in most clouds, rather than a change.
            return Optional.empty();
        }
        if (!vips.contains(source.address())) {
            return Optional.of(source);
        }
        // The kernel prefers a VIP that was added before the host's new address, which is on the same interface.
        for (InetAddress own : current()) {
            boolean isSameFamily = own.getClass() == lost.getClass();
            if (isSameFamily && !own.isLinkLocalAddress() && !vips.contains(own) && !lacksRouteVia(lost, own)) {
                return Optional.of(new Source(source.interfaceName(), own));
            }
        }
        return Optional.empty();
    }
}

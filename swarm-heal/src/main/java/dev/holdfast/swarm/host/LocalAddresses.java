package dev.holdfast.swarm.host;

import dev.holdfast.swarm.core.cluster.Subnet;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The IP addresses and routes of this host. Self-healing uses them to validate the address that a node advertises, and
 * to notice when that address has changed. The default methods assume no routing information, so that a test can supply
 * a lambda.
 */
@FunctionalInterface
public interface LocalAddresses {

    /** Returns the current addresses of all interfaces, or an empty set if they cannot be read. */
    Set<InetAddress> current();

    /** Returns the networks of all interfaces, each with this host's address in it. */
    default List<Subnet> subnets() {
        return List.of();
    }

    /** The interface and the source address that the kernel chooses for outgoing packets. */
    record Source(String interfaceName, InetAddress address) {}

    /** Returns the source for packets to the target, or empty if there is no route. No packet is sent. */
    default Optional<Source> sourceFor(InetAddress target) {
        return Optional.empty();
    }

    /**
     * Returns whether the target is unroutable, or is routed over an interface other than the one with the address
     * {@code own}. Returns false if no interface has that address.
     */
    default boolean lacksRouteVia(InetAddress target, InetAddress own) {
        return false;
    }

    /**
     * Returns the source that has replaced a former address of this host, for example after a new DHCP lease. The
     * result is empty if the host still has the address or has no route yet. It is also empty if only one of the two
     * addresses is private, which suggests NAT, as in most clouds.
     */
    default Optional<Source> replacementFor(InetAddress lost) {
        if (current().contains(lost)) {
            return Optional.empty();
        }
        return sourceFor(lost).filter(source -> source.address().isSiteLocalAddress() == lost.isSiteLocalAddress());
    }

    /**
     * Like {@link #replacementFor(InetAddress)}, but never returns a VIP. The kernel would choose a VIP as the source
     * if the VIP was added before the host's new address.
     */
    default Optional<Source> replacementFor(InetAddress lost, Set<InetAddress> vips) {
        Optional<Source> source = replacementFor(lost);
        if (source.isEmpty() || !vips.contains(source.get().address())) {
            return source;
        }
        // The kernel chose a VIP. Look for another address of the same IP version on the same interface.
        return current().stream()
                .filter(own -> own.getClass() == lost.getClass() && !own.isLinkLocalAddress())
                .filter(own -> !vips.contains(own) && !lacksRouteVia(lost, own))
                .findFirst()
                .map(own -> new Source(source.get().interfaceName(), own));
    }

    /** Returns an implementation that queries the kernel. */
    static LocalAddresses ofThisHost() {
        return new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return subnets().stream().map(Subnet::address).collect(Collectors.toUnmodifiableSet());
            }

            @Override
            public List<Subnet> subnets() {
                try {
                    return NetworkInterface.networkInterfaces()
                            .flatMap(nic -> nic.getInterfaceAddresses().stream())
                            .map(own -> new Subnet(own.getAddress(), own.getNetworkPrefixLength()))
                            .toList();
                } catch (SocketException e) {
                    return List.of();
                }
            }

            @Override
            public boolean lacksRouteVia(InetAddress target, InetAddress own) {
                try {
                    NetworkInterface ownInterface = NetworkInterface.getByInetAddress(own);
                    if (ownInterface == null) {
                        return false;
                    }
                    return sourceFor(target)
                            .filter(source -> source.interfaceName().equals(ownInterface.getName()))
                            .isEmpty();
                } catch (SocketException e) {
                    return true;
                }
            }

            @Override
            public Optional<Source> sourceFor(InetAddress target) {
                // Connecting a UDP socket sends nothing. Port 9 is discard.
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.connect(target, 9);
                    NetworkInterface outgoing = NetworkInterface.getByInetAddress(socket.getLocalAddress());
                    return Optional.ofNullable(outgoing)
                            .map(nic -> new Source(nic.getName(), socket.getLocalAddress()));
                } catch (IOException | RuntimeException e) {
                    return Optional.empty();
                }
            }
        };
    }
}

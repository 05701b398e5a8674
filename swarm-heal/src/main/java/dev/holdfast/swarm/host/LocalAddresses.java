package dev.holdfast.swarm.host;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The addresses on this host's interfaces. */
@FunctionalInterface
public interface LocalAddresses {

    /** {@return the addresses as they are now; empty if they cannot be read} */
    Set<InetAddress> current();

    /** The source of outgoing packets. */
    record Source(String interfaceName, InetAddress address) {}

    /** {@return the source for packets to that host; null without a route} Sends nothing. */
    default @Nullable Source sourceFor(InetAddress other) {
        return null;
    }

    /**
     * {@return whether this host has no route to the other one, or one over another interface than that of {@code own}} False if
     * no interface has that address.
     */
    default boolean lacksRouteVia(InetAddress other, InetAddress own) {
        return false;
    }

    /**
     * {@return the source that replaces a lost address, or null} An address does not count as lost if there is no route
     * yet, or if it looks like a NAT address, as in most clouds.
     */
    default @Nullable Source replacementFor(InetAddress lost) {
        Source source = current().contains(lost) ? null : sourceFor(lost);
        return source == null || source.address().isSiteLocalAddress() != lost.isSiteLocalAddress() ? null : source;
    }

    /** The same, but never a virtual address. The kernel prefers one if it was there before the new address. */
    default @Nullable Source replacementFor(InetAddress lost, Set<InetAddress> vips) {
        Source source = replacementFor(lost);
        return source == null || !vips.contains(source.address())
                ? source
                : current().stream()
                        .filter(own -> own.getClass() == lost.getClass() && !own.isLinkLocalAddress())
                        .filter(own -> !vips.contains(own) && !lacksRouteVia(lost, own))
                        .findFirst()
                        .map(own -> new Source(source.interfaceName(), own))
                        .orElse(null);
    }

    /** {@return the kernel's view} */
    static LocalAddresses ofThisHost() {
        return new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                try {
                    return NetworkInterface.networkInterfaces()
                            .flatMap(nic -> nic.getInterfaceAddresses().stream())
                            .map(InterfaceAddress::getAddress)
                            .collect(Collectors.toUnmodifiableSet());
                } catch (SocketException e) {
                    return Set.of();
                }
            }

            @Override
            public boolean lacksRouteVia(InetAddress other, InetAddress own) {
                try {
                    NetworkInterface ownInterface = NetworkInterface.getByInetAddress(own);
                    Source outgoing = sourceFor(other);
                    return ownInterface != null
                            && (outgoing == null || !outgoing.interfaceName().equals(ownInterface.getName()));
                } catch (SocketException e) {
                    return true;
                }
            }

            @Override
            public @Nullable Source sourceFor(InetAddress other) {
                // Connecting a UDP socket sends nothing. Port 9 is discard.
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.connect(other, 9);
                    NetworkInterface outgoing = NetworkInterface.getByInetAddress(socket.getLocalAddress());
                    return outgoing == null ? null : new Source(outgoing.getName(), socket.getLocalAddress());
                } catch (IOException | RuntimeException e) {
                    return null;
                }
            }
        };
    }
}

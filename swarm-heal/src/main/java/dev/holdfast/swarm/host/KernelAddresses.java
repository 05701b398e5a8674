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

/** Reads this host's addresses and routes from the kernel at each call. */
final class KernelAddresses implements LocalAddresses {
    private static final int DISCARD_PORT = 9;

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
    public Optional<Source> sourceFor(InetAddress target) {
        // Connecting a UDP socket makes the kernel choose a route, but sends nothing.
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(target, DISCARD_PORT);
            InetAddress source = socket.getLocalAddress();
            NetworkInterface outgoing = NetworkInterface.getByInetAddress(source);
            return outgoing == null ? Optional.empty() : Optional.of(new Source(outgoing.getName(), source));
        } catch (IOException | RuntimeException e) {
            return Optional.empty();
        }
    }

    @Override
    public boolean lacksRouteVia(InetAddress target, InetAddress own) {
        try {
            NetworkInterface ownInterface = NetworkInterface.getByInetAddress(own);
            if (ownInterface == null) {
                return false;
            }
            Optional<Source> source = sourceFor(target);
            return source.isEmpty() || !source.get().interfaceName().equals(ownInterface.getName());
        } catch (SocketException e) {
            return true;
        }
    }
}

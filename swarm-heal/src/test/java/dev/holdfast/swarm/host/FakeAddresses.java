package dev.holdfast.swarm.host;

import dev.holdfast.swarm.core.cluster.Subnet;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The addresses of a host with the single interface eth0.
 *
 * @param source the source address of every route, or empty if routes are unknown
 */
public record FakeAddresses(Set<InetAddress> current, Optional<InetAddress> source) implements LocalAddresses {
    public static FakeAddresses withoutRoutes(Set<InetAddress> current) {
        return new FakeAddresses(current, Optional.empty());
    }

    public static FakeAddresses routedFrom(InetAddress only) {
        return new FakeAddresses(Set.of(only), Optional.of(only));
    }

    @Override
    public List<Subnet> subnets() {
        return List.of();
    }

    @Override
    public Optional<Source> sourceFor(InetAddress target) {
        return source.map(address -> new Source("eth0", address));
    }

    @Override
    public boolean lacksRouteVia(InetAddress target, InetAddress own) {
        return false;
    }
}

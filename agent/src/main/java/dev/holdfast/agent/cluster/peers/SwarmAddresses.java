package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Caches the addresses of the Swarm's nodes, where {@link PeerMessenger} looks for other agents. Docker cannot
 * list the nodes while the Swarm has no leader, which is exactly when the agents need each other.
 */
public final class SwarmAddresses {
    private Set<InetAddress> cachedNodes = Set.of();

    /**
     * Refreshes the cache if Docker currently lists nodes, and returns the addresses of all known nodes and managers.
     *
     * @param world the reconciler's current view of the Swarm; empty if Swarm support is disabled
     */
    public synchronized Set<InetAddress> updateAndGet(Optional<World> world) {
        Set<InetAddress> listed = world.stream()
                .flatMap(current -> current.nodes().stream())
                .flatMap(node -> node.address().stream())
                .map(address -> Endpoint.parse(address, Endpoint.SWARM_PORT).flatMap(Endpoint::address))
                .flatMap(Optional::stream)
                .collect(Collectors.toSet());
        if (!listed.isEmpty()) {
            cachedNodes = listed;
        }
        Set<InetAddress> addresses = new LinkedHashSet<>(cachedNodes);
        managerEndpoints(world).stream()
                .map(Endpoint::address)
                .flatMap(Optional::stream)
                .forEach(addresses::add);
        return addresses;
    }

    /** Returns the endpoints of the managers that the local Docker daemon or the last known leader has listed. */
    public static Set<Endpoint> managerEndpoints(Optional<World> world) {
        return world.stream()
                .flatMap(current -> Stream.concat(
                        current.managers().stream(),
                        current.membership().views().stream().flatMap(List::stream)))
                .map(Manager::endpoint)
                .flatMap(Optional::stream)
                .collect(Collectors.toSet());
    }
}

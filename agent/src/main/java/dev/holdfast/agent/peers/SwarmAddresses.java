package dev.holdfast.agent.peers;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers the addresses of the Swarm's nodes. Healing needs them when there is no leader, and Docker can't list them
 * then.
 */
public final class SwarmAddresses {
    private Set<InetAddress> nodes = Set.of();

    /** {@return the addresses of all nodes last known} */
    public synchronized Set<InetAddress> of(Optional<World> world) {
        Set<InetAddress> listed = world.stream()
                .flatMap(known -> known.nodes().stream())
                .map(SwarmNode::address)
                .map(address -> Endpoint.parse(address, Endpoint.SWARM_PORT))
                .filter(Objects::nonNull)
                .map(Endpoint::address)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
        if (!listed.isEmpty()) {
            nodes = listed;
        }
        Set<InetAddress> all = new LinkedHashSet<>(nodes);
        managers(world).stream().map(Endpoint::address).filter(Objects::nonNull).forEach(all::add);
        return all;
    }

    /** {@return the managers' endpoints, from the engine's list and from the last leader's list} */
    public static Set<Endpoint> managers(Optional<World> world) {
        return world.stream()
                .flatMap(known -> Stream.concat(
                        known.managers().stream(),
                        known.membership().views().stream().flatMap(List::stream)))
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }
}

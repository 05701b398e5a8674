package dev.holdfast.agent.peers;

import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.net.InetAddress;
import java.util.LinkedHashSet;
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
    public synchronized Set<InetAddress> of(Optional<HealStatus> status, Optional<SwarmHealer.Poll> poll) {
        Set<InetAddress> listed = poll.stream()
                .flatMap(latest -> latest.snapshot().nodes().stream())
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
        managers(status, poll).stream()
                .map(Endpoint::address)
                .filter(Objects::nonNull)
                .forEach(all::add);
        return all;
    }

    /** {@return the managers' endpoints, from the engine's list and from the last leader's list} */
    public static Set<Endpoint> managers(Optional<HealStatus> status, Optional<SwarmHealer.Poll> poll) {
        return Stream.concat(
                        status.stream().flatMap(heal -> heal.managers().stream()),
                        poll.stream().flatMap(latest -> latest.snapshot().managers().stream()))
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }
}

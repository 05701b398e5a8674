package dev.holdfast.agent.init;

import dev.holdfast.swarm.DefaultGateway;
import dev.holdfast.vrrp.engine.host.NetworkCard;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Facts about this host and its network.
 *
 * @param hostName its name
 * @param cards its network interfaces
 * @param route its default route
 * @param docker whether there is a Docker engine
 * @param nodes the names of the Swarm's nodes, managers first; empty if Docker can't list them
 * @param nodeAddresses their addresses, in the same order
 * @param inSwarm whether the host is in a Swarm
 */
public record HostSurvey(
        String hostName,
        List<NetworkCard> cards,
        Optional<DefaultGateway.DefaultRoute> route,
        boolean docker,
        List<String> nodes,
        List<IpAddress> nodeAddresses,
        boolean inSwarm) {
    /** Copies the lists. */
    public HostSurvey {
        cards = List.copyOf(cards);
        nodes = List.copyOf(nodes);
        nodeAddresses = List.copyOf(nodeAddresses);
    }

    /** Whether one of these addresses is on this host. */
    public boolean has(Collection<IpAddress> addresses) {
        return cards.stream()
                .flatMap(card -> card.addresses().stream())
                .anyMatch(own -> addresses.contains(own.address()));
    }
}

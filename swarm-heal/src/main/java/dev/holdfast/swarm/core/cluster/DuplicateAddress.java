package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;

/**
 * An IP address that has several owners on one overlay network. Traffic for it reaches any one of them.
 *
 * @param network the network's name
 * @param owners the names of the containers, services and load balancers that have the address, for display
 * @param taskIds the IDs of the owners that are tasks
 */
public record DuplicateAddress(String network, String address, List<String> owners, Set<String> taskIds) {

    public String describe() {
        return "the IP address %s on network %s belongs to %s"
                .formatted(address, network, Excerpt.join(" and ", owners));
    }
}

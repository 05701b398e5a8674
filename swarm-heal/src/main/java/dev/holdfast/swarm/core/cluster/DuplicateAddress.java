package dev.holdfast.swarm.core.cluster;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * An IP address that has several owners on one overlay network. Traffic for it reaches any one of them.
 *
 * @param network the network's name
 * @param owners the names of the containers, services and load balancers that have the address, for display
 * @param tasks the owners that are tasks: the name of the service, by task ID
 */
public record DuplicateAddress(String network, String address, List<String> owners, Map<String, String> tasks) {

    public List<AddressClash> clashes() {
        return tasks.keySet().stream()
                .map(id -> new AddressClash(
                        id,
                        tasks.keySet().stream()
                                .filter(other -> !other.equals(id))
                                .map(tasks::get)
                                .min(Comparator.naturalOrder())))
                .toList();
    }

    public String describe() {
        return "the IP address %s on network %s belongs to %s"
                .formatted(address, network, Excerpt.join(" and ", owners));
    }
}

package dev.holdfast.swarm.core.cluster;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The local Docker daemon's load balancer on one overlay network. It forwards the ingress ports, or the virtual
 * IPs of the services on that network. Holdfast tracks load balancers to detect those that have become stale.
 *
 * @param network the network's name
 * @param endpointId an ID that changes whenever Docker recreates the load balancer
 * @param created the creation time, by Docker's clock
 * @param gossipNames this node's names in the network's peer list: one name, which changes when gossip restarts,
 *     or none while gossip is down
 * @param serviceIds the services to which the load balancer forwards
 */
public record LoadBalancer(
        String network, String endpointId, Instant created, Set<String> gossipNames, Set<String> serviceIds) {

    /** Lists the networks of the load balancers for a message, for example "networks back, ingress". */
    public static String describeNetworks(List<LoadBalancer> balancers) {
        return balancers.stream()
                .map(LoadBalancer::network)
                .sorted()
                .collect(Collectors.joining(", ", balancers.size() == 1 ? "network " : "networks ", ""));
    }
}

package dev.holdfast.swarm.core.cluster;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * This engine's load balancer on one overlay network. It forwards the ingress ports, or the virtual addresses of the services on that network.
 *
 * @param network the network's name
 * @param endpointId new each time the engine creates the load balancer
 * @param created when, by the engine's clock
 * @param gossipNames this engine's names among the network's peers: one, or none while its gossip is down. The name changes when gossip restarts
 * @param serviceIds the services that it forwards to
 */
public record LoadBalancer(
        String network, String endpointId, Instant created, Set<String> gossipNames, Set<String> serviceIds) {

    /** {@return their networks, for a message} */
    public static String networks(List<LoadBalancer> balancers) {
        return balancers.stream()
                .map(LoadBalancer::network)
                .sorted()
                .collect(Collectors.joining(", ", balancers.size() == 1 ? "network " : "networks ", ""));
    }
}

package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * The settings of one overlay network that are relevant to diagnosing connectivity problems.
 *
 * @param ingress whether this is the network of the ingress routing mesh
 * @param hasOwnMtu whether the operator has set its MTU, so that its packets may be smaller than the interface allows
 * @param encrypted whether its packets travel as IPsec ESP, IP protocol 50
 */
public record OverlayNetwork(
        String name, boolean ingress, List<Subnet> subnets, boolean hasOwnMtu, boolean encrypted) {}

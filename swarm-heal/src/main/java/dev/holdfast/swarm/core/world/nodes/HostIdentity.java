package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The name, node ID and addresses by which either the Swarm or Holdfast knows a host. None of them is enough to match a
 * node to its agent: the two can have different names and use different networks, a new host can reuse the name or the
 * address of an old one, and an agent can claim any node ID.
 */
public record HostIdentity(Optional<String> name, Optional<String> nodeId, Collection<String> addresses) {

    public static HostIdentity ofNode(String id, Optional<String> hostname, Optional<String> address) {
        return new HostIdentity(hostname, Optional.of(id), address.map(List::of).orElse(List.of()));
    }

    public static HostIdentity of(SwarmNode node) {
        return ofNode(node.id(), node.hostname(), node.hostAddress());
    }

    public static HostIdentity ofAgent(String name, Optional<String> claimedNodeId, Collection<String> addresses) {
        return new HostIdentity(Optional.of(name), claimedNodeId, addresses);
    }

    /**
     * Returns the agent on this node's host: the one that agrees with the node in the most respects. The address breaks
     * a tie, because an agent cannot choose where it is reached, and after that the earlier agent wins. A node has at
     * most one agent, but a host that has rejoined the Swarm has several nodes.
     *
     * @param nodes all nodes of the Swarm
     */
    public <A> Optional<A> findAgent(List<A> agents, Function<A, HostIdentity> identityOf, List<HostIdentity> nodes) {
        Comparator<HostIdentity> byEvidence = Comparator.comparingInt(this::countEvidence)
                .thenComparing(this::sharesAddress)
                .thenComparing(this::sharesNodeId);
        return agents.stream()
                .filter(agent -> mayRun(identityOf.apply(agent), nodes))
                .max(Comparator.comparing(identityOf, byEvidence));
    }

    /** An address alone proves nothing if the agent is known as a node of another name, which has taken it over. */
    private boolean mayRun(HostIdentity agent, List<HostIdentity> nodes) {
        if (sharesNodeId(agent) || sharesName(agent)) {
            return true;
        }
        return sharesAddress(agent)
                && nodes.stream()
                        .filter(node -> node.sharesNodeId(agent) || node.sharesName(agent))
                        .noneMatch(node -> differ(name, node.name));
    }

    private int countEvidence(HostIdentity agent) {
        int agreements = (sharesNodeId(agent) ? 1 : 0) + (sharesAddress(agent) ? 1 : 0) + (sharesName(agent) ? 1 : 0);
        return differ(nodeId, agent.nodeId) ? agreements - 1 : agreements;
    }

    private boolean sharesNodeId(HostIdentity other) {
        return nodeId.isPresent() && nodeId.equals(other.nodeId);
    }

    private boolean sharesName(HostIdentity other) {
        return name.isPresent() && name.equals(other.name);
    }

    private boolean sharesAddress(HostIdentity other) {
        return !Collections.disjoint(addresses, other.addresses);
    }

    private static boolean differ(Optional<String> first, Optional<String> second) {
        return first.isPresent() && second.isPresent() && !first.equals(second);
    }
}

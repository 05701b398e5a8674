package dev.holdfast.agent;

import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds addresses where other agents may run. A wrong address does no harm, because each agent identifies itself. */
final class AgentDiscovery {
    /** The maximum number of advert senders to ask. One host can advertise from any number of addresses. */
    private static final int MOST_HEARD = 4;

    private final Supplier<Set<InetAddress>> local;
    private final Supplier<Optional<SwarmSnapshot>> swarm;
    private final Supplier<List<InetAddress>> configured;

    /**
     * Gathers from several places.
     *
     * @param local this host's addresses
     * @param swarm the latest snapshot of the Swarm
     * @param configured agents that the configuration names
     */
    AgentDiscovery(
            Supplier<Set<InetAddress>> local,
            Supplier<Optional<SwarmSnapshot>> swarm,
            Supplier<List<InetAddress>> configured) {
        this.local = local;
        this.swarm = swarm;
        this.configured = configured;
    }

    /**
     * The configured agents, unicast peers, whoever was heard as MASTER, and the Swarm's nodes, each address once;
     * neither this host's nor virtual ones.
     *
     * @param more further addresses; they come first, because an agent with several addresses is listed under the first
     *     one
     */
    List<InetAddress> addresses(AgentStatus status, List<InetAddress> more) {
        Set<InetAddress> addresses = new LinkedHashSet<>(more);
        addresses.addAll(configured.get());
        status.instances().forEach(instance -> addresses.addAll(peers(instance)));
        status.instances().stream()
                .flatMap(instance -> instance.vrrp().masterAddress().stream())
                .map(IpAddress::toInetAddress)
                .distinct()
                .limit(MOST_HEARD)
                .forEach(addresses::add);
        swarm.get().ifPresent(seen -> addresses.addAll(nodes(seen)));
        addresses.removeAll(virtual(status));
        addresses.removeAll(local.get());
        addresses.removeIf(AgentDiscovery::isForThisHostAlone);
        return List.copyOf(addresses);
    }

    /** The other nodes that the Swarm's leader hears now, with their host names. */
    Map<InetAddress, String> swarmNodes() {
        Map<InetAddress, String> nodes = new HashMap<>();
        swarm.get()
                .ifPresent(seen -> seen.nodes().stream()
                        .filter(node -> node.isReady() && !node.id().equals(seen.nodeId()))
                        .forEach(node -> address(node).ifPresent(address -> nodes.put(address, node.hostname()))));
        return nodes;
    }

    /** This host's addresses and the virtual addresses. */
    Set<InetAddress> local(AgentStatus status) {
        Set<InetAddress> all = new HashSet<>(local.get());
        all.addAll(virtual(status));
        return all;
    }

    /** The addresses at which others may ask this agent: all that stay on this host. */
    List<InetAddress> own(AgentStatus status) {
        Set<InetAddress> virtual = virtual(status);
        return local.get().stream()
                .filter(address -> !virtual.contains(address) && !isForThisHostAlone(address))
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
    }

    /** Hosts whose adverts are refused, for example for a wrong password. They belong in the view too. */
    static List<InetAddress> refusedSenders(AgentStatus status) {
        return status.instances().stream()
                .flatMap(instance -> instance.vrrp().refused().stream())
                .filter(sender -> sender.reason() != RejectReason.FOREIGN_ROUTER)
                .map(sender -> sender.host().toInetAddress())
                .distinct()
                .limit(MOST_HEARD)
                .toList();
    }

    private static Set<InetAddress> virtual(AgentStatus status) {
        return status.instances().stream()
                .map(instance -> instance.vrrp().spec())
                .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                .map(VipAddress::address)
                .map(IpAddress::toInetAddress)
                .collect(Collectors.toSet());
    }

    /** Without a scope nobody can be reached at a link-local address. */
    private static boolean isForThisHostAlone(InetAddress address) {
        return address.isLinkLocalAddress()
                || address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || address.isMulticastAddress();
    }

    private static List<InetAddress> peers(AgentStatus.Instance instance) {
        return instance.vrrp().spec().transport() instanceof Transport.Unicast unicast
                ? unicast.peers().stream()
                        .map(peer -> peer.address().toInetAddress())
                        .toList()
                : List.of();
    }

    private static List<InetAddress> nodes(SwarmSnapshot seen) {
        return seen.nodes().stream().flatMap(node -> address(node).stream()).toList();
    }

    private static Optional<InetAddress> address(SwarmNode node) {
        // The leader may list itself at 0.0.0.0. Its Raft address is still correct.
        Manager manager = node.manager();
        Endpoint raft = manager == null ? null : manager.endpoint();
        try {
            return Optional.of(InetAddress.ofLiteral(raft == null ? node.address() : raft.host()));
        } catch (IllegalArgumentException e) {
            // The node has no valid address.
            return Optional.empty();
        }
    }
}

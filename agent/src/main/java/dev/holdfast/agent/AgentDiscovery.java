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
    private static final int MAX_ADVERT_SENDERS = 4;

    private final Supplier<Set<InetAddress>> local;
    private final Supplier<Optional<SwarmSnapshot>> swarm;
    private final Supplier<List<InetAddress>> configured;

    /**
     * Takes the sources of addresses.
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
     * The addresses of the configured agents, unicast peers, known MASTERs and Swarm nodes, without duplicates, local or virtual addresses.
     *
     * @param extraAddresses further addresses; they come first, because an agent with several addresses is listed under the first
     *     one
     */
    List<InetAddress> addresses(AgentStatus status, List<InetAddress> extraAddresses) {
        Set<InetAddress> addresses = new LinkedHashSet<>(extraAddresses);
        addresses.addAll(configured.get());
        status.instances().forEach(instance -> addresses.addAll(unicastPeers(instance)));
        status.instances().stream()
                .flatMap(instance -> instance.vrrp().masterAddress().stream())
                .map(IpAddress::toInetAddress)
                .distinct()
                .limit(MAX_ADVERT_SENDERS)
                .forEach(addresses::add);
        swarm.get().ifPresent(snapshot -> addresses.addAll(nodeAddresses(snapshot)));
        addresses.removeAll(virtualAddresses(status));
        addresses.removeAll(local.get());
        addresses.removeIf(AgentDiscovery::isUnusableForPeers);
        return List.copyOf(addresses);
    }

    /** The other Swarm nodes that are ready, with their host names. */
    Map<InetAddress, String> swarmNodes() {
        Map<InetAddress, String> nodes = new HashMap<>();
        swarm.get()
                .ifPresent(snapshot -> snapshot.nodes().stream()
                        .filter(node -> node.isReady() && !node.id().equals(snapshot.nodeId()))
                        .forEach(node -> address(node).ifPresent(address -> nodes.put(address, node.hostname()))));
        return nodes;
    }

    /** This host's addresses and the virtual addresses. */
    Set<InetAddress> local(AgentStatus status) {
        Set<InetAddress> all = new HashSet<>(local.get());
        all.addAll(virtualAddresses(status));
        return all;
    }

    /** The addresses at which other agents can reach this one. Virtual addresses are left out, because they move. */
    List<InetAddress> own(AgentStatus status) {
        Set<InetAddress> virtual = virtualAddresses(status);
        return local.get().stream()
                .filter(address -> !virtual.contains(address) && !isUnusableForPeers(address))
                // Docker gives each of its bridges an address that ends in .1. Other agents remember only the first
                // few.
                .sorted(Comparator.comparing((InetAddress address) ->
                                address.getHostAddress().endsWith(".1"))
                        .thenComparing(InetAddress::getHostAddress))
                .toList();
    }

    /** Hosts whose adverts are refused, for example for a wrong password. The cluster status must list them too. */
    static List<InetAddress> refusedSenders(AgentStatus status) {
        return status.instances().stream()
                .flatMap(instance -> instance.vrrp().refused().stream())
                .filter(sender -> sender.reason() != RejectReason.FOREIGN_ROUTER)
                .map(sender -> sender.host().toInetAddress())
                .distinct()
                .limit(MAX_ADVERT_SENDERS)
                .toList();
    }

    private static Set<InetAddress> virtualAddresses(AgentStatus status) {
        return status.instances().stream()
                .map(instance -> instance.vrrp().spec())
                .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                .map(VipAddress::address)
                .map(IpAddress::toInetAddress)
                .collect(Collectors.toSet());
    }

    /** Includes link-local addresses, because they are not reachable without a scope. */
    private static boolean isUnusableForPeers(InetAddress address) {
        return address.isLinkLocalAddress()
                || address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || address.isMulticastAddress();
    }

    private static List<InetAddress> unicastPeers(AgentStatus.Instance instance) {
        return instance.vrrp().spec().transport() instanceof Transport.Unicast unicast
                ? unicast.peers().stream()
                        .map(peer -> peer.address().toInetAddress())
                        .toList()
                : List.of();
    }

    private static List<InetAddress> nodeAddresses(SwarmSnapshot snapshot) {
        return snapshot.nodes().stream().flatMap(node -> address(node).stream()).toList();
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

package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.Host;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpPrefix;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts, networks and witnesses (devices that a manager must reach before it forces a new cluster) whose loss
 * {@link WhatIf} simulates. The operator may identify a host by any of its aliases: agent name, Swarm host name, node
 * ID or address. This class resolves the operator's input to all of them.
 */
final class SimulatedLoss {

    /** All names, addresses and Swarm node IDs of the lost hosts and witnesses, in lower case. */
    private final Set<String> lostAliases = new HashSet<>();

    private final Set<IpPrefix> lostNetworks = new HashSet<>();

    /**
     * Resolves each name to a host, witness or network.
     *
     * @throws IllegalArgumentException if a name is unknown; the message lists what is accepted
     */
    SimulatedLoss(List<String> lostNames, ClusterReport cluster, List<Manager> managers, List<Placements.Node> nodes) {
        List<List<String>> hosts = findAliases(cluster.presence(), managers, nodes);
        List<List<String>> witnesses = witnesses(cluster)
                .map(witness -> Stream.concat(Stream.of(witness.name()), witness.address().stream())
                        .toList())
                .toList();
        List<List<String>> aliasesOfEachHost =
                Stream.concat(hosts.stream(), witnesses.stream()).toList();
        Map<String, Set<IpPrefix>> knownNetworks = networksByName(cluster);
        for (String lostName : lostNames) {
            if (knownNetworks.containsKey(lostName)) {
                lostNetworks.addAll(knownNetworks.get(lostName));
            } else if (aliasesOfEachHost.stream().flatMap(List::stream).anyMatch(lostName::equalsIgnoreCase)) {
                lostAliases.add(lower(lostName));
            } else {
                String accepted = Stream.concat(
                                aliasesOfEachHost.stream().map(List::getFirst), knownNetworks.keySet().stream())
                        .distinct()
                        .collect(Collectors.joining(", "));
                throw new IllegalArgumentException(
                        "unknown host, witness or network '" + lostName + "'; expected one of: " + accepted);
            }
        }
        // A witness can be one of the hosts, in which case the loss of either is the loss of both.
        addAliases(witnesses);
        addAliases(hosts);
        addAliases(witnesses);
    }

    /** Adds the other aliases of each host or witness that is lost under one of them. */
    private void addAliases(List<List<String>> aliasesOfEach) {
        lostAliases.addAll(aliasesOfEach.stream()
                .filter(aliases -> aliases.stream().anyMatch(this::isLost))
                .flatMap(List::stream)
                .map(SimulatedLoss::lower)
                .toList());
    }

    /** Marks a further node as lost, because the leader could no longer reach it. */
    void addNode(String id) {
        lostAliases.add(lower(id));
    }

    /** Returns whether the host or witness with this name, address or node ID is lost. */
    boolean isLost(String name) {
        return lostAliases.contains(lower(name));
    }

    /** Returns whether this address, with or without a prefix length, is on a lost network. */
    boolean isOnLostNetwork(String address) {
        return tryParse(address)
                .anyMatch(parsed -> lostNetworks.stream().anyMatch(network -> network.contains(parsed.address())));
    }

    /** Returns whether the named interface of the agent's host is on a lost network. */
    boolean isInterfaceLost(ClusterReport.Agent agent, String name) {
        return interfaces(agent).getOrDefault(name, List.of()).stream().anyMatch(this::isOnLostNetwork);
    }

    /**
     * Converts this loss to the input of the recovery forecast. {@code masters} are the VRRP MASTERs after the loss.
     */
    HypotheticalLoss toLoss(ClusterReport cluster, Set<String> masters) {
        List<SwarmMembership.Node> nodes = cluster.presence()
                .views()
                .flatMap(swarm -> swarm.membership().knownNodes())
                .toList();
        return new HypotheticalLoss(
                filterLost(nodes.stream().map(SwarmMembership.Node::id)),
                filterLost(cluster.agents().stream().map(ClusterReport.Agent::name)),
                filterLost(witnesses(cluster).map(SwarmReport.WitnessProbe::name)),
                nodes.stream()
                        .filter(node ->
                                node.address().filter(this::isOnLostNetwork).isPresent())
                        .map(SwarmMembership.Node::id)
                        .collect(Collectors.toSet()),
                masters);
    }

    private Set<String> filterLost(Stream<String> candidates) {
        return candidates.filter(this::isLost).collect(Collectors.toSet());
    }

    private static Stream<SwarmReport.WitnessProbe> witnesses(ClusterReport cluster) {
        return cluster.presence().views().flatMap(swarm -> swarm.witnesses().stream());
    }

    private static Map<String, List<String>> interfaces(ClusterReport.Agent agent) {
        return agent.status().map(report -> report.network().interfaces()).orElse(Map.of());
    }

    /** Returns one list of aliases for each host, whether it has an agent or is only a node of the Swarm. */
    private static List<List<String>> findAliases(
            Presence presence, List<Manager> managers, List<Placements.Node> nodes) {
        Map<String, List<String>> byNodeId = new LinkedHashMap<>();
        nodes.forEach(node -> byNodeId.computeIfAbsent(node.id(), _ -> new ArrayList<>())
                .addAll(known(node.hostname(), Optional.of(node.id()), node.address())));
        managers.forEach(manager -> byNodeId.computeIfAbsent(manager.id(), _ -> new ArrayList<>())
                .addAll(known(manager.hostname(), Optional.of(manager.id()), SwarmForecast.address(manager))));

        List<List<String>> hosts = new ArrayList<>();
        for (Host host : presence.hosts()) {
            List<String> aliases = new ArrayList<>(List.of(host.name()));
            host.agent().address().ifPresent(aliases::add);
            interfaces(host.agent()).values().stream()
                    .flatMap(List::stream)
                    .forEach(address -> aliases.add(address.replaceFirst("/.*", "")));
            // A report lists only so many nodes.
            List<String> ids = new ArrayList<>(
                    host.nodes().stream().map(SwarmMembership.Node::id).toList());
            host.agent()
                    .nodeId()
                    .filter(id -> presence.findByNodeId(id).isEmpty())
                    .ifPresent(ids::add);
            aliases.addAll(ids);
            ids.forEach(id -> aliases.addAll(byNodeId.getOrDefault(id, List.of())));
            ids.forEach(byNodeId::remove);
            hosts.add(aliases);
        }
        hosts.addAll(byNodeId.values());

        Set<String> ambiguous = findAmbiguousAliases(managers, nodes);
        return hosts.stream()
                .map(aliases -> aliases.stream()
                        .filter(name -> !ambiguous.contains(name))
                        .toList())
                .filter(aliases -> !aliases.isEmpty())
                .toList();
    }

    private static List<String> known(Optional<String> first, Optional<String> second, Optional<String> third) {
        return Stream.of(first, second, third).flatMap(Optional::stream).toList();
    }

    /** Returns the values that identify no single host. Newly installed hosts often share a default host name. */
    private static Set<String> findAmbiguousAliases(List<Manager> managers, List<Placements.Node> nodes) {
        Set<String> ambiguous = new HashSet<>(Set.of("0.0.0.0", "127.0.0.1"));
        ambiguous.addAll(findDuplicates(
                nodes.stream().filter(Placements.Node::takesTasks).flatMap(node -> node.hostname().stream())));
        ambiguous.addAll(findDuplicates(
                managers.stream().filter(Manager::isReachable).flatMap(manager -> manager.hostname().stream())));
        return ambiguous;
    }

    private static List<String> findDuplicates(Stream<String> names) {
        Map<String, Long> counts = names.collect(Collectors.groupingBy(name -> name, Collectors.counting()));
        return counts.keySet().stream()
                .filter(name -> counts.getOrDefault(name, 0L) > 1)
                .toList();
    }

    /** Returns the hosts' networks, keyed both by CIDR prefix and by the name of each interface on them. */
    private static Map<String, Set<IpPrefix>> networksByName(ClusterReport cluster) {
        Map<String, Set<IpPrefix>> networks = new TreeMap<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            interfaces(agent).forEach((interfaceName, addresses) -> {
                for (VipAddress address :
                        addresses.stream().flatMap(SimulatedLoss::tryParse).toList()) {
                    IpPrefix prefix = IpPrefix.containing(address.address(), address.prefixLength());
                    String cidr = prefix.address() + "/" + prefix.length();
                    networks.computeIfAbsent(interfaceName, _ -> new HashSet<>())
                            .add(prefix);
                    networks.computeIfAbsent(cidr, _ -> new HashSet<>()).add(prefix);
                }
            });
        }
        return networks;
    }

    private static Stream<VipAddress> tryParse(String address) {
        try {
            return Stream.of(VipAddress.parse(address));
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }

    private static String lower(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}

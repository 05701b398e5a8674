package dev.holdfast.agent.whatif;

import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.peer.Loss;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpPrefix;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The hosts, networks and witnesses whose loss is simulated, matched against what the agents know. */
final class LostNames {

    /** All names, addresses and Swarm node ids of the lost hosts and witnesses, in lower case. */
    private final Set<String> names = new HashSet<>();

    private final Set<IpPrefix> networks = new HashSet<>();

    /**
     * Resolves each name to a host, witness or network.
     *
     * @throws IllegalArgumentException if a name is unknown; the message lists what is accepted
     */
    LostNames(List<String> lostNames, ClusterReport cluster, List<Manager> managers, List<Placements.Node> nodes) {
        List<List<String>> hosts = hosts(cluster, managers, nodes);
        Map<String, Set<IpPrefix>> known = networks(cluster);
        for (String lostName : lostNames) {
            if (known.containsKey(lostName)) {
                networks.addAll(known.get(lostName));
            } else if (hosts.stream().flatMap(List::stream).anyMatch(lostName::equalsIgnoreCase)) {
                names.add(lower(lostName));
            } else {
                String accepted = Stream.concat(hosts.stream().map(List::getFirst), known.keySet().stream())
                        .distinct()
                        .collect(Collectors.joining(", "));
                throw new IllegalArgumentException(
                        "no host, witness or network is called '" + lostName + "'. These are known: " + accepted);
            }
        }
        // The Swarm and the agent may have different names for one host. A shared id or address links them.
        for (int before = -1; before != names.size(); ) {
            before = names.size();
            for (List<String> host : hosts) {
                if (host.stream().anyMatch(this::has)) {
                    host.forEach(name -> names.add(lower(name)));
                }
            }
        }
    }

    /** Counts a node as lost because the leader no longer hears it. */
    void addNode(String id) {
        names.add(lower(id));
    }

    /** {@return whether the host or witness with this name, address or node id is lost} */
    boolean has(String name) {
        return names.contains(lower(name));
    }

    /** {@return whether this address, with or without a prefix length, is on a lost network} */
    boolean hasNetworkOf(String address) {
        return parse(address)
                .anyMatch(parsed -> networks.stream().anyMatch(network -> network.contains(parsed.address())));
    }

    /** {@return whether that interface of an agent's host is on a lost network} */
    boolean hasInterface(ClusterReport.Agent agent, String name) {
        return interfaces(agent).getOrDefault(name, List.of()).stream().anyMatch(this::hasNetworkOf);
    }

    /** {@return the loss by the names that healing knows} */
    Loss toLoss(ClusterReport cluster, Set<String> masters) {
        List<SwarmReport.Node> nodes = cluster.agents().stream()
                .flatMap(agent -> agent.swarm().stream())
                .flatMap(LostNames::nodes)
                .toList();
        return new Loss(
                lost(nodes.stream().map(SwarmReport.Node::id)),
                lost(cluster.agents().stream().map(ClusterReport.Agent::name)),
                lost(witnesses(cluster).map(SwarmReport.Asked::name)),
                nodes.stream()
                        .filter(node -> hasNetworkOf(node.address()))
                        .map(SwarmReport.Node::id)
                        .collect(Collectors.toSet()),
                masters);
    }

    private Set<String> lost(Stream<String> all) {
        return all.filter(this::has).collect(Collectors.toSet());
    }

    /** A report lists all managers, but only the first nodes. */
    private static Stream<SwarmReport.Node> nodes(SwarmReport swarm) {
        return Stream.concat(
                swarm.nodes().stream(),
                swarm.managers().stream()
                        .map(one -> new SwarmReport.Node(
                                one.id(), one.hostname(), SwarmForecast.address(one.toManager()))));
    }

    private static Stream<SwarmReport.Asked> witnesses(ClusterReport cluster) {
        return cluster.agents().stream()
                .flatMap(agent -> agent.swarm().stream())
                .flatMap(swarm -> swarm.witnesses().stream());
    }

    private static Map<String, List<String>> interfaces(ClusterReport.Agent agent) {
        return agent.status() == null ? Map.of() : agent.status().interfaces();
    }

    /** Each item has the names of one host or witness. */
    private static List<List<String>> hosts(
            ClusterReport cluster, List<Manager> managers, List<Placements.Node> nodes) {
        List<Stream<String>> hosts = new ArrayList<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            hosts.add(Stream.concat(
                    Stream.of(
                            agent.name(),
                            agent.address(),
                            agent.swarm().map(SwarmReport::nodeId).orElse("")),
                    interfaces(agent).values().stream()
                            .flatMap(List::stream)
                            .map(address -> address.replaceFirst("/.*", ""))));
        }
        nodes.forEach(node -> hosts.add(Stream.of(node.hostname(), node.id(), node.address())));
        managers.forEach(
                manager -> hosts.add(Stream.of(manager.hostname(), manager.id(), SwarmForecast.address(manager))));
        witnesses(cluster).forEach(witness -> hosts.add(Stream.of(witness.name(), witness.address())));
        // Fresh hosts often share a host name, which then identifies none of them.
        Set<String> ambiguous = new HashSet<>(Set.of("", "0.0.0.0", "127.0.0.1"));
        ambiguous.addAll(
                repeated(nodes.stream().filter(Placements.Node::takesTasks).map(Placements.Node::hostname)));
        ambiguous.addAll(repeated(managers.stream().filter(Manager::isReached).map(Manager::hostname)));
        return hosts.stream()
                .map(host -> host.filter(name -> !ambiguous.contains(name)).toList())
                .filter(host -> !host.isEmpty())
                .toList();
    }

    private static List<String> repeated(Stream<String> names) {
        Set<String> seen = new HashSet<>();
        return names.filter(name -> !seen.add(name)).toList();
    }

    /** A network is known by its prefix, and by the name of each interface on it. */
    private static Map<String, Set<IpPrefix>> networks(ClusterReport cluster) {
        Map<String, Set<IpPrefix>> networks = new TreeMap<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            interfaces(agent)
                    .forEach((name, addresses) -> addresses.stream()
                            .flatMap(LostNames::parse)
                            .map(address -> IpPrefix.containing(address.address(), address.prefixLength()))
                            .forEach(prefix -> {
                                networks.computeIfAbsent(name, _ -> new HashSet<>())
                                        .add(prefix);
                                networks.computeIfAbsent(prefix.address() + "/" + prefix.length(), _ -> new HashSet<>())
                                        .add(prefix);
                            }));
        }
        return networks;
    }

    private static Stream<VipAddress> parse(String address) {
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

package dev.holdfast.swarm.core.world.traffic;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.PortProbeResult;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of probing the paths that client traffic takes. Both the placement of the VIPs and the findings are
 * derived from them, so the two cannot contradict each other.
 *
 * <ul>
 *   <li>The published ports by which the hosts are compared are probed every second, by two peers of each host. The
 *       host itself checks whether connections end at the placeholder socket with which Docker reserves an ingress
 *       port, which would mean that Docker's firewall rules are missing. The agents share these results.
 *   <li>Each manager probes the other published ports less often.
 *   <li>Each pair of agents exchanges test packets over the overlay network's UDP port, and shares the result.
 * </ul>
 *
 * @param ports the latest outcome of each probed port
 * @param failures the current series of failed probes of each port that has failed recently
 * @param at the time of the reconciliation round that computed this value
 */
public record Measurements(Map<Endpoint, PortOutcome> ports, Map<Endpoint, PortFailures> failures, Timestamp at) {

    public static Measurements initial(Timestamp now) {
        return new Measurements(Map.of(), Map.of(), now);
    }

    /** Returns the reports of this host and of the reachable peers, by agent name. */
    public static SortedMap<String, AddressReport> reports(World world) {
        SortedMap<String, AddressReport> reports = peerReports(world);
        AddressTracking local = world.addressTracking();
        local.agentName().ifPresent(name -> reports.put(name, local.report()));
        return reports;
    }

    /** Returns the reports of the reachable peers, by agent name. */
    public static SortedMap<String, AddressReport> peerReports(World world) {
        SortedMap<String, AddressReport> peers = new TreeMap<>();
        reachablePeers(world).forEach(peer -> peers.put(peer.agent(), peer.serving()));
        return peers;
    }

    private static Stream<Heartbeat> reachablePeers(World world) {
        return world.peers().all().stream()
                .filter(peer -> isReachable(peer, world))
                .map(KnownPeers.Peer::report);
    }

    private static boolean isReachable(KnownPeers.Peer peer, World world) {
        return peer.shutDownAt().isEmpty() && peer.reportedAt().isYoungerThan(KnownPeers.PRESENCE_TIMEOUT, world.now());
    }

    /** Returns the name of the agent on a listed node, if it is this one, or a reachable peer that reports that node. */
    public static Optional<String> agentOn(String nodeId, World world) {
        if (world.isOwnNode(nodeId)) {
            return world.addressTracking().agentName();
        }
        return world.node(nodeId)
                .flatMap(world::agentOf)
                .filter(peer -> isReachable(peer, world) && peer.report().isFromNode(nodeId))
                .map(KnownPeers.Peer::name);
    }

    /** Returns the peers to exchange overlay packets with: the address of each in the Swarm, by agent name. */
    public static SortedMap<String, String> overlayPeers(World world) {
        SortedMap<String, String> addresses = new TreeMap<>();
        reachablePeers(world)
                .filter(peer -> peer.swarm().nodeAddress().isPresent())
                .limit(AddressReport.MAX_OVERLAY_PROBES)
                .forEach(peer ->
                        addresses.put(peer.agent(), peer.swarm().nodeAddress().orElseThrow()));
        return addresses;
    }

    /**
     * Returns the state of the overlay between a host and each peer that it has tested, by agent name. A result counts
     * only once both hosts agree on it, so that a moment of packet loss has no effect.
     */
    public static SortedMap<String, OverlayOutcome> overlayLinks(String host, Map<String, AddressReport> reports) {
        SortedMap<String, OverlayOutcome> links = new TreeMap<>();
        Map<String, OverlayOutcome> own =
                reports.getOrDefault(host, AddressReport.EMPTY).overlayProbes();
        reports.forEach((peer, report) -> {
            OverlayOutcome here = own.get(peer);
            OverlayOutcome there = report.overlayProbes().get(host);
            if (here != null && there != null) {
                // The link is UNTESTED if either side says so, and otherwise PENDING until both sides agree.
                boolean untested = here == OverlayOutcome.UNTESTED || there == OverlayOutcome.UNTESTED;
                OverlayOutcome agreed = here == there ? here : OverlayOutcome.PENDING;
                links.put(peer, untested ? OverlayOutcome.UNTESTED : agreed);
            }
        });
        return links;
    }

    /**
     * Combines the results of several agents. If they disagree about a port, the outcome that {@link PortOutcome}
     * declares first wins.
     */
    public static Map<Endpoint, PortOutcome> merge(Stream<PortProbeResult> results) {
        Map<Endpoint, PortOutcome> merged = new HashMap<>();
        results.filter(result -> !result.hostAddress().isBlank())
                .forEach(result -> result.ports()
                        .forEach((port, outcome) -> merged.merge(
                                new Endpoint(result.hostAddress(), port),
                                outcome,
                                BinaryOperator.minBy(Comparator.<PortOutcome>naturalOrder()))));
        return merged;
    }

    public Optional<PortFailures> failuresOf(Endpoint port) {
        return Optional.ofNullable(failures.get(port));
    }

    public Measurements update(Observation observation, World world) {
        if (!(observation instanceof Observation.RoundCompleted)) {
            return this;
        }
        Timestamp now = world.now();
        // Collect the latest outcome of each port. The results that the agents share override those of this manager's
        // less frequent probes.
        Map<Endpoint, PortOutcome> latest =
                new HashMap<>(world.result(new Query.ProbeServicePorts()).orElse(Map.of()));
        Map<String, Map<Endpoint, PortOutcome>> byProber = new HashMap<>();
        Map<String, AddressReport> reports = reports(world);
        reports.forEach((agent, report) -> byProber.put(agent, merge(report.portProbes().stream())));
        latest.putAll(merge(reports.values().stream().flatMap(report -> report.portProbes().stream())));

        // Drop the series of failures that have ended, extend the others, and begin one for each newly failing port.
        Map<Endpoint, PortFailures> seriesByPort = new HashMap<>(failures);
        seriesByPort
                .entrySet()
                .removeIf(entry -> entry.getValue().isOver(Optional.ofNullable(latest.get(entry.getKey())), now));
        latest.forEach((port, outcome) -> {
            PortFailures series = seriesByPort.get(port);
            if (series != null || outcome != PortOutcome.OPEN) {
                Set<String> succeeded = byProber.entrySet().stream()
                        .filter(prober -> prober.getValue().get(port) == PortOutcome.OPEN)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
                seriesByPort.put(
                        port,
                        series == null
                                ? PortFailures.begin(outcome, succeeded, ports.get(port) == PortOutcome.OPEN, now)
                                : series.with(outcome, succeeded, now.since(at), now));
            }
        });
        return new Measurements(latest, seriesByPort, now);
    }
}

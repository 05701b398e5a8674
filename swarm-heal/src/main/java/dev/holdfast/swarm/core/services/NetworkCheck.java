package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.recovery.RejoinGossipRule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks the overlay networks for {@link ServiceHealth}. Docker daemons share the state of these networks by
 * gossip, on port 7946. The checks are whether each node's gossip port is open, whether this daemon gossips with
 * all other nodes, whether its load balancers still work, and whether test packets get through. An application
 * container cannot influence them.
 */
public final class NetworkCheck {

    private static final String NO_GOSSIP =
            "Docker has no gossip on this node, so it cannot resolve or reach tasks on other nodes; restart Docker on this node";

    /**
     * Time after which a closed gossip port is a fault. In measurements, Docker opened the port within 12 s or not at
     * all.
     */
    private static final Duration GOSSIP_PORT_TIMEOUT = Duration.ofSeconds(30);

    private NetworkCheck() {}

    /** Returns the results of all checks whose data has been polled. The results for this node come first. */
    public static List<CheckResult> checkAll(World world, SwarmSnapshot snapshot) {
        List<CheckResult> checks = new ArrayList<>();
        Optional<Boolean> ownPortOpen = world.result(new Query.CheckGossipPort());
        if (ownPortOpen.isPresent()) {
            checks.add(checkOwnGossipPort(snapshot, ownPortOpen.get()));
        }
        Optional<Set<String>> reachableNodeIds = world.result(new Query.FindReachableNodes());
        checks.addAll(checkLoadBalancersAndPeers(world, snapshot, reachableNodeIds.orElse(Set.of())));
        if (reachableNodeIds.isPresent()) {
            checks.addAll(checkIsolation(world, snapshot, reachableNodeIds.get())
                    .map(List::of)
                    .orElseGet(() -> checkOtherGossipPorts(snapshot, reachableNodeIds.get())));
        }
        return checks;
    }

    /**
     * Evaluates the test packets that the agents exchange. A broken link is attributed to the host that has more broken
     * links, and so is reported only once.
     */
    static List<CheckResult> checkPackets(World world, SwarmSnapshot snapshot) {
        // If the operator has set a network's MTU, its packets may be small enough to get through anyway.
        boolean largePacketsMatter = world.successfulResult(new Query.ListOverlayNetworks())
                .filter(networks -> networks.stream().noneMatch(OverlayNetwork::hasOwnMtu))
                .isPresent();
        Map<String, AddressReport> reports = Measurements.reports(world);
        Map<String, Map<String, OverlayOutcome>> links = new HashMap<>();
        reports.keySet().forEach(agent -> links.put(agent, Measurements.overlayLinks(agent, reports)));
        List<CheckResult> checks = new ArrayList<>();
        for (SwarmNode node : snapshot.nodes()) {
            String host = Measurements.agentOn(node.id(), world).orElse("");
            Map<String, OverlayOutcome> hostLinks = links.getOrDefault(host, Map.of());
            hostLinks.forEach((peer, outcome) -> {
                // Report the link under the host that has more links with this outcome. On a tie, use the host whose
                // name sorts first.
                int excess = Collections.frequency(hostLinks.values(), outcome)
                        - Collections.frequency(
                                links.getOrDefault(peer, Map.of()).values(), outcome);
                if (excess < 0 || (excess == 0 && host.compareTo(peer) > 0)) {
                    return;
                }
                String packets = "overlay packets between " + host + " and " + peer;
                switch (outcome) {
                    case ARRIVES -> {}
                    case PENDING -> checks.add(CheckResult.notKnownYet(Kind.PACKETS, packets + " are being tested"));
                    case UNTESTED -> checks.add(CheckResult.notChecked(Kind.PACKETS, packets));
                    case LOST -> checks.add(CheckResult.ofNode(Kind.PACKETS, node.id(), false, packets + " are lost"));
                    case LARGE_LOST ->
                        checks.add(CheckResult.ofNode(
                                Kind.PACKETS, node.id(), !largePacketsMatter, "large " + packets + " are lost"));
                }
            });
        }
        return checks;
    }

    private static List<CheckResult> checkLoadBalancersAndPeers(
            World world, SwarmSnapshot snapshot, Set<String> reachableNodeIds) {
        Overlay overlay = world.successfulResult(new Query.InspectOverlay()).orElse(null);
        boolean inspectionFailed =
                overlay == null && world.result(new Query.InspectOverlay()).isPresent();
        if (inspectionFailed) {
            return List.of(
                    CheckResult.notChecked(Kind.OVERLAY, "load balancers, because Docker does not list its networks"));
        }
        Workload workload = world.successfulResult(new Query.ListServices()).orElse(null);
        if (overlay == null || workload == null) {
            return List.of();
        }
        List<CheckResult> checks = new ArrayList<>();
        List<LoadBalancer> stale = world.persistentState().loadBalancerGossip().findStale(overlay);
        checkLoadBalancers(snapshot, workload, stale).ifPresent(checks::add);
        if (workload.usesOverlay()) {
            checks.addAll(checkGossipPeers(snapshot, overlay, world.gossipWith(overlay.peers()), reachableNodeIds));
        }
        return List.copyOf(checks);
    }

    /** Returns whether this node cannot reach the tasks on other nodes until its Docker daemon is restarted. */
    public static boolean isOwnOverlayDown(World world) {
        if (isGossipPortClosed(world) || world.transientState().droppedFromGossip()) {
            return true;
        }
        return world.successfulResult(new Query.InspectOverlay())
                .filter(overlay -> overlay.lacksGossip()
                        || !world.persistentState()
                                .loadBalancerGossip()
                                .findStale(overlay)
                                .isEmpty())
                .isPresent();
    }

    /** Returns whether Docker has not opened its gossip port in time. */
    static boolean isGossipPortClosed(World world) {
        return world.queryResults()
                .get(new Query.CheckGossipPort())
                .filter(open -> !open.value() && open.wasUnchangedFor(GOSSIP_PORT_TIMEOUT))
                .isPresent();
    }

    /** Returns a fault if this node is a worker whose Docker daemon has removed itself from the gossip. */
    static Optional<CheckResult> checkWorkersGossip(World world, SwarmSnapshot snapshot) {
        return RejoinGossipRule.isDroppedWorker(world)
                ? Optional.of(ownOverlayFault(snapshot, NO_GOSSIP))
                : Optional.empty();
    }

    static CheckResult checkOwnGossipPort(SwarmSnapshot snapshot, boolean open) {
        if (!open) {
            String text = "the overlay network of this node is down, because nothing listens on port 7946;"
                    + " restart Docker on this node while the Swarm has a leader";
            return CheckResult.ofOwnNode(Kind.NETWORK, snapshot, false, text);
        }
        String hostname = snapshot.self().map(SwarmNode::name).orElse("this node");
        return CheckResult.ofOwnNode(
                Kind.NETWORK, snapshot, true, "the overlay network of " + hostname + " accepts connections");
    }

    /** Blames this node if it reaches no gossip port, although Docker is running on several other nodes. */
    private static Optional<CheckResult> checkIsolation(
            World world, SwarmSnapshot snapshot, Set<String> reachableNodeIds) {
        long runningNodes = world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(peer -> peer.seesLeader() || peer.isIn(SwarmState.WORKER))
                .filter(peer ->
                        peer.nodeId().filter(snapshot.readyNodeIds()::contains).isPresent())
                .count();
        return reachableNodeIds.isEmpty() && runningNodes > 1
                ? Optional.of(ownOverlayFault(snapshot, "this node cannot connect to port 7946 on any other node"))
                : Optional.empty();
    }

    private static List<CheckResult> checkOtherGossipPorts(SwarmSnapshot snapshot, Set<String> reachableNodeIds) {
        // Compare by address, because a host that has rejoined is also listed as down under its old node id.
        Set<Optional<String>> readyAddresses = snapshot.nodes().stream()
                .filter(SwarmNode::isReady)
                .map(SwarmNode::hostAddress)
                .collect(Collectors.toSet());
        List<CheckResult> checks = new ArrayList<>();
        for (SwarmNode node : snapshot.nodes()) {
            boolean open = reachableNodeIds.contains(node.id());
            boolean isOtherReadyNode = node.isReady() && !snapshot.isOwnNode(node.id());
            boolean hostListedAsDown = !node.isUnknown() && !readyAddresses.contains(node.hostAddress());
            if (isOtherReadyNode && node.hostAddress().isPresent()) {
                // Swarm still lists a node as ready for a while after its host has been powered off.
                String state = open
                        ? " accepts connections"
                        : " does not answer; the host or its Docker is down, or port 7946 is blocked";
                checks.add(CheckResult.ofNode(
                        Kind.OVERLAY, node.id(), open, "the overlay network of " + node.name() + state));
            } else if (open && hostListedAsDown) {
                // The daemon runs, but its heartbeats do not reach the leader.
                String text = "node " + node.name()
                        + " is up, but the leader receives no heartbeats from it, and its old tasks may still get traffic."
                        + " If this persists, restart Docker on " + node.name();
                checks.add(overlayFault(node.id(), text));
            }
        }
        return checks;
    }

    /**
     * Reports the load balancers that became stale when a forced recovery restarted the gossip. See
     * {@code LoadBalancerGossip} for the Docker behavior behind this. A stale load balancer still reaches local tasks,
     * so it fails only if it has tasks on other nodes.
     */
    private static Optional<CheckResult> checkLoadBalancers(
            SwarmSnapshot snapshot, Workload workload, List<LoadBalancer> stale) {
        List<LoadBalancer> failing = stale.stream()
                .filter(balancer -> TaskCheck.runningTasks(snapshot, workload).stream()
                        .anyMatch(task -> !snapshot.isOwnTask(task)
                                && balancer.serviceIds().contains(task.serviceId())))
                .toList();
        if (failing.isEmpty()) {
            return Optional.empty();
        }
        String text =
                "connections through this node to tasks on other nodes have been hanging since a forced recovery ("
                        + LoadBalancer.describeNetworks(failing)
                        + "); restart Docker on this node";
        return Optional.of(ownOverlayFault(snapshot, text));
    }

    /**
     * Reports the nodes that are missing from this daemon's gossip. A daemon searches for peers only among the managers
     * that it knew when it started ({@code rejoinClusterBootStrap} in Moby). Restarting one manager therefore reunites
     * all managers, but a worker that never knew the remaining managers needs its own restart.
     *
     * @param reachableNodeIds the ids of the nodes whose gossip port accepts connections
     */
    static List<CheckResult> checkGossipPeers(
            SwarmSnapshot snapshot, Overlay overlay, Gossip gossip, Set<String> reachableNodeIds) {
        if (overlay.lacksGossip() || gossip.hasDroppedItself()) {
            return List.of(ownOverlayFault(snapshot, NO_GOSSIP));
        }
        if (overlay.peers().isEmpty()) {
            // Docker lists no peers if the Swarm has no ingress network.
            return List.of();
        }
        Map<Gossip.Membership, List<SwarmNode>> otherNodes = snapshot.nodes().stream()
                .filter(node -> node.isReady() && !snapshot.isOwnNode(node.id()))
                .collect(Collectors.groupingBy(gossip::membershipOf));
        // A restart does not help a node whose gossip port is blocked. The port check reports such a node.
        List<SwarmNode> absentDespiteOpenPort = otherNodes.getOrDefault(Gossip.Membership.MISSING, List.of()).stream()
                .filter(node -> reachableNodeIds.contains(node.id()))
                .toList();
        if (absentDespiteOpenPort.stream().anyMatch(node -> node.manager().isPresent())) {
            String text = "the overlay network is split: this node does not gossip with "
                    + absentDespiteOpenPort.stream()
                            .map(SwarmNode::name)
                            .sorted()
                            .collect(Collectors.joining(", "))
                    + "; restart Docker on one manager";
            return List.of(ownOverlayFault(snapshot, text));
        }
        List<CheckResult> checks = new ArrayList<>();
        absentDespiteOpenPort.forEach(node -> checks.add(isolatedWorker(node)));
        // A worker may gossip from an address that the leader does not list. If there are more such workers than peers
        // with an unidentified address, one of the workers must be missing, but there is no way to tell which.
        if (otherNodes.getOrDefault(Gossip.Membership.UNKNOWN, List.of()).size()
                > gossip.unidentifiedPeers().size()) {
            checks.add(CheckResult.notChecked(
                    Kind.OVERLAY, "which worker does not gossip with this node, because some use other addresses"));
        }
        return List.copyOf(checks);
    }

    private static CheckResult isolatedWorker(SwarmNode node) {
        String text = "the worker " + node.name()
                + " does not gossip with this node, so their tasks cannot reach each other;"
                + " if this persists for two minutes, restart Docker on " + node.name();
        return overlayFault(node.id(), text);
    }

    private static CheckResult overlayFault(String nodeId, String text) {
        return CheckResult.ofNode(Kind.OVERLAY, nodeId, false, text);
    }

    private static CheckResult ownOverlayFault(SwarmSnapshot snapshot, String text) {
        return CheckResult.ofOwnNode(Kind.OVERLAY, snapshot, false, text);
    }
}

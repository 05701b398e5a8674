package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Whether the overlay networks are whole, as the engines themselves show it. No container has a say in this. */
public final class NetworkCheck {

    private NetworkCheck() {}

    /** {@return the checks for which there are answers; this node's own come first} */
    public static List<CheckResult> of(World world, SwarmSnapshot seen) {
        List<CheckResult> checks = new ArrayList<>();
        world.answer(new Question.Listens()).ifPresent(open -> checks.add(ownPort(seen, open)));
        Optional<Set<String>> living = world.answer(new Question.LivingNodes());
        Overlay overlay = world.value(new Question.Networks()).orElse(null);
        Workload all = world.value(new Question.Services()).orElse(null);
        if (overlay != null && all != null) {
            loadBalancers(seen, all, world.memory().announcements().staleIn(overlay))
                    .ifPresent(checks::add);
            if (usesOverlay(all)) {
                checks.addAll(gossip(seen, overlay, living.orElse(Set.of())));
            }
        } else if (overlay == null && world.answer(new Question.Networks()).isPresent()) {
            checks.add(CheckResult.notChecked(
                    Kind.OVERLAY, "load balancers, because the engine does not list its networks"));
        }
        living.ifPresent(ids -> checks.addAll(otherPorts(seen, ids)));
        return checks;
    }

    static CheckResult ownPort(SwarmSnapshot seen, boolean open) {
        String text = open
                ? "overlay network of " + seen.self().map(SwarmNode::hostname).orElse("this node")
                        + ": accepts connections"
                : "the overlay network of this node is dead: nothing listens on port 7946; while the Swarm has a leader, systemctl restart docker ends that";
        return CheckResult.ofNode(Kind.NETWORK, seen.nodeId(), open, text);
    }

    private static List<CheckResult> otherPorts(SwarmSnapshot seen, Set<String> living) {
        // A host that has joined again is also listed under its old id.
        Set<String> ready = seen.nodes().stream()
                .filter(SwarmNode::isReady)
                .map(SwarmNode::hostAddress)
                .collect(Collectors.toSet());
        List<CheckResult> checks = new ArrayList<>();
        for (SwarmNode node : seen.nodes()) {
            boolean open = living.contains(node.id());
            if (node.isReady()
                    && !node.id().equals(seen.nodeId())
                    && !node.hostAddress().isEmpty()) {
                String state = open ? ": accepts connections" : ": does not answer; open port 7946, TCP and UDP";
                checks.add(CheckResult.ofNode(
                        Kind.OVERLAY, node.id(), open, "overlay network of " + node.hostname() + state));
            } else if (open && !node.isUnknown() && !ready.contains(node.hostAddress())) {
                String text = node.hostname()
                        + " is up, but the leader does not hear its engine; its old tasks may still get traffic."
                        + " If that lasts, run there: systemctl restart docker";
                checks.add(CheckResult.ofNode(Kind.OVERLAY, node.id(), false, text));
            }
        }
        return checks;
    }

    /** {@return whether any service depends on the gossip between the nodes} */
    public static boolean usesOverlay(Workload all) {
        return all.services().stream()
                        .flatMap(service -> service.ports().stream())
                        .anyMatch(SwarmService.PublishedPort::ingress)
                || all.tasks().stream()
                        .anyMatch(task -> task.isRunning() && !task.addresses().isEmpty());
    }

    /** A stale load balancer still reaches the tasks on this node. */
    private static Optional<CheckResult> loadBalancers(SwarmSnapshot seen, Workload all, List<LoadBalancer> stale) {
        List<LoadBalancer> failing = stale.stream()
                .filter(each -> TaskCheck.running(seen, all).stream()
                        .anyMatch(task -> !task.nodeId().equals(seen.nodeId())
                                && each.serviceIds().contains(task.serviceId())))
                .toList();
        if (failing.isEmpty()) {
            return Optional.empty();
        }
        String text = "since a force, connections through this node to tasks on other nodes hang ("
                + LoadBalancer.networks(failing)
                + "); a restart of Docker on this node ends that: systemctl restart docker";
        return Optional.of(CheckResult.ofNode(Kind.OVERLAY, seen.nodeId(), false, text));
    }

    /**
     * An engine looks for gossip only at the managers that it knew when it started. So the restart of one manager joins
     * all managers, but a worker that never knew the remaining ones needs a restart of its own.
     */
    static List<CheckResult> gossip(SwarmSnapshot seen, Overlay overlay, Set<String> living) {
        if (overlay.lacksGossip()) {
            String text =
                    "this engine has no gossip, so it finds no name and no other node; systemctl restart docker on this node ends that";
            return List.of(CheckResult.ofNode(Kind.OVERLAY, seen.nodeId(), false, text));
        }
        List<SwarmNode> unmatched = seen.nodes().stream()
                .filter(node -> node.isReady()
                        && !node.id().equals(seen.nodeId())
                        && !overlay.peers().contains(node.hostAddress()))
                .toList();
        // A worker may gossip from another address than the leader lists. A manager has only one.
        Set<String> unknown = new HashSet<>(overlay.peers());
        unknown.remove(seen.nodeAddress());
        seen.nodes().forEach(node -> unknown.remove(node.hostAddress()));
        if (overlay.peers().isEmpty()
                || (unmatched.size() <= unknown.size()
                        && unmatched.stream().allMatch(node -> node.manager() == null))) {
            return List.of();
        }
        List<SwarmNode> missing =
                unmatched.stream().filter(node -> living.contains(node.id())).toList();
        if (missing.stream().anyMatch(node -> node.manager() != null)) {
            String text = "the overlay network is split: this node does not gossip with "
                    + missing.stream().map(SwarmNode::hostname).sorted().collect(Collectors.joining(", "))
                    + "; a restart of Docker on one manager joins the parts: systemctl restart docker";
            return List.of(CheckResult.ofNode(Kind.OVERLAY, seen.nodeId(), false, text));
        }
        if (!unknown.isEmpty()) {
            return List.of(CheckResult.notChecked(
                    Kind.OVERLAY, "which worker does not gossip with this node, because some use other addresses"));
        }
        return missing.stream()
                .map(node -> CheckResult.ofNode(
                        Kind.OVERLAY,
                        node.id(),
                        false,
                        "the worker " + node.hostname()
                                + " does not gossip with this node, so their tasks don't find each other;"
                                + " if that lasts two minutes, restart Docker on " + node.hostname()))
                .toList();
    }
}

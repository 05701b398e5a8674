package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.cluster.Placements;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Decides which service to move back to a host that has returned. Pure. Swarm moves tasks away from a lost host and
 * never back.
 *
 * <p>A service is moved only to a node that has changed since the service did, by raft's index: the node has returned,
 * or has joined again under a new id. The move changes the service, so it happens once. Every agent can see this.
 */
final class TaskRebalancePolicy {

    /** How long every node must have been healthy. */
    static final Duration MIN_HEALTHY_TIME = Duration.ofMinutes(5);

    private TaskRebalancePolicy() {}

    /** {@return whether the Swarm is stable enough to rebalance} */
    static boolean isStable(ManagerCountPolicy.Inputs in) {
        return ManagerCountPolicy.whyNoChange(in) == null
                && in.snapshot().nodes().stream()
                        .allMatch(node -> node.isReady()
                                && !node.isPaused()
                                && in.history().healthyFor(node, in.nowNanos()) >= MIN_HEALTHY_TIME.toNanos());
    }

    /**
     * Decides what to do now; all nodes are healthy.
     *
     * @param risk why moving a service, by its id, could do harm; empty if it is safe
     */
    static Plan decide(List<SwarmNode> nodes, Placements placements, UnaryOperator<String> risk) {
        for (Placements.Service service : placements.services()) {
            if (service.spec().changing()) {
                return new Plan.Nothing(Reason.CHANGE_UNDER_WAY, service.spec().name());
            }
        }
        Plan otherwise = Plan.allWell();
        for (Placements.Service service : placements.services()) {
            SwarmService spec = service.spec();
            Optional<SwarmNode> idle = nodes.stream()
                    .filter(node -> node.version() > spec.version() && wouldGetTask(node.id(), service, placements))
                    .findFirst();
            if (idle.isPresent()) {
                String detail = spec.name() + ": no task on " + ManagerCountPolicy.name(idle.get());
                String why = risk.apply(spec.id());
                if (why.isEmpty()) {
                    return new Plan.Act(Action.REBALANCE, spec.id(), Reason.HOST_IDLE, detail, false);
                }
                otherwise = new Plan.Nothing(Reason.HOST_IDLE, detail + "; not moved, because " + why);
            }
        }
        return otherwise;
    }

    /** Swarm prefers the node with the fewest tasks of the service, and then the one with the fewest tasks of all. */
    private static boolean wouldGetTask(String nodeId, Placements.Service service, Placements placements) {
        List<String> running = service.nodeIds();
        if (service.spec().once()
                || running.size() != service.spec().replicas()
                || running.contains(nodeId)
                || placements.nodes().stream()
                        .noneMatch(node -> node.id().equals(nodeId)
                                && placements.obstacle(service, node).isEmpty())) {
            return false;
        }
        return running.size() == 1
                ? tasksOn(running.getFirst(), placements) > tasksOn(nodeId, placements) + 1
                : Set.copyOf(running).size() < running.size();
    }

    private static int tasksOn(String nodeId, Placements placements) {
        return placements.services().stream()
                .mapToInt(service -> Collections.frequency(service.nodeIds(), nodeId))
                .sum();
    }
}

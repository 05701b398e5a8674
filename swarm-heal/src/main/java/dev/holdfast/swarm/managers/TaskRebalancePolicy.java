package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Action;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmAdministration.PlacedService;
import dev.holdfast.swarm.SwarmNode;
import dev.holdfast.swarm.services.SwarmService;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Decides which service to move back to a host that has returned. Pure. Swarm moves tasks away from a lost host and
 * never back.
 *
 * <p>A node may run a service if it did before. The service is updated only once for each such loss: afterwards its
 * index is greater than that of the task that ended there. Every agent can see this.
 */
final class TaskRebalancePolicy {

    /** How long every node must have been healthy. */
    static final Duration SETTLED = Duration.ofMinutes(5);

    private TaskRebalancePolicy() {}

    /** {@return whether the Swarm is stable enough to rebalance} */
    static boolean isCalm(ManagerCountPolicy.Inputs in) {
        return ManagerCountPolicy.mayChange(in) == null
                && in.snapshot().nodes().stream()
                        .allMatch(node ->
                                node.isReady() && in.history().wellFor(node, in.nowNanos()) >= SETTLED.toNanos());
    }

    /**
     * Decides what to do now; all nodes are healthy.
     *
     * @param risk why moving a service, by its id, could do harm; empty if it is safe
     */
    static Plan decide(List<SwarmNode> nodes, List<PlacedService> services, UnaryOperator<String> risk) {
        for (PlacedService placed : services) {
            if (placed.service().changing()) {
                return new Plan.Nothing(
                        Reason.CHANGE_UNDER_WAY, placed.service().name());
            }
        }
        Plan otherwise = Plan.allWell();
        for (PlacedService placed : services) {
            SwarmService service = placed.service();
            for (SwarmNode node : nodes) {
                if (node.isActive() && lacks(node.id(), placed)) {
                    String detail = service.name() + ": none of " + service.replicas() + " tasks on "
                            + ManagerCountPolicy.name(node);
                    String why = risk.apply(service.id());
                    if (why.isEmpty()) {
                        return new Plan.Act(Action.REBALANCE, service.id(), Reason.HOST_IDLE, detail, false);
                    }
                    otherwise = new Plan.Nothing(Reason.HOST_IDLE, detail + "; not moved, because " + why);
                }
            }
        }
        return otherwise;
    }

    private static boolean lacks(String node, PlacedService placed) {
        SwarmService service = placed.service();
        Collection<Integer> running = placed.running().values();
        return service.replicas() > 1
                && !service.once()
                && running.stream().mapToInt(Integer::intValue).sum() == service.replicas()
                && !placed.running().containsKey(node)
                && running.stream().anyMatch(count -> count > 1)
                && placed.ended().getOrDefault(node, 0L) > service.version();
    }
}

package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.Outcomes;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Pins services to the hosts that have their data. A pin is a temporary placement constraint; without it, Swarm would
 * restart a stopped task on any node, with an empty volume. {@link UnpinRule} removes the pins.
 *
 * <p>Normally the pins are added automatically before an action that stops tasks. This rule covers the two actions for
 * which that is impossible. The first is a forced recovery, which starts without a leader. The second is a rejoin: a
 * node that is about to leave and rejoin cannot update services itself, so this manager pins them on its behalf.
 *
 * <p>Services cannot be updated without a leader, so a forced recovery only records its <em>planned</em> pins in the
 * journal. Afterwards, the pins are added in two steps:
 *
 * <ol>
 *   <li>The planned pins to this host are added at once, because Swarm replaces this host's tasks within seconds.
 *   <li>All other pins wait for the list of services, which shows where each service is now.
 * </ol>
 */
public final class PinRule implements Rule {
    @Override
    public Plan decide(World world) {
        return findRecoveryThatMayNeedPins(world)
                .flatMap(recovery -> DataSafety.planPins(findDuePins(recovery, world)))
                .orElseGet(() -> planPinsForLeavingNode(world));
    }

    private static Plan planPinsForLeavingNode(World world) {
        // The safety check either passes, refuses the leave, or returns an action that adds the missing pins.
        return Readmission.rejoiningNodeIds(world).stream()
                .flatMap(nodeId -> DataSafety.checkLeave(world, nodeId).stream())
                .filter(Plan.Act.class::isInstance)
                .findFirst()
                .orElseGet(Plan::nothingToDo);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        Recovery recovery = findRecoveryThatMayNeedPins(world).orElse(null);
        // A rule's queries are repeated before its action runs, which would delay the urgent pins.
        if (!world.hasLeader()
                || (recovery != null && !findUrgentPins(recovery, world).isEmpty())) {
            return List.of();
        }
        boolean awaitsServiceList = recovery != null
                && recovery.isYoungerThan(Timing.RESCHEDULE)
                && world.workload().isEmpty();
        Duration interval = awaitsServiceList ? Timing.POLL_URGENT : Timing.POLL_SLOW;
        return List.of(new PollRequest(new Query.ListServices(), interval));
    }

    /**
     * Returns this host's last forced recovery if it may still need pins. An interrupted one counts too, because it may
     * have stopped tasks. While this node is the only manager, even an old or failed one counts.
     */
    private static Optional<Recovery> findRecoveryThatMayNeedPins(World world) {
        return Recovery.afterLastForce(world)
                .filter(last -> world.docker().isSoleManager()
                        || (world.hasLeader() && !last.forceEntry().failed() && last.isYoungerThan(Outcomes.MAX_AGE)));
    }

    /** Returns the planned pins to this host (step 1 in the class comment). That step is attempted only once. */
    private static List<ServicePin> findUrgentPins(Recovery last, World world) {
        boolean due =
                last.forceEntry().succeeded() && !last.hasTried(Action.PIN) && last.isYoungerThan(Timing.RESCHEDULE);
        Optional<String> thisHost = world.self().flatMap(SwarmNode::hostname);
        return last.force().pins().stream()
                .filter(pin -> due && thisHost.equals(Optional.of(pin.host())))
                .toList();
    }

    /**
     * Returns the pins to add now: those of step 1 if they are due, and otherwise those of step 2. In step 2, each
     * service is pinned to its current host, unless it should move back to the host that has its data.
     */
    private static List<ServicePin> findDuePins(Recovery last, World world) {
        List<ServicePin> pins = new ArrayList<>(findUrgentPins(last, world));
        if (!pins.isEmpty() || world.workload().isEmpty()) {
            return pins;
        }
        TaskMap taskMap = world.persistentState().taskMap();
        Map<String, ServicePin> plannedPins = new HashMap<>();
        last.outstandingPins().forEach(pin -> plannedPins.put(pin.serviceId(), pin));
        Set<String> pinnedBefore = Recovery.pinnedServices(world);
        // "current" pins a service to where it runs now, and "planned" to where it ran before the forced recovery.
        for (ServicePin current : DataSafety.pinsForForce(world)) {
            TaskMap.Service service = taskMap.findService(current.service()).orElseThrow();
            ServicePin planned = plannedPins.get(current.serviceId());
            // A service without a planned pin may need one too: a deployment or a rollback may have removed its pin, or
            // the agent may not have known the service when it forced the new cluster.
            boolean mayLackPin = pinnedBefore.contains(current.serviceId()) || last.isYoungerThan(Timing.RESCHEDULE);
            if (planned != null) {
                pins.add(!planned.equals(current) && shouldMoveBack(service, planned.host(), last) ? planned : current);
            } else if (mayLackPin
                    && !taskMap.isRunning(service)
                    && !service.spec().isPinReleased()) {
                pins.add(current);
            }
        }
        return pins;
    }

    /** Returns whether a service that has started on another host should return to its data on the planned host. */
    private static boolean shouldMoveBack(TaskMap.Service service, String plannedHost, Recovery last) {
        boolean operatorAcceptsNewHost =
                service.spec().isDataAbandonedOn(plannedHost) || service.spec().isPinReleased();
        // Only undo a move that this host's recent forced recovery has certainly caused. Any other move may be normal
        // rescheduling by Swarm.
        if (operatorAcceptsNewHost || !last.forceEntry().succeeded() || !last.isYoungerThan(Timing.AFTERMATH)) {
            return false;
        }
        World world = last.world();
        TaskMap taskMap = world.persistentState().taskMap();
        boolean fitsPlannedHost = taskMap.nodes().values().stream()
                .anyMatch(node -> service.isAllowedOn(node.id()) && node.host().equals(plannedHost));
        // A task that is older than the forced recovery had already moved before the leader was lost. The same is true
        // of a task on a node that has been absent since then, regardless of the timestamp from that node's clock.
        boolean startedAfterForce = world.workload().orElseThrow().tasks().stream()
                .filter(task -> task.serviceId().equals(service.spec().id()) && task.isRunning())
                .filter(task -> task.nodeId().flatMap(world::node).stream().noneMatch(last::isAway))
                .map(SwarmTask::timestamp)
                .anyMatch(last.forceEntry().startedAt().wall()::isBefore);
        return fitsPlannedHost
                && startedAfterForce
                && !world.hasLeftoverContainer(service.spec().id());
    }
}

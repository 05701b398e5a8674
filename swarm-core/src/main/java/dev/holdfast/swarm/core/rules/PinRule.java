package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Pins services to the hosts that have their data. A pin is a temporary placement constraint; without it, Swarm
 * would restart a stopped task on any node, with an empty volume. {@link UnpinRule} removes the pins. An
 * operator can <em>release</em> a pin earlier, by removing its constraint.
 *
 * <p>Normally the pins are added automatically before an action that stops tasks. That is impossible for a force
 * ({@code docker swarm init --force-new-cluster}), because services cannot be updated without a leader, so a
 * force only records its <em>planned</em> pins in the journal. This rule adds, in order of priority:
 * <ol>
 * <li>right after a force, the planned pins to this host;
 * <li>once the services are listed, all other pins that the force requires;
 * <li>the pins for another node that is about to leave and rejoin, and cannot update services itself.
 * </ol>
 */
final class PinRule implements Rule {

    /**
     * How long after a force a service that has started with an empty volume, for example after a crash of the
     * agent, is moved back. Later the service has data on both hosts.
     */
    private static final Duration MOVE_BACK_WINDOW = Duration.ofMinutes(5);

    /** Time within which Swarm replaces all tasks that a force has stopped. */
    private static final Duration RESCHEDULE_WINDOW = Duration.ofMinutes(1);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(15);

    @Override
    public Plan decide(World world) {
        if (!world.hasLeader()) {
            return Plan.nothingToDo();
        }
        Optional<Plan> urgentPins = DataSafety.planPins(findUrgentPins(world));
        if (urgentPins.isPresent()) {
            return urgentPins.get();
        }
        Workload workload = world.successfulResult(new Query.ListServices()).orElse(null);
        if (workload == null) {
            return Plan.nothingToDo();
        }
        return findForceNeedingPins(world)
                .flatMap(force -> DataSafety.planPins(findRemainingPins(force, workload, world)))
                .or(() -> planPinsForLeavingNode(world))
                .orElseGet(Plan::nothingToDo);
    }

    private static Optional<Plan> planPinsForLeavingNode(World world) {
        return Readmission.rejoiningNodeIds(world).stream()
                .flatMap(nodeId -> DataSafety.checkLeave(world, nodeId).stream())
                .filter(Plan.Act.class::isInstance)
                .findFirst();
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (!world.hasLeader() || !findUrgentPins(world).isEmpty()) {
            return List.of();
        }
        boolean urgent = world.successfulResult(new Query.ListServices()).isEmpty()
                && findForceNeedingPins(world)
                        .filter(force -> force.endedAt().isYoungerThan(RESCHEDULE_WINDOW, world.now()))
                        .isPresent();
        return List.of(new PollRequest(new Query.ListServices(), urgent ? RETRY_INTERVAL : POLL_INTERVAL));
    }

    /**
     * Returns this host's last force if it may still require pins: this node is still the only manager, or the force
     * is recent and has not failed.
     */
    private static Optional<ActionHistory.Entry> findForceNeedingPins(World world) {
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> world.docker().isSoleManager()
                        || (force.result() != Result.FAILURE
                                && force.endedAt().isYoungerThan(Recovery.MAX_DURATION, world.now())));
    }

    /**
     * Returns the pins to this host that are due right after a force. Swarm replaces this host's tasks within
     * seconds, so these pins come from the force's journal entry, without waiting for the list of services.
     */
    private static List<Operation.ServicePin> findUrgentPins(World world) {
        ActionHistory.Entry force = findForceNeedingPins(world).orElse(null);
        if (force == null || !(force.operation() instanceof Operation.Force operation)) {
            return List.of();
        }
        boolean alreadyPinned =
                world.history().after(force).lastExecuted(Action.PIN).isPresent();
        boolean forceIsRecent = force.endedAt().isYoungerThan(RESCHEDULE_WINDOW, world.now());
        if (alreadyPinned || !forceIsRecent) {
            return List.of();
        }
        String host = world.node(world.nodeId()).map(SwarmNode::hostname).orElse("");
        return operation.pins().stream().filter(pin -> pin.host().equals(host)).toList();
    }

    /** Returns the pins that were planned with the force and have not been applied yet, by service id. */
    private static Map<String, Operation.ServicePin> findOutstandingPins(ActionHistory.Entry force, World world) {
        ActionHistory sinceForce = world.history().after(force);
        Map<String, Operation.ServicePin> outstanding = new HashMap<>();
        // After an unpin, the services have already run with their data again, and the plan is obsolete.
        if (sinceForce.lastExecuted(Action.UNPIN).isEmpty() && force.operation() instanceof Operation.Force operation) {
            operation.pins().forEach(pin -> outstanding.put(pin.serviceId(), pin));
        }
        for (ActionHistory.Entry entry : sinceForce.executed(Action.PIN)) {
            if (entry.result() == Result.SUCCESS && entry.operation() instanceof Operation.Pin operation) {
                operation.pins().forEach(pin -> outstanding.remove(pin.serviceId()));
            }
        }
        return outstanding;
    }

    /** Returns the pins that are still needed after a force, according to the current list of services. */
    private static List<Operation.ServicePin> findRemainingPins(
            ActionHistory.Entry force, Workload workload, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Map<String, Operation.ServicePin> outstanding = findOutstandingPins(force, world);
        boolean forceIsRecent = force.endedAt().isYoungerThan(RESCHEDULE_WINDOW, world.now());
        Set<String> pinnedByThisHost = servicesPinnedByThisHost(world.history());
        Map<String, TaskMap.Service> services = new HashMap<>();
        taskMap.services().forEach(service -> services.put(service.spec().id(), service));
        List<Operation.ServicePin> pins = new ArrayList<>();
        for (Operation.ServicePin current : DataSafety.pinsForForce(world)) {
            TaskMap.Service service = Objects.requireNonNull(services.get(current.serviceId()));
            Operation.ServicePin planned = outstanding.get(current.serviceId());
            boolean mayBeRescheduled =
                    !taskMap.isRunning(service) && !service.spec().isPinReleased();
            if (planned != null) {
                // The two pins differ if the service has started on another host than the force planned for.
                boolean moveBack = !planned.equals(current) && shouldMoveBack(service, planned, force, workload, world);
                pins.add(moveBack ? planned : current);
            } else if (mayBeRescheduled && (pinnedByThisHost.contains(current.serviceId()) || forceIsRecent)) {
                // A deploy or a rollback has removed the pin, or the agent did not know the service when it forced.
                pins.add(current);
            }
        }
        return pins;
    }

    /**
     * Returns whether a service has started away from its data since the force, and can return to the planned host.
     */
    private static boolean shouldMoveBack(
            TaskMap.Service service,
            Operation.ServicePin planned,
            ActionHistory.Entry force,
            Workload workload,
            World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        boolean allowedToMove = service.spec().isDataAbandonedOn(planned.host())
                || service.spec().isPinReleased();
        boolean tooLate = !force.endedAt().isYoungerThan(MOVE_BACK_WINDOW, world.now());
        if (allowedToMove || tooLate) {
            return false;
        }
        boolean fitsPlannedHost = taskMap.nodes().keySet().stream()
                .anyMatch(node ->
                        service.isAllowedOn(node) && taskMap.hostOf(node).equals(planned.host()));
        // A task that is older than the force had already moved before the leader was lost.
        boolean startedAfterForce = workload.tasks().stream()
                .filter(task -> task.serviceId().equals(planned.serviceId()) && task.isRunning())
                .anyMatch(task -> task.timestamp().isAfter(force.startedAt().wall()));
        return fitsPlannedHost && startedAfterForce;
    }

    /** Returns the ids of the services that this host has pinned and not unpinned since. */
    static Set<String> servicesPinnedByThisHost(ActionHistory history) {
        Set<String> ids = new HashSet<>();
        for (ActionHistory.Entry entry : history.entries()) {
            if (entry.wasExecuted() && entry.operation() instanceof Operation.Pin operation) {
                operation.pins().forEach(pin -> ids.add(pin.serviceId()));
            } else if (entry.wasExecuted() && entry.operation() instanceof Operation.Force force) {
                // If the agent died during the force, its watchdog process has applied these pins.
                force.pins().forEach(pin -> ids.add(pin.serviceId()));
            } else if (entry.result() == Result.SUCCESS && entry.operation() instanceof Operation.Unpin unpin) {
                unpin.pins().forEach(pin -> ids.remove(pin.serviceId()));
            }
        }
        return ids;
    }
}

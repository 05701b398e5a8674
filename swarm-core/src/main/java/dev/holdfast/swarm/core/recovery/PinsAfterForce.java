package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the pins that {@link PinRule} adds after a force ({@code docker swarm init --force-new-cluster}). A pin is
 * a temporary placement constraint that keeps a service on the host that has its data. An operator can
 * <em>release</em> a pin by removing the constraint.
 *
 * <p>Services cannot be updated without a leader, so a force only records its <em>planned</em> pins in the journal.
 * Afterwards, the pins are added in two steps:
 * <ol>
 * <li>The planned pins to this host are added at once, because Swarm replaces this host's tasks within seconds.
 * <li>All other pins wait for the list of services, which shows where each service is now.
 * </ol>
 *
 * @param force the journal entry of the force
 */
record PinsAfterForce(World world, ActionHistory.Entry force) {

    /** Time within which Swarm replaces all tasks that a force has stopped. */
    private static final Duration RESCHEDULE_WINDOW = Duration.ofMinutes(1);

    /**
     * How long after a force a service that has started with an empty volume, for example after a crash of the
     * agent, is moved back. Later the service has data on both hosts.
     */
    private static final Duration MOVE_BACK_WINDOW = Duration.ofMinutes(5);

    /** Returns the selector for this host's last force, or empty if there is no force that may still need pins. */
    static Optional<PinsAfterForce> of(World world) {
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> mayNeedPins(force, world))
                .map(force -> new PinsAfterForce(world, force));
    }

    private static boolean mayNeedPins(ActionHistory.Entry force, World world) {
        boolean mayBeRecovering = !force.failed() && force.endedAt().isYoungerThan(Recovery.MAX_DURATION, world.now());
        return world.docker().isSoleManager() || mayBeRecovering;
    }

    /** Returns the pins to add now. */
    List<Operation.ServicePin> findDuePins() {
        if (canPinWithoutServiceList()) {
            return plannedPinsToThisHost();
        }
        Optional<Workload> workload = world.successfulResult(new Query.ListServices());
        return workload.isPresent() ? findPinsFromServiceList(workload.get()) : List.of();
    }

    /** Returns whether step 1 is due. It is attempted only once. */
    boolean canPinWithoutServiceList() {
        boolean isFirstAttempt =
                world.history().after(force).lastExecuted(Action.PIN).isEmpty();
        return force.succeeded()
                && isFirstAttempt
                && isWithinRescheduleWindow()
                && !plannedPinsToThisHost().isEmpty();
    }

    boolean isWithinRescheduleWindow() {
        return force.endedAt().isYoungerThan(RESCHEDULE_WINDOW, world.now());
    }

    private List<Operation.ServicePin> plannedPins() {
        return force.operation() instanceof Operation.Force operation ? operation.pins() : List.of();
    }

    private List<Operation.ServicePin> plannedPinsToThisHost() {
        return plannedPins().stream().filter(pin -> isThisHost(pin.host())).toList();
    }

    private boolean isThisHost(String host) {
        return world.self().flatMap(SwarmNode::hostname).equals(Optional.of(host));
    }

    /** Returns the pins of step 2. A service is pinned to its current host, unless it should move back. */
    private List<Operation.ServicePin> findPinsFromServiceList(Workload workload) {
        Map<String, Operation.ServicePin> plannedPins = plannedPinsNotYetAdded();
        Map<String, TaskMap.Service> services = servicesById();
        Set<String> pinnedBefore = PinRule.servicesPinnedByThisHost(world.history());
        List<Operation.ServicePin> pins = new ArrayList<>();
        for (Operation.ServicePin toCurrentHost : DataSafety.pinsForForce(world)) {
            String serviceId = toCurrentHost.serviceId();
            TaskMap.Service service = Objects.requireNonNull(services.get(serviceId));
            Operation.ServicePin toPlannedHost = plannedPins.get(serviceId);
            if (toPlannedHost != null) {
                boolean hasMoved = !toPlannedHost.equals(toCurrentHost);
                boolean moveBack = hasMoved && shouldMoveBack(service, toPlannedHost.host(), workload);
                pins.add(moveBack ? toPlannedHost : toCurrentHost);
            } else if (needsUnplannedPin(service, pinnedBefore.contains(serviceId))) {
                pins.add(toCurrentHost);
            }
        }
        return pins;
    }

    /** Returns the planned pins that still have to be added, by service id. */
    private Map<String, Operation.ServicePin> plannedPinsNotYetAdded() {
        ActionHistory sinceForce = world.history().after(force);
        if (sinceForce.lastExecuted(Action.UNPIN).isPresent()) {
            // The services have already run with their data again, so the plan is obsolete.
            return Map.of();
        }
        Map<String, Operation.ServicePin> pins = new HashMap<>();
        plannedPins().forEach(pin -> pins.put(pin.serviceId(), pin));
        for (ActionHistory.Entry entry : sinceForce.executed(Action.PIN)) {
            if (entry.succeeded() && entry.operation() instanceof Operation.Pin added) {
                added.pins().forEach(pin -> pins.remove(pin.serviceId()));
            }
        }
        return Map.copyOf(pins);
    }

    /**
     * Returns whether a stopped service needs a pin although none is planned. That happens if a deploy or a rollback
     * has removed its earlier pin, or, right after the force, if the agent did not know the service when it forced.
     */
    private boolean needsUnplannedPin(TaskMap.Service service, boolean wasPinnedBefore) {
        if (taskMap().isRunning(service) || service.spec().isPinReleased()) {
            return false;
        }
        return wasPinnedBefore || isWithinRescheduleWindow();
    }

    /** Returns whether a service that has started on another host should return to its data on the planned host. */
    private boolean shouldMoveBack(TaskMap.Service service, String plannedHost, Workload workload) {
        boolean operatorAcceptsNewHost =
                service.spec().isDataAbandonedOn(plannedHost) || service.spec().isPinReleased();
        if (operatorAcceptsNewHost || force.endedAt().hasReachedAge(MOVE_BACK_WINDOW, world.now())) {
            return false;
        }
        // Unless the force is known to have happened, the move may be Swarm's own, and is not undone.
        if (!force.succeeded()) {
            return false;
        }
        boolean fitsPlannedHost = taskMap().nodes().keySet().stream()
                .anyMatch(node ->
                        service.isAllowedOn(node) && taskMap().hostOf(node).equals(plannedHost));
        // A task that is older than the force had already moved before the leader was lost.
        boolean startedAfterForce = workload.tasks().stream()
                .filter(task -> task.serviceId().equals(service.spec().id()) && task.isRunning())
                .filter(task -> !isOnLostNode(task))
                .anyMatch(task -> task.timestamp().isAfter(force.startedAt().wall()));
        return fitsPlannedHost && startedAfterForce;
    }

    /** A node that has been away since the force has started no task after it, whatever its clock has recorded. */
    private boolean isOnLostNode(SwarmTask task) {
        Set<String> lostNodes = ((Operation.Force) force.operation()).lostNodes();
        return task.nodeId()
                .filter(lostNodes::contains)
                .flatMap(world::node)
                .filter(node -> !node.isReady())
                .isPresent();
    }

    private Map<String, TaskMap.Service> servicesById() {
        Map<String, TaskMap.Service> services = new HashMap<>();
        taskMap().services().forEach(service -> services.put(service.spec().id(), service));
        return services;
    }

    private TaskMap taskMap() {
        return world.persistentState().taskMap();
    }
}

package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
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
 * would restart a stopped task on any node, with an empty volume. {@link Unpin} removes the pins.
 *
 * <p>This rule pins after a force ({@code docker swarm init --force-new-cluster}), because services cannot be
 * updated before it, and before another node leaves to rejoin. For all other actions that stop tasks, the gate
 * inserts the pins beforehand.
 */
final class Pin implements Rule {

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
            return Plan.allWell();
        }
        Optional<Plan> urgentPins = Optional.ofNullable(DataCheck.pin(findUrgentPins(world)));
        if (urgentPins.isPresent()) {
            return urgentPins.get();
        }
        Workload workload = world.value(new Question.Services()).orElse(null);
        if (workload == null) {
            return Plan.allWell();
        }
        return force(world)
                .<Plan>map(force -> DataCheck.pin(findRemainingPins(force, workload, world)))
                .or(() -> planPinsForLeavingNode(world))
                .orElseGet(Plan::allWell);
    }

    private static Optional<Plan> planPinsForLeavingNode(World world) {
        return Readmission.leaving(world).stream()
                .map(nodeId -> DataCheck.beforeLeave(world, nodeId))
                .filter(Plan.Act.class::isInstance)
                .findFirst();
    }

    @Override
    public List<Need> needs(World world) {
        if (!world.hasLeader() || !findUrgentPins(world).isEmpty()) {
            return List.of();
        }
        boolean urgent = world.value(new Question.Services()).isEmpty()
                && force(world)
                        .filter(force -> force.ended().isWithin(RESCHEDULE_WINDOW, world.now()))
                        .isPresent();
        return List.of(new Need(new Question.Services(), urgent ? RETRY_INTERVAL : POLL_INTERVAL));
    }

    /**
     * Returns this host's last force if this node is still the only manager, or if the force is recent and has not
     * failed.
     */
    static Optional<History.Entry> force(World world) {
        return world.history()
                .last(Action.FORCE)
                .filter(force -> world.engine().leadsAlone()
                        || (force.result() != Result.FAILURE
                                && force.ended().isWithin(Recovery.MAX_DURATION, world.now())));
    }

    /**
     * Returns the pins to this host that are due right after a force. Swarm replaces this host's tasks within
     * seconds, so these pins come from the force's journal entry, without waiting for the list of services.
     */
    private static List<Call.Tie> findUrgentPins(World world) {
        History.Entry force = force(world).orElse(null);
        if (force == null || !(force.call() instanceof Call.Force operation)) {
            return List.of();
        }
        boolean alreadyPinned = world.history().after(force).last(Action.PIN).isPresent();
        if (alreadyPinned || !force.ended().isWithin(RESCHEDULE_WINDOW, world.now())) {
            return List.of();
        }
        String host = world.node(world.nodeId()).map(SwarmNode::hostname).orElse("");
        return operation.pins().stream().filter(pin -> pin.host().equals(host)).toList();
    }

    /** Returns the pins that were planned with the force and have not been applied yet, by service id. */
    private static Map<String, Call.Tie> findOutstandingPins(History.Entry force, World world) {
        History sinceForce = world.history().after(force);
        Map<String, Call.Tie> outstanding = new HashMap<>();
        if (sinceForce.last(Action.UNPIN).isEmpty() && force.call() instanceof Call.Force operation) {
            operation.pins().forEach(pin -> outstanding.put(pin.serviceId(), pin));
        }
        for (History.Entry entry : sinceForce.of(Action.PIN)) {
            if (entry.result() == Result.SUCCESS && entry.call() instanceof Call.Pin operation) {
                operation.ties().forEach(pin -> outstanding.remove(pin.serviceId()));
            }
        }
        return outstanding;
    }

    /** Returns the pins that are still needed after a force, according to the current list of services. */
    private static List<Call.Tie> findRemainingPins(History.Entry force, Workload workload, World world) {
        TaskMap taskMap = world.memory().tasks();
        Map<String, Call.Tie> outstanding = findOutstandingPins(force, world);
        boolean forceIsRecent = force.ended().isWithin(RESCHEDULE_WINDOW, world.now());
        Set<String> pinnedByThisHost = made(world.history());
        Map<String, TaskMap.Service> services = new HashMap<>();
        taskMap.services().forEach(service -> services.put(service.spec().id(), service));
        List<Call.Tie> pins = new ArrayList<>();
        for (Call.Tie pin : DataCheck.pinsForForce(world)) {
            TaskMap.Service service = Objects.requireNonNull(services.get(pin.serviceId()));
            Call.Tie planned = outstanding.get(pin.serviceId());
            boolean mayBeRescheduled = !taskMap.runs(service) && !service.spec().isReleased();
            if (planned != null) {
                boolean moveBack = !planned.equals(pin) && shouldMoveBack(service, planned, force, workload, world);
                pins.add(moveBack ? planned : pin);
            } else if (mayBeRescheduled && (pinnedByThisHost.contains(pin.serviceId()) || forceIsRecent)) {
                // A deploy or a rollback has removed the pin, or the agent did not know the service when it forced.
                pins.add(pin);
            }
        }
        return pins;
    }

    /**
     * Returns whether a service has started away from its data since the force, and can return to the planned host.
     */
    private static boolean shouldMoveBack(
            TaskMap.Service service, Call.Tie planned, History.Entry force, Workload workload, World world) {
        TaskMap taskMap = world.memory().tasks();
        boolean allowedToMove =
                service.spec().abandons(planned.host()) || service.spec().isReleased();
        if (allowedToMove || !force.ended().isWithin(MOVE_BACK_WINDOW, world.now())) {
            return false;
        }
        boolean fitsPlannedHost = taskMap.nodes().keySet().stream()
                .anyMatch(node -> service.fits(node) && taskMap.host(node).equals(planned.host()));
        // A task that is older than the force had already moved before the leader was lost.
        boolean startedAfterForce = workload.tasks().stream()
                .filter(task -> task.serviceId().equals(planned.serviceId()) && task.isRunning())
                .anyMatch(task -> task.at().isAfter(force.begun().wall()));
        return fitsPlannedHost && startedAfterForce;
    }

    /** Returns the ids of the services that this host has pinned and not unpinned since. */
    static Set<String> made(History history) {
        Set<String> ids = new HashSet<>();
        for (History.Entry entry : history.entries()) {
            if (entry.wasMade() && entry.call() instanceof Call.Pin operation) {
                operation.ties().forEach(pin -> ids.add(pin.serviceId()));
            } else if (entry.wasMade() && entry.call() instanceof Call.Force force) {
                // If the agent died during the force, its watchdog process has applied these pins.
                force.pins().forEach(pin -> ids.add(pin.serviceId()));
            } else if (entry.result() == Result.SUCCESS && entry.call() instanceof Call.Unpin unpin) {
                unpin.ties().forEach(pin -> ids.remove(pin.serviceId()));
            }
        }
        return ids;
    }
}

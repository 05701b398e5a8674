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
 * Keeps services with their data after a force, and before another node leaves. Where this host has a leader before it acts, the gate
 * asks for the pins.
 */
final class Pin implements Rule {

    /** After a crash, a service that has started empty is brought back for this long. Later it has data on both hosts. */
    private static final Duration BRING_BACK = Duration.ofMinutes(5);

    /** Swarm has replaced all that a force has stopped within this time. */
    private static final Duration UNREST = Duration.ofMinutes(1);

    private static final Duration RETRY = Duration.ofMillis(250);
    private static final Duration EVERY = Duration.ofSeconds(15);

    @Override
    public Plan decide(World world) {
        if (!world.hasLeader()) {
            return Plan.allWell();
        }
        Plan first = DataCheck.pin(cannotWait(world));
        if (first != null) {
            return first;
        }
        Workload workload = world.value(new Question.Services()).orElse(null);
        if (workload == null) {
            return Plan.allWell();
        }
        Plan pin = force(world)
                .map(force -> DataCheck.pin(afterForce(force, workload, world)))
                .orElse(null);
        return pin != null
                ? pin
                : Readmission.leaving(world).stream()
                        .map(node -> DataCheck.beforeLeave(world, node))
                        .filter(Plan.Act.class::isInstance)
                        .findFirst()
                        .orElseGet(Plan::allWell);
    }

    @Override
    public List<Need> needs(World world) {
        if (!world.hasLeader() || !cannotWait(world).isEmpty()) {
            return List.of();
        }
        boolean urgent = world.value(new Question.Services()).isEmpty()
                && force(world)
                        .filter(force -> force.ended().isWithin(UNREST, world.now()))
                        .isPresent();
        return List.of(new Need(new Question.Services(), urgent ? RETRY : EVERY));
    }

    /** {@return this host's last force, until the Swarm has got over it} */
    static Optional<History.Entry> force(World world) {
        return world.history()
                .last(Action.FORCE)
                .filter(force -> world.engine().leadsAlone()
                        || (force.result() != Result.FAILURE
                                && force.ended().isWithin(Recovery.MAX_DURATION, world.now())));
    }

    /** This host's own tasks are replaced within seconds. So their pins come from the journal, without a look at the services. */
    private static List<Call.Tie> cannotWait(World world) {
        History.Entry force = force(world).orElse(null);
        if (force == null
                || !force.ended().isWithin(UNREST, world.now())
                || world.history().after(force).last(Action.PIN).isPresent()
                || !(force.call() instanceof Call.Force call)) {
            return List.of();
        }
        String host = world.node(world.nodeId()).map(SwarmNode::hostname).orElse("");
        return call.pins().stream().filter(tie -> tie.host().equals(host)).toList();
    }

    private static List<Call.Tie> afterForce(History.Entry force, Workload workload, World world) {
        TaskMap map = world.memory().tasks();
        History since = world.history().after(force);
        Map<String, Call.Tie> owed = new HashMap<>();
        if (since.last(Action.UNPIN).isEmpty() && force.call() instanceof Call.Force call) {
            call.pins().forEach(tie -> owed.put(tie.serviceId(), tie));
        }
        for (History.Entry entry : since.of(Action.PIN)) {
            if (entry.result() == Result.SUCCESS && entry.call() instanceof Call.Pin pin) {
                pin.ties().forEach(tie -> owed.remove(tie.serviceId()));
            }
        }
        Set<String> ours = made(world.history());
        Map<String, TaskMap.Service> services = new HashMap<>();
        map.services().forEach(service -> services.put(service.spec().id(), service));
        List<Call.Tie> ties = new ArrayList<>();
        for (Call.Tie tie : DataCheck.pinsForForce(world)) {
            TaskMap.Service service = Objects.requireNonNull(services.get(tie.serviceId()));
            Call.Tie planned = owed.get(tie.serviceId());
            if (planned != null) {
                ties.add(
                        !planned.equals(tie) && hasStartedEmpty(service, planned, force, workload, world)
                                ? planned
                                : tie);
            } else if (!map.runs(service)
                    && !service.spec().isReleased()
                    && (ours.contains(tie.serviceId()) || force.ended().isWithin(UNREST, world.now()))) {
                // A deploy or a rollback has removed its pin, or it is newer than what this agent knew.
                ties.add(tie);
            }
        }
        return ties;
    }

    /** If its task is older than the force, it had moved just before the leader was lost. */
    private static boolean hasStartedEmpty(
            TaskMap.Service service, Call.Tie planned, History.Entry force, Workload workload, World world) {
        TaskMap map = world.memory().tasks();
        return force.ended().isWithin(BRING_BACK, world.now())
                && !service.spec().abandons(planned.host())
                && !service.spec().isReleased()
                && map.nodes().keySet().stream()
                        .anyMatch(node -> service.fits(node) && map.host(node).equals(planned.host()))
                && workload.tasks().stream()
                        .anyMatch(task -> task.serviceId().equals(planned.serviceId())
                                && task.isRunning()
                                && task.at().isAfter(force.begun().wall()));
    }

    /** {@return the ids of the services that this host has pinned, and not unpinned since} */
    static Set<String> made(History history) {
        Set<String> ids = new HashSet<>();
        for (History.Entry entry : history.entries()) {
            if (entry.wasMade() && entry.call() instanceof Call.Pin pin) {
                pin.ties().forEach(tie -> ids.add(tie.serviceId()));
            } else if (entry.wasMade() && entry.call() instanceof Call.Force force) {
                // Its watchdog may have made them.
                force.pins().forEach(tie -> ids.add(tie.serviceId()));
            } else if (entry.result() == Result.SUCCESS && entry.call() instanceof Call.Unpin unpin) {
                unpin.ties().forEach(tie -> ids.remove(tie.serviceId()));
            }
        }
        return ids;
    }
}

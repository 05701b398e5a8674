package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Removes the pins of services that are running again, or that an operator has labeled as movable. Every manager applies
 * this rule, because the host that added a pin may be gone. A pin is a temporary placement constraint that keeps a service on the host with its
 * data; see {@link PinRule}.
 */
public final class UnpinRule implements Rule {

    @Override
    public Plan decide(World world) {
        List<Operation.ServicePin> removablePins = world.workload().isPresent() ? findRemovablePins(world) : List.of();
        if (removablePins.isEmpty() || Recovery.isInProgress(world) || mayRescheduleTasks(world)) {
            return Plan.nothingToDo();
        }
        Set<String> pinnedByThisHost = Recovery.pinnedServices(world);
        boolean leavesPinsToForcer = hasOtherHostForcedLast(world);
        List<Operation.ServicePin> ownPins = removablePins.stream()
                .filter(pin -> pinnedByThisHost.contains(pin.serviceId()))
                .filter(pin -> !leavesPinsToForcer || isMovable(pin, world))
                .toList();
        // This host's own pins have a shorter grace period than those of other hosts, so an action never mixes the two.
        List<Operation.ServicePin> pins = ownPins.isEmpty() ? removablePins : ownPins;
        Reason reason = ownPins.isEmpty() ? Reason.PIN_LEFT_OVER : Reason.PIN_NO_LONGER_NEEDED;
        return new Plan.Act(new Operation.Unpin(pins), reason, RequiredPolicy.ANY, Operation.ServicePin.describe(pins));
    }

    /**
     * Returns whether the latest recovery is recent and another host's. This host's own pins may then have been
     * discarded with its side of a split-brain, and only that host knows which tasks {@link #mayBeStopping}. Its last
     * report counts even if its agent has stopped since.
     */
    private static boolean hasOtherHostForcedLast(World world) {
        Timestamp earliest = Recovery.of(world)
                .map(own -> own.forceEntry().startedAt())
                .orElse(world.now().minus(Outcomes.MAX_AGE));
        return world.peers().all().stream().anyMatch(peer -> {
            ForceReport forces = peer.report().healing().forces();
            return forces.recovering()
                    && forces.secondsSinceForce()
                            .filter(age -> earliest.isBefore(peer.reportedAt().minus(Duration.ofSeconds(age))))
                            .isPresent();
        });
    }

    private static boolean isMovable(Operation.ServicePin pin, World world) {
        return world.persistentState()
                .taskMap()
                .findServiceById(pin.serviceId())
                .filter(spec -> SwarmService.isMovable(spec.labels()))
                .isPresent();
    }

    private static List<Operation.ServicePin> findRemovablePins(World world) {
        List<Operation.ServicePin> pins = new ArrayList<>();
        for (TaskMap.Service service : world.persistentState().taskMap().services()) {
            SwarmService spec = service.spec();
            String pinnedHost = spec.labels().get(SwarmService.PIN_LABEL);
            if (pinnedHost != null
                    && (SwarmService.isMovable(spec.labels()) || isSettled(service, pinnedHost, world))) {
                pins.add(new Operation.ServicePin(spec.id(), spec.name(), pinnedHost));
            }
        }
        return pins;
    }

    /** Returns whether the service runs steadily where it belongs, on nodes that will stay in the Swarm. */
    private static boolean isSettled(TaskMap.Service service, String pinnedHost, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        if (!taskMap.isPlaced(service) || service.spec().updating()) {
            return false;
        }
        // An operator releases a pin by removing its constraint. The service may then run anywhere.
        boolean correctlyPlaced = service.spec().isPinReleased()
                || service.placedOn().stream()
                        .allMatch(nodeId -> taskMap.hostOf(nodeId).equals(pinnedHost));
        return correctlyPlaced
                && service.placedOn().stream()
                        .map(nodeId -> world.node(nodeId).orElse(null))
                        .allMatch(node -> node != null
                                && willStayInSwarm(node, world)
                                && !mayBeStopping(node, world)
                                && !NodeLoss.isLost(node, world));
    }

    /**
     * Returns whether a task on the node may be stopping although Swarm lists it as running. A node that was paused
     * during the recovery has kept its tasks. However, after a split-brain, the other side's leader may have told one
     * of them to stop, and the current leader learns that only when the task has ended.
     */
    private static boolean mayBeStopping(SwarmNode node, World world) {
        return Recovery.of(world).stream().anyMatch(recovery -> recovery.wasDone(Action.PAUSE, node))
                && world.transientState().nodeTimers().healthSince(node).isYoungerThan(Timing.WRITER_STOP, world.now());
    }

    /** Returns whether the node is not expected to leave and rejoin the Swarm, which would stop its tasks. */
    private static boolean willStayInSwarm(SwarmNode node, World world) {
        if (Readmission.rejoiningNodeIds(world).contains(node.id())) {
            return false;
        }
        boolean reachableInRaft = node.manager().filter(Manager::isReachable).isPresent();
        if (!node.isManagerByRole() || reachableInRaft) {
            return true;
        }
        // An unreachable manager may have to leave and rejoin, which stops its tasks, so its pins stay for a while. If
        // it rejoins only after the timeout, its services are pinned again then.
        Timestamp lastChange = Timestamp.later(
                world.transientState().nodeTimers().membershipSince(node),
                world.transientState().stableSince().readyNodes().unchangedSince());
        return lastChange.hasReachedAge(Timing.PENDING_ACTION, world.now());
    }

    /** Returns whether a recent or pending action of this host may still cause Swarm to reschedule tasks. */
    private static boolean mayRescheduleTasks(World world) {
        boolean movePending = world.transientState().pendingActions().stream()
                .anyMatch(pending -> DataSafety.movesTasks(pending.value().action()));
        // A proposed action that moves tasks needs the pins. It may stay blocked forever, so it only extends the wait
        // after the last executed action.
        Duration window = movePending ? Timing.PENDING_ACTION : Timing.TASK_STOP.plus(Timing.TASK_LIST_LAG);
        return Recovery.attemptsWithin(window, world)
                .anyMatch(entry -> !entry.operation().pins().isEmpty() || DataSafety.movesTasks(entry.action()));
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        return world.hasLeader() ? List.of(new PollRequest(new Query.ListServices(), Timing.POLL_SLOW)) : List.of();
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return action.reason() == Reason.PIN_NO_LONGER_NEEDED ? Timing.TASK_LIST_LAG : Timing.AFTERMATH;
    }
}

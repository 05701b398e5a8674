package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.ServiceHomes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Pins services to the hosts that have their data. A pin is a temporary placement constraint; without it, Swarm would
 * restart a stopped task on any node, with an empty volume. {@link UnpinRule} removes the pins.
 *
 * <p>The gate adds the pins before an action of this host that stops tasks. This rule covers the other cases. The first
 * is a forced recovery, which starts without a leader. The second is a rejoin: a node that is about to leave and rejoin
 * cannot update services itself, so this manager pins them on its behalf. The third is the loss of a host while the
 * Swarm keeps its quorum; see {@link LostHostPins}.
 *
 * <p>Services cannot be updated without a leader, so a forced recovery only records its <em>planned</em> pins in the
 * journal. Afterwards, the pins are added in two steps:
 *
 * <ol>
 *   <li>The planned pins to this host are added at once, because Swarm replaces this host's tasks within seconds.
 *       That excludes any pin that proves to be outdated; see {@link PlannedPins}.
 *   <li>All other pins wait for the list of services, which shows where each service is now.
 * </ol>
 */
public final class PinRule implements Rule {
    @Override
    public Plan decide(World world) {
        return findRecoveryThatMayNeedPins(world)
                .flatMap(recovery -> DataSafety.planPins(findDuePins(recovery, world)))
                .or(() -> planPinsForLeavingNode(world))
                .orElseGet(() -> planPinsForLostHosts(world));
    }

    private static Optional<Plan> planPinsForLeavingNode(World world) {
        // The safety check either passes, refuses the leave, or returns an action that adds the missing pins.
        return Readmission.rejoiningNodeIds(world).stream()
                .flatMap(nodeId -> DataSafety.checkLeave(world, nodeId).stream())
                .filter(Plan.Act.class::isInstance)
                .findFirst();
    }

    private static Plan planPinsForLostHosts(World world) {
        List<ServicePin> pins = LostHostPins.find(world);
        if (pins.isEmpty()) {
            return Plan.nothingToDo();
        }
        return new Plan.Act(
                new Operation.Pin(pins),
                Reason.DATA_HOST_LOST,
                RequiredPolicy.AT_LEAST_MANUAL,
                ServicePin.describe(pins));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return action.reason() == Reason.DATA_HOST_LOST
                ? NodeLookup.yieldToLeader(Timing.LEADER_PIN, world)
                : Duration.ZERO;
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
        Duration usual = LostHostPins.needsFreshTasks(world) ? Timing.POLL_FAST : Timing.POLL_SLOW;
        Duration interval = awaitsServiceList ? Timing.POLL_URGENT : usual;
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
        // Later, a service may have been running elsewhere for too long to be brought back.
        boolean due = last.forceEntry().succeeded()
                && !last.hasTried(Action.PIN)
                && last.isYoungerThan(Timing.RESTART_DELAY.plus(ServiceHomes.MAX_TIME_ELSEWHERE));
        Optional<SwarmNode> self = world.self();
        if (!due || self.isEmpty()) {
            return List.of();
        }
        return last.force().pins().stream()
                .filter(pin -> self.get().hasHostname(pin.host()) && isStillRight(pin, last, world))
                .toList();
    }

    /**
     * Returns whether a planned pin can be trusted. If the plan rests on the placement that an earlier run of the agent
     * has saved, the list of services gets a moment to contradict it.
     */
    private static boolean isStillRight(ServicePin planned, Recovery last, World world) {
        SwarmSnapshot snapshot = world.docker().snapshot().orElseThrow();
        return world.workload()
                .map(workload ->
                        PlannedPins.correct(planned, workload, snapshot).equals(planned))
                .orElseGet(() -> world.transientState().serviceHomes().homes().containsKey(planned.serviceId())
                        || !last.isYoungerThan(Timing.FIRST_LISTING));
    }

    /**
     * Returns the pins to add now: those of step 1 if they are due, and otherwise those of step 2. In step 2, each
     * service is pinned to its current host, unless it has only just left the host that has its data.
     */
    private static List<ServicePin> findDuePins(Recovery last, World world) {
        List<ServicePin> pins = new ArrayList<>(findUrgentPins(last, world));
        if (!pins.isEmpty() || world.workload().isEmpty()) {
            return pins;
        }
        TaskMap taskMap = world.persistentState().taskMap();
        Set<String> planned =
                last.outstandingPins().stream().map(ServicePin::serviceId).collect(Collectors.toSet());
        Set<String> pinnedBefore = Recovery.pinnedServices(world);
        for (ServicePin current : DataSafety.pinsForForce(world)) {
            TaskMap.Service service = taskMap.findService(current.service()).orElseThrow();
            // A service without a planned pin may need one too: a deployment or a rollback may have removed its pin, or
            // the agent may not have known the service when it forced the new cluster.
            boolean mayLackPin = pinnedBefore.contains(current.serviceId()) || last.isYoungerThan(Timing.RESCHEDULE);
            if (planned.contains(current.serviceId())
                    || (mayLackPin
                            && !taskMap.isRunning(service)
                            && !service.spec().isPinReleased())) {
                pins.add(world.transientState().serviceHomes().redirect(current, world));
            }
        }
        return pins;
    }
}

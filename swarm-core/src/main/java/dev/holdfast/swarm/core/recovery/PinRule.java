package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Pins services to the hosts that have their data. A pin is a temporary placement constraint; without it, Swarm
 * would restart a stopped task on any node, with an empty volume. {@link UnpinRule} removes the pins.
 *
 * <p>Normally the pins are added automatically before an action that stops tasks. This rule covers the two
 * actions for which that is impossible. A force ({@code docker swarm init --force-new-cluster}) starts without a
 * leader, so its pins are added afterwards; {@link PinsAfterForce} selects them. And a node that is about to
 * leave and rejoin cannot update services itself, so this manager pins them on its behalf.
 */
public final class PinRule implements Rule {

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(15);

    @Override
    public Plan decide(World world) {
        if (!world.hasLeader()) {
            return Plan.nothingToDo();
        }
        Optional<PinsAfterForce> afterForce = PinsAfterForce.of(world);
        if (afterForce.isPresent()) {
            Optional<Plan> plan = DataSafety.planPins(afterForce.get().findDuePins());
            if (plan.isPresent()) {
                return plan.get();
            }
        }
        return areServicesListed(world) ? planPinsForLeavingNode(world) : Plan.nothingToDo();
    }

    private static Plan planPinsForLeavingNode(World world) {
        for (String nodeId : Readmission.rejoiningNodeIds(world)) {
            // The safety check either passes, refuses the leave, or returns an action that adds the missing pins.
            Optional<Plan> checkResult = DataSafety.checkLeave(world, nodeId);
            if (checkResult.isPresent() && checkResult.get() instanceof Plan.Act addPins) {
                return addPins;
            }
        }
        return Plan.nothingToDo();
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (!world.hasLeader()) {
            return List.of();
        }
        Optional<PinsAfterForce> afterForce = PinsAfterForce.of(world);
        if (afterForce.isPresent() && afterForce.get().canPinWithoutServiceList()) {
            // A rule's queries are repeated before its action runs, which would delay these pins.
            return List.of();
        }
        boolean justForced = afterForce.isPresent() && afterForce.get().isWithinRescheduleWindow();
        Duration interval = justForced && !areServicesListed(world) ? RETRY_INTERVAL : POLL_INTERVAL;
        return List.of(new PollRequest(new Query.ListServices(), interval));
    }

    private static boolean areServicesListed(World world) {
        return world.successfulResult(new Query.ListServices()).isPresent();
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
            } else if (entry.succeeded() && entry.operation() instanceof Operation.Unpin unpin) {
                unpin.pins().forEach(pin -> ids.remove(pin.serviceId()));
            }
        }
        return ids;
    }
}

package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Removes the pins of services that are running again. A pin is the temporary placement constraint with which
 * {@link Pin} keeps a service on the host that has its data. Every manager applies this rule, because the host
 * that added a pin may be gone.
 */
final class Unpin implements Rule {

    /** How long after an action the leader may still list a stopped task as running. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(45);

    /** How long a pin is kept for a pending action that may need it. */
    private static final Duration PENDING_ACTION_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(15);
    private static final Duration OWN_PIN_GRACE = Duration.ofSeconds(15);

    /** Longer grace period for another host's pin, because only that host knows which actions are still pending. */
    private static final Duration FOREIGN_PIN_GRACE = Duration.ofMinutes(5);

    @Override
    public Plan decide(World world) {
        SwarmSnapshot snapshot = world.engine().withLeader().orElse(null);
        if (snapshot == null || world.value(new Question.Services()).isEmpty()) {
            return Plan.allWell();
        }
        TaskMap taskMap = world.memory().tasks();
        List<Call.Tie> removablePins = new ArrayList<>();
        for (TaskMap.Service service : taskMap.services()) {
            SwarmService spec = service.spec();
            String host = spec.labels().get(SwarmService.PIN);
            if (host != null && isSettled(service, host, snapshot, world)) {
                removablePins.add(new Call.Tie(spec.id(), spec.name(), host));
            }
        }
        if (removablePins.isEmpty() || Recovery.isUnderWay(world) || mayRescheduleTasks(world)) {
            return Plan.allWell();
        }
        Set<String> pinnedByThisHost = Pin.made(world.history());
        List<Call.Tie> ownPins = removablePins.stream()
                .filter(pin -> pinnedByThisHost.contains(pin.serviceId()))
                .toList();
        if (ownPins.isEmpty()) {
            return new Plan.Act(new Call.Unpin(removablePins), Reason.PIN_LEFT_OVER, Call.Tie.text(removablePins));
        }
        return new Plan.Act(new Call.Unpin(ownPins), Reason.BACK_AT_HOME, Call.Tie.text(ownPins));
    }

    /** Returns whether the service runs steadily where it belongs, on nodes that will stay in the Swarm. */
    private static boolean isSettled(TaskMap.Service service, String pinnedHost, SwarmSnapshot snapshot, World world) {
        TaskMap taskMap = world.memory().tasks();
        if (!taskMap.runs(service) || service.spec().changing()) {
            return false;
        }
        boolean correctlyPlaced = service.spec().isReleased()
                || service.nodes().stream()
                        .allMatch(nodeId -> taskMap.host(nodeId).equals(pinnedHost));
        return correctlyPlaced && service.nodes().stream().allMatch(nodeId -> willStayInSwarm(nodeId, snapshot, world));
    }

    private static boolean willStayInSwarm(String nodeId, SwarmSnapshot snapshot, World world) {
        SwarmNode node = snapshot.node(nodeId).orElse(null);
        if (node == null || Readmission.leaving(world).contains(nodeId)) {
            return false;
        }
        boolean reachableInRaft = node.manager() != null && node.manager().isReached();
        if (!node.isManagerByRole() || reachableInRaft) {
            return true;
        }
        // An unreachable manager may have to leave and rejoin. If that happens much later, it gets new pins.
        Moment lastChange = Moment.later(
                world.timers().nodes().membershipSince(node),
                world.timers().calm().nodes().since());
        return !lastChange.isWithin(PENDING_ACTION_TIMEOUT, world.now());
    }

    /** Returns whether a recent or pending action of this host may still cause Swarm to reschedule tasks. */
    private static boolean mayRescheduleTasks(World world) {
        boolean movePending = world.timers().wishes().stream()
                .anyMatch(pending -> DataCheck.movesTasks(pending.value().action()));
        Duration window = movePending ? PENDING_ACTION_TIMEOUT : SETTLE_TIME;
        return world.history().entries().stream()
                .filter(entry -> entry.wasMade() && affectsPlacement(entry.action()))
                .anyMatch(entry -> entry.ended().isWithin(window, world.now()));
    }

    private static boolean affectsPlacement(Action action) {
        return action == Action.PIN || action == Action.UNPIN || DataCheck.movesTasks(action);
    }

    @Override
    public List<Need> needs(World world) {
        return world.hasLeader() ? List.of(new Need(new Question.Services(), POLL_INTERVAL)) : List.of();
    }

    @Override
    public Duration grace(Plan.Act action, World world) {
        boolean isOwnPin = action.reason() == Reason.BACK_AT_HOME;
        return isOwnPin ? OWN_PIN_GRACE : FOREIGN_PIN_GRACE;
    }
}

package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.ProbeHistory.ManagerHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Delays a forced recovery if managers appear or disappear while this node has no leader. Both can mean that another
 * host has already forced a new cluster. This node then rejoins by itself, and a second forced recovery would create a
 * second cluster.
 */
final class ManagersAreStable implements OverridableCondition {

    @Override
    public String description() {
        return "No other manager has just returned or become unreachable.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        Duration recoveryDelay = world.config().heal().recoveryDelay();
        List<ManagerHistory> reachable = new ArrayList<>();
        List<ManagerHistory> unreachable = new ArrayList<>();
        for (ManagerHistory manager :
                world.transientState().probeHistory().managers().values()) {
            if (manager.wasReachedWithin(recoveryDelay, world.now())) {
                reachable.add(manager);
            } else {
                unreachable.add(manager);
            }
        }
        // If this host reaches no manager at all, there is no other cluster that it could rejoin.
        if (reachable.isEmpty()) {
            return Optional.empty();
        }
        // A manager that has just returned may have joined a cluster that was forced elsewhere.
        Optional<Plan> afterReturn = waitAfterLatest(reachable, ManagerHistory::returnedAt, Reason.RETURN_GRACE, world);
        if (afterReturn.isPresent()) {
            return afterReturn;
        }
        // After a forced recovery elsewhere, the other managers close their Raft ports for most of a minute before they
        // rejoin (observed with Docker 20.10 and 28.5).
        return waitAfterLatest(unreachable, ManagerHistory::reachedAt, Reason.MANAGER_RECENTLY_LOST, world);
    }

    /** Returns a wait until {@code boot-grace} after the latest event of any manager, or empty if that has passed. */
    private static Optional<Plan> waitAfterLatest(
            List<ManagerHistory> managers,
            Function<ManagerHistory, Optional<Timestamp>> eventTime,
            Reason reason,
            World world) {
        List<Plan.Wait> waits = new ArrayList<>();
        for (ManagerHistory manager : managers) {
            String source =
                    manager.reachedBy().map(agent -> ", according to " + agent).orElse("");
            eventTime
                    .apply(manager)
                    .flatMap(time -> BootGraceElapsed.waitForGraceAfter(time, reason, source, world))
                    .ifPresent(waits::add);
        }
        return waits.stream().max(Comparator.comparing(Plan.Wait::until)).map(Plan.class::cast);
    }
}

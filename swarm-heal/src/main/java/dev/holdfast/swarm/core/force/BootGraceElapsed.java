package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.LeaderWait;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Delays a forced recovery by {@code swarm.heal.boot-grace} after this host or its Docker daemon has started without
 * finding a leader. After a power failure the other managers are probably still booting, and they may have a newer Raft
 * state. A restart of Docker by this agent is no sign of a power failure, and causes no delay.
 */
final class BootGraceElapsed implements OverridableCondition {

    /** Time for Docker to stop its containers and start again. */
    private static final Duration RESTART_TIME = Duration.ofMinutes(2);

    @Override
    public String description() {
        return "The other managers have had time to boot.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        LeaderWait waiting = world.transientState().leaderWait();
        // Once this agent has seen a leader, the other managers have booted, so the boot time no longer matters.
        Optional<Timestamp> hostBoot = waiting.hadLeader() ? Optional.empty() : findBootTime(world);
        // Docker reports its node as "pending" from its start until it finds a leader.
        Optional<Timestamp> dockerStart =
                waiting.startup().pendingSince().filter(start -> !followsOwnRestart(start, world));
        return Stream.concat(hostBoot.stream(), dockerStart.stream())
                .max(Timestamp::compareTo)
                .flatMap(start -> waitForGraceAfter(start, Reason.BOOT_GRACE, /* detailSuffix= */ "", world));
    }

    private static boolean followsOwnRestart(Timestamp dockerStart, World world) {
        return world.history()
                .lastExecuted(Action.RESTART_DOCKER)
                .filter(restart -> !restart.failed() && restart.startedAt().isBefore(dockerStart))
                .filter(restart -> restart.endedAt().isYoungerThan(RESTART_TIME, dockerStart))
                .isPresent();
    }

    /** Derives the boot time from the host's uptime. The result is never later than the start of this agent. */
    private static Optional<Timestamp> findBootTime(World world) {
        return world.queryResults()
                .get(new Query.GetLocalFacts())
                .map(facts -> facts.receivedAt().minus(facts.value().uptime()))
                .map(bootTime -> Timestamp.earlier(world.transientState().startedAt(), bootTime));
    }

    /**
     * Returns a wait until {@code boot-grace} after the event, or empty if that time has passed.
     * {@link ManagersAreStable} uses the same delay after another manager has returned or become unreachable.
     */
    static Optional<Plan.Wait> waitForGraceAfter(Timestamp event, Reason reason, String detailSuffix, World world) {
        Duration grace = world.config().heal().bootGrace();
        boolean graceElapsed = !event.isYoungerThan(grace, world.now());
        if (graceElapsed) {
            return Optional.empty();
        }
        Timestamp until = event.plus(grace);
        long secondsLeft = Math.ceilDiv(until.since(world.now()).toMillis(), 1000);
        return Optional.of(new Plan.Wait(reason, secondsLeft + " s left" + detailSuffix, until));
    }
}

package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Waiting;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Delays {@code docker swarm init --force-new-cluster} by {@code swarm.heal.boot-grace} after this host or its
 * Docker daemon has started without finding a leader. After a power cut the other managers are probably still
 * booting, and they may have a newer Raft state.
 */
final class OthersHadTimeToBoot implements OverridableCondition {

    @Override
    public String sentence() {
        return "The other managers have had time to boot.";
    }

    @Override
    public Optional<Plan> objection(World world) {
        Waiting waiting = world.timers().waiting();
        Optional<Moment> hostBoot = waiting.hadLeader() ? Optional.empty() : findBootTime(world);
        Optional<Moment> dockerStart = Optional.ofNullable(waiting.start().pendingSince());
        return Stream.concat(hostBoot.stream(), dockerStart.stream())
                .max(Moment::compareTo)
                .flatMap(start -> graceAfter(start, Reason.BOOT_GRACE, "", world));
    }

    /** Derives the boot time from the host's uptime. The result is never later than the start of this agent. */
    private static Optional<Moment> findBootTime(World world) {
        return world.answers()
                .to(new Question.Local())
                .map(facts -> facts.seen().minus(facts.value().uptime()))
                .map(bootTime -> Moment.earlier(world.timers().started(), bootTime));
    }

    /** Returns a wait until {@code boot-grace} after the event, or empty if that time has passed. */
    static Optional<Plan.Wait> graceAfter(Moment event, Reason reason, String detailSuffix, World world) {
        Duration grace = world.settings().heal().bootGrace();
        if (!event.isWithin(grace, world.now())) {
            return Optional.empty();
        }
        Moment until = event.plus(grace);
        long secondsLeft = Math.ceilDiv(until.since(world.now()).toMillis(), 1000);
        return Optional.of(new Plan.Wait(reason, secondsLeft + " s left" + detailSuffix, until));
    }
}

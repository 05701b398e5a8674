package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Waiting;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code boot-grace}: if this host or its engine has just started, the others may be starting too. */
final class OthersHadTimeToBoot implements OverridableCondition {

    @Override
    public String sentence() {
        return "The other managers have had time to boot.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Waiting waiting = world.timers().waiting();
        Stream<Moment> boot = world
                .answers()
                .to(new Question.Local())
                .filter(_ -> !waiting.hadLeader())
                .map(local -> Moment.earlier(
                        world.timers().started(),
                        local.seen().minus(local.value().uptime())))
                .stream();
        Moment start = Stream.concat(boot, Stream.ofNullable(waiting.start().pendingSince()))
                .max(Moment::compareTo)
                .orElse(null);
        return graceAfter(start, Reason.BOOT_GRACE, "", world);
    }

    static Plan.@Nullable Wait graceAfter(@Nullable Moment event, Reason reason, String source, World world) {
        Duration grace = world.settings().heal().bootGrace();
        if (event == null || !event.isWithin(grace, world.now())) {
            return null;
        }
        Moment until = event.plus(grace);
        return new Plan.Wait(
                reason, Math.ceilDiv(until.since(world.now()).toMillis(), 1000) + " s left" + source, until);
    }
}

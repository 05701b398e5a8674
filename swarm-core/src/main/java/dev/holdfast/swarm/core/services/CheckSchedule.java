package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** When the services are checked as a client meets them: after a change, until they pass, and otherwise seldom. */
public final class CheckSchedule {

    /** One round of checks. */
    public static final List<Question<?>> QUESTIONS =
            List.of(new Question.Networks(), new Question.LivingNodes(), new Question.Clients());

    /** Time for a change to reach all engines. */
    private static final Duration SETTLE = Duration.ofSeconds(15);

    private static final Duration MAX_RECHECK = Duration.ofMinutes(1);
    private static final Duration SOON = Duration.ofSeconds(5);

    /** A short partition can go unnoticed and still break names and networks. */
    private static final Duration ROUTINE = Duration.ofMinutes(10);

    private CheckSchedule() {}

    public static List<Need> needs(World world) {
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        if (seen == null && !world.engine().is(SwarmState.WORKER)) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>();
        needs.add(new Need(
                new Question.Listens(), world.answer(new Question.Listens()).orElse(false) ? SETTLE : SOON));
        Duration calm = world.now().since(world.timers().calm().nodes().since());
        // The answers from before a change of the nodes are dropped meanwhile.
        if (seen != null && calm.compareTo(SETTLE) >= 0) {
            Duration regular = hasFault(world, seen)
                    ? Duration.ofSeconds(Math.clamp(calm.toSeconds() / 4, SETTLE.toSeconds(), MAX_RECHECK.toSeconds()))
                    : ROUTINE;
            QUESTIONS.forEach(question -> needs.add(new Need(question, isWanted(question, world) ? SOON : regular)));
        }
        return List.copyOf(needs);
    }

    private static boolean hasFault(World world, SwarmSnapshot seen) {
        return world.value(new Question.Networks()).isEmpty()
                || !NetworkCheck.of(world, seen).stream().allMatch(CheckResult::good)
                || world.value(new Question.Clients())
                        .map(all -> all.stream().anyMatch(check -> !check.good()))
                        .orElse(true);
    }

    /** Clients must also reach a service that has just come. */
    private static boolean isWanted(Question<?> question, World world) {
        Moment settled = world.timers().calm().serving().since().plus(SETTLE);
        return !world.now().isBefore(settled) && isOlder(question, settled, world);
    }

    private static boolean isOlder(Question<?> question, Moment then, World world) {
        return world.answers()
                .to(question)
                .map(answer -> answer.asked().isBefore(then))
                .orElse(true);
    }
}

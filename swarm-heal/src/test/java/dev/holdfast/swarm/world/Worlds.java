package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.plan.Action;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Plays many worlds and sums them up. */
final class Worlds {

    /** For how long the healer waits for the others while every service runs, seconds. */
    static final int PATIENCE = Integer.getInteger("holdfast.simulation.patience", 600);

    private static final int PROGRESS_EVERY = 1000;

    /** A large world has thousands of smaller ones to try. */
    private static final Duration SHRINK_FOR = Duration.ofMinutes(1);

    final Map<Action, Integer> calls = new EnumMap<>(Action.class);
    final Map<Excuse, Integer> excuses = new EnumMap<>(Excuse.class);
    final List<Scenario> harmed = new ArrayList<>();
    private final long begun = System.nanoTime();
    private int played;
    private long seconds;
    private long rounds;

    private Worlds() {
        Stream.of(Excuse.values()).forEach(excuse -> excuses.put(excuse, 0));
    }

    /** Plays the worlds of some seeds. Prints its progress, and each seed that comes to harm. */
    static Worlds play(long first, int count, LongFunction<Scenario> scenarios, HealerOnHost.Setup agents) {
        Worlds all = new Worlds();
        for (long seed = first; seed < first + count; seed++) {
            try (Simulation world = new Simulation(scenarios.apply(seed), agents, PATIENCE, false)) {
                Harm harm = world.play();
                all.add(world);
                if (harm != null) {
                    all.harmed.add(world.scenario);
                    System.out.printf("seed %d: %s%n", seed, harm);
                }
            }
            if (all.played % PROGRESS_EVERY == 0 || all.played == count) {
                System.out.println(all);
            }
        }
        return all;
    }

    private void add(Simulation world) {
        played++;
        seconds += world.seconds();
        rounds += world.rounds;
        world.calls.counts.forEach((action, count) -> calls.merge(action, count, Integer::sum));
        world.excuses().forEach(excuse -> excuses.merge(excuse, 1, Integer::sum));
    }

    /** {@return the kind of harm that one world comes to; null if none} */
    static Harm.Kind harm(Scenario scenario, Agent.Starter agents) {
        try (Simulation world = new Simulation(scenario, agents, PATIENCE, false)) {
            Harm harm = world.play();
            return harm == null ? null : harm.kind();
        }
    }

    /** {@return the kinds of all harms in one world, also of those with an excuse} */
    static Set<Harm.Kind> damage(Scenario scenario, Agent.Starter agents) {
        try (Simulation world = new Simulation(scenario, agents, PATIENCE, false)) {
            var _ = world.play();
            return world.damage();
        }
    }

    /** {@return the smallest world with the same harm, and its story} */
    static String explain(Scenario scenario, Agent.Starter agents) {
        Harm.Kind harm = harm(scenario, agents);
        long end = System.nanoTime() + SHRINK_FOR.toNanos();
        return story(
                Shrinker.shrink(scenario, smaller -> end - System.nanoTime() > 0 && harm(smaller, agents) == harm),
                agents);
    }

    static String story(Scenario scenario, Agent.Starter agents) {
        try (Simulation world = new Simulation(scenario, agents, PATIENCE, true)) {
            world.play();
            return scenario + "\n\n" + world.story();
        }
    }

    @Override
    public String toString() {
        return "%d worlds in %d s, %d harmed; %d simulated hours, %d rounds; calls %s; excused %s"
                .formatted(
                        played,
                        Duration.ofNanos(System.nanoTime() - begun).toSeconds(),
                        harmed.size(),
                        seconds / 3600,
                        rounds,
                        calls,
                        excuses);
    }
}

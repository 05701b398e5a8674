package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.plan.Action;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs {@link Simulation}s for the tests. The static methods run one scenario or a range of seeds, and an
 * instance holds the statistics of such a range.
 */
final class Worlds {

    /** How long an agent waits for the lost managers while every service is running. */
    static final int PATIENCE = Integer.getInteger("holdfast.simulation.patience", 600);

    private static final int PROGRESS_INTERVAL = 1000;

    /** Limits shrinking, because a large scenario has thousands of smaller variants. */
    private static final Duration SHRINK_TIMEOUT = Duration.ofMinutes(1);

    final Map<Action, Integer> calls = new EnumMap<>(Action.class);
    final Map<Excuse, Integer> excuses = new EnumMap<>(Excuse.class);
    final List<Scenario> harmed = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private int completedRuns;
    private long simulatedSeconds;
    private long rounds;

    private Worlds() {
        Stream.of(Excuse.values()).forEach(exemption -> excuses.put(exemption, 0));
    }

    /** Runs the scenarios of consecutive seeds, and prints the progress and every failing seed. */
    static Worlds play(long firstSeed, int count, LongFunction<Scenario> scenarios, HealerOnHost.Setup agents) {
        Worlds runner = new Worlds();
        for (long seed = firstSeed; seed < firstSeed + count; seed++) {
            try (Simulation simulation =
                    new Simulation(scenarios.apply(seed), agents, PATIENCE, /* tracing= */ false)) {
                Optional<Harm> violation = simulation.play();
                runner.add(simulation);
                if (violation.isPresent()) {
                    runner.harmed.add(simulation.scenario);
                    System.out.printf("seed %d: %s%n", seed, violation.get());
                }
            }
            if (runner.completedRuns % PROGRESS_INTERVAL == 0 || runner.completedRuns == count) {
                System.out.println(runner);
            }
        }
        return runner;
    }

    private void add(Simulation simulation) {
        completedRuns++;
        simulatedSeconds += simulation.seconds();
        rounds += simulation.rounds;
        simulation.calls.counts.forEach((action, count) -> calls.merge(action, count, Integer::sum));
        simulation.excuses().forEach(exemption -> excuses.merge(exemption, 1, Integer::sum));
    }

    /** Runs the scenario, and returns the kind of its first violation that has no exemption. */
    static Optional<Harm.Kind> harm(Scenario scenario, Agent.Starter agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE, /* tracing= */ false)) {
            return simulation.play().map(Harm::kind);
        }
    }

    /** Runs the scenario, and returns the kinds of all its violations, including exempt ones. */
    static Set<Harm.Kind> damage(Scenario scenario, Agent.Starter agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE, /* tracing= */ false)) {
            var _ = simulation.play();
            return simulation.damage();
        }
    }

    /** Shrinks a failing scenario while it shows the same kind of violation, and returns the trace of the result. */
    static String explain(Scenario scenario, Agent.Starter agents) {
        Optional<Harm.Kind> violation = harm(scenario, agents);
        long deadline = System.nanoTime() + SHRINK_TIMEOUT.toNanos();
        Predicate<Scenario> failsAlike = candidate ->
                deadline - System.nanoTime() > 0 && harm(candidate, agents).equals(violation);
        return story(Shrinker.shrink(scenario, failsAlike), agents);
    }

    /** Runs the scenario, and returns its text followed by the trace of the run. */
    static String story(Scenario scenario, Agent.Starter agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE, /* tracing= */ true)) {
            simulation.play();
            return scenario + "\n\n" + simulation.story();
        }
    }

    @Override
    public String toString() {
        return "%d scenarios in %d s, %d failed; %d simulated hours, %d rounds; actions %s; exemptions %s"
                .formatted(
                        completedRuns,
                        Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(),
                        harmed.size(),
                        simulatedSeconds / 3600,
                        rounds,
                        calls,
                        excuses);
    }
}

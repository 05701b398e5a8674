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
final class SimulationRunner {

    /** How long an agent waits for the lost managers while every service is running. */
    static final int PATIENCE_SECONDS = Integer.getInteger("holdfast.simulation.patience", 600);

    private static final int PROGRESS_INTERVAL = 1000;

    /** Limits shrinking, because a large scenario has thousands of smaller variants. */
    private static final Duration SHRINK_TIMEOUT = Duration.ofMinutes(1);

    final Map<Action, Integer> actionCounts = new EnumMap<>(Action.class);

    /** In how many scenarios each exemption has excused a violation for which the agents were not at fault. */
    final Map<Exemption, Integer> exemptionCounts = new EnumMap<>(Exemption.class);

    final List<Scenario> failedScenarios = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private int completedRuns;
    private long simulatedSeconds;
    private long rounds;

    private SimulationRunner() {
        Stream.of(Exemption.values()).forEach(exemption -> exemptionCounts.put(exemption, 0));
    }

    /** Runs the scenarios of consecutive seeds, and prints the progress and every failing seed. */
    static SimulationRunner runSeeds(
            long firstSeed, int count, LongFunction<Scenario> scenarios, SimulatedAgent.Setup agents) {
        SimulationRunner runner = new SimulationRunner();
        for (long seed = firstSeed; seed < firstSeed + count; seed++) {
            try (Simulation simulation =
                    new Simulation(scenarios.apply(seed), agents, PATIENCE_SECONDS, /* tracing= */ false)) {
                Optional<Violation> violation = simulation.run();
                runner.add(simulation);
                if (violation.isPresent()) {
                    runner.failedScenarios.add(simulation.scenario);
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
        simulatedSeconds += simulation.elapsedSeconds();
        rounds += simulation.rounds;
        simulation.operationChecker.actionCounts.forEach(
                (action, count) -> actionCounts.merge(action, count, Integer::sum));
        simulation.exemptions().forEach(exemption -> exemptionCounts.merge(exemption, 1, Integer::sum));
    }

    /** Runs the scenario, and returns the kind of its first violation that has no exemption. */
    static Optional<Violation.Kind> findViolation(Scenario scenario, AgentUnderTest.Factory agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE_SECONDS, /* tracing= */ false)) {
            return simulation.run().map(Violation::kind);
        }
    }

    /** Runs the scenario, and returns the kinds of all its violations, including exempt ones. */
    static Set<Violation.Kind> violationKinds(Scenario scenario, AgentUnderTest.Factory agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE_SECONDS, /* tracing= */ false)) {
            var _ = simulation.run();
            return simulation.violationKinds();
        }
    }

    /** Shrinks a failing scenario while it shows the same kind of violation, and returns the trace of the result. */
    static String shrinkAndTrace(Scenario scenario, AgentUnderTest.Factory agents) {
        Optional<Violation.Kind> violation = findViolation(scenario, agents);
        long deadline = System.nanoTime() + SHRINK_TIMEOUT.toNanos();
        Predicate<Scenario> failsAlike = candidate -> {
            // After the timeout, no candidate counts as failing, so the shrinker returns its best result so far.
            boolean hasTimeLeft = deadline - System.nanoTime() > 0;
            return hasTimeLeft && findViolation(candidate, agents).equals(violation);
        };
        return trace(ScenarioShrinker.shrink(scenario, failsAlike), agents);
    }

    /** Runs the scenario, and returns its text followed by the trace of the run. */
    static String trace(Scenario scenario, AgentUnderTest.Factory agents) {
        try (Simulation simulation = new Simulation(scenario, agents, PATIENCE_SECONDS, /* tracing= */ true)) {
            simulation.run();
            return scenario + "\n\n" + simulation.traceText();
        }
    }

    @Override
    public String toString() {
        return "%d scenarios in %d s, %d failed; %d simulated hours, %d rounds; actions %s; exemptions %s"
                .formatted(
                        completedRuns,
                        Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(),
                        failedScenarios.size(),
                        simulatedSeconds / 3600,
                        rounds,
                        actionCounts,
                        exemptionCounts);
    }
}

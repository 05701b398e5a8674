package dev.holdfast.swarm.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.simulation.SimulatedAgent.Setup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the production reconciler with all its rules in simulated clusters of 2 to 9 hosts, in virtual time.
 * {@link Fault.Kind} and {@link Scenario.Trait} list the injected failures, and {@link Violation.Kind} the outcomes
 * that the agents must prevent. The scenarios are either random, or read from the resource directory
 * {@code scenarios} in the {@link ScenarioFormat}.
 */
@Tag("slow")
class SwarmSimulationTest {
    private static final int DEFAULT_SCENARIO_COUNT = 50;
    private static final long FIRST_SEED = Long.getLong("holdfast.simulation.seed", 1);
    private static final int SCENARIO_COUNT =
            Integer.getInteger("holdfast.simulation.schedules", DEFAULT_SCENARIO_COUNT);

    /** Agents as in production, with no safeguard disabled. */
    private static final Setup AGENTS = Setup.COMPLETE;

    private static final boolean SOAK_RUN = SCENARIO_COUNT > DEFAULT_SCENARIO_COUNT;

    /** The number of seeds to try for a scenario whose outcome depends on a race. */
    private static final int RACE_SEEDS = 30;

    private static final int MAX_REJOIN_SEEDS = 60;
    private static final int MAX_SCENARIOS_PER_FORCE = 20;

    /**
     * An {@link Exemption} excuses a violation that the agents could not prevent, and is allowed in a share of
     * the scenarios. Samples fluctuate, so this many further scenarios are tolerated, plus three standard deviations.
     */
    private static final int EXEMPTION_TOLERANCE = 3;

    @Test
    void keepsInvariantsInRandomScenarios() {
        SimulationRunner results = runRandomScenarios(SCENARIO_COUNT);
        // A run that only replays a few seeds cannot be expected to exercise every action.
        boolean fullRun = FIRST_SEED == 1 && SCENARIO_COUNT >= DEFAULT_SCENARIO_COUNT;
        if (fullRun) {
            assertEveryActionIsExercised(results);
        }
    }

    /** Random scenarios rarely reach all steps of a rejoin, so a dedicated scenario supplies the missing actions. */
    private static void assertEveryActionIsExercised(SimulationRunner randomResults) {
        Set<Action> exercisedActions = EnumSet.copyOf(randomResults.actionCounts.keySet());
        Scenario rejoin = readScenario("rejoin");
        for (int seed = 1; seed <= MAX_REJOIN_SEEDS && exercisedActions.size() < Action.values().length; seed++) {
            Scenario scenario = rejoin.withSeed(seed);
            SimulationRunner results = runExpectingNoViolation(_ -> scenario, /* count= */ 1);
            exercisedActions.addAll(results.actionCounts.keySet());
        }
        assertThat(exercisedActions).contains(Action.values());
    }

    static Stream<Scenario> races() {
        return readParagraphs("races").map(ScenarioFormat::parse);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("races")
    void keepsInvariantsInKnownRaces(Scenario race) {
        // The seed decides who wins the race. Odd seeds always have a peer channel.
        for (int seed = 1; seed <= (SOAK_RUN ? RACE_SEEDS : 2); seed++) {
            Scenario scenario = seed % 2 == 0 ? race : race.withPeerChannel();
            assertNoViolation(scenario.withSeed(seed));
        }
    }

    /**
     * Runs the scenarios in which the chaos test on real Docker found two tasks writing to one volume. An exemption
     * would normally excuse these violations, so this test allows none.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {"removed-manager", "return-without-agent", "evicted-task", "global-update", "blocked-gossip-port"
            })
    void protectsReturningNodesWithoutExemption(String name) {
        for (int seed = 1; seed <= (SOAK_RUN ? RACE_SEEDS : 4); seed++) {
            Scenario scenario = readScenario(name).withSeed(seed);
            assertThat(SimulationRunner.violationKinds(scenario, AGENTS))
                    .as(() -> SimulationRunner.trace(scenario, AGENTS))
                    .isEmpty();
        }
    }

    /**
     * The watchdog is a helper process that pins services to the hosts with their data if the agent dies while it
     * forces a new cluster. The agent dies at a fixed time, which falls within that window only for some seeds.
     */
    @Test
    void watchdogPinsServicesWhenAgentDiesDuringForce() {
        int runsPinnedByWatchdog = 0;
        for (int seed = 1; seed <= 4; seed++) {
            Scenario scenario = readScenario("agent-dies-during-force").withSeed(seed);
            String trace = SimulationRunner.trace(scenario, AGENTS);
            assertNoViolation(scenario);
            runsPinnedByWatchdog += trace.contains("has its watchdog PIN") ? 1 : 0;
        }
        assertThat(runsPinnedByWatchdog).isPositive();
    }

    static Stream<Scenario> lostHosts() {
        return readParagraphs("lost-host").map(ScenarioFormat::parse);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("lostHosts")
    void keepsServicesWithTheirLostHostWithoutExemption(Scenario lostHost) {
        for (int seed = 1; seed <= (SOAK_RUN ? RACE_SEEDS : 6); seed++) {
            Scenario scenario = lostHost.withSeed(seed);
            assertThat(SimulationRunner.violationKinds(scenario, AGENTS))
                    .as(() -> SimulationRunner.trace(scenario, AGENTS))
                    .isEmpty();
        }
        assertThat(IntStream.rangeClosed(1, RACE_SEEDS))
                .as("without pins, the service moves for some seed")
                .anyMatch(seed -> SimulationRunner.violationKinds(lostHost.withSeed(seed), Setup.without("PIN"))
                        .contains(Violation.Kind.MOVED_FROM_LOST_HOST));
    }

    @Test
    void addsNoPinUnlessAHostIsLost() {
        SimulationRunner results = runExpectingNoViolation(readScenario("no-lost-host")::withSeed, /* count= */ 6);
        assertThat(results.actionCounts).doesNotContainKey(Action.PIN);
    }

    @Test
    void recoversCompletelyOnRequestUnderManualPolicy() {
        Scenario scenario = readScenario("manual-recovery");

        SimulationRunner results = runExpectingNoViolation(scenario::withSeed, /* count= */ 4);

        assertThat(results.actionCounts)
                .containsEntry(Action.FORCE, 4)
                .containsKeys(Action.PIN, Action.RESTART_DOCKER, Action.JOIN, Action.UNPIN);
        assertThat(results.exemptionCounts.values()).containsOnly(0);
    }

    @Test
    void clearsTimedOutAttachmentBeforeTasksBringUpTheNetwork() {
        Scenario scenario = readScenario("standalone-container");

        assertNoViolation(scenario);
        assertThat(SimulationRunner.trace(scenario, AGENTS))
                .containsSubsequence(
                        "CALLS RESTART", "CALLS CLEAR_ATTACHMENT", "CALLS ACTIVATE m1", "CALLS START_CONTAINER");
    }

    @Test
    void startsStandaloneContainerOnlyAfterTheOperatorHasActivatedItsNode() {
        Scenario scenario = readScenario("standalone-container-on-drained-node");

        assertNoViolation(scenario);
        assertThat(SimulationRunner.trace(scenario, AGENTS)).containsOnlyOnce("CALLS START_CONTAINER");
    }

    static Stream<String> quarantines() {
        return readParagraphs("quarantine");
    }

    /** Runs the scenarios of {@code quarantine.txt}, in which not even an exemption may excuse a discarded change. */
    @ParameterizedTest(name = "{index}")
    @MethodSource("quarantines")
    void endsQuarantineWithoutDiscardingChanges(String text) {
        String[] parts = text.split("\\s+", 2);
        for (int seed = 1; seed <= (SOAK_RUN ? RACE_SEEDS : 1); seed++) {
            Scenario scenario = ScenarioFormat.parse(parts[1]).withSeed(seed);
            try (Simulation simulation =
                    new Simulation(scenario, AGENTS, SimulationRunner.PATIENCE_SECONDS, /* tracing= */ true)) {
                assertThat(simulation.run()).as(simulation::traceText).isEmpty();
                assertThat(simulation.violationKinds())
                        .as(simulation::traceText)
                        .doesNotContain(Violation.Kind.CHANGE_DROPPED, Violation.Kind.STARTED_WITHOUT_DATA);
                String automaticEnd =
                        simulation.operationChecker.actionCounts.containsKey(Action.LEAVE) ? "YIELDED" : "RELEASED";
                assertThat(simulation.exemptions().contains(Exemption.OPERATOR_CHOOSES) ? "CHOSEN" : automaticEnd)
                        .as(simulation::traceText)
                        .isEqualTo(parts[0]);
            }
        }
    }

    static Stream<Scenario> regressions() {
        return readParagraphs("regressions").map(ScenarioFormat::parse);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("regressions")
    void keepsInvariantsInRegressionScenarios(Scenario scenario) {
        assertNoViolation(scenario);
    }

    @Test
    void reproducesTraceFromScenarioText() {
        for (long seed = 1; seed <= 2; seed++) {
            Scenario scenario = ScenarioGenerator.generate(seed);
            assertThat(SimulationRunner.trace(ScenarioFormat.parse(scenario.toString()), AGENTS))
                    .isEqualTo(SimulationRunner.trace(scenario, AGENTS));
        }
    }

    /**
     * An entry of {@code safeguards.txt}: a scenario that causes the violation if the safeguard is disabled. A
     * safeguard is a rule, a condition for forcing a new cluster, or a check of the gate.
     */
    record SafeguardCase(String safeguard, Violation.Kind violation, Scenario scenario) {
        /** Parses a paragraph that consists of the safeguard's name, the kind of violation, and the scenario. */
        static SafeguardCase parse(String text) {
            String[] words = text.split("\\s+", 3);
            return new SafeguardCase(words[0], Violation.Kind.valueOf(words[1]), ScenarioFormat.parse(words[2]));
        }

        @Override
        public String toString() {
            return safeguard;
        }
    }

    static Stream<SafeguardCase> safeguardCases() {
        return readParagraphs("safeguards").map(SafeguardCase::parse);
    }

    @Test
    void coversEverySafeguardWithScenario() {
        // Disabling these two has no effect, because the executor also refuses an operation that it cannot journal,
        // and a forced recovery that it cannot quarantine.
        assertThat(safeguardCases().map(SafeguardCase::safeguard).distinct())
                .containsExactlyElementsOf(Setup.safeguards()
                        .filter(name -> !name.equals(Gate.Check.JOURNAL.name()) && !name.equals("CanQuarantine"))
                        // The simulation has no overlay addresses. LosslessPartitionSoakTest covers this rule.
                        .filter(name -> !name.equals(Rules.DUPLICATE_ADDRESS.name()))
                        .toList());
    }

    /** With the safeguard enabled, the violation must not occur at all, not even with an exemption. */
    @ParameterizedTest
    @MethodSource("safeguardCases")
    void violatesInvariantOnlyWithoutSafeguard(SafeguardCase testCase) {
        Setup weakenedAgents = Setup.without(testCase.safeguard());
        Scenario base = testCase.scenario();
        // Some violations depend on a race, so search for a seed that shows the violation.
        Scenario failing = LongStream.range(0, RACE_SEEDS)
                .mapToObj(i -> base.withSeed(base.seed() + i))
                .filter(scenario -> SimulationRunner.violationKinds(scenario, weakenedAgents)
                        .contains(testCase.violation()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed shows " + testCase.violation() + ", for example:\n"
                        + SimulationRunner.trace(base, weakenedAgents)));
        try (Simulation simulation =
                new Simulation(failing, AGENTS, SimulationRunner.PATIENCE_SECONDS, /* tracing= */ true)) {
            assertThat(simulation.run()).as(simulation::traceText).isEmpty();
            assertThat(simulation.violationKinds()).as(simulation::traceText).doesNotContain(testCase.violation());
        }
    }

    private static void assertNoViolation(Scenario scenario) {
        assertThat(SimulationRunner.findViolation(scenario, AGENTS))
                .as(() -> SimulationRunner.trace(scenario, AGENTS))
                .isEmpty();
    }

    private static Scenario readScenario(String file) {
        return ScenarioFormat.parse(readParagraphs(file).findFirst().orElseThrow());
    }

    /**
     * Returns the paragraphs of a scenario file, without comments. Scenarios are stored as text rather than as
     * seeds, because any change to the generator changes the meaning of a seed.
     */
    private static Stream<String> readParagraphs(String file) {
        try (InputStream text = SwarmSimulationTest.class.getResourceAsStream("/scenarios/" + file + ".txt")) {
            return Stream.of(new String(text.readAllBytes(), StandardCharsets.UTF_8)
                    .replaceAll("(?m)^#.*\n", "")
                    .strip()
                    .split("\n\n+"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SimulationRunner runRandomScenarios(int count) {
        SimulationRunner results = runExpectingNoViolation(ScenarioGenerator::generate, count);
        // The run proves nothing unless agents actually force new clusters, and exemptions stay rare.
        assertThat(results.actionCounts.getOrDefault(Action.FORCE, 0))
                .isGreaterThanOrEqualTo(count / MAX_SCENARIOS_PER_FORCE);
        for (Exemption exemption : Exemption.values()) {
            double expected = count * exemption.maxPerTenThousand / 10_000.0;
            assertThat(results.exemptionCounts.getOrDefault(exemption, 0))
                    .as(exemption.name())
                    .isLessThanOrEqualTo(EXEMPTION_TOLERANCE + (int) (expected + 3 * Math.sqrt(expected)));
        }
        return results;
    }

    /** Runs the scenarios, and fails with the shrunk trace of the first scenario that violates an invariant. */
    private static SimulationRunner runExpectingNoViolation(LongFunction<Scenario> scenarios, int count) {
        SimulationRunner results = SimulationRunner.runSeeds(FIRST_SEED, count, scenarios, AGENTS);
        assertThat(results.failedScenarios.stream().map(Scenario::seed).toList())
                .as(() ->
                        "The smallest scenario that shows the first violation:%n%s%nTo reproduce: -Dholdfast.simulation.seed=%d -Dholdfast.simulation.schedules=1"
                                .formatted(
                                        SimulationRunner.shrinkAndTrace(results.failedScenarios.getFirst(), AGENTS),
                                        results.failedScenarios.getFirst().seed()))
                .isEmpty();
        return results;
    }
}

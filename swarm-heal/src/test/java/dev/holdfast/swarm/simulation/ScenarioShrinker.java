package dev.holdfast.swarm.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Reduces a failing {@link Scenario} to a smaller scenario that still fails, as in property-based testing, so
 * that the trace of a failure is short enough to read.
 */
public final class ScenarioShrinker {

    /** A smaller scenario draws different random numbers, so a single seed would often miss the failure. */
    private static final int SEEDS_PER_CANDIDATE = 8;

    private static final int MIN_MANAGERS = 2;

    private ScenarioShrinker() {}

    /** Simplifies the scenario step by step, until no simpler variant fails. */
    public static Scenario shrink(Scenario scenario, Predicate<Scenario> fails) {
        return findSmaller(scenario, fails)
                .map(smaller -> shrink(smaller, fails))
                .orElse(scenario);
    }

    private static Optional<Scenario> findSmaller(Scenario scenario, Predicate<Scenario> fails) {
        return candidates(scenario)
                .flatMap(ScenarioShrinker::withSeveralSeeds)
                .filter(fails)
                .findFirst();
    }

    private static Stream<Scenario> withSeveralSeeds(Scenario candidate) {
        return Stream.concat(
                Stream.of(candidate), LongStream.range(1, SEEDS_PER_CANDIDATE).mapToObj(candidate::withSeed));
    }

    /** Returns the variants that are one step simpler, starting with the largest reductions. */
    private static Stream<Scenario> candidates(Scenario scenario) {
        List<Scenario> candidates = new ArrayList<>();
        for (int host = scenario.hosts(); host > 0 && scenario.hosts() > MIN_MANAGERS; host--) {
            boolean isWorker = host > scenario.managers();
            if (isWorker || scenario.managers() > MIN_MANAGERS) {
                candidates.add(scenario.withoutHost(host));
            }
        }
        for (int network = scenario.networks(); network > 1; network--) {
            for (int into = 1; into <= scenario.networks(); into++) {
                if (into != network) {
                    candidates.add(scenario.mergeNetworks(network, into));
                }
            }
        }
        if (scenario.hasPeerChannel()) {
            candidates.add(scenario.withoutPeerChannel());
        }
        addRemovals(scenario.faults(), scenario::withFaults, candidates);
        addRemovals(scenario.traits().stream().sorted().toList(), scenario::withTraits, candidates);
        addRemovals(scenario.services(), scenario::withServices, candidates);
        if (scenario.addresses().size() > 1) {
            addRemovals(scenario.addresses(), scenario::withAddresses, candidates);
        }
        for (int i = 0; i < scenario.faults().size(); i++) {
            Fault fault = scenario.faults().get(i);
            // A permanent fault is simpler than a temporary fault. A pause must stay temporary, because the simulation
            // cannot end it early.
            if (fault.durationSeconds() != Fault.PERMANENT
                    && fault.kind() != Fault.Kind.PAUSE
                    && fault.kind() != Fault.Kind.SUSPEND) {
                List<Fault> changed = new ArrayList<>(scenario.faults());
                changed.set(i, fault.withDuration(Fault.PERMANENT));
                candidates.add(scenario.withFaults(changed));
            }
        }
        return candidates.stream();
    }

    /** Adds one candidate for each element of the list, with that element removed. */
    private static <T> void addRemovals(
            List<T> elements, Function<List<T>, Scenario> toScenario, List<Scenario> candidates) {
        for (int i = 0; i < elements.size(); i++) {
            List<T> fewer = new ArrayList<>(elements);
            fewer.remove(i);
            candidates.add(toScenario.apply(fewer));
        }
    }
}

package dev.holdfast.swarm.world;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Makes a scenario smaller, as long as what it shows stays. */
public final class Shrinker {

    /** Each smaller scenario draws other random numbers, so that one seed alone would often miss. */
    private static final int SEEDS = 8;

    private Shrinker() {}

    /** {@return the smallest scenario found of which this still holds} */
    public static Scenario shrink(Scenario scenario, Predicate<Scenario> shows) {
        Scenario smallest = scenario;
        for (Scenario next = smallest; next != null; next = smaller(smallest, shows)) {
            smallest = next;
        }
        return smallest;
    }

    private static Scenario smaller(Scenario scenario, Predicate<Scenario> shows) {
        return candidates(scenario)
                .flatMap(candidate -> Stream.iterate(0L, i -> i < SEEDS, i -> i + 1)
                        .map(i -> candidate.withSeed(i == 0 ? scenario.seed() : i)))
                .filter(shows)
                .findFirst()
                .orElse(null);
    }

    /** The greatest steps first. */
    private static Stream<Scenario> candidates(Scenario s) {
        List<Scenario> found = new ArrayList<>();
        for (int host = s.hosts(); host > 0 && s.hosts() > 2; host--) {
            if (host > s.managers() || s.managers() > 2) {
                found.add(s.withoutHost(host));
            }
        }
        for (int network = s.networks(); network > 1; network--) {
            for (int into = 1; into <= s.networks(); into++) {
                if (into != network) {
                    found.add(s.mergeNetworks(network, into));
                }
            }
        }
        if (s.channel() != 0) {
            found.add(s.withoutChannel());
        }
        without(s.faults(), s::withFaults, found);
        without(s.traits().stream().sorted().toList(), s::withTraits, found);
        without(s.services(), s::withServices, found);
        if (s.addresses().size() > 1) {
            without(s.addresses(), s::withAddresses, found);
        }
        for (int i = 0; i < s.faults().size(); i++) {
            Fault fault = s.faults().get(i);
            // A pause can't be mended before its time.
            if (fault.lasts() != Fault.FOR_GOOD
                    && fault.kind() != Fault.Kind.PAUSE
                    && fault.kind() != Fault.Kind.SUSPEND) {
                List<Fault> changed = new ArrayList<>(s.faults());
                changed.set(i, fault.lasting(Fault.FOR_GOOD));
                found.add(s.withFaults(changed));
            }
        }
        return found.stream();
    }

    private static <T> void without(List<T> all, Function<List<T>, Scenario> with, List<Scenario> found) {
        for (int i = 0; i < all.size(); i++) {
            List<T> fewer = new ArrayList<>(all);
            fewer.remove(i);
            found.add(with.apply(fewer));
        }
    }
}

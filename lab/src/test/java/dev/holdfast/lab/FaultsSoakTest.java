package dev.holdfast.lab;

import dev.holdfast.lab.AgentProcess.LaunchOptions;
import dev.holdfast.lab.RouterPair.Program;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects all faults into the same two hosts, in a different order in each round, so that each fault meets whatever
 * state the previous ones have left behind.
 */
@EndToEnd
@Tag("soak")
class FaultsSoakTest {
    /** The property for the number of rounds. The default is one, because the soak script repeats the whole test. */
    private static final String ROUNDS = "holdfast.faults.rounds";

    /** The property for the first round's seed, which each round increments. Set it to reproduce a failure. */
    private static final String SEED = "holdfast.faults.seed";

    static Stream<Arguments> rounds() {
        long first = Long.getLong(SEED, System.currentTimeMillis() / 1000);
        int count = Integer.getInteger(ROUNDS, 1);
        List<Arguments> rounds = new ArrayList<>();
        for (long seed = first; seed < first + count; seed++) {
            rounds.add(Arguments.of(seed, Program.HOLDFAST, Program.HOLDFAST));
            rounds.add(Arguments.of(seed, Program.HOLDFAST, Program.KEEPALIVED));
            rounds.add(Arguments.of(seed, Program.KEEPALIVED, Program.HOLDFAST));
        }
        return rounds.stream();
    }

    @ParameterizedTest(name = "seed {0}: {1} before {2}")
    @MethodSource("rounds")
    void electsCorrectSoleOwnerAfterEachOfManyFaults(long seed, Program first, Program second, Lab lab) {
        List<Fault> faults = new ArrayList<>(Arrays.stream(Fault.values())
                .filter(fault -> fault.concerns(first, second) && fault.isPossible())
                .toList());
        Collections.shuffle(faults, new Random(seed));
        Host a = lab.host("a");
        RouterPair routers = RouterPair.start(lab, a, first, launchOptions(a, faults), second);
        List<Fault> injected = new ArrayList<>();
        for (Fault fault : faults) {
            injected.add(fault);
            try {
                Instant restored = fault.inject(routers);
                routers.assertStableSince(restored);
            } catch (LabException | ConditionTimeoutException | AssertionError e) {
                throw new AssertionError(
                        "seed %d, after %s (-D%s=%d -D%s=1 repeats it)".formatted(seed, injected, SEED, seed, ROUNDS),
                        e);
            }
        }
        routers.stop();
    }

    /** Combines the launch options of all the faults. */
    private static LaunchOptions launchOptions(Host host, List<Fault> faults) {
        List<String> wrapper = new ArrayList<>();
        List<String> environment = new ArrayList<>();
        for (Fault fault : faults) {
            LaunchOptions wanted = fault.launchOptions(host);
            wrapper.addAll(wanted.wrapper());
            environment.addAll(wanted.environment());
        }
        return new LaunchOptions(wrapper, environment);
    }
}

package dev.holdfast.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.lab.RouterPair.Program;
import java.time.Instant;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects each fault once. During and after the fault, the right host must own the IPv4 and IPv6 VIPs, and the log must
 * name the cause.
 */
@EndToEnd
@Order(4)
@Execution(ExecutionMode.CONCURRENT)
class FaultsTest {
    static Stream<Arguments> faults() {
        return Arrays.stream(Fault.values()).flatMap(fault -> pairings(fault).limit(1));
    }

    static Stream<Arguments> otherPairings() {
        return Arrays.stream(Fault.values()).flatMap(fault -> pairings(fault).skip(1));
    }

    private static Stream<Arguments> pairings(Fault fault) {
        return Arrays.stream(Program.values())
                .flatMap(first -> Arrays.stream(Program.values())
                        .filter(second -> fault.concerns(first, second))
                        .map(second -> Arguments.of(fault, first, second)));
    }

    @ParameterizedTest(name = "{0}: {1}, then {2}")
    @MethodSource("otherPairings")
    @Tag("soak")
    void electsCorrectSoleOwnerWithOtherImplementations(Fault fault, Program first, Program second, Lab lab) {
        electsCorrectSoleOwner(fault, first, second, lab);
    }

    @ParameterizedTest(name = "{0}: failover from {1} to {2} and back")
    @MethodSource("faults")
    void electsCorrectSoleOwner(Fault fault, Program first, Program second, Lab lab) {
        assumeTrue(fault.isPossible(), "the package faketime is missing");
        Host a = lab.host("a");
        RouterPair routers = RouterPair.start(lab, a, first, fault.launchOptions(a), second);
        Instant restored = fault.inject(routers);
        routers.assertStableSince(restored);
        routers.stop();
    }
}

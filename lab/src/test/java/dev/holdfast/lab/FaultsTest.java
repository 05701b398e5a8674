package dev.holdfast.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.lab.RouterPair.Program;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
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
    /** The engine's own tests cover these faults on every test run, so only the soak test repeats them with an agent. */
    private static final Set<Fault> COVERED_BY_ENGINE = EnumSet.of(
            Fault.SILENTLY_CUT_OFF,
            Fault.INTERFACE_RECREATED,
            Fault.VIPS_REMOVED_BY_HAND,
            Fault.OWN_ADDRESS_REMOVED_BY_HAND,
            Fault.VIPS_ADDED_TO_BACKUP_BY_HAND,
            Fault.STOPPED_FOR_10_S,
            Fault.ADVERTISEMENTS_LOST_ON_THE_WAY);

    static Stream<Arguments> faults() {
        return Arrays.stream(Fault.values()).flatMap(fault -> pairings(fault).limit(regularPairings(fault)));
    }

    static Stream<Arguments> otherPairings() {
        return Arrays.stream(Fault.values()).flatMap(fault -> pairings(fault).skip(regularPairings(fault)));
    }

    private static int regularPairings(Fault fault) {
        return COVERED_BY_ENGINE.contains(fault) ? 0 : 1;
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
    void electsCorrectSoleOwnerInOtherPairings(Fault fault, Program first, Program second, Lab lab) {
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

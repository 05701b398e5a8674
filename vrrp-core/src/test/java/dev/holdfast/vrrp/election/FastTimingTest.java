package dev.holdfast.vrrp.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.Random;
import java.util.function.LongPredicate;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the documentation promises for the fast timing: nine missed advertisements at an interval of 150 ms. */
class FastTimingTest {
    private static final IpAddress OWN = IpAddress.parse("10.0.0.5");
    private static final IpAddress MASTER = IpAddress.parse("10.0.0.4");

    private record Timing(Duration interval, int advertisements) {}

    private static final Timing FAST = new Timing(Duration.ofMillis(150), 9);
    private static final Timing DEFAULT = new Timing(Duration.ofSeconds(1), 3);

    /** In the worst case, the pause begins just before an advertisement is due. */
    @ParameterizedTest
    @ValueSource(ints = {1, 100, 254})
    void ridesOutPauseOfMaster(int priority) {
        VirtualRouter backup = start(FAST, priority);
        hear(backup, 0, FAST);

        assertThat(Duration.ofNanos(backup.deadlineNanos()))
                .isGreaterThan(FAST.interval().plusMillis(1_200))
                .isLessThanOrEqualTo(Duration.ofMillis(1_500));
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.05, 0.2, 0.4})
    void failsOverLessOftenThanDefaultIfPacketsAreLostAtRandom(double loss) {
        Random random = new Random(1);
        LongPredicate isLost = _ -> random.nextDouble() < loss;

        assertThat(countFailoversInADay(FAST, isLost)).isLessThan(countFailoversInADay(DEFAULT, isLost));
    }

    private static int countFailoversInADay(Timing timing, LongPredicate isLost) {
        VirtualRouter backup = start(timing, 100);
        int failovers = 0;
        for (long now = 0;
                now < Duration.ofDays(1).toNanos();
                now += timing.interval().toNanos()) {
            if (backup.state() == VrrpState.BACKUP && backup.deadlineNanos() <= now) {
                backup.timerExpired(now);
                failovers += backup.state() == VrrpState.MASTER ? 1 : 0;
            }
            if (!isLost.test(now)) {
                hear(backup, now, timing);
            }
        }
        return failovers;
    }

    private static VirtualRouter start(Timing timing, int priority) {
        RouterSettings settings = new RouterSettings(
                VrrpVersion.V3,
                OWN,
                priority,
                timing.interval().toNanos(),
                /* preempt= */ false,
                /* preemptDelayNanos= */ 0,
                VrrpState.BACKUP,
                false,
                true,
                timing.advertisements());
        VirtualRouter router = new VirtualRouter(settings, _ -> {});
        router.start(0);
        return router;
    }

    private static void hear(VirtualRouter router, long now, Timing timing) {
        router.advertisementReceived(
                now,
                200,
                MASTER.family(),
                MASTER.high(),
                MASTER.low(),
                timing.interval().toNanos());
    }
}

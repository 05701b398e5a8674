package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.loop.ManualTimers;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AnnounceRateLimiterTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final AnnounceRateLimiter rateLimiter = new AnnounceRateLimiter(new ManualTimers());

    @Test
    void refreshesFiftyAddressesPerSecondAtAnyCount() {
        for (int i = 0; i < 255; i++) {
            assertThat(rateLimiter.reserveRefresh(SECOND, 1)).isEqualTo(SECOND + i * SECOND / 50);
        }
        assertThat(rateLimiter.reserveRefresh(7 * SECOND, 100)).isEqualTo(7 * SECOND);
        assertThat(rateLimiter.reserveRefresh(7 * SECOND, 1)).isEqualTo(9 * SECOND);
    }
}

package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.TokenBucket;
import java.util.ArrayDeque;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenBucketTest {
    private static final long SECOND = 1_000_000_000;

    @ParameterizedTest
    @ValueSource(ints = {10, 37, 1000, 100_000})
    void limitsEachSecondAndAllowsHalfAsBurst(int limit) {
        TokenBucket budget = new TokenBucket(limit);
        Random random = new Random(limit);
        ArrayDeque<Long> lastSecond = new ArrayDeque<>();
        long now = 5 * SECOND;
        int atOnce = 0;
        int sent = 0;
        while (now < 15 * SECOND) {
            if (budget.readyNanos() <= now) {
                int frames = 1 + random.nextInt(2);
                budget.spend(now, frames);
                for (int i = 0; i < frames; i++) {
                    lastSecond.add(now);
                }
                sent += frames;
                atOnce += now == 5 * SECOND ? frames : 0;
            } else {
                now = Math.max(now + 1, budget.readyNanos()) + random.nextInt(3) * SECOND / 50;
            }
            while (!lastSecond.isEmpty() && lastSecond.getFirst() <= now - SECOND) {
                lastSecond.remove();
            }
            assertThat(lastSecond.size()).isLessThanOrEqualTo(limit);
        }
        assertThat(atOnce).isBetween(limit / 2 - 1, limit / 2);
        // The bucket keeps refilling: half of the limit in each of the ten seconds, plus the initial burst.
        assertThat(sent).isGreaterThan(limit * 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 9, 100_001})
    void rejectsInvalidLimits(int limit) {
        assertThatThrownBy(() -> new TokenBucket(limit)).hasMessageContaining("10..100000");
    }
}

package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FloodLimiterTest {
    private static final long SECOND = 1_000_000_000;

    private final List<String> done = new ArrayList<>();
    private final ManualTimers timers = new ManualTimers();
    private final FloodLimiter gate = new FloodLimiter(timers, () -> done.add("shut"), () -> done.add("open"));

    private void pass(int count, long now) {
        for (int i = 0; i < count; i++) {
            gate.countPacket(now);
        }
    }

    @Test
    void passesNormalTraffic() {
        for (int second = 0; second < 10; second++) {
            pass(FloodLimiter.MAX_PER_SECOND, second * SECOND);
        }
        assertThat(done).isEmpty();
    }

    @Test
    void blocksFloodBrieflyAndAgainIfItContinues() {
        pass(FloodLimiter.MAX_PER_SECOND + 1, SECOND);
        assertThat(done).containsExactly("shut");
        timers.advanceTo(SECOND + FloodLimiter.BLOCK_NANOS);
        assertThat(done).containsExactly("shut", "open");
        pass(FloodLimiter.MAX_PER_SECOND + 1, SECOND + FloodLimiter.BLOCK_NANOS);
        assertThat(done).containsExactly("shut", "open", "shut");
    }

    @Test
    void blocksAgainIfFloodPassesBlock() {
        pass(2 * (FloodLimiter.MAX_PER_SECOND + 1), SECOND);
        timers.advanceTo(SECOND + FloodLimiter.BLOCK_NANOS);
        assertThat(done).containsExactly("shut", "shut", "open");
    }
}

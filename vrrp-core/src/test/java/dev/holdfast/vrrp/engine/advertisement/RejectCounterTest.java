package dev.holdfast.vrrp.engine.advertisement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.wire.RejectReason;
import org.junit.jupiter.api.Test;

class RejectCounterTest {
    @Test
    void countsAllAndReportsFirstThenPeriodically() {
        RejectCounter rejections = new RejectCounter();
        int listener = 0;
        for (int i = 0; i < 1000; i++) {
            listener += rejections.count(RejectReason.CHECKSUM, i) ? 1 : 0;
        }
        assertThat(listener).isEqualTo(1);
        assertThat(rejections.count(RejectReason.TTL, 1000)).isTrue();
        assertThat(rejections.count(RejectReason.CHECKSUM, RejectCounter.QUIET_NANOS))
                .isTrue();
        assertThat(rejections.counts())
                .containsEntry(RejectReason.CHECKSUM, 1001L)
                .containsEntry(RejectReason.TTL, 1L)
                .hasSize(2);
    }
}

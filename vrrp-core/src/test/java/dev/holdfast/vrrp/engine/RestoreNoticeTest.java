package dev.holdfast.vrrp.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreNoticeTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void backsOffWhileEachNoticeCausesAnotherLoss() {
        RestoreNotice notice = new RestoreNotice();
        List<Long> seconds = new ArrayList<>();
        long now = 0;
        for (int i = 0; i < 9; i++) {
            notice.schedule(now);
            now = notice.dueAtNanos();
            notice.sent(now);
            seconds.add(now / SECOND);
        }
        assertThat(seconds).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 63L, 127L, 255L);

        notice.schedule(now + 61 * SECOND);
        assertThat(notice.dueAtNanos()).as("an unrelated loss").isEqualTo(now + 61 * SECOND);
    }
}

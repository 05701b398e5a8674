package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class EventTimeTest {
    private static final long SECOND = 1_000_000_000;
    private Instant wall = Instant.EPOCH;
    private long nanos = 7 * SECOND;
    private final EventTime moment = new EventTime(() -> wall, () -> nanos);

    @Test
    void shiftsEarlierEventsWhenClockIsSet() {
        nanos += 60 * SECOND;
        wall = Instant.parse("2026-12-24T18:01:00Z");
        assertThat(moment.onWallClock()).isEqualTo("2026-12-24T18:00:00Z");
    }

    @Test
    void staysConstantWhileClockRunsNormally() {
        nanos += 60 * SECOND;
        wall = wall.plusSeconds(60).plusNanos(1234);
        assertThat(moment.onWallClock()).isEqualTo(Instant.EPOCH);
    }
}

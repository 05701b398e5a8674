package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.AlertsConfig.Format;
import dev.holdfast.config.AlertsConfig.Webhook;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.host.HealClock;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how long a host leaves a receiver alone after an HTTP error. */
class DeliveryStateTest {
    private static final Webhook RECEIVER = webhook("first");

    private final DeliveryState state = new DeliveryState();
    private final Timestamp now = HealClock.system().timestamp();

    DeliveryStateTest() {
        state.setReceiver(Optional.of(RECEIVER));
    }

    private static Webhook webhook(String topic) {
        return new Webhook(URI.create("https://receiver.test/" + topic), Format.NTFY, /* shared= */ false);
    }

    /** Records the error, and returns the seconds until the next attempt. */
    private int waitAfter(int status, long retryAfterSeconds) {
        state.recordFailure(RECEIVER, DeliveryFailure.ofStatus(status, Duration.ofSeconds(retryAfterSeconds)), 0, now);
        int seconds = 0;
        while (state.isBackingOff(now.plus(Duration.ofSeconds(seconds)))) {
            seconds++;
        }
        return seconds;
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 401, 404, 429})
    void doublesWaitAfterEachRejection(int status) {
        assertThat(Stream.generate(() -> waitAfter(status, 0)).limit(7))
                .containsExactly(29, 58, 116, 232, 464, 900, 900);
    }

    @ParameterizedTest
    @CsvSource({
        "429, 300, 300",
        "429, 1, 29",
        "503, 300, 300",
        "503, 0, 0",
        "503, -5, 0",
        "429, 999999999999999999, 3600"
    })
    void honorsRetryAfter(int status, long retryAfterSeconds, int expected) {
        assertThat(waitAfter(status, retryAfterSeconds)).isEqualTo(expected);
    }

    @Test
    void startsOverAfterSuccess() {
        waitAfter(401, 0);
        waitAfter(401, 0);

        state.recordSuccess(RECEIVER);

        assertThat(state.isBackingOff(now)).isFalse();
        assertThat(waitAfter(401, 0)).isEqualTo(29);
    }

    @Test
    void triesNewUrlAtOnce() {
        waitAfter(429, 300);

        state.setReceiver(Optional.of(webhook("second")));

        assertThat(state.isBackingOff(now)).isFalse();
    }
}

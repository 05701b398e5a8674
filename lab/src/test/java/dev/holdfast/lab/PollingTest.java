package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PollingTest {
    @Test
    void timeoutNamesWhatWasAwaitedAndLastSeen() {
        assertThatThrownBy(
                        () -> waitFor("the state of a", Duration.ofMillis(20)).until(() -> "BACKUP", equalTo("MASTER")))
                .hasMessageContainingAll("the state of a", "expected \"MASTER\" but was \"BACKUP\"");
    }

    @Test
    void pollsInCallingThread() {
        assertThat(waitFor("a thread").until(Thread::currentThread, notNullValue()))
                .isSameAs(Thread.currentThread());
    }

    @Test
    void holdsForFailsOnOneBriefViolation() {
        AtomicInteger polls = new AtomicInteger();

        assertThatThrownBy(() -> holdsFor("one MASTER", Polling.LIMIT, () -> polls.incrementAndGet() != 3))
                .hasMessage("the condition stopped holding: one MASTER");
    }

    @Test
    void stopsWhenInterrupted() {
        assertThatThrownBy(() -> waitFor("the end of time").until(() -> {
                    Thread.currentThread().interrupt();
                    return false;
                }))
                .hasMessage("interrupted while waiting for the end of time");
        assertThat(Thread.interrupted()).isTrue();
    }
}

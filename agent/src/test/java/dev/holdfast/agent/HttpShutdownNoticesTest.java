package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class HttpShutdownNoticesTest {
    private static final InetAddress THERE = InetAddress.ofLiteral("10.0.0.2");
    private static final Manager MANAGER = new Manager("m2", "b", new Endpoint("10.0.0.2", 2377), "", false);

    private final HttpShutdownNotices goodbyes = new HttpShutdownNotices(() -> List.of(MANAGER), () -> 0);

    @Test
    void aGoodbyeExplainsALossWithinFiveMinutes() {
        goodbyes.receive(THERE, HttpShutdownNotices.SHUTDOWN);
        assertThat(goodbyes.expectedBack(MANAGER, Duration.ofMinutes(5).toNanos()))
                .isEqualTo("was shut down");
        assertThat(goodbyes.expectedBack(MANAGER, Duration.ofMinutes(6).toNanos()))
                .isNull();
    }

    @Test
    void anAgentThatRunsAgainTakesBackItsShutdownButNotItsHandOver() {
        goodbyes.receive(THERE, HttpShutdownNotices.SHUTDOWN);
        goodbyes.forgetShutdown(THERE);
        assertThat(goodbyes.expectedBack(MANAGER, 0)).isNull();
        goodbyes.receive(THERE, HttpShutdownNotices.HANDOVER);
        goodbyes.receive(THERE, HttpShutdownNotices.SHUTDOWN);
        goodbyes.forgetShutdown(THERE);
        assertThat(goodbyes.expectedBack(MANAGER, 0)).isEqualTo("has handed its address over");
    }

    @Test
    void strangersAndUnknownWordsDoNotCount() {
        goodbyes.receive(InetAddress.ofLiteral("10.0.0.9"), HttpShutdownNotices.SHUTDOWN);
        goodbyes.receive(THERE, "lunch");
        assertThat(goodbyes.expectedBack(MANAGER, 0)).isNull();
        assertThat(goodbyes.expectedBack(new Manager("m9", "", new Endpoint("10.0.0.9", 2377), "", false), 0))
                .isNull();
    }
}

package dev.holdfast.swarm.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.MemoryFiles;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OneWayCutDetectorTest {
    private final FakeClock clock = new FakeClock();
    private final MemoryFiles files = new MemoryFiles();
    private final List<InetAddress> heard = new ArrayList<>();
    private final List<InetAddress> answering = new ArrayList<>();

    private OneWayCutDetector start() {
        return new OneWayCutDetector(() -> heard, answering::contains, files, clock);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.2", "fe80::2%1"})
    void aRestartRemembersTheCutForTenMinutes(String router) {
        heard.add(InetAddress.ofLiteral(router));
        assertThat(start().isCut()).isTrue();
        heard.clear();
        clock.advance(Duration.ofMinutes(9));
        OneWayCutDetector next = start();
        assertThat(next.isCut()).isTrue();
        answering.add(InetAddress.ofLiteral(router));
        assertThat(next.isCut()).as("mended").isFalse();
        answering.clear();
        clock.advance(Duration.ofMinutes(1));
        assertThat(next.isCut()).isFalse();
        assertThat(start().isCut()).isFalse();
    }

    @Test
    void aRouterThatAnswersIsNotRemembered() {
        heard.add(InetAddress.ofLiteral("10.0.0.2"));
        answering.addAll(heard);
        assertThat(start().isCut()).isFalse();
        heard.clear();
        answering.clear();
        assertThat(start().isCut()).isFalse();
    }
}

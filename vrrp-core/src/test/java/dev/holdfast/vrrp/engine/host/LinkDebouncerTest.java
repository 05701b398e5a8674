package dev.holdfast.vrrp.engine.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Feeds in one link state per tick. The link starts up, the down delay is 2 ticks, and the up delay is 3 ticks. */
class LinkDebouncerTest {
    private static final Map<Character, LinkState> STATES = Map.of(
            'U',
            LinkState.UP,
            'n',
            LinkState.NO_CARRIER,
            'd',
            LinkState.DOWN,
            'c',
            LinkState.COMING_UP,
            '-',
            LinkState.ABSENT);

    @ParameterizedTest
    @CsvSource({"UnnUnnU, UUUUUUU", "nnnUUUU, UUncccU", "dUUnUUUU, dccncccU", "ndU, Udc", "-UUUU, -cccU"})
    void acceptsChangeOnlyAfterDelay(String actual, String counted) {
        LinkDebouncer links = new LinkDebouncer();
        links.update(0, Map.of("eth0", LinkState.UP));
        links.configure(Map.of("eth0", new LinkDelay(Duration.ofNanos(2), Duration.ofNanos(3))));
        for (int tick = 0; tick < actual.length(); tick++) {
            LinkState state = STATES.getOrDefault(actual.charAt(tick), LinkState.ABSENT);
            links.update(tick, state == LinkState.ABSENT ? Map.of() : Map.of("eth0", state));
            assertThat(links.state("eth0", state)).as("tick %d", tick).isEqualTo(STATES.get(counted.charAt(tick)));
        }
    }
}

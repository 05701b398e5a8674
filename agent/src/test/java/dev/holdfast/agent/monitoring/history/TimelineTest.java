package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests how the log entries of the hosts a, b and c are merged into one history.
 *
 * <p>{@code start("error", "a", "b")} logs the start of the problem "error" first on a, then on b. All starts and ends
 * are ten seconds apart. In the tests of VIP moves, b takes 10.0.0.70 at 0.1 s on
 * the test's clock, 3.5 s after the last advertisement from a.
 */
class TimelineTest {
    private static final long ENTRY_SPACING_MILLIS = 10_000;

    private final List<LogEntry> log = new ArrayList<>();

    @Test
    void showsFirstStartAndFirstEnd() {
        start("error", "a", "b", "c");
        end("error", "a", "c", "b");

        assertHistory("a: error starts.", "Resolved: a: error ends.");
    }

    @Test
    void showsHowLongAHostWasUnreachable() {
        append("a", loss("b", LocalEvent.Phase.START));
        append("a", returnOf("b", LocalEvent.Phase.END));
        append("a", loss("c", LocalEvent.Phase.START));
        append("a", returnOf("c", LocalEvent.Phase.END_UNTIMED));

        assertHistory("b is down.", "b is back after 10 s.", "c is down.", "c is back.");
    }

    @Test
    void showsRecurringProblemTwice() {
        start("error", "a");
        end("error", "a");
        start("error", "b");
        end("error", "b");

        assertHistory("a: error starts.", "Resolved: a: error ends.", "b: error starts.", "Resolved: b: error ends.");
    }

    @Test
    void showsNewStartOnceAllObserversHaveRestarted() {
        start("error", "a", "b");
        append("a", LocalEvent.agentStarted("a", false));
        start("error", "a");
        append("a", LocalEvent.agentStarted("a", false));
        append("b", LocalEvent.agentStarted("b", false));
        start("error", "b");

        assertThat(Timeline.of(log).events())
                .extracting(Event::text)
                .filteredOn(text -> text.contains("error"))
                .containsExactly("a: error starts.", "b: error starts.");
    }

    @Test
    void omitsProblemsOfAHostThatTheMajorityHadLost() {
        append("a", loss("b", LocalEvent.Phase.START_IN_MINORITY));
        append("b", loss("a", LocalEvent.Phase.START));

        assertHistory("a is down.");
    }

    @Test
    void showsBothViewsOfAnEvenPartition() {
        append("a", loss("b", LocalEvent.Phase.START_IN_MINORITY));
        append("b", loss("a", LocalEvent.Phase.START_IN_MINORITY));

        assertHistory("b is down.", "a is down.");
    }

    @Test
    void showsTakeoverByAnIsolatedHostWithoutADuration() {
        append("a", loss("b", LocalEvent.Phase.START));
        takeOnB(TransitionReason.MASTER_DOWN);

        assertHistory("b is down.", "b claimed 10.0.0.70 while it was isolated.");
    }

    private static LocalEvent loss(String host, LocalEvent.Phase phase) {
        return new LocalEvent(
                phase,
                Event.Kind.HOST_LOST,
                "host-unreachable/" + host,
                Description.of(host, host + " is down"),
                Duration.ZERO);
    }

    private static LocalEvent returnOf(String host, LocalEvent.Phase phase) {
        return new LocalEvent(
                phase,
                Event.Kind.HOST_BACK,
                "host-unreachable/" + host,
                Description.of(host, host + " is back"),
                Duration.ZERO);
    }

    private void append(String host, LocalEvent event) {
        log.add(entry(host, log.size() * ENTRY_SPACING_MILLIS, event));
    }

    @Test
    void omitsEndWhoseStartWasEvicted() {
        end("old error", "a");
        start("error", "b");

        assertHistory("b: error starts.");
    }

    @Test
    void showsOutageDurationOfFailover() {
        takeOnB(TransitionReason.MASTER_DOWN);

        assertHistory("10.0.0.70 failed over from a to b in 3.5 s.");
    }

    @Test
    void mergesBothSidesOfPreemption() {
        takeOnB(TransitionReason.PREEMPTED_LOWER_PRIORITY);
        releaseOnA(TransitionReason.HIGHER_PRIORITY, Duration.ZERO);

        assertHistory("b took over 10.0.0.70 from a. Reason: a has a lower priority.");
    }

    @Test
    void explainsAutomaticHandover() {
        takeOnB(TransitionReason.MASTER_RESIGNED);
        releaseOnA(TransitionReason.HANDED_OVER, Duration.ZERO, "b serves better");

        assertHistory("a released 10.0.0.70. Reason: b serves better.", "a handed 10.0.0.70 over to b.");
    }

    @Test
    void showsFailedCheckBeforeFailover() {
        takeOnB(TransitionReason.MASTER_RESIGNED);
        releaseOnA(TransitionReason.TRACKER_FAILED, Duration.ZERO, "nginx");

        assertHistory("a released 10.0.0.70. Reason: nginx.", "a handed 10.0.0.70 over to b.");
    }

    @Test
    void showsReleaseWithoutFailoverAfterPartition() {
        releaseOnA(TransitionReason.HIGHER_PRIORITY, Duration.ZERO);

        assertHistory("a yielded 10.0.0.70 to b.");
    }

    @Test
    void showsBothSidesIfReleaseComesMuchLater() {
        takeOnB(TransitionReason.MASTER_RESIGNED);
        releaseOnA(TransitionReason.HIGHER_ADDRESS, Duration.ofSeconds(9));

        assertHistory("a handed 10.0.0.70 over to b.", "a yielded 10.0.0.70 to b.");
    }

    /** Logs the start of a problem on each host in turn, ten seconds apart. */
    private void start(String key, String... hosts) {
        for (String host : hosts) {
            append(host, LocalEvent.Phase.START, key, host + ": " + key + " starts");
        }
    }

    /** Logs the end of a problem on each host in turn, ten seconds apart. */
    private void end(String key, String... hosts) {
        for (String host : hosts) {
            append(host, LocalEvent.Phase.END, key, host + ": " + key + " ends");
        }
    }

    private void append(String host, LocalEvent.Phase phase, String key, String text) {
        append(host, new LocalEvent(phase, Event.Kind.ERROR, key, Description.of(key, text), Duration.ZERO));
    }

    private void takeOnB(TransitionReason reason) {
        moveEvents("b", "a", /* taken= */ true, reason, List.of()).forEach(event -> log.add(entry("b", 100, event)));
    }

    /** Logs a release that happens at the given time. As in production, it is written three seconds later. */
    private void releaseOnA(TransitionReason reason, Duration at, String... failingChecks) {
        Duration delay = Duration.ofSeconds(3);
        moveEvents("a", "b", /* taken= */ false, reason, List.of(failingChecks))
                .forEach(event -> log.add(entry("a", at.plus(delay).toMillis(), event.backdatedBy(delay))));
    }

    private void assertHistory(String... expected) {
        assertThat(Timeline.of(log).events()).extracting(Event::text).containsExactly(expected);
    }

    private static List<LocalEvent> moveEvents(
            String self, String peer, boolean taken, TransitionReason reason, List<String> failing) {
        IpAddress peerAddress = IpAddress.parse("10.0.0.1");
        AddressMove move = new AddressMove(
                List.of(VipAddress.parse("10.0.0.70/24")),
                taken,
                reason,
                Optional.of(peerAddress),
                Duration.ofMillis(3500),
                () -> failing,
                0);
        return AddressMove.toEvents(List.of(move), self, Map.of(peerAddress.toInetAddress(), peer), 0);
    }

    private static LogEntry entry(String host, long millis, LocalEvent event) {
        return new LogEntry(host, host, millis, Instant.ofEpochMilli(millis), Duration.ZERO, event);
    }
}

package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.RiseFall;
import io.micrometer.core.instrument.Tags;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Meters for trackers (the health checks that affect VRRP priority), and for the notify hooks and the FIFO that
 * announce VRRP transitions.
 */
final class TrackerAndHookMeters extends SnapshotMeters<AgentStatus> {
    TrackerAndHookMeters() {
        gauge(
                "holdfast.tracker.up",
                "1 up, 0 down; absent before the first result",
                status -> trackersWithResult(status)
                        .map(tracker -> row(
                                upValue(tracker),
                                "name",
                                tracker.name(),
                                "kind",
                                tracker.kind().label())));
        gauge(
                "holdfast.tracker.value",
                "The number in a tracked file",
                status -> trackersWithResult(status)
                        .filter(tracker -> tracker.kind() == TrackerKind.FILE)
                        .map(tracker -> row(tracker.value(), "name", tracker.name())));
        BiFunction<AgentStatus, String, Stream<Row>> runs = (status, subject) -> successAndFailureRows(
                status.hooks().succeeded().getOrDefault(subject, 0L),
                status.hooks().failed().getOrDefault(subject, 0L));
        BiFunction<AgentStatus, String, Stream<Row>> dropped =
                (status, subject) -> singleRow(status.hooks().dropped().getOrDefault(subject, 0L));
        counter("holdfast.notify.runs", "Notify hooks that ran", perInstance(runs));
        counter("holdfast.notify.dropped", "Hooks ended because too many waited or ran", perInstance(dropped));
        counter("holdfast.notify.group.runs", "Notify hooks of sync groups that ran", perGroup(runs));
        counter(
                "holdfast.notify.group.dropped",
                "Hooks of sync groups ended because too many waited or ran",
                perGroup(dropped));
        counter(
                "holdfast.notify.events.lost",
                "Transitions that the reader of the FIFO missed",
                status -> singleRow(status.process().fifoEventsLost()));
    }

    /** Returns the trackers that have produced a result. */
    static Stream<TrackerStatus> trackersWithResult(AgentStatus status) {
        return status.trackers().stream().filter(tracker -> tracker.state() != RiseFall.State.UNKNOWN);
    }

    static long upValue(TrackerStatus tracker) {
        return tracker.state() == RiseFall.State.UP ? 1 : 0;
    }

    private static Function<AgentStatus, Stream<Row>> perInstance(BiFunction<AgentStatus, String, Stream<Row>> rows) {
        return status -> VrrpMeters.perInstance(
                        vrrp -> rows.apply(status, vrrp.spec().name()))
                .apply(status);
    }

    private static Function<AgentStatus, Stream<Row>> perGroup(BiFunction<AgentStatus, String, Stream<Row>> rows) {
        return status -> status.vrrp().groups().stream()
                .flatMap(group -> rows.apply(status, NotifyEvent.groupSubject(group.name()))
                        .map(row -> row.withTags(Tags.of("group", group.name()))));
    }
}

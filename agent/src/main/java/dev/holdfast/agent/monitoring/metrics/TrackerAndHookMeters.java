package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.vrrp.policy.RiseFall;
import io.micrometer.core.instrument.Tags;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Meters for trackers (the health checks that affect VRRP priority), and for the notify hooks.
 */
final class TrackerAndHookMeters extends SnapshotMeters<AgentSnapshot> {
    TrackerAndHookMeters() {
        gauge(
                "holdfast.tracker.up",
                "Whether the tracker is up (1) or down (0). Absent until its first check has finished",
                status -> status.trackers().stream()
                        .filter(tracker -> tracker.state() != RiseFall.State.UNKNOWN)
                        .map(tracker -> row(
                                tracker.state() == RiseFall.State.UP ? 1 : 0,
                                "name",
                                tracker.name(),
                                "kind",
                                tracker.kind().label())));
        BiFunction<AgentSnapshot, String, Stream<Row>> runs = (status, subject) -> successAndFailureRows(
                status.hooks().succeeded().getOrDefault(subject, 0L),
                status.hooks().failed().getOrDefault(subject, 0L));
        BiFunction<AgentSnapshot, String, Stream<Row>> dropped =
                (status, subject) -> singleRow(status.hooks().dropped().getOrDefault(subject, 0L));
        counter(
                "holdfast.notify.runs",
                "Total number of notify hook runs for the VRRP instance, by result",
                perInstance(runs));
        counter(
                "holdfast.notify.dropped",
                "Total number of notify hooks of the VRRP instance that were dropped or killed because too many were queued or running",
                perInstance(dropped));
        counter(
                "holdfast.notify.group.runs",
                "Total number of notify hook runs for the sync group, by result",
                perGroup(runs));
        counter(
                "holdfast.notify.group.dropped",
                "Total number of notify hooks of the sync group that were dropped or killed because too many were queued or running",
                perGroup(dropped));
    }

    private static Function<AgentSnapshot, Stream<Row>> perInstance(
            BiFunction<AgentSnapshot, String, Stream<Row>> rows) {
        return status -> VrrpMeters.perInstance(
                        vrrp -> rows.apply(status, vrrp.spec().name()))
                .apply(status);
    }

    private static Function<AgentSnapshot, Stream<Row>> perGroup(BiFunction<AgentSnapshot, String, Stream<Row>> rows) {
        return status -> status.vrrp().groups().stream()
                .flatMap(group -> rows.apply(status, NotifyEvent.groupSubject(group.name()))
                        .map(row -> row.withTags(Tags.of("group", group.name()))));
    }
}

package dev.holdfast.agent.metrics;

import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.agent.status.HostProblems;
import dev.holdfast.agent.status.Problem;
import dev.holdfast.swarm.core.finding.Code;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Whether the agent answers, and its problems. */
final class HealthMeters extends SnapshotMeters<Scrape> {
    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(registry, "holdfast.up", "1 if the event loop answered this scrape", scrape -> one(scrape.up()));
        gauge(
                registry,
                "holdfast.problem",
                "Problems of this host and between the hosts, by kind",
                scrape -> scrape.status().stream().flatMap(status -> problems(status, scrape.betweenHosts())));
    }

    private static Stream<Row> problems(AgentStatus status, Optional<List<Problem>> between) {
        Map<Code, Long> counts = new EnumMap<>(Code.class);
        HostProblems.KINDS.forEach(kind -> counts.put(kind, 0L));
        between.ifPresent(_ -> ClusterProblems.KINDS.forEach(kind -> counts.put(kind, 0L)));
        Stream.concat(HostProblems.of(status).stream(), between.orElse(List.of()).stream())
                .forEach(found -> counts.merge(found.kind(), 1L, Long::sum));
        Stream.Builder<Row> rows = Stream.builder();
        counts.forEach((kind, count) -> rows.add(
                row(count, "code", kind.label(), "severity", kind.severity().label())));
        return rows.build();
    }
}

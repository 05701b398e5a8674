package dev.holdfast.agent.metrics;

import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.HostFindings;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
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

    private static Stream<Row> problems(AgentStatus status, Optional<List<Finding>> between) {
        Map<Code, Long> counts = new EnumMap<>(Code.class);
        Stream.of(Code.values())
                .filter(code -> code.scope() != Code.Scope.DOCTOR)
                .forEach(code -> counts.put(code, 0L));
        Stream.concat(HostFindings.of(status).stream(), between.orElse(List.of()).stream())
                .forEach(found -> counts.merge(found.code(), 1L, Long::sum));
        Stream.Builder<Row> rows = Stream.builder();
        counts.forEach((kind, count) -> rows.add(
                row(count, "code", kind.label(), "severity", kind.severity().label())));
        return rows.build();
    }
}

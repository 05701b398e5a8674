package dev.holdfast.agent.monitoring.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Base class for meters that are all updated from one snapshot, so that the values of a scrape are consistent.
 * The set of tags also depends on the snapshot, because a reload adds and removes instances and trackers.
 * Micrometer's {@code MultiGauge} supports that for gauges only. Not thread-safe.
 *
 * @param <S> the type of the snapshot
 */
abstract class SnapshotMeters<S> implements MeterBinder {
    private final List<Family<S>> families = new ArrayList<>();

    /** One meter's tags and its value. */
    record Row(Tags tags, long value) {
        Row withTags(Tags more) {
            return new Row(tags.and(more), value);
        }
    }

    /** A registered meter and the value that it reads. */
    private record Registered(Meter meter, AtomicLong value) {}

    /** All meters that share a name and differ in their tags. */
    private record Family<S>(
            MeterRegistry registry,
            BiFunction<Tags, AtomicLong, Meter> register,
            Function<S, Stream<Row>> rows,
            Map<Tags, Registered> meters) {
        void update(Optional<S> snapshot) {
            Set<Tags> staleTags = new HashSet<>(meters.keySet());
            snapshot.stream().flatMap(rows).forEach(row -> {
                staleTags.remove(row.tags());
                meters.computeIfAbsent(row.tags(), this::add).value().set(row.value());
            });
            staleTags.forEach(tags ->
                    registry.remove(Objects.requireNonNull(meters.remove(tags)).meter()));
        }

        private Registered add(Tags tags) {
            AtomicLong value = new AtomicLong();
            return new Registered(register.apply(tags, value), value);
        }
    }

    /** Sets the meters to the snapshot's values, and removes the meters for which the snapshot has no row. */
    final void update(Optional<S> snapshot) {
        families.forEach(family -> family.update(snapshot));
    }

    /** Declares a gauge with one time series for each row that {@code rows} extracts from a snapshot. */
    final void gauge(MeterRegistry registry, String name, String help, Function<S, Stream<Row>> rows) {
        families.add(new Family<>(
                registry,
                (tags, value) -> Gauge.builder(name, value, AtomicLong::doubleValue)
                        .description(help)
                        .tags(tags)
                        .register(registry),
                rows,
                new HashMap<>()));
    }

    /** Declares a counter with one time series for each row that {@code rows} extracts from a snapshot. */
    final void counter(MeterRegistry registry, String name, String help, Function<S, Stream<Row>> rows) {
        families.add(new Family<>(
                registry,
                (tags, value) -> FunctionCounter.builder(name, value, AtomicLong::doubleValue)
                        .description(help)
                        .tags(tags)
                        .register(registry),
                rows,
                new HashMap<>()));
    }

    /** Creates a row. The tags are given as alternating names and values. */
    static Row row(long value, String... tags) {
        return new Row(Tags.of(tags), value);
    }

    static Stream<Row> singleRow(long value, String... tags) {
        return Stream.of(row(value, tags));
    }

    /**
     * Returns a row for every key, even with a count of 0: Prometheus detects no increase in a series that starts at
     * 1.
     */
    static <K> Stream<Row> rowPerKey(String tag, Collection<K> keys, Function<K, String> label, Map<K, Long> counts) {
        return keys.stream().map(key -> row(counts.getOrDefault(key, 0L), tag, label.apply(key)));
    }

    static Stream<Row> successAndFailureRows(long succeeded, long failed) {
        return Stream.of(row(succeeded, "result", "success"), row(failed, "result", "failure"));
    }
}

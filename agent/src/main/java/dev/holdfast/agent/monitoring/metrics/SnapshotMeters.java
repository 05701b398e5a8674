package dev.holdfast.agent.monitoring.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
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
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Base class for meters that are all updated from one snapshot, so that the values of a scrape are consistent.
 * The set of tags also depends on the snapshot, because a reload adds and removes instances and trackers.
 * Micrometer's {@code MultiGauge} supports that for gauges only. A subclass declares its meters in its constructor.
 * Not thread-safe.
 *
 * @param <S> the type of the snapshot
 */
abstract class SnapshotMeters<S> {
    private final List<Family<S>> families = new ArrayList<>();

    /** One meter's tags and its value. */
    record Row(Tags tags, long value) {
        Row withTags(Tags more) {
            return new Row(tags.and(more), value);
        }
    }

    /** A registered meter and the value that it reads. */
    private record Registered(Meter meter, AtomicLong value) {}

    /** Registers a meter that has the given tags and reads the given value. */
    private interface MeterFactory {
        Meter register(MeterRegistry registry, Tags tags, AtomicLong value);
    }

    /** All meters that share a name and differ in their tags. */
    private record Family<S>(MeterFactory factory, Function<S, Stream<Row>> rows, Map<Tags, Registered> meters) {
        void update(MeterRegistry registry, Optional<S> snapshot) {
            Set<Tags> staleTags = new HashSet<>(meters.keySet());
            snapshot.stream().flatMap(rows).forEach(row -> {
                staleTags.remove(row.tags());
                Registered meter = meters.computeIfAbsent(row.tags(), tags -> add(registry, tags));
                meter.value().set(row.value());
            });
            staleTags.forEach(tags ->
                    registry.remove(Objects.requireNonNull(meters.remove(tags)).meter()));
        }

        private Registered add(MeterRegistry registry, Tags tags) {
            AtomicLong value = new AtomicLong();
            return new Registered(factory.register(registry, tags, value), value);
        }
    }

    /**
     * Sets the meters to the snapshot's values, and removes the meters for which the snapshot has no row.
     *
     * @param registry the same one at each call
     */
    final void update(MeterRegistry registry, Optional<S> snapshot) {
        families.forEach(family -> family.update(registry, snapshot));
    }

    /** Declares a gauge with one time series for each row that {@code rows} extracts from a snapshot. */
    final void gauge(String name, String help, Function<S, Stream<Row>> rows) {
        MeterFactory factory = (registry, tags, value) -> Gauge.builder(name, value, AtomicLong::doubleValue)
                .description(help)
                .tags(tags)
                .register(registry);
        families.add(new Family<>(factory, rows, new HashMap<>()));
    }

    /** Declares a counter with one time series for each row that {@code rows} extracts from a snapshot. */
    final void counter(String name, String help, Function<S, Stream<Row>> rows) {
        MeterFactory factory = (registry, tags, value) -> FunctionCounter.builder(name, value, AtomicLong::doubleValue)
                .description(help)
                .tags(tags)
                .register(registry);
        families.add(new Family<>(factory, rows, new HashMap<>()));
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

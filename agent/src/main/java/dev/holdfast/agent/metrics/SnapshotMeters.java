package dev.holdfast.agent.metrics;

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
 * Meters that read one snapshot, so that the numbers of a scrape fit together. Which tags exist also depends on the snapshot:
 * instances and trackers come and go. Micrometer's {@code MultiGauge} does that for gauges only. Not thread-safe.
 *
 * @param <S> the snapshot
 */
abstract class SnapshotMeters<S> implements MeterBinder {
    private final List<Family<S>> families = new ArrayList<>();

    /** One meter's tags and its value. */
    record Row(Tags tags, long value) {
        Row and(Tags more) {
            return new Row(tags.and(more), value);
        }
    }

    private record Registered(Meter meter, AtomicLong value) {}

    /** The meters of one name. */
    private record Family<S>(
            MeterRegistry registry,
            BiFunction<Tags, AtomicLong, Meter> register,
            Function<S, Stream<Row>> rows,
            Map<Tags, Registered> meters) {
        void update(Optional<S> snapshot) {
            Set<Tags> gone = new HashSet<>(meters.keySet());
            snapshot.stream().flatMap(rows).forEach(row -> {
                gone.remove(row.tags());
                meters.computeIfAbsent(row.tags(), this::add).value().set(row.value());
            });
            gone.forEach(tags ->
                    registry.remove(Objects.requireNonNull(meters.remove(tags)).meter()));
        }

        private Registered add(Tags tags) {
            AtomicLong value = new AtomicLong();
            return new Registered(register.apply(tags, value), value);
        }
    }

    /** Sets the meters to the snapshot's values, and removes those that it does not have. */
    final void update(Optional<S> snapshot) {
        families.forEach(family -> family.update(snapshot));
    }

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

    /** @param tags name, value, name, value, and so on */
    static Row row(long value, String... tags) {
        return new Row(Tags.of(tags), value);
    }

    static Stream<Row> one(long value, String... tags) {
        return Stream.of(row(value, tags));
    }

    /** A row for each key, also at 0: Prometheus sees no increase in a series that starts at 1. */
    static <K> Stream<Row> each(String tag, Collection<K> keys, Function<K, String> label, Map<K, Long> counts) {
        return keys.stream().map(key -> row(counts.getOrDefault(key, 0L), tag, label.apply(key)));
    }

    static Stream<Row> results(long succeeded, long failed) {
        return Stream.of(row(succeeded, "result", "success"), row(failed, "result", "failure"));
    }
}

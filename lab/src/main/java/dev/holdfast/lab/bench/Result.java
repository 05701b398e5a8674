package dev.holdfast.lab.bench;

import java.util.Map;
import java.util.OptionalDouble;

/**
 * The readings of one benchmark.
 *
 * @param readings the readings by contender and metric key
 */
record Result(Benchmark benchmark, Map<Contender, Map<String, Reading>> readings) {
    Reading reading(Contender contender, Metric metric) {
        return readings.getOrDefault(contender, Map.of()).getOrDefault(metric.key(), Reading.none("not measured"));
    }

    /** Returns Holdfast's value divided by keepalived's, or empty if that ratio is undefined. */
    OptionalDouble ratio(Metric metric) {
        OptionalDouble ours = reading(Contender.HOLDFAST, metric).value();
        OptionalDouble theirs = reading(Contender.KEEPALIVED, metric).value();
        boolean comparable = ours.isPresent()
                && theirs.isPresent()
                && theirs.getAsDouble() > 0
                && Double.isFinite(theirs.getAsDouble())
                && Double.isFinite(ours.getAsDouble());
        return comparable ? OptionalDouble.of(ours.getAsDouble() / theirs.getAsDouble()) : OptionalDouble.empty();
    }

    Goal.Verdict verdict(Metric metric) {
        return metric.goal()
                .evaluate(
                        reading(Contender.HOLDFAST, metric).value(),
                        reading(Contender.KEEPALIVED, metric).value());
    }
}

package dev.holdfast.lab.bench;

import java.util.List;
import java.util.Map;

/** A measurement that is performed in the same way for each {@link Contender}. */
interface Benchmark {
    /** Returns the unique name that {@code --only} accepts, such as {@code start-up}. */
    String key();

    /** Returns the heading in the results table. */
    String title();

    /** Returns the metrics, each of which is a row in the results table. */
    List<Metric> metrics();

    /**
     * Performs the measurement in a temporary lab.
     *
     * @return a reading for each metric, by the metric's key
     * @throws dev.holdfast.lab.LabException if the measurement fails
     */
    Map<String, Reading> measure(Contender contender, Plan plan);
}

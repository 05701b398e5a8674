package dev.holdfast.lab.bench;

/**
 * A row of the results table.
 *
 * @param key the name in JSON, which is unique within the benchmark
 * @param label the name in the table
 * @param unit the unit, such as {@code ms}, or an empty string for a count
 * @param goal the target for Holdfast
 */
record Metric(String key, String label, String unit, Goal goal) {}

package dev.holdfast.lab.bench;

import java.util.List;

/** Computes percentiles with the nearest-rank method, so the result is always a value that was actually measured. */
final class Percentiles {
    private Percentiles() {}

    /**
     * Returns the smallest sample that is greater than or equal to the given percentage of all samples.
     *
     * @param percent greater than 0 and at most 100
     * @throws IllegalArgumentException if there are no samples or the percentage is out of range
     */
    static double of(List<Double> samples, double percent) {
        if (samples.isEmpty() || !(percent > 0 && percent <= 100)) {
            throw new IllegalArgumentException(
                    "no percentile " + percent + " (over 0, at most 100) of " + samples.size() + " samples");
        }
        int rank = (int) Math.ceil(percent / 100 * samples.size());
        return samples.stream().sorted().toList().get(rank - 1);
    }
}

package dev.holdfast.lab.bench;

import java.util.List;
import java.util.OptionalDouble;

/**
 * The measured value of one metric for one contender.
 *
 * @param value the value in the metric's unit. It is infinite if the awaited event never happened, and empty if nothing
 *     could be measured. In both cases, the note explains why
 * @param note a remark to show below the table, or an empty string
 * @param samples the individual measurements in chronological order, if any
 */
record Reading(OptionalDouble value, String note, List<Double> samples) {
    static Reading of(double value) {
        return new Reading(OptionalDouble.of(value), "", List.of());
    }

    /** Returns a reading for a metric that could not be measured. */
    static Reading none(String why) {
        return new Reading(OptionalDouble.empty(), why, List.of());
    }

    /** Returns a reading for an event that did not happen during the observation. */
    static Reading never(String watched) {
        return new Reading(OptionalDouble.of(Double.POSITIVE_INFINITY), watched, List.of());
    }

    static Reading of(double value, List<Double> samples) {
        return new Reading(OptionalDouble.of(value), "", samples);
    }

    Reading withNote(String remark) {
        return new Reading(value, remark, samples);
    }

    /** Appends the value of an earlier Holdfast build, and the ratio to that value, to the note. */
    Reading comparedWith(Reading baseline) {
        if (value.isEmpty() || baseline.value.isEmpty()) {
            return this;
        }
        double theirs = baseline.value.getAsDouble();
        String ratio = theirs > 0 ? ", ratio " + Numbers.text(value.getAsDouble() / theirs) : "";
        return withNote((note.isEmpty() ? "" : note + "; ") + "baseline " + Numbers.text(theirs) + ratio);
    }
}

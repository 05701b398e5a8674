package dev.holdfast.lab.chaos;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The record of one run of a recipe, which is a list of {@link Step}s that inject faults and repair them.
 *
 * @param begun when the first step began. The checker looks for harm and outages from this time on
 * @param lastStep when the last step had been performed, including the steps that {@link Nemesis} adds to repair what
 *     the recipe left broken. The time that the cluster takes to recover is measured from here
 * @param forceDelays for each forced recovery that the recipe waited for, the time from the last fault until it began
 * @param failures descriptions of the expected forced recoveries and failovers that did not happen
 */
record Episode(Instant begun, Instant lastStep, List<Duration> forceDelays, List<String> failures) {}

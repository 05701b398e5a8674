package dev.holdfast.lab.chaos;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A recipe that has been carried out.
 *
 * @param forceDelays for each forced recovery that the recipe waited for, the time from the last fault until it began
 * @param failures the forced recoveries and failovers that never came
 */
record Episode(Instant begun, Instant lastStep, List<Duration> forceDelays, List<String> failures) {}

package dev.holdfast.lab.chaos;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A recipe that has been run.
 *
 * @param forceDelays for each forced recovery that the recipe waited for, the time from the last fault until it began
 * @param failures descriptions of the expected forced recoveries and failovers that did not happen
 */
record Episode(Instant begun, Instant lastStep, List<Duration> forceDelays, List<String> failures) {}

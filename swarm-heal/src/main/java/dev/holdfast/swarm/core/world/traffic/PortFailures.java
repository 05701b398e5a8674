package dev.holdfast.swarm.core.world.traffic;

import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A series of failed probes of one published port on one host. The series ends when the port has not failed for a
 * while, or when it responds again after an outage.
 *
 * @param outcome the outcome of the latest probe
 * @param first when the series began
 * @param last when the port last failed
 * @param failing the total time for which the port has failed during this series
 * @param closedSince when the port stopped responding; empty if the latest probe got a response
 * @param unaffected the agents whose probes have all succeeded during this series
 * @param wasOpen whether the last probe before this series succeeded
 */
public record PortFailures(
        PortOutcome outcome,
        Timestamp first,
        Timestamp last,
        Duration failing,
        Optional<Timestamp> closedSince,
        Set<String> unaffected,
        boolean wasOpen) {

    /** A port is down after this long without a response. Swarm notices a lost task or node in less time. */
    public static final Duration DOWN_AFTER = Duration.ofSeconds(20);

    private static final Duration LOSSY_AFTER = Duration.ofMinutes(1);

    /**
     * Failures count as frequent if they make up at least one fifth of the time. Occasional packet loss, for example on
     * Wi-Fi, is tolerated.
     */
    private static final int TOLERATED_ONE_IN = 5;

    /** Starts a series with a failed probe. {@code succeeded} names the agents whose own probes succeeded. */
    static PortFailures begin(PortOutcome outcome, Set<String> succeeded, boolean wasOpen, Timestamp now) {
        return new PortFailures(
                outcome, now, now, Duration.ZERO, Optional.of(now).filter(_ -> !outcome.answers()), succeeded, wasOpen);
    }

    /** Adds the latest outcome. The previous one has held for the time {@code elapsed}. */
    PortFailures with(PortOutcome latest, Set<String> succeeded, Duration elapsed, Timestamp now) {
        return new PortFailures(
                latest,
                first,
                latest == PortOutcome.OPEN ? last : now,
                outcome == PortOutcome.OPEN ? failing : failing.plus(elapsed),
                Optional.of(closedSince.orElse(now)).filter(_ -> !latest.answers()),
                unaffected.stream().filter(succeeded::contains).collect(Collectors.toSet()),
                wasOpen);
    }

    /** Returns whether the port has not failed for {@link #DOWN_AFTER}, or was down and now responds again. */
    boolean isOver(Optional<PortOutcome> latest, Timestamp now) {
        return last.hasReachedAge(DOWN_AFTER, now)
                || (isDown() && latest.filter(PortOutcome::answers).isPresent());
    }

    /** Returns whether the port has not responded at all for {@link #DOWN_AFTER}. */
    public boolean isDown() {
        return closedSince
                .filter(since -> since.hasReachedAge(DOWN_AFTER, last))
                .isPresent();
    }

    /**
     * Returns whether the port has failed for a significant fraction of the series so far. Failures that only some of
     * the probing agents see do not count.
     */
    public boolean isFrequent(Timestamp now) {
        return unaffected.isEmpty() && failing.multipliedBy(TOLERATED_ONE_IN).compareTo(now.since(first)) >= 0;
    }

    /** Returns whether the port has failed frequently for at least a minute. */
    public boolean isLossy() {
        return first.hasReachedAge(LOSSY_AFTER, last) && isFrequent(last);
    }
}

package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A run of failed probes of one published port on one host. It ends when the port has not failed for a while, or when
 * it answers after an outage.
 *
 * @param outcome what the latest probe has met
 * @param first when the run began
 * @param last when the port last failed
 * @param failing the time for which the port has failed during this run
 * @param closedSince since when no connection has succeeded; empty if the latest probe got an answer
 * @param unaffected the agents whose probes have all succeeded during this run
 * @param wasOpen whether the probe before this run succeeded
 */
public record PortFailures(
        PortOutcome outcome,
        Timestamp first,
        Timestamp last,
        Duration failing,
        Optional<Timestamp> closedSince,
        Set<String> unaffected,
        boolean wasOpen) {

    /** A port is down after this long without an answer. Swarm notices a lost task or node in less time. */
    public static final Duration DOWN_AFTER = Duration.ofSeconds(20);

    private static final Duration LOSSY_AFTER = Duration.ofMinutes(1);

    /** Failures matter if they take one part of the time in this many. Wi-Fi loses a packet now and then. */
    private static final int TOLERATED_ONE_IN = 5;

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

    boolean isOver(Optional<PortOutcome> latest, Timestamp now) {
        return last.hasReachedAge(DOWN_AFTER, now)
                || (isDown() && latest.filter(PortOutcome::answers).isPresent());
    }

    public boolean isDown() {
        return closedSince
                .filter(since -> since.hasReachedAge(DOWN_AFTER, last))
                .isPresent();
    }

    /** Returns whether the port has failed for a good part of the run so far, and not only for one bad prober. */
    public boolean isFrequent(Timestamp now) {
        return unaffected.isEmpty() && failing.multipliedBy(TOLERATED_ONE_IN).compareTo(now.since(first)) >= 0;
    }

    /** Returns whether the port has failed a good part of its connections for a minute. */
    public boolean isLossy() {
        return first.hasReachedAge(LOSSY_AFTER, last) && isFrequent(last);
    }
}

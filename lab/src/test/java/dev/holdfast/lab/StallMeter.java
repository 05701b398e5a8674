package dev.holdfast.lab;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;

/**
 * Measures how long the machine itself stalls, for example because a hypervisor takes a core away. It wakes a thread on
 * each core at the highest real-time priority, so it does not wait for the agent's threads.
 */
final class StallMeter {
    private static final Pattern LONGEST_DELAY = Pattern.compile("Max: *(\\d+)");

    private final LabProcess cyclictest;

    StallMeter(Host host) {
        cyclictest = host.start(
                "cyclictest", "cyclictest", "--quiet", "--smp", "--priority=99", "--interval=2000", "--default-system");
    }

    /** Ends the measurement, and returns the longest stall of any core. */
    Duration stop() {
        cyclictest.signal("TERM");
        cyclictest.awaitExit(Polling.LIMIT);
        long microseconds = LONGEST_DELAY
                .matcher(cyclictest.log())
                .results()
                .mapToLong(core -> Long.parseLong(core.group(1)))
                .max()
                .orElseThrow(() -> new LabException("cyclictest measured nothing: " + cyclictest.log()));
        return Duration.of(microseconds, ChronoUnit.MICROS);
    }
}

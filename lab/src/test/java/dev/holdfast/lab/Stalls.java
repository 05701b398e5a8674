package dev.holdfast.lab;

import static java.time.temporal.ChronoUnit.MICROS;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** The periods in which a core of the machine ran nothing, in the order in which they began. */
record Stalls(List<Stall> all) {
    static final Stalls NONE = new Stalls(List.of());

    private static final Pattern SPIKE = Pattern.compile("Spike: *(\\d+): TS: *(\\d+)");

    record Stall(Instant from, Instant to) {}

    /** Reads the output of cyclictest, which gives the length and the end of each stall in microseconds. */
    static Stalls parse(String output) {
        return new Stalls(SPIKE.matcher(output)
                .results()
                .map(spike -> {
                    Instant end = Instant.EPOCH.plus(Long.parseLong(spike.group(2)), MICROS);
                    return new Stall(end.minus(Long.parseLong(spike.group(1)), MICROS), end);
                })
                .sorted(Comparator.comparing(Stall::from))
                .toList());
    }

    /** Returns for how much of this interval no core was stalled. */
    Duration runningTime(Instant from, Instant to) {
        Duration running = from.until(to);
        Instant counted = from;
        for (Stall stall : all) {
            Instant start = Collections.max(List.of(counted, stall.from()));
            Instant end = Collections.min(List.of(to, stall.to()));
            if (start.isBefore(end)) {
                running = running.minus(start.until(end));
                counted = end;
            }
        }
        return running;
    }
}

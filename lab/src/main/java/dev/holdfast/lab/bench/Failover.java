package dev.holdfast.lab.bench;

import dev.holdfast.lab.bench.SilentCut.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Measures how long after the expiry of Master_Down_Interval a BACKUP takes over.
 *
 * @param intervalMillis the VRRPv3 advertisement interval
 * @param fresh whether each failover uses newly started processes, whose code has not warmed up yet
 */
record Failover(int intervalMillis, boolean fresh) implements Benchmark {
    private static final double LIMIT_MILLIS = 2;

    /**
     * How long newly started processes run before the link is cut. It equals six advertisements at 100 ms, and is fixed
     * so that a shorter advertisement interval does not leave less time for startup.
     */
    private static final Duration STARTUP_TIME = Duration.ofMillis(600);

    @Override
    public String key() {
        return (fresh ? "first-failover-" : "failover-") + intervalMillis + "ms";
    }

    @Override
    public String title() {
        return "%s beyond Master_Down, v3, %d ms advertisements"
                .formatted(fresh ? "first failover after a start," : "failover", intervalMillis);
    }

    @Override
    public List<Metric> metrics() {
        List<Metric> metrics = new ArrayList<>();
        for (String event : List.of("advertisement", "arp")) {
            String label = event.equals("arp") ? "first ARP, " : "first advertisement, ";
            Goal notAbove = new Goal.RatioToKeepalived(1);
            metrics.add(new Metric(event + "-p50", label + "p50", "ms", notAbove));
            metrics.add(new Metric(
                    event + "-p99",
                    label + "p99",
                    "ms",
                    new Goal.All(List.of(notAbove, new Goal.Under(LIMIT_MILLIS)))));
            metrics.add(new Metric(event + "-max", label + "max", "ms", new Goal.Informational()));
        }
        return metrics;
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        List<Trial> trials = new ArrayList<>();
        if (fresh) {
            for (int i = 0; i < plan.freshTrials(); i++) {
                trials.addAll(trials(contender, 1));
            }
        } else {
            trials.addAll(trials(contender, plan.trials()));
        }
        long early = trials.stream().filter(Trial::tooEarly).count();
        List<Trial> valid = trials.stream().filter(trial -> !trial.tooEarly()).toList();
        String note = early == 0 ? "" : early + " of " + trials.size() + " came before Master_Down, not counted";
        Map<String, Reading> readings = new HashMap<>();
        readings.putAll(readings("advertisement", valid, Trial::advertisementMillis, note));
        readings.putAll(readings("arp", valid, Trial::arpMillis, note));
        return readings;
    }

    private List<Trial> trials(Contender contender, int count) {
        RouterConfig config = RouterConfig.one(3, intervalMillis, Pair.LOW);
        try (Pair pair = new Pair(contender, config)) {
            SilentCut cut = new SilentCut(pair, intervalMillis);
            pair.launchHigh();
            pair.launchLow();
            pair.awaitSettled();
            if (fresh) {
                // With a short interval, the cut could come while the successor is still starting. StartUp measures
                // that separately.
                pair.awaitListening();
                Pair.sleep(STARTUP_TIME);
            }
            List<Trial> trials = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                trials.add(cut.run());
            }
            return trials;
        }
    }

    /** Returns the p50, p99 and maximum of one delay of the trials, under keys that start with the event's name. */
    private static Map<String, Reading> readings(
            String event, List<Trial> trials, Function<Trial, Double> part, String note) {
        List<Double> samples = trials.stream().map(part).toList();
        if (samples.isEmpty()) {
            Reading none = Reading.none(note);
            return Map.of(event + "-p50", none, event + "-p99", none, event + "-max", none);
        }
        return Map.of(
                event + "-p50",
                Reading.of(Percentiles.of(samples, 50), samples).withNote(note),
                event + "-p99",
                Reading.of(Percentiles.of(samples, 99)),
                event + "-max",
                Reading.of(Percentiles.of(samples, 100)));
    }
}

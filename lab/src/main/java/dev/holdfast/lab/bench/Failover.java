package dev.holdfast.lab.bench;

import dev.holdfast.lab.bench.SilentCut.Trial;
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
    /** 1% of Master_Down_Interval at the default settings, which is 3.6 s. */
    private static final double LIMIT_MILLIS = 36;

    @Override
    public String key() {
        return (fresh ? "first-failover-" : "failover-") + intervalMillis + "ms";
    }

    @Override
    public String title() {
        return "%s: delay after Master_Down_Interval, v3, %d ms advertisements"
                .formatted(fresh ? "first failover after a start" : "failover", intervalMillis);
    }

    @Override
    public List<Metric> metrics() {
        Goal none = new Goal.Informational();
        return List.of(
                new Metric("advertisement-p50", "first advertisement, p50", "ms", none),
                new Metric("advertisement-max", "first advertisement, max", "ms", none),
                new Metric("arp-p50", "first gratuitous ARP, p50", "ms", none),
                new Metric("arp-max", "first gratuitous ARP, max", "ms", new Goal.Under(LIMIT_MILLIS)));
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
            List<Trial> trials = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                trials.add(cut.run());
            }
            return trials;
        }
    }

    /** Returns the median and the maximum of one delay of the trials, under keys that start with the event's name. */
    private static Map<String, Reading> readings(
            String event, List<Trial> trials, Function<Trial, Double> part, String note) {
        List<Double> samples = trials.stream().map(part).toList();
        if (samples.isEmpty()) {
            Reading none = Reading.none(note);
            return Map.of(event + "-p50", none, event + "-max", none);
        }
        return Map.of(
                event + "-p50",
                Reading.of(Percentiles.of(samples, 50), samples).withNote(note),
                event + "-max",
                Reading.of(Percentiles.of(samples, 100)));
    }
}

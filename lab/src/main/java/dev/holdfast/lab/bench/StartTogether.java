package dev.holdfast.lab.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Starts two hosts at the same moment with the default advertisement interval, and checks that the lower-priority host
 * never becomes MASTER.
 *
 * @param instances the number of virtual routers on each host
 */
record StartTogether(int instances) implements Benchmark {
    /** Listing 255 addresses uses CPU time, so polling only starts once the VIPs can be there. */
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(4);

    private static final Duration AFTER_SETTLING = Duration.ofSeconds(5);

    @Override
    public String key() {
        return "start-together-" + instances;
    }

    @Override
    public String title() {
        return "two hosts started together with %s, v3, 1 s advertisements"
                .formatted(instances == 1 ? "one instance" : instances + " instances");
    }

    @Override
    public List<Metric> metrics() {
        return List.of(new Metric("taken", "spurious failovers", "", new Goal.AtMost(0)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        RouterConfig config = RouterConfig.one(3, RouterConfig.DEFAULT_INTERVAL_MILLIS, Pair.LOW)
                .times(instances);
        try (Pair pair = new Pair(contender, config)) {
            pair.launchHigh();
            Running low = pair.launchLow();
            Pair.sleep(INITIAL_DELAY);
            pair.awaitSettled();
            Pair.sleep(AFTER_SETTLING);
            return Map.of("taken", Reading.of(low.timesEntered("MASTER")));
        }
    }
}

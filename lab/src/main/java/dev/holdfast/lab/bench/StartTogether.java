package dev.holdfast.lab.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Starts 255 instances on two hosts at the same moment, and checks that the lower-priority host never becomes MASTER.
 *
 * @param intervalMillis the VRRPv3 advertisement interval
 */
record StartTogether(int intervalMillis) implements Benchmark {
    private static final int INSTANCES = 255;
    /** Listing 255 addresses uses CPU time, so polling only starts once the VIPs can be there. */
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(4);

    private static final Duration AFTER_SETTLING = Duration.ofSeconds(5);

    @Override
    public String key() {
        return "start-together-" + intervalMillis + "ms";
    }

    @Override
    public String title() {
        return "255 instances started together, v3, " + intervalMillis + " ms advertisements";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(new Metric("taken", "spurious failovers", "", new Goal.AtMost(0)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        RouterConfig config = RouterConfig.one(3, intervalMillis, Pair.LOW).times(INSTANCES);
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

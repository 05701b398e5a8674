package dev.holdfast.lab.bench;

import dev.holdfast.lab.Polling;
import dev.holdfast.lab.VipWatch;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Compares Holdfast's fast timing with keepalived's defaults, when the MASTER crashes and when it only pauses. */
record FastFailover() implements Benchmark {
    private static final Duration PAUSE = Duration.ofMillis(1_200);

    @Override
    public String key() {
        return "fast-failover";
    }

    @Override
    public String title() {
        return "9 advertisements of 150 ms, against keepalived's 3 of 1 s";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("outage", "mean outage after a crash", "ms", new Goal.RatioToKeepalived(0.5)),
                new Metric("pauses", "failovers in pauses of 1.2 s", "", new Goal.AtMost(0)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        RouterConfig config = contender == Contender.HOLDFAST
                ? RouterConfig.fast()
                : RouterConfig.one(2, RouterConfig.DEFAULT_INTERVAL_MILLIS, Pair.LOW);
        // The fixed seed gives every run the same points in the advertisement interval.
        Random phases = new Random(1);
        try (Pair pair = new Pair(contender, config)) {
            Running master = pair.launchHigh();
            Running backup = pair.launchLow();
            VipWatch vip = pair.lab().watch(RouterConfig.VIP);
            List<Double> outages = new ArrayList<>();
            int falseFailovers = 0;
            for (int i = 0; i < plan.handovers(); i++) {
                pair.awaitSettled();
                Pair.sleep(Duration.ofMillis(1_000 + phases.nextInt(1_000)));
                int before = backup.timesEntered("MASTER");
                pause(master);
                Pair.sleep(Duration.ofMillis(1_000 + phases.nextInt(1_000)));
                falseFailovers += backup.timesEntered("MASTER") - before;

                Instant crash = pair.high().link().cut();
                Instant taken = vip.awaitTakenBy(pair.low(), crash, Polling.LIMIT);
                outages.add((double) Duration.between(crash, taken).toMillis());
                pair.high().link().restore();
            }
            double mean =
                    outages.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
            return Map.of("outage", Reading.of(mean, outages), "pauses", Reading.of(falseFailovers));
        }
    }

    private static void pause(Running router) {
        router.process().signalAll("STOP");
        Pair.sleep(PAUSE);
        router.process().signalAll("CONT");
    }
}

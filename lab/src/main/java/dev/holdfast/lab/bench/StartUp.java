package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Sniffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures the time from starting the process to its first advertisement, as the address owner (priority 255). */
record StartUp() implements Benchmark {
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final double GOAL_MILLIS = 1000;

    @Override
    public String key() {
        return "start-up";
    }

    @Override
    public String title() {
        return "process start to first advertisement on the wire, priority 255, v3, 100 ms advertisements";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("p50", "p50", "ms", new Goal.Under(GOAL_MILLIS)),
                new Metric("max", "max", "ms", new Goal.Informational()));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        List<Double> millis = new ArrayList<>();
        try (Lab lab = Lab.create("bench")) {
            Host host = lab.host("node");
            Sniffer sniffer = lab.sniff(host);
            for (int i = 0; i < plan.starts(); i++) {
                int earlier = sniffer.advertisements().size();
                // The sniffer uses the same clock. The time includes setsid and nsenter, equally for both contenders.
                Instant started = Instant.now();
                Running running = contender.launch(
                        host, RouterConfig.one(3, 100, RouterConfig.OWNER).inCluster());
                Sniffer.Advertisement first = waitFor("the first advertisement", LIMIT)
                        .until(
                                () -> sniffer.advertisementsFrom(earlier).stream()
                                        .filter(advertisement ->
                                                advertisement.at().isAfter(started))
                                        .findFirst()
                                        .orElse(null),
                                notNullValue());
                millis.add(Duration.between(started, first.at()).toNanos() / 1e6);
                running.stop();
            }
        }
        return Map.of(
                "p50", Reading.of(Percentiles.of(millis, 50), millis),
                "max", Reading.of(Percentiles.of(millis, 100)));
    }
}

package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Probe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Measures how many of 1,000 requests per second are lost when the MASTER is stopped gracefully. */
record Handover() implements Benchmark {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

    @Override
    public String key() {
        return "handover";
    }

    @Override
    public String title() {
        return "probes lost at 1 kHz when the MASTER is stopped gracefully, v2, 1 s advertisements";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("lost-p50", "lost, p50", "", new Goal.AtMost(0)),
                new Metric("lost-max", "lost, max", "", new Goal.AtMost(0)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        List<Double> lost = new ArrayList<>();
        try (Pair pair = new Pair(contender, RouterConfig.one(2, 1000, Pair.LOW))) {
            Host client = pair.lab().host("client");
            Probe probe = new Probe(client, RouterConfig.VIP, List.of(pair.high(), pair.low()));
            pair.lab().closeWithLab(probe);
            pair.launchLow();
            for (int i = 0; i < plan.handovers(); i++) {
                Running master = pair.launchHigh();
                awaitAnswersOf(pair.high(), probe);
                Pair.sleep(SETTLE_TIME);
                Instant asked = Instant.now();
                master.process().signal("TERM");
                awaitAnswersOf(pair.low(), probe);
                Pair.sleep(SETTLE_TIME);
                lost.add((double) probe.lostSince(asked));
                master.process().awaitExit(LIMIT);
            }
        }
        return Map.of(
                "lost-p50",
                Reading.of(Percentiles.of(lost, 50), lost),
                "lost-max",
                Reading.of(Percentiles.of(lost, 100)));
    }

    private static void awaitAnswersOf(Host host, Probe probe) {
        waitFor("replies from " + host, LIMIT).until(() -> probe.currentResponder(), equalTo(Optional.of(host.name())));
    }
}

package dev.holdfast.lab.bench;

import dev.holdfast.lab.Lab;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Orders;
import dev.holdfast.lab.shop.ShopEvent;
import dev.holdfast.lab.shop.ShopResult;
import dev.holdfast.lab.shop.ShopScenario;
import dev.holdfast.lab.shop.Store;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Measures downtime and lost writes when the sample shop (see {@link ShopScenario}) loses two of its three hosts,
 * including the MASTER. Each quantity has two rows, which compare the same Holdfast run with two baselines: plain
 * keepalived, and keepalived with a notify script that forces a new cluster.
 */
record ShopOutage(ShopEvent event) implements Benchmark {
    private static final Duration OUTAGE = Duration.ofMinutes(3);

    private static final List<FailoverTool> BASELINES = List.of(FailoverTool.KEEPALIVED, FailoverTool.SCRIPT);
    private static final String NO_RESPONSE = "a store could not be read back";

    /** A quantity to report. It becomes one {@link Metric} for each baseline. */
    private record Line(String key, String label, String unit, Goal goal, Function<ShopResult, Reading> reading) {
        Metric against(FailoverTool baseline) {
            boolean script = baseline == FailoverTool.SCRIPT;
            return new Metric(
                    key + (script ? "-script" : "-alone"),
                    label + (script ? " (keepalived with the script)" : " (keepalived alone)"),
                    unit,
                    goal);
        }
    }

    private static final List<Line> LINES = List.of(
            new Line("lost", "writes lost", "", new Goal.AtMost(0), ShopOutage::lost),
            new Line(
                    "catalog",
                    "catalog outage",
                    "s",
                    new Goal.Informational(),
                    result -> seconds(result.catalogOutage())),
            outageOf(Store.REDIS),
            outageOf(Store.POSTGRES));

    /** Counts the lost writes. If a store could not be read back, the count is only a lower bound. */
    private static Reading lost(ShopResult result) {
        int lost = result.sum(Orders.Count::lost);
        if (result.stores().size() < Store.values().length) {
            return lost == 0 ? Reading.none(NO_RESPONSE) : Reading.of(lost).withNote("at least: " + NO_RESPONSE);
        }
        return Reading.of(lost).withNote("of %d acknowledged".formatted(result.sum(Orders.Count::acknowledged)));
    }

    private static Line outageOf(Store store) {
        return new Line(
                store.service(),
                store.service() + " outage",
                "s",
                new Goal.Informational(),
                result -> seconds(result.outage(store)));
    }

    private static Reading seconds(Duration time) {
        return Reading.of(time.toMillis() / 1000.0);
    }

    @Override
    public String key() {
        return "shop-" + event.key();
    }

    @Override
    public String title() {
        return "a shop, %s for %d s: Redis and the catalog are on the lost hosts"
                .formatted(event.key(), OUTAGE.toSeconds());
    }

    @Override
    public List<Metric> metrics() {
        return LINES.stream()
                .flatMap(line -> BASELINES.stream().map(line::against))
                .toList();
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        // There is one result for each baseline. Holdfast runs only once, and its result appears in both rows.
        List<ShopResult> results = contender == Contender.HOLDFAST
                ? Collections.nCopies(BASELINES.size(), trial(FailoverTool.HOLDFAST))
                : BASELINES.parallelStream().map(this::trial).toList();
        Map<String, Reading> readings = new HashMap<>();
        for (Line line : LINES) {
            for (int i = 0; i < BASELINES.size(); i++) {
                readings.put(
                        line.against(BASELINES.get(i)).key(), line.reading().apply(results.get(i)));
            }
        }
        return readings;
    }

    private ShopResult trial(FailoverTool tool) {
        try (Lab lab = Lab.create("bench")) {
            return ShopScenario.run(lab, event, tool, OUTAGE);
        }
    }
}

package dev.holdfast.lab.bench;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks that CPU load causes no spurious failovers, by running one busy loop per core, and at least two.
 *
 * @param intervalMillis the VRRPv3 advertisement interval
 */
record BusyCores(int intervalMillis) implements Benchmark {

    @Override
    public String key() {
        return "busy-cores-" + intervalMillis + "ms";
    }

    @Override
    public String title() {
        return "a busy loop on every core, v3, " + intervalMillis + " ms advertisements";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("taken", "spurious failovers to the BACKUP", "", new Goal.AtMost(0)),
                new Metric("left", "times the MASTER stepped down", "", new Goal.AtMost(0)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        try (Pair pair = new Pair(contender, RouterConfig.one(3, intervalMillis, Pair.LOW))) {
            Running master = pair.launchHigh();
            Running backup = pair.launchLow();
            pair.awaitSettled();
            Anomalies before = Anomalies.of(master, backup);
            List<LabProcess> loops = busyLoops(pair.low());
            Pair.sleep(plan.busy());
            loops.forEach(LabProcess::close);
            Anomalies happened = Anomalies.of(master, backup).minus(before);
            return Map.of("taken", Reading.of(happened.taken()), "left", Reading.of(happened.left()));
        }
    }

    private static List<LabProcess> busyLoops(Host host) {
        List<LabProcess> loops = new ArrayList<>();
        int cores = Math.max(2, Runtime.getRuntime().availableProcessors());
        for (int i = 1; i <= cores; i++) {
            loops.add(host.start("busy" + i, "sh", "-c", "while :; do :; done"));
        }
        return loops;
    }
}

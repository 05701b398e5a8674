package dev.holdfast.lab.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Measures spurious failovers and CPU usage with 255 instances that each send 100 advertisements per second. */
record ManyAdvertisements() implements Benchmark {
    private static final int INSTANCES = 255;
    private static final int INTERVAL_MILLIS = 10;
    private static final Duration WARM_UP = Duration.ofSeconds(5);
    private static final ObjectMapper JSON = new ObjectMapper();

    @Override
    public String key() {
        return "many-advertisements";
    }

    @Override
    public String title() {
        return "255 instances at 100 advertisements/s, v3";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(
                new Metric("taken", "spurious failovers to the BACKUP", "", new Goal.AtMost(0)),
                new Metric("left", "times the MASTER stepped down", "", new Goal.AtMost(0)),
                new Metric("cpu-master", "CPU of the MASTER", "% of a core", new Goal.RatioToKeepalived(0.5)),
                new Metric("cpu-backup", "CPU of the BACKUP", "% of a core", new Goal.Informational()),
                new Metric("cpu-per-frame", "CPU of the MASTER per frame", "us", new Goal.Informational()),
                new Metric("rate", "frames sent by the MASTER", "/s", new Goal.Informational()));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        RouterConfig config = RouterConfig.one(3, INTERVAL_MILLIS, Pair.LOW).times(INSTANCES);
        try (Pair pair = new Pair(contender, config)) {
            Running master = pair.launchHigh();
            // Let the MASTER settle first. StartTogether measures a simultaneous start.
            pair.awaitSettled();
            Running backup = pair.launchLow();
            Pair.sleep(WARM_UP);
            Anomalies before = Anomalies.of(master, backup);
            Usage masterBefore = master.usage();
            Usage backupBefore = backup.usage();
            long sentBefore = framesSent(pair.high());
            long start = System.nanoTime();
            Pair.sleep(plan.load());
            double seconds = (System.nanoTime() - start) / 1e9;
            double cpuMaster = master.usage().percentOfACoreSince(masterBefore, seconds);
            double cpuBackup = backup.usage().percentOfACoreSince(backupBefore, seconds);
            double rate = (framesSent(pair.high()) - sentBefore) / seconds;
            Anomalies happened = Anomalies.of(master, backup).minus(before);
            return Map.of(
                    "taken", Reading.of(happened.taken()),
                    "left", Reading.of(happened.left()),
                    "cpu-master", Reading.of(cpuMaster).withNote(shortfall(rate)),
                    "cpu-backup", Reading.of(cpuBackup),
                    "cpu-per-frame", Reading.of(cpuMaster / 100 * 1e6 / rate),
                    "rate", Reading.of(rate));
        }
    }

    /** Returns a caveat if the program fell behind the target rate, which makes its CPU usage look too good. */
    static String shortfall(double rate) {
        double wanted = INSTANCES * 1000.0 / INTERVAL_MILLIS;
        return rate > wanted * 0.9
                ? ""
                : "it sent %s of %s advertisements/s, so this is not what the full load costs"
                        .formatted(Numbers.text(Math.rint(rate)), Numbers.text(wanted));
    }

    private static long framesSent(Host host) {
        String links = host.exec("ip", "-j", "-s", "link", "show", "dev", host.interfaceName());
        try {
            return JSON.readTree(links).path(0).at("/stats64/tx/packets").asLong();
        } catch (JsonProcessingException e) {
            throw new LabException("invalid JSON from ip: " + links, e);
        }
    }
}

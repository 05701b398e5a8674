package dev.holdfast.lab.bench;

import dev.holdfast.lab.Host;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Measures how long the VIP stays on a host after its VRRP daemon, the MASTER, has been killed. */
record AfterKill() implements Benchmark {
    private static final Duration OBSERVATION_TIME = Duration.ofSeconds(12);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * The goal. Holdfast adds the VIP with a limited lifetime, which it keeps renewing, so the kernel removes the VIP
     * if the agent dies. That lifetime is Master_Down_Interval rounded up to 4 s, and the kernel may notice its expiry
     * up to half a second late.
     */
    private static final double LIMIT_SECONDS = 4.5;

    @Override
    public String key() {
        return "after-kill";
    }

    @Override
    public String title() {
        return "the VIP after SIGKILL of the MASTER, v2, 1 s advertisements";
    }

    @Override
    public List<Metric> metrics() {
        return List.of(new Metric("gone", "time until the VIP is removed, max", "s", new Goal.AtMost(LIMIT_SECONDS)));
    }

    @Override
    public Map<String, Reading> measure(Contender contender, Plan plan) {
        List<Double> seconds = new ArrayList<>();
        for (int i = 0; i < plan.kills(); i++) {
            Optional<Double> gone = kill(contender);
            if (gone.isEmpty()) {
                return Map.of("gone", Reading.never("still there after " + OBSERVATION_TIME.toSeconds() + " s"));
            }
            seconds.add(gone.get());
        }
        return Map.of("gone", Reading.of(Percentiles.of(seconds, 100), seconds));
    }

    /** Returns how many seconds after the kill the VIP disappeared, or empty if it stayed. */
    private static Optional<Double> kill(Contender contender) {
        try (Pair pair = new Pair(contender, RouterConfig.one(2, 1000, Pair.LOW))) {
            Host dead = pair.high();
            Running master = pair.launchHigh();
            pair.launchLow();
            pair.awaitSettled();
            // Wait, so that the kill does not coincide with the start of the VIP's first lifetime.
            Pair.sleep(Duration.ofSeconds(2));
            // Kill the whole process group. If only its parent process died, keepalived would clean up.
            master.process().kill();
            long killed = System.nanoTime();
            while (System.nanoTime() - killed < OBSERVATION_TIME.toNanos()) {
                if (!dead.holds(RouterConfig.VIP)) {
                    return Optional.of((System.nanoTime() - killed) / 1e9);
                }
                Pair.sleep(POLL_INTERVAL);
            }
            return Optional.empty();
        }
    }
}

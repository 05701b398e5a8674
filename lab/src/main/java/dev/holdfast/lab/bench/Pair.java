package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import java.time.Duration;

/**
 * Two hosts that run the same contender with the same virtual routers. {@code high} has the higher priority and should
 * be MASTER, and {@code low} should be BACKUP. Closing the pair removes its lab.
 */
final class Pair implements AutoCloseable {
    static final int HIGH = 200;
    static final int LOW = 100;
    static final Duration SETTLE_LIMIT = Duration.ofSeconds(60);

    private final Lab lab;
    private final Contender contender;
    private final RouterConfig config;
    private final Host high;
    private final Host low;

    /** Creates the hosts, without starting anything on them. */
    Pair(Contender contender, RouterConfig config) {
        this.contender = contender;
        this.config = config;
        lab = Lab.create("bench");
        high = lab.host("high");
        low = lab.host("low");
    }

    Lab lab() {
        return lab;
    }

    Host high() {
        return high;
    }

    Host low() {
        return low;
    }

    Running launchHigh() {
        return contender.launch(high, config.withPriority(HIGH));
    }

    Running launchLow() {
        return contender.launch(low, config.withPriority(LOW));
    }

    /** Waits until {@code high} owns all VIPs and {@code low} owns none. */
    void awaitSettled() {
        waitFor("only the higher priority to own " + config.instances() + " VIPs", SETTLE_LIMIT)
                .until(() -> held(high) == config.instances() && held(low) == 0);
    }

    /** Returns how many VIPs a host owns. {@link RouterConfig} puts all VIPs but the first in 10.78.0.0/24. */
    static long held(Host host) {
        return host.addresses().stream()
                .filter(address -> address.startsWith("10.78.0.") || address.equals(RouterConfig.VIP))
                .count();
    }

    /** Sleeps for a fixed time, for use when that time is the measurement window. */
    static void sleep(Duration time) {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while measuring", e);
        }
    }

    @Override
    public void close() {
        lab.close();
    }
}

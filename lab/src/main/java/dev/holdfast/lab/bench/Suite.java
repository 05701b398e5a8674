package dev.holdfast.lab.bench;

import dev.holdfast.lab.shop.ShopEvent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The groups of benchmarks that {@code ./dev bench} can run. */
enum Suite {
    /** VRRP failover: its speed, its stability under load, and its resource usage. */
    VRRP,
    /** Service VIPs, which follow a container by its label in Holdfast, and by a check script in keepalived. */
    ADDRESS,
    /** Quorum recovery, compared with a keepalived notify script that forces a new cluster when it sees no leader. */
    HEAL,
    /** The cost of an idle agent, its commands and its HTTP endpoints in Swarms of growing size. */
    SCALE;

    /** Returns the suite's name on the command line and in JSON. */
    String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the suite's benchmarks, in the order of the table. */
    List<Benchmark> benchmarks() {
        return switch (this) {
            case VRRP ->
                List.of(
                        new Failover(100, false),
                        new Failover(RouterConfig.DEFAULT_INTERVAL_MILLIS, true),
                        new FastFailover(),
                        new Handover(),
                        new StartTogether(1),
                        new StartTogether(255),
                        new BusyCores(RouterConfig.DEFAULT_INTERVAL_MILLIS),
                        new BusyCores(100),
                        new AfterKill(),
                        new StartUp(),
                        new SmallHost(),
                        new Memory(1),
                        new Memory(16));
            case HEAL ->
                List.of(
                        new Idle(3),
                        new Idle(10),
                        new ManagersLost(3, 1),
                        new ManagersLost(2, 1),
                        new ManagersLost(3, 2),
                        new ShopOutage(ShopEvent.TWO_OFF),
                        new ShopOutage(ShopEvent.PARTITION));
            case SCALE -> List.of(new Scale(20), new Scale(200), new Scale(2_000));
            case ADDRESS -> List.of(new ServiceAddress(), new AddressEvents());
        };
    }

    /** Returns the suite with the given name. */
    static Optional<Suite> of(String key) {
        return Arrays.stream(values()).filter(suite -> suite.key().equals(key)).findFirst();
    }
}

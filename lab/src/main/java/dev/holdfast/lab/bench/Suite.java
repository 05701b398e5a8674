package dev.holdfast.lab.bench;

import dev.holdfast.lab.shop.ShopEvent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The benches there are. */
enum Suite {
    /** The protocol: who owns the address, how soon, at what cost. */
    VRRP,
    /** An address that follows a container: by a label, and by a check script. */
    ADDRESS,
    /** Swarms that lose managers: Holdfast, and a notify script that forces a new cluster when it sees no leader. */
    HEAL;

    /** Its word on the command line and in JSON. */
    String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** What it measures, in the order of the table. */
    List<Benchmark> benchmarks() {
        return switch (this) {
            case VRRP ->
                List.of(
                        new Failover(100, false),
                        new Failover(10, false),
                        new Failover(100, true),
                        new Failover(10, true),
                        new Handover(),
                        new ManyAdverts(),
                        new StartTogether(1000),
                        new StartTogether(100),
                        new StartTogether(10),
                        new BusyCores(),
                        new AfterKill(),
                        new StartUp(),
                        new SmallHost(),
                        new Memory());
            case HEAL ->
                List.of(
                        new Idle(3),
                        new Idle(10),
                        new ManagersLost(3, 1),
                        new ManagersLost(2, 1),
                        new ManagersLost(3, 2),
                        new ShopOutage(ShopEvent.TWO_OFF),
                        new ShopOutage(ShopEvent.PARTITION));
            case ADDRESS -> List.of(new ServiceAddress(), new AddressEvents());
        };
    }

    /** The bench with that word. */
    static Optional<Suite> of(String key) {
        return Arrays.stream(values()).filter(suite -> suite.key().equals(key)).findFirst();
    }
}

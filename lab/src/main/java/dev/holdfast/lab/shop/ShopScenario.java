package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.PageReader;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs one {@link ShopEvent} for the benchmarks, on three managers with a client on each side of the partition. The
 * initial MASTER is one of the lost hosts, because keepalived only runs its script on a host that becomes MASTER.
 */
public final class ShopScenario {

    private static final Duration READ_BACK_LIMIT = Duration.ofSeconds(45);

    /** Twice as long as a recovery takes, but shorter than the default {@code boot-grace} and {@code patience}. */
    private static final Duration LIMIT = Duration.ofMinutes(4);

    /** Three times Swarm's restart delay, so that any task that is going to be rescheduled has moved by then. */
    private static final Duration SETTLE = Duration.ofSeconds(15);

    private final SwarmCluster cluster;
    private final Dockerd survivor;
    private final List<Dockerd> lost;
    private final Machines machines;
    /** The client on the survivor's side of a partition. */
    private final Host near;
    /** The client on the side of the lost hosts. */
    private final Host far;

    private final PageReader catalog;
    private final Map<Store, Orders> orders = new EnumMap<>(Store.class);
    private final Map<Store, Orders.Count> counts = new EnumMap<>(Store.class);

    private ShopScenario(Lab lab, FailoverTool tool) {
        cluster = SwarmCluster.start(lab, 3, 0);
        survivor = cluster.managers().getLast();
        lost = cluster.managers().subList(0, 2);
        near = lab.host("near");
        far = lab.host("far");
        // SwarmCluster.start creates a sample service with the same name as the shop's proxy.
        survivor.docker("service", "rm", "web");
        Shop.open(cluster.engines(), new Shop.Layout(lost.getFirst(), lost.getLast(), survivor));
        machines = new Machines(cluster, tool);
        lab.awaitSoleOwner(lost.getFirst().host(), AgentCluster.VIP, Polling.LIMIT);
        catalog = new PageReader(near, AgentCluster.VIP, "/" + Shop.CATALOG, Duration.ofMillis(500));
        lab.closeWithLab(catalog);
        Stream.of(Store.values()).forEach(store -> orders.put(store, new Orders(store, List.of(near, far))));
        orders.values().forEach(lab::closeWithLab);
        awaitServed();
        sleep(SETTLE);
    }

    /**
     * Sets up the shop, triggers the event, and measures its effects.
     *
     * @param outage how long the hosts stay unreachable
     * @throws LabException if the shop cannot be set up
     */
    public static ShopResult run(Lab lab, ShopEvent event, FailoverTool tool, Duration outage) {
        return new ShopScenario(lab, tool).measure(event, outage);
    }

    private ShopResult measure(ShopEvent event, Duration outage) {
        Instant begun = Instant.now();
        if (event == ShopEvent.TWO_OFF) {
            machines.powerOff(lost);
            sitOutOutage(outage);
            attempt(() -> machines.powerOn(lost));
        } else {
            cluster.network()
                    .split(List.of(
                            List.of(survivor.host(), cluster.gateway(), near),
                            List.of(lost.getFirst().host(), lost.getLast().host(), far)));
            sitOutOutage(outage);
            cluster.network().restore();
        }
        attempt(() -> {
            cluster.awaitAllManagers(LIMIT);
            sleep(SETTLE);
            awaitServed();
        });
        Duration catalogOutage = catalog.outageBetween(begun, Instant.now()).total();
        Map<Store, Duration> storeOutages = new EnumMap<>(Store.class);
        orders.forEach((store, written) -> storeOutages.put(store, written.outageSince(near, begun)));
        orders.forEach((store, written) -> attempt(() -> counts.put(store, written.count(READ_BACK_LIMIT))));
        return new ShopResult(catalogOutage, storeOutages, counts);
    }

    /** Waits for the outage to end, and then counts the lost writes, in case a store never responds again afterward. */
    private void sitOutOutage(Duration outage) {
        sleep(outage);
        orders.forEach((store, written) ->
                written.count().filter(count -> count.lost() > 0).ifPresent(count -> counts.put(store, count)));
    }

    /** Logs a failure and continues, because the failure is reflected in the results. */
    private static void attempt(Runnable step) {
        try {
            step.run();
        } catch (LabException | ConditionTimeoutException e) {
            System.err.println("shop: " + e.getMessage());
        }
    }

    private void awaitServed() {
        waitFor("the catalog", LIMIT).until(catalog::lastReadSucceeded);
        orders.values().forEach(written -> written.awaitWrites(LIMIT));
    }

    private static void sleep(Duration time) {
        holdsFor("time to pass", time, () -> true);
    }
}

package dev.holdfast.lab.shop;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;

/**
 * The result of a {@link ShopScenario}. Outages are measured by the client on the gateway's side of the network.
 *
 * @param catalogOutage how long the catalog was unavailable in total
 * @param storeOutages how long each store accepted no writes
 * @param stores the acknowledged and lost writes of each store. A store is missing if it could not be read back
 */
public record ShopResult(Duration catalogOutage, Map<Store, Duration> storeOutages, Map<Store, Orders.Count> stores) {

    /** Returns how long the store accepted no writes. */
    public Duration outage(Store store) {
        return Objects.requireNonNull(storeOutages.get(store));
    }

    /** Returns the sum of one of the counts over all stores. */
    public int sum(ToIntFunction<Orders.Count> field) {
        return stores.values().stream().mapToInt(field).sum();
    }
}

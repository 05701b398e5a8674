package dev.holdfast.lab.shop;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;

/**
 * What came of one trial. The times are those of the client beside the gateway.
 *
 * @param catalogOutage all gaps together
 * @param storeOutages how long each store took no orders
 * @param stores lacks a store that did not answer in the end
 */
public record ShopResult(Duration catalogOutage, Map<Store, Duration> storeOutages, Map<Store, Orders.Count> stores) {

    /** How long that store took no orders. */
    public Duration outage(Store store) {
        return Objects.requireNonNull(storeOutages.get(store));
    }

    /** A figure of all stores together. */
    public int sum(ToIntFunction<Orders.Count> field) {
        return stores.values().stream().mapToInt(field).sum();
    }
}

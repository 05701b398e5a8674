package dev.holdfast.lab.shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * What came of one trial. The times are those of the client beside the gateway.
 *
 * @param healed from the event until the catalog was served again, while the hosts were still away
 * @param withoutCatalog all gaps together
 * @param without how long each store took no orders
 * @param stores lacks a store that did not answer in the end
 * @param failures empty if the tool did all that Holdfast promises
 */
public record ShopResult(
        String engine,
        long forces,
        Optional<Duration> healed,
        Duration withoutCatalog,
        Map<Store, Duration> without,
        Map<Store, StoreOutcome> stores,
        List<String> failures) {

    /** Who started a store away from its data. */
    public enum Mover {
        NOBODY,
        SWARM,
        TOOL
    }

    /** What became of one store. */
    public record StoreOutcome(Orders.Count writes, Mover movedBy) {
        /** All lost writes but those that a move by Swarm itself explains. */
        int lostThroughTool() {
            return movedBy == Mover.SWARM ? 0 : writes.lost();
        }
    }

    /** How long that store took no orders. */
    public Duration without(Store store) {
        return Objects.requireNonNull(without.get(store));
    }

    /** A figure of all stores together. */
    public int sum(ToIntFunction<StoreOutcome> figure) {
        return stores.values().stream().mapToInt(figure).sum();
    }

    String text() {
        StringBuilder text = new StringBuilder(
                "Docker %s, forces %d; catalog %d s away".formatted(engine, forces, withoutCatalog.toSeconds()));
        healed.ifPresent(time -> text.append(", back after %d s".formatted(time.toSeconds())));
        stores.forEach((store, outcome) -> text.append("; %s %d s away, lost %d of %d%s"
                .formatted(
                        store.service(),
                        without(store).toSeconds(),
                        outcome.writes().lost(),
                        outcome.writes().acknowledged(),
                        outcome.movedBy() == Mover.SWARM ? " (Swarm itself moved it)" : "")));
        failures.forEach(failure -> text.append("\n        ").append(failure));
        return text.toString();
    }
}

package dev.holdfast.swarm.cluster;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The user-created objects of a Swarm: services, secrets, configs and networks.
 *
 * @param items in the order of kind and name
 */
public record SwarmObjects(List<Item> items) {

    /**
     * One object. It has the same id on both sides of a fork.
     *
     * @param kind {@code service}, {@code secret}, {@code config} or {@code network}
     * @param name chosen by the user
     * @param fingerprint of its spec; the same on both sides unless one was changed since
     * @param updatedAt when it was last changed, as the engine writes it; empty if it does not say
     */
    public record Item(String kind, String id, String name, String fingerprint, String updatedAt) {

        /** {@return kind and name, for display} */
        public String displayName() {
            return kind + " " + name;
        }

        private boolean isNewerThan(Item other) {
            if (fingerprint.equals(other.fingerprint)) {
                return false;
            }
            try {
                return Instant.parse(updatedAt).isAfter(Instant.parse(other.updatedAt));
            } catch (DateTimeException e) {
                // The order is unknown, so assume that this one is newer.
                return true;
            }
        }
    }

    public SwarmObjects {
        items = List.copyOf(items);
    }

    /**
     * Lists what would be lost if the other state replaced this one: objects that exist only here, or are newer here.
     */
    public List<Item> missingFrom(SwarmObjects other) {
        Map<String, Item> theirs =
                other.items.stream().collect(Collectors.toMap(Item::id, Function.identity(), (one, _) -> one));
        return items.stream()
                .filter(item -> {
                    Item same = theirs.get(item.id());
                    return same == null || item.isNewerThan(same);
                })
                .toList();
    }
}

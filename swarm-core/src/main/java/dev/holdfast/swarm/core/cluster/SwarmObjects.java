package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What people have made or set in a Swarm.
 *
 * @param items in the order of kind and name
 */
public record SwarmObjects(List<Item> items) {

    /**
     * One object. It has the same id on both sides of a fork.
     *
     * @param kind {@code service}, {@code secret}, {@code config}, {@code network}, {@code node} (with labels, or not active) or {@code swarm}
     * @param name chosen by the user
     * @param fingerprint of its spec; the same on both sides unless one was changed since
     */
    public record Item(String kind, String id, String name, String fingerprint) {

        /** {@return kind and name, for display} */
        public String displayName() {
            return kind + " " + name;
        }
    }

    public SwarmObjects {
        items = List.copyOf(items);
    }

    /**
     * {@return the objects that the other copy lacks, or has in another form} Nothing tells which form is newer: each new leader resets the
     * {@code UpdatedAt} of services, and clocks differ.
     */
    public List<Item> missingFrom(SwarmObjects other) {
        Set<Item> theirs = Set.copyOf(other.items);
        return items.stream().filter(item -> !theirs.contains(item)).toList();
    }

    /** {@return {@link #missingFrom}, plus what only the other copy has} Somebody may have removed that here. */
    public List<Item> differencesTo(SwarmObjects other) {
        Set<String> own = items.stream().map(Item::id).collect(Collectors.toSet());
        return Stream.concat(missingFrom(other).stream(), other.items.stream().filter(item -> !own.contains(item.id())))
                .toList();
    }
}

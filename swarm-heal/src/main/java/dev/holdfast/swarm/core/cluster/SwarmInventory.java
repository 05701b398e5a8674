package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An inventory of the objects that users have created or changed in a Swarm. After a split-brain, Holdfast compares
 * the inventories of the two sides to find what a manager would lose by leaving its side.
 *
 * @param items the objects, ordered by kind and name
 */
public record SwarmInventory(List<Item> items) {

    /**
     * One object. It has the same ID on both sides of a split-brain, unless each side has created it.
     *
     * @param kind {@code service}, {@code secret}, {@code config}, {@code network}, {@code node} or {@code swarm}
     * @param name the name that the user chose
     * @param fingerprint a hash of the object's spec, as up to 16 hexadecimal digits
     */
    public record Item(String kind, String id, String name, String fingerprint) {

        /** Returns the kind and the name, for example {@code service web}. */
        public String displayName() {
            return kind + " " + name;
        }
    }

    public SwarmInventory {
        items = List.copyOf(items);
    }

    /**
     * Returns the {@linkplain Item#displayName display names} with those of secrets replaced by their number. Only root
     * may see the name of a secret, so apply this to whatever can reach the status, the history or an alert.
     */
    public static List<String> withoutSecretNames(List<String> displayNames) {
        List<String> others = displayNames.stream()
                .filter(name -> !name.startsWith("secret "))
                .toList();
        int secrets = displayNames.size() - others.size();
        return secrets == 0
                ? others
                : Stream.concat(others.stream(), Stream.of(secrets + (secrets == 1 ? " secret" : " secrets")))
                        .toList();
    }

    /**
     * Returns the objects that the other inventory lacks or has with a different spec. There is no way to tell which
     * spec is newer, because each new leader resets the {@code UpdatedAt} of services
     * ({@code Allocator.allocateServices} in SwarmKit writes them back to the store), and because the hosts' clocks may
     * differ.
     */
    public List<Item> missingFrom(SwarmInventory other) {
        Set<Item> otherItems = Set.copyOf(other.items);
        return items.stream().filter(item -> !otherItems.contains(item)).toList();
    }

    /**
     * Returns the objects of {@link #missingFrom}, plus those that only the other inventory has, since a user may
     * have removed them on this side.
     */
    public List<Item> differencesTo(SwarmInventory other) {
        Set<String> ownIds = items.stream().map(Item::id).collect(Collectors.toSet());
        return Stream.concat(
                        missingFrom(other).stream(), other.items.stream().filter(item -> !ownIds.contains(item.id())))
                .toList();
    }
}

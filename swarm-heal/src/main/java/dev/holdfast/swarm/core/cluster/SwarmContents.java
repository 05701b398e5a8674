package dev.holdfast.swarm.core.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A {@link SwarmInventory} in a form that fits into a message between agents.
 *
 * @param digest the sum of all fingerprints, which shows whether two Swarms of any size have the same contents
 * @param objects the fingerprint of each object by its display name; empty if there are more than {@link #MAX_OBJECTS}
 */
public record SwarmContents(long digest, Optional<Map<String, Long>> objects) {

    public static final int MAX_OBJECTS = 600;

    public static SwarmContents of(SwarmInventory inventory) {
        Map<String, Long> objects = new TreeMap<>();
        for (SwarmInventory.Item item : inventory.items()) {
            objects.merge(item.displayName(), Long.parseUnsignedLong(item.fingerprint(), 16), Long::sum);
        }
        return new SwarmContents(
                objects.values().stream().mapToLong(Long::longValue).sum(),
                objects.size() <= MAX_OBJECTS ? Optional.of(objects) : Optional.empty());
    }
}

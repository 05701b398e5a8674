package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.SwarmContents;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a manager saves while it has a leader, because a {@link Fork} needs it once Docker can no longer be asked.
 *
 * @param contents the objects that users have created
 * @param addresses the addresses that the other managers have reported, by node ID
 */
public record Baseline(Optional<SwarmContents> contents, Map<String, Set<String>> addresses) {

    public static final Baseline UNKNOWN = new Baseline(Optional.empty(), Map.of());
}

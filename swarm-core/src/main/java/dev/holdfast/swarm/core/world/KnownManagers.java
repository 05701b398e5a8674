package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the last leader said. Without a leader the engine tells little of it.
 *
 * @param nodeId this node's id at that time; the rest is void for any other id
 * @param cluster null if the engine did not say
 * @param managers with this node, and without who leads or is reached
 */
public record KnownManagers(String nodeId, @Nullable ClusterFacts cluster, List<Manager> managers) {

    static final KnownManagers NONE = new KnownManagers("", null, List.of());

    /** {@return the managers, if they are those of that node's Swarm} */
    public List<Manager> managersFor(String id) {
        return nodeId.equals(id) ? managers : List.of();
    }

    KnownManagers after(SwarmSnapshot seen) {
        if (seen.state() != SwarmState.HAS_LEADER || seen.managers().isEmpty()) {
            return this;
        }
        return new KnownManagers(
                seen.nodeId(),
                seen.cluster() == null && seen.nodeId().equals(nodeId) ? cluster : seen.cluster(),
                seen.managers().stream()
                        .map(one -> new Manager(one.id(), one.hostname(), one.endpoint(), "", false))
                        .sorted(Comparator.comparing(Manager::id))
                        .toList());
    }
}

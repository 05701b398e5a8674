package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.world.PersistentState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The managers and cluster settings from the last poll that showed a leader. They are kept in the
 * {@link PersistentState} because Docker reports little of them once the leader is lost, which is when a recovery needs
 * them.
 *
 * @param nodeId this node's id at that time; the other components are valid only while the node has this id
 * @param cluster the cluster's id and settings, if Docker reported them
 * @param managers all managers including this node, sorted by id, with leadership and reachability cleared
 */
public record KnownManagers(Optional<String> nodeId, Optional<ClusterFacts> cluster, List<Manager> managers) {

    public static final KnownManagers INITIAL = new KnownManagers(Optional.empty(), Optional.empty(), List.of());

    /** Returns the managers if they were recorded under the given node id, otherwise an empty list. */
    public List<Manager> managersFor(Optional<String> id) {
        return nodeId.equals(id) ? managers : List.of();
    }

    /** Returns the managers except this node. */
    List<Manager> others() {
        return nodeId.map(id -> Manager.without(managers, id)).orElse(managers);
    }

    public KnownManagers update(SwarmSnapshot snapshot) {
        if (snapshot.state() != SwarmState.HAS_LEADER || snapshot.managers().isEmpty()) {
            return this;
        }
        boolean keepKnownSettings =
                snapshot.cluster().isEmpty() && snapshot.nodeId().equals(nodeId);
        return new KnownManagers(
                snapshot.nodeId(),
                keepKnownSettings ? cluster : snapshot.cluster(),
                snapshot.managers().stream()
                        .map(manager -> new Manager(
                                manager.id(),
                                manager.hostname(),
                                manager.endpoint(),
                                /* reachability= */ Optional.empty(),
                                /* leader= */ false))
                        .sorted(Comparator.comparing(Manager::id))
                        .toList());
    }
}

package dev.holdfast.swarm;

import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the last leader reported about the swarm. Kept in {@code known-managers.json}, since the engine forgets the
 * other managers after a force, and the agent forgets everything at a restart.
 *
 * @param nodeId this node's id at that time; the list is invalid for any other id
 * @param cluster null if the engine did not say
 * @param managers including this node
 */
public record KnownManagers(String nodeId, @Nullable ClusterFacts cluster, List<Manager> managers) {

    /** The file in the state directory. */
    public static final String FILE = "known-managers.json";

    /** The copy made right before a force, for putting the managers back. */
    public static final String FILE_BEFORE_HEAL = "managers-before-heal.json";

    public static final KnownManagers NONE = new KnownManagers("", null, List.of());

    /** The file format. */
    private record Content(
            String at, String nodeId, @Nullable ClusterFacts cluster, List<Entry> managers) {
        private Content {
            Objects.requireNonNull(nodeId);
            managers = List.copyOf(managers);
        }
    }

    private record Entry(
            String id, String hostname, @Nullable String endpoint) {}

    public KnownManagers {
        managers = List.copyOf(managers);
    }

    /** {@return the managers, if they are those of this node's swarm} */
    public List<Manager> managersFor(String id) {
        return nodeId.equals(id) ? managers : List.of();
    }

    /** {@return the content to save} */
    public Object content(Instant at) {
        return new Content(at.toString(), nodeId, cluster, entries());
    }

    /** Omits the leader and the reachability, which change often. */
    private List<Entry> entries() {
        return managers.stream()
                .map(m -> new Entry(m.id(), m.hostname(), Objects.toString(m.endpoint(), null)))
                .toList();
    }

    /**
     * {@return the content of that file, {@link #NONE} if it does not exist}
     *
     * @throws IOException if it cannot be read or is invalid
     */
    public static KnownManagers read(StateFolder store, String name) throws IOException {
        Content content = store.load(name, Content.class, DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);
        if (content == null) {
            return NONE;
        }
        List<Manager> managers = content.managers().stream()
                .map(m ->
                        new Manager(m.id(), m.hostname(), Endpoint.parse(m.endpoint(), Endpoint.SWARM_PORT), "", false))
                .toList();
        return new KnownManagers(content.nodeId(), content.cluster(), managers);
    }

    /** {@return whether the other is equal, ignoring order} */
    public boolean sameAs(KnownManagers other) {
        return nodeId.equals(other.nodeId)
                && Objects.equals(cluster, other.cluster)
                && Set.copyOf(entries()).equals(Set.copyOf(other.entries()));
    }
}

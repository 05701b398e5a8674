package dev.holdfast.swarm.once;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Engine queries about tasks that must not run twice. Methods may block for some seconds, and throw nothing. */
public interface OnceEngine {

    /** Set to {@code true} on a service or on its containers. */
    String LABEL = "holdfast.once";

    /** How often a node reports to the leader, unless somebody has changed that. */
    Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(5);

    /** {@return the id of a container's first process, 0 if it has ended; empty if the engine does not answer} */
    default OptionalLong pid(String container) {
        return OptionalLong.empty();
    }

    /** {@return the running containers of all services here; null if the engine does not answer} */
    @Nullable
    List<TaskContainer> tasks();

    /**
     * {@return what the leader says of a node; null if it was not reached, or if this engine is not a manager}
     *
     * @param serviceIds the answer covers the tasks of these services, and of those with the label
     */
    @Nullable
    TaskAssignments ask(String nodeId, Set<String> serviceIds);

    /** {@return the managers' addresses if this engine is a worker; otherwise empty} */
    List<Endpoint> managers();

    /** {@return {@link #managers}, from a poll} */
    static List<Endpoint> managersOfWorker(@Nullable SwarmSnapshot seen) {
        return seen != null && seen.state() == SwarmState.WORKER
                ? Manager.endpoints(seen.managers()).toList()
                : List.of();
    }

    /** {@return whether this host has a working TCP connection to the port of one of these managers} */
    default boolean isConnected(List<Endpoint> managers) {
        return false;
    }
}

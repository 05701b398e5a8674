package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies the <em>writers</em>: the services whose containers use data on the local disk of their node. Two
 * containers of a writer on one node can corrupt that data.
 *
 * <p>The answers combine two sources: the leader's current list of services and tasks ({@link Workload}), and the saved
 * record of where the services last ran ({@link TaskMap}).
 */
public final class Writers {

    private final TaskMap taskMap;
    private final Workload workload;

    private Writers(TaskMap taskMap, Workload workload) {
        this.taskMap = taskMap;
        this.workload = workload;
    }

    public static Writers of(World world) {
        // Right after an election, the services have not been listed yet, and only the task map is available.
        Workload workload =
                world.workload().orElseGet(() -> new Workload(List.of(), List.of(), /* includesEndedTasks= */ false));
        return new Writers(world.persistentState().taskMap(), workload);
    }

    /** Returns the writers according to a single listing, for callers that run without an agent. */
    public static Writers of(Workload workload) {
        return new Writers(TaskMap.EMPTY, workload);
    }

    /**
     * Returns whether the service is a writer. A removed service counts as one, because a new service may use its
     * volumes.
     */
    public boolean isWriter(String serviceId) {
        return findService(serviceId).map(SwarmService::localData).orElse(true);
    }

    /** Returns whether a writer may have a running container on the node. */
    public boolean existOn(SwarmNode node) {
        return !serviceIdsOn(node).isEmpty();
    }

    /** Returns the sorted names of the writers that may have a running container on the node. */
    public List<String> namesOn(SwarmNode node) {
        return serviceIdsOn(node).stream()
                .map(id -> findService(id).map(SwarmService::name).orElse("a removed service"))
                .distinct()
                .sorted()
                .toList();
    }

    Set<String> serviceIdsOn(SwarmNode node) {
        Stream<String> listed = workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.mayRun())
                .map(SwarmTask::serviceId);
        Stream<String> lastSeen = taskMap.services().stream()
                .filter(service -> service.runningOn().contains(node.id()))
                .map(service -> service.spec().id());
        return Stream.concat(listed, lastSeen).filter(this::isWriter).collect(Collectors.toSet());
    }

    /**
     * Looks up a service. The task map takes precedence, because it also reflects whether the service's mounts are
     * local on the hosts that run it.
     */
    private Optional<SwarmService> findService(String id) {
        return taskMap.findServiceById(id).or(() -> workload.findServiceById(id));
    }
}

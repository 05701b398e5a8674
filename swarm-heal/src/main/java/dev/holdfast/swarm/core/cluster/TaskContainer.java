package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * A running container of a Swarm task on this host. Unlike tasks, containers can be listed without a leader, so
 * they show what still runs after the quorum is lost.
 *
 * @param containerId the container ID
 * @param service the service's name
 * @param nodeId the ID that this node had when the task started
 * @param paused whether the container is suspended by {@code docker pause}
 * @param data where the container's mounts store their data
 * @param hasAnonymousVolume whether the container has an anonymous volume, which Docker deletes together with it
 * @param ready whether the container is passing its health check, or has none
 * @param pausedPorts the ports that the container publishes in host mode, if it is paused. They still accept connections
 */
public record TaskContainer(
        String containerId,
        String taskId,
        String serviceId,
        String service,
        String nodeId,
        boolean paused,
        DataLocation data,
        boolean hasAnonymousVolume,
        boolean ready,
        List<Integer> pausedPorts,
        List<LocalVolume> volumes,
        Optional<MisplacedMount> misplacedMount) {

    /** Returns the IDs of the tasks whose containers are not {@link #ready}. */
    public static Set<String> unreadyTaskIds(List<TaskContainer> containers) {
        return containers.stream()
                .filter(container -> !container.ready())
                .map(TaskContainer::taskId)
                .collect(Collectors.toSet());
    }

    /** Returns where each service stores its data, by service ID. Services without data are omitted. */
    public static Map<String, DataLocation> dataByService(List<TaskContainer> containers) {
        return containers.stream()
                .filter(task -> task.data() != DataLocation.NONE)
                .collect(Collectors.toMap(
                        TaskContainer::serviceId, TaskContainer::data, BinaryOperator.maxBy(DataLocation::compareTo)));
    }

    /** Returns the named volumes that the containers use on this host's disks. */
    public static Set<LocalVolume> volumesOf(List<TaskContainer> containers) {
        return containers.stream().flatMap(task -> task.volumes().stream()).collect(Collectors.toSet());
    }

    /** Returns the IDs of the services to which the containers belong. */
    public static Set<String> serviceIds(List<TaskContainer> containers) {
        return containers.stream().map(TaskContainer::serviceId).collect(Collectors.toSet());
    }
}

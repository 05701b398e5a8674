package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * A running container of a service on this engine, which lists it even without a leader.
 *
 * @param container its id
 * @param taskId the Swarm's task id
 * @param nodeId this node's id when the task was started
 * @param paused whether somebody paused it with {@code docker pause}
 * @param data where its mounts keep their data
 * @param unnamedVolume whether it has a volume that Docker deletes with the container
 */
public record TaskContainer(
        String container,
        String taskId,
        String serviceId,
        String service,
        String nodeId,

        boolean paused,
        DataLocation data,
        boolean unnamedVolume) {

    /** A container without mounts. */
    public TaskContainer(
            String container, String taskId, String serviceId, String service, String nodeId, boolean paused) {

        this(container, taskId, serviceId, service, nodeId, paused, DataLocation.NONE, false);
    }

    /** {@return by service id, where those that have data keep it} */
    public static Map<String, DataLocation> dataByService(List<TaskContainer> all) {
        return all.stream()
                .filter(task -> task.data() != DataLocation.NONE)
                .collect(Collectors.toMap(
                        TaskContainer::serviceId, TaskContainer::data, BinaryOperator.maxBy(DataLocation::compareTo)));
    }

    /** {@return the ids of their services} */
    public static Set<String> runningServices(List<TaskContainer> all) {
        return all.stream().map(TaskContainer::serviceId).collect(Collectors.toSet());
    }
}

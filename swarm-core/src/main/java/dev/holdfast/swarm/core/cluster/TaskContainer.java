package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A running container of a service on this engine, which lists it even without a leader.
 *
 * @param container its id
 * @param taskId the Swarm's task id
 * @param nodeId this node's id when the task was started
 * @param paused whether somebody paused it with {@code docker pause}
 * @param unnamedVolume whether it has a volume that its successor will not get
 */
public record TaskContainer(
        String container,
        String taskId,
        String serviceId,
        String service,
        String nodeId,

        boolean paused,
        boolean unnamedVolume) {

    /** A container without an unnamed volume. */
    public TaskContainer(
            String container, String taskId, String serviceId, String service, String nodeId, boolean paused) {

        this(container, taskId, serviceId, service, nodeId, paused, false);
    }

    /** {@return the ids of the services of those that have an unnamed volume} */
    public static Set<String> withUnnamedVolume(List<TaskContainer> all) {
        return services(all.stream().filter(TaskContainer::unnamedVolume));
    }

    /** {@return the ids of their services} */
    public static Set<String> runningServices(List<TaskContainer> all) {
        return services(all.stream());
    }

    /** {@return the ids of their services} */
    public static Set<String> services(Stream<TaskContainer> tasks) {
        return tasks.map(TaskContainer::serviceId).collect(Collectors.toSet());
    }
}

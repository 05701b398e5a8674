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
 * @param labelled whether the container itself has the label {@code holdfast.once}; only managers know the service's
 *     labels
 * @param paused whether somebody paused it with {@code docker pause}
 * @param frozen whether this agent has frozen it, because it must not run twice
 * @param unnamedVolume whether it has a volume that its successor will not get
 */
public record TaskContainer(
        String container,
        String taskId,
        String serviceId,
        String service,
        String nodeId,
        boolean labelled,
        boolean paused,
        boolean frozen,
        boolean unnamedVolume) {

    /** A container without an unnamed volume. */
    public TaskContainer(
            String container,
            String taskId,
            String serviceId,
            String service,
            String nodeId,
            boolean labelled,
            boolean paused,
            boolean frozen) {
        this(container, taskId, serviceId, service, nodeId, labelled, paused, frozen, false);
    }

    public TaskContainer withFrozen(boolean now) {
        return new TaskContainer(container, taskId, serviceId, service, nodeId, labelled, paused, now, unnamedVolume);
    }

    /** {@return the ids of the services of those that have an unnamed volume} */
    public static Set<String> withUnnamedVolume(List<TaskContainer> all) {
        return services(all.stream().filter(TaskContainer::unnamedVolume));
    }

    /** {@return the ids of the services of those that are not frozen} */
    public static Set<String> runningServices(List<TaskContainer> all) {
        return services(all.stream().filter(task -> !task.frozen()));
    }

    /** {@return the ids of their services} */
    public static Set<String> services(Stream<TaskContainer> tasks) {
        return tasks.map(TaskContainer::serviceId).collect(Collectors.toSet());
    }
}

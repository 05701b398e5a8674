package dev.holdfast.swarm.cluster;

/**
 * A running container of a service on this engine, which lists it even without a leader.
 *
 * @param container its id
 * @param taskId the Swarm's
 * @param nodeId this node's when the task was started
 * @param labelled whether the container itself has the label {@code holdfast.once}; only managers know the service's
 *     labels
 * @param paused whether somebody paused it with Docker's own command
 */
public record TaskContainer(
        String container,
        String taskId,
        String serviceId,
        String service,
        String nodeId,
        boolean labelled,
        boolean paused) {}

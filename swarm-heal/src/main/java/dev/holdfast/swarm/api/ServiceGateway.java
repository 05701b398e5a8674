package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.util.List;
import java.util.Set;

/**
 * The Docker operations on services, tasks and containers that healing uses. Methods block until Docker responds
 * or times out, and return failures instead of throwing them. A method that "requires a leader" succeeds only on
 * a manager of a Swarm that has one.
 */
public interface ServiceGateway {

    /** The label of the containers that {@link #keepVolumes} creates. */
    String KEPT_LABEL = "holdfast.kept";

    /** Lists all services. Requires a leader. */
    ApiReply<List<SwarmService>> services();

    /** Lists the local containers that claim a virtual address by label. */
    default ApiReply<List<Claimant>> claimants() {
        return new ApiReply.Ok<>(List.of());
    }

    /**
     * Pins a service to one host by adding a placement constraint and the label {@value SwarmService#PIN}. A task on
     * that host keeps running.
     */
    @Changes
    ApiReply<String> pin(String serviceId, String host);

    /**
     * Creates a stopped container that mounts a task's anonymous volumes, so that Docker does not delete them with
     * the task.
     *
     * @return the shell command with which an operator can delete the volumes later
     */
    @Changes
    default ApiReply<String> keepVolumes(TaskContainer task) {
        return new ApiReply.NotAsked<>();
    }

    /** Undoes {@link #pin}. */
    @Changes
    ApiReply<String> unpin(String serviceId);

    /** Lists all tasks, normally including ended ones. Requires a leader. */
    ApiReply<List<SwarmTask>> tasks();

    /** Returns false if {@link #tasks} omits ended tasks because there are too many. */
    default boolean listsEndedTasks() {
        return true;
    }

    /** Lists the running task containers on this host, in any Swarm state. */
    ApiReply<List<TaskContainer>> containers();

    /**
     * Lists the addresses in the overlay gossip cluster, including this node's. The set is empty without an ingress
     * network.
     */
    ApiReply<Set<String>> gossipPeers();

    /** Lists this node's overlay load balancers. Requires a leader. */
    ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress);

    /** Returns a failed check for each standalone container that has dropped off an overlay network. */
    List<CheckResult> checkStandalone();

    /** Lists the running and stopped containers that belong to no service. */
    ApiReply<List<StandaloneContainer>> standalone();

    /** Identifies the current run of the Docker daemon, and checks whether the daemon could start again. */
    ApiReply<Daemon> daemon();

    /** Stops a running container. */
    @Changes
    ApiReply<String> stop(String containerId);

    /** Starts a container that has stopped. */
    @Changes
    ApiReply<String> start(String containerId);

    /** Replaces every task of a service, like {@code docker service update --force}. Requires a leader. */
    @Changes
    ApiReply<String> refresh(String serviceId);
}

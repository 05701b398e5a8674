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
 * The engine's service API. Methods may block for the engine's time-outs, and throw nothing: a failure is a return
 * value.
 */
public interface ServiceGateway {

    /** The label of the containers that {@link #keepVolumes} creates. */
    String KEPT_LABEL = "holdfast.kept";

    /** Every service; only a manager with a leader answers. */
    ApiReply<List<SwarmService>> services();

    /** The running containers that want an address; every engine answers. */
    default ApiReply<List<Claimant>> claimants() {
        return new ApiReply.Ok<>(List.of());
    }

    /** Keeps a service on one host, by a constraint and the label {@value SwarmService#PIN}. A task that runs there goes on. */
    @Changes
    ApiReply<String> pin(String serviceId, String host);

    /** Creates a stopped container that mounts a task's unnamed volumes, so that Docker keeps them. {@return the command that deletes them} Needs no leader. */
    @Changes
    default ApiReply<String> keepVolumes(TaskContainer task) {
        return new ApiReply.NotAsked<>();
    }

    /** Undoes {@link #pin}. */
    @Changes
    ApiReply<String> unpin(String serviceId);

    /** Every task, old ones too; only a manager with a leader answers. */
    ApiReply<List<SwarmTask>> tasks();

    /** {@return false if {@link #tasks} leaves out the ended tasks, because there are too many} */
    default boolean listsEndedTasks() {
        return true;
    }

    /** The running containers of services on this engine; every engine answers, in any Swarm state. */
    ApiReply<List<TaskContainer>> containers();

    /** The addresses of the engines that this one gossips with, and its own; empty without an ingress network. */
    ApiReply<Set<String>> gossipPeers();

    /** This engine's load balancers; only a manager with a leader answers. */
    ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress);

    /** {@return a failed check for each container outside of services that has dropped off an overlay network} */
    List<CheckResult> checkStandalone();

    /** The containers outside of services, running or not. */
    ApiReply<List<StandaloneContainer>> standalone();

    /** Which run of the daemon this is, and whether it could start again. */
    ApiReply<Daemon> daemon();

    /** Stops a running container. */
    @Changes
    ApiReply<String> stop(String containerId);

    /** Starts a container that has stopped. */
    @Changes
    ApiReply<String> start(String containerId);

    /** Replaces every task of a service, following its update settings; only a manager with a leader can. */
    @Changes
    ApiReply<String> refresh(String serviceId);
}

package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The Docker operations on services, tasks and containers for self-healing. Methods block until Docker responds
 * or times out, and return failures instead of throwing them. A method that "requires a leader" succeeds only on
 * a manager of a Swarm that has one.
 *
 * <p>A method that changes something returns an {@code ApiReply<String>}. Unless the method documents it, the string is
 * only a placeholder ("done").
 */
public interface ServiceGateway {

    /** The label of the containers that {@link #keepVolumes} creates. */
    String KEPT_LABEL = "holdfast.kept";

    /** Lists all services, or fails if there are more than Holdfast supports. Requires a leader. */
    ApiReply<List<SwarmService>> listServices();

    /**
     * Lists the local containers that a VIP may follow: those with the label {@code holdfast.address}, and standalone
     * ones that publish port 80 or 443.
     *
     * @param proxies the names of containers that are also listed if they have stopped, unless someone stopped them
     */
    ApiReply<List<Claimant>> listClaimants(List<String> proxies);

    /**
     * Pins a service to one host by adding a placement constraint and the label {@value SwarmService#PIN_LABEL}. A task
     * on that host keeps running.
     */
    @Mutating
    ApiReply<String> pin(String serviceId, String host);

    /**
     * Creates a stopped container that mounts the anonymous volumes of another one, so that Docker does not delete them
     * with that container.
     *
     * @param owner the name of the service or of the standalone container
     * @return the shell command with which an operator can delete the volumes later; empty if there are none
     */
    @Mutating
    ApiReply<Optional<String>> keepVolumes(String containerId, String owner);

    /** Undoes {@link #pin}. */
    @Mutating
    ApiReply<String> unpin(String serviceId);

    /**
     * Lists all tasks, normally including ended ones, or fails if there are more than Holdfast supports. Requires a
     * leader.
     *
     * @param services the result of a {@link #listServices} just before, which shows where new tasks can be expected
     */
    ApiReply<List<SwarmTask>> listTasks(List<SwarmService> services);

    /** Returns false if {@link #listTasks} omits ended tasks because there are too many. */
    boolean listsEndedTasks();

    /** Lists the running task containers on this host, in any Swarm state. */
    ApiReply<List<TaskContainer>> listTaskContainers();

    /**
     * Lists the addresses in the overlay gossip cluster, including this node's. The set is empty without an ingress
     * network.
     */
    ApiReply<Set<String>> listGossipPeers();

    /**
     * Lists the settings of the overlay networks. A manager requires a leader for this, and a worker lists only the
     * networks that it uses.
     */
    ApiReply<List<OverlayNetwork>> listOverlayNetworks();

    /**
     * Lists this node's overlay load balancers. Requires a leader.
     *
     * @param nodeAddress the address under which the Swarm lists this node, which identifies the node among each
     *     network's gossip peers
     */
    ApiReply<List<LoadBalancer>> listLoadBalancers(Optional<String> nodeAddress);

    /** Returns a failed check for each standalone container that has dropped off an overlay network. */
    List<CheckResult> checkStandaloneContainers();

    /** Lists the IP addresses that have several owners on the overlay networks of this host's containers. */
    ApiReply<List<DuplicateAddress>> listDuplicateAddresses();

    /** Lists the running and stopped containers that belong to no service. */
    ApiReply<List<StandaloneContainer>> listStandaloneContainers();

    /** Lists the {@link SwarmService#dataKey}s of the local data that running standalone containers can write to. */
    ApiReply<Set<String>> listStandaloneData();

    /** Lists this host's images by name and tag, such as {@code shop:latest}. */
    ApiReply<Set<String>> listImageTags();

    /** Identifies the current run of the Docker daemon, and checks whether the daemon could start again. */
    ApiReply<DaemonInfo> inspectDaemon();

    /** Stops a running container. */
    @Mutating
    ApiReply<String> stop(String containerId);

    /**
     * Starts a container that has stopped. If Docker gives it an overlay IP address that Swarm has not reserved, the
     * container is restarted immediately so that Swarm allocates one.
     */
    @Mutating
    ApiReply<String> start(String containerId);

    /**
     * Makes Docker forget a stopped container's timed-out attempt to attach to an overlay network. The container stays
     * stopped unless that network already exists on this host, in which case this is the same as {@link #start}.
     */
    @Mutating
    ApiReply<String> clearAttachment(String containerId);

    /** Replaces every task of a service, like {@code docker service update --force}. Requires a leader. */
    @Mutating
    ApiReply<String> forceUpdate(String serviceId);

    /**
     * Finds the old containers that use, or have recently used, the local data of their service's next task. Each is
     * mapped to the last time at which it did, which is {@code now} if it still does.
     */
    ApiReply<Map<SharedVolume, Instant>> findSharedVolumes(Instant now);

    /**
     * Lists the IDs of the node's tasks that match their service's current spec, so that an update would not replace
     * them. Requires a leader.
     */
    ApiReply<Set<String>> listUpToDateTasks(String nodeId);

    /**
     * Adds or removes {@link SwarmService#REQUEUE_CONSTRAINT}, a constraint that every node meets. Its only purpose is
     * to make Swarm replace the service's pending tasks.
     */
    @Mutating
    ApiReply<String> setRequeueConstraint(String serviceId, boolean present);
}

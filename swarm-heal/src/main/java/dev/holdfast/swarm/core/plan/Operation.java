package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * An {@link Action} with its arguments, as proposed by a rule and run by the executor.
 *
 * <p>An operation is written to the journal, the agent's on-disk log of its actions, before it runs. It therefore also
 * carries whatever the later steps of its procedure need after a crash, and it must never contain a secret.
 */
public sealed interface Operation {

    /**
     * Returns the ID or name of the object that the operation changes. Rate limits are counted per subject; operations
     * without a specific target share the empty string.
     */
    default String subject() {
        return "";
    }

    /** Returns the IDs of the tasks that the operation stops. */
    default Set<String> tasks() {
        return Set.of();
    }

    /** Returns the IDs of the nodes that the operation drains or pauses. */
    default List<String> nodeIds() {
        return List.of();
    }

    /** Returns the pins that the operation plans, adds or removes. */
    default List<ServicePin> pins() {
        return List.of();
    }

    default Action action() {
        return Action.of(this);
    }

    /** Returns whether both operations apply the same action to the same subject. */
    default boolean hasSameTarget(Operation other) {
        return getClass() == other.getClass() && subject().equals(other.subject());
    }

    /**
     * Runs {@code docker swarm init --force-new-cluster}, which makes this node the only manager of its cluster.
     *
     * @param request the arguments of the Docker API call
     * @param nodeId this node's ID
     * @param epoch the number of forced recoveries in the history of this node's Raft state, including this forced
     *     recovery
     * @param daemonRunId identifies the current run of the Docker daemon, if known, so that a restart can be
     *     detected
     * @param lostNodes the IDs of the nodes that are unreachable
     * @param tasks the IDs of the local tasks that the forced recovery stops
     * @param pins the pins to apply immediately after the forced recovery
     * @param hasUnnamedVolumes whether any of the stopped tasks has anonymous volumes, which are preserved first
     * @param emptiedServices the names of the services of those tasks; empty if the journal entry does not say
     */
    record Force(
            ForceRequest request,
            Optional<String> nodeId,
            long epoch,
            Optional<String> daemonRunId,
            Set<String> lostNodes,
            Set<String> tasks,
            List<ServicePin> pins,
            boolean hasUnnamedVolumes,
            Optional<List<String>> emptiedServices)
            implements Operation {}

    // Repairs after a forced recovery.

    /** Drains these nodes, in this order. */
    record Drain(List<String> nodeIds, Set<String> tasks) implements Operation {}

    /** Keeps new tasks off these nodes, without stopping their current ones. */
    record Pause(List<String> nodeIds) implements Operation {}

    /** Makes Raft write a snapshot. */
    record Snapshot() implements Operation {}

    /**
     * Restarts Docker.
     *
     * @param containers the standalone containers that the restart may stop or start, in their previous state
     * @param daemonRunId identifies the run of the daemon that is to end, if known
     */
    record RestartDocker(Set<String> tasks, List<StandaloneContainer> containers, Optional<String> daemonRunId)
            implements Operation {}

    /** Reactivates a node that Holdfast has drained or paused. The subject is the node ID. */
    record Activate(String subject) implements Operation {}

    /** Stops a standalone container, or a task left running after a leave. The subject is the container ID. */
    record StopContainer(String subject) implements Operation {}

    /** Makes Docker forget a standalone container's timed-out network attachment. The subject is the container ID. */
    record ClearAttachment(String subject) implements Operation {}

    /** Starts a standalone container. The subject is the container ID. */
    record StartContainer(String subject) implements Operation {}

    /** Replaces the tasks of a service. The subject is the service ID. */
    record StartService(String subject) implements Operation {}

    /** Adds or removes the constraint that makes Swarm replace pending tasks. The subject is the service ID. */
    record Requeue(String subject, boolean add) implements Operation {}

    // Repairs in the kernel.

    /** Deletes the network link with the given interface index. The subject is the link's name. */
    record RemoveLink(String subject, int index) implements Operation {}

    /** Resets the stalled connections to a manager. */
    record Reconnect(Endpoint manager) implements Operation {
        @Override
        public String subject() {
            return manager.toString();
        }
    }

    // Rejoining this node.

    /**
     * Leaves the Swarm in order to join it again.
     *
     * @param formerNode this node's identity before it leaves
     * @param setup the settings to restore after the join
     * @param epoch the epoch (count of forced recoveries) of the cluster that this node is going to join
     */
    record Leave(OwnNode formerNode, NodeSetup setup, long epoch) implements Operation {}

    /** Joins the Swarm again, through the first of the given agents that admits this host. */
    record Join(OwnNode formerNode, NodeAddresses addresses, InetAddress advertiseAddress, List<String> agents)
            implements Operation {}

    /** Leaves a Swarm that Docker has failed to join. */
    record AbortJoin() implements Operation {}

    /** Copies the labels and availability of this host's former node to its new node, the subject. */
    record Label(String subject, String formerId) implements Operation {}

    /** Connects a container to its network again. */
    record Attach(NetworkAttachment attachment) implements Operation {
        @Override
        public String subject() {
            return attachment.network() + " " + attachment.container();
        }
    }

    /** Marks the rejoin as complete in the journal, so that the agent does not undo a later manual leave. */
    record EndRejoin() implements Operation {}

    // Changes to other nodes. The subject is the node ID.

    /** Demotes a manager to a worker. */
    record Demote(String subject) implements Operation {}

    /** Removes a node from the Swarm's node list. */
    record Remove(String subject) implements Operation {}

    // Data safety.

    /**
     * A pin: a placement constraint that keeps a service on the host with its data.
     *
     * @param service the service's name
     * @param host the host's name
     */
    record ServicePin(String serviceId, String service, String host) {

        /** Formats the pins for display, for example "db on host1, cache on host2". */
        public static String describe(List<ServicePin> pins) {
            return Excerpt.join(
                    ", ",
                    pins.stream().map(pin -> pin.service + " on " + pin.host).toList());
        }
    }

    /** Adds pins to services. The most urgent pin is listed first. */
    record Pin(List<ServicePin> pins) implements Operation {}

    /** Removes pins from services. */
    record Unpin(List<ServicePin> pins) implements Operation {}
}

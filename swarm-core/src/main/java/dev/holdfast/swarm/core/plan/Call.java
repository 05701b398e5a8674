package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * An {@link Action} with its arguments. It is in the journal before it is made, so it also carries what the later steps of its procedure
 * must know after a crash. It never holds a secret.
 */
public sealed interface Call {

    /** {@return the id or name of what it changes; empty for this node} Limits count for each subject. */
    default String subject() {
        return "";
    }

    /** {@return the ids of the tasks that it stops} */
    default Set<String> tasks() {
        return Set.of();
    }

    default Action action() {
        return Action.of(this);
    }

    /** {@return whether both do the same to the same subject} */
    default boolean sameAs(Call other) {
        return getClass() == other.getClass() && subject().equals(other.subject());
    }

    /**
     * Makes this node the only manager of its cluster.
     *
     * @param epoch the epoch that the copy on {@code nodeId} has after the force
     * @param daemonRunId of the daemon that is forced; empty if it is not known
     * @param lostNodes the ids of the nodes that show no sign of life
     * @param tasks the ids of the tasks that it stops here
     * @param pins the pins that must follow it
     * @param hasUnnamedVolumes whether some of those tasks have unnamed volumes, which are kept first
     */
    record Force(
            ForceRequest request,
            String nodeId,
            long epoch,
            String daemonRunId,
            Set<String> lostNodes,
            Set<String> tasks,
            List<Tie> pins,
            boolean hasUnnamedVolumes)
            implements Call {}

    // ---- after a force

    /** Drains these nodes, in this order. */
    record Drain(List<String> nodeIds, Set<String> tasks) implements Call {}

    /** Makes raft write a snapshot. */
    record Snapshot() implements Call {}

    /**
     * Restarts Docker.
     *
     * @param containers the standalone containers that it may stop or start, as they were before
     */
    record RestartEngine(Set<String> tasks, List<StandaloneContainer> containers) implements Call {}

    /** Ends Holdfast's drain of a node. */
    record Activate(String subject) implements Call {}

    /** Stops a container outside of services. */
    record StopContainer(String subject) implements Call {}

    /** Starts a container outside of services. */
    record StartContainer(String subject) implements Call {}

    /** Replaces the tasks of a service. */
    record StartService(String subject) implements Call {}

    // ---- the kernel

    /** Deletes a link. */
    record RemoveLink(String subject, int index) implements Call {}

    /** Resets the stalled connections to a manager. */
    record Reconnect(Endpoint manager) implements Call {
        @Override
        public String subject() {
            return manager.toString();
        }
    }

    // ---- this node

    /**
     * Leaves the Swarm, in order to join it again.
     *
     * @param epoch of the copy that it leaves for
     */
    record Leave(OwnNode former, NodeSetup setup, long epoch) implements Call {}

    /** Joins again, through the first of these agents that admits it. */
    record Join(OwnNode former, NodeAddresses addresses, InetAddress advertise, List<String> agents) implements Call {}

    /** Leaves a Swarm that the engine has failed to join. */
    record AbortJoin() implements Call {}

    /** Gives this node the labels and the availability of its former entry. */
    record Label(String subject, String formerId) implements Call {}

    /** Connects a container to its network again. */
    record Attach(Attachment attachment) implements Call {
        @Override
        public String subject() {
            return attachment.network() + " " + attachment.container();
        }
    }

    /** Changes nothing. After this line in the journal, a node that somebody takes out of the Swarm stays out. */
    record EndRejoin() implements Call {}

    // ---- other nodes, by id

    /** Makes a worker of a manager. */
    record Demote(String subject) implements Call {}

    /** Removes the entry of a node. */
    record Remove(String subject) implements Call {}

    // ---- data

    /** A service, and the name of the host that has its data. */
    record Tie(String serviceId, String service, String host) {

        /** {@return them, for people} */
        public static String text(List<Tie> ties) {
            return Excerpt.join(
                    ", ",
                    ties.stream().map(tie -> tie.service + " on " + tie.host).toList());
        }
    }

    /** Keeps services on their hosts, the most urgent first. */
    record Pin(List<Tie> ties) implements Call {}

    /** Lets them go again. */
    record Unpin(List<Tie> ties) implements Call {}
}

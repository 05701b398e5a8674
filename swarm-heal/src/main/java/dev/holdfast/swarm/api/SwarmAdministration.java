package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The calls that change the members of a Swarm and their roles. Implementations may block for as long as the engine
 * does, about half a minute, but never for ever. Do not trust an answer: read the state afterwards. A failure never contains a token.
 */
public interface SwarmAdministration {

    /** Reads what a leave makes the engine forget. */
    ApiReply<NodeSetup> setup();

    /** Connects a container to its network again. It gets a new address there. */
    @Changes
    ApiReply<String> attach(Attachment attachment);

    /** Leaves the Swarm with {@code --force}: the engine deletes its Swarm state, and its tasks stop. */
    @Changes
    ApiReply<String> leave();

    /** Joins a Swarm. This node must not be in one. */
    @Changes
    ApiReply<String> join(JoinRequest request);

    /** Reads the join tokens; only a manager with a leader answers. */
    ApiReply<JoinTokens> tokens();

    /** Lists the user-created objects; only a manager with a leader answers. */
    ApiReply<SwarmObjects> inventory();

    /** Makes a worker of a manager. */
    @Changes
    ApiReply<String> demote(String nodeId);

    /**
     * Gives a node the labels and the availability of another one.
     *
     * @param from a node that is listed, even if it is down
     */
    @Changes
    ApiReply<String> inherit(String from, String to);

    /** Removes a node's entry. The engine refuses for a node that is not down, and for a manager. */
    @Changes
    ApiReply<String> removeNode(String nodeId);

    /**
     * How to join.
     *
     * @param managers the managers to try, {@code host:port}, at least one
     * @param advertise a local address that is not a VIP
     * @param port the raft port if this node becomes a manager, 1 to 65535
     * @param availability {@code active}, {@code pause} or {@code drain}; null means active
     */
    record JoinRequest(
            Secret token,
            List<Endpoint> managers,
            InetAddress advertise,
            int port,
            @Nullable String availability,
            NodeAddresses addresses) {

        public JoinRequest {
            managers = List.copyOf(managers);
            if (managers.isEmpty()) {
                throw new IllegalArgumentException("no manager to join");
            }
        }
    }

    /** Drains an active node and gives it the label {@code holdfast.drained}, or undoes that. */
    @Changes
    ApiReply<String> setDrained(String nodeId, boolean drained);

    /** Makes raft write a snapshot. Repeat an interrupted call, which may have left the snapshot interval at 1. */
    @Changes
    ApiReply<String> snapshot();
    /** Passes each object of the Swarm on. {@return the ids of the nodes that were healthy afterwards} */
    ApiReply<Set<String>> readSpecs(Consumer<Spec> each);

    /**
     * One object, without ids and without what Holdfast has added.
     *
     * @param json null if it is not to be kept
     */
    record Spec(
            DroppedChange.Kind kind,
            String name,
            String fingerprint,
            @Nullable Secret json) {
        public String subject() {
            return kind.subject(name);
        }

        public Spec withoutJson() {
            return new Spec(kind, name, fingerprint, null);
        }
    }
}

package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The calls that change the members of a Swarm and their roles. Implementations may block for as long as the engine
 * does, about half a minute, but never for ever. Do not trust an answer: read the state afterwards. A failure never contains a token.
 */
public interface SwarmAdministration {

    /** {@return whether the engine last reported {@code live-restore}, with which it leaves a Swarm but joins none} */
    boolean hasLiveRestore();

    /** Lists what a leave takes off the Swarm's networks for good. */
    ApiReply<List<Attachment>> attachments();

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

    /**
     * Changes only the role of a node. Fails if somebody else changes the node at the same time.
     *
     * @param role {@code manager} or {@code worker}
     */
    @Changes
    ApiReply<String> setRole(String nodeId, String role);

    /**
     * Gives a node the labels and the availability of another one.
     *
     * @param from a node that is listed, even if it is down
     */
    @Changes
    ApiReply<String> inherit(String from, String to);

    /** Every service and where it runs; only a manager with a leader answers. */
    ApiReply<Placements> placements();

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
            @Nullable String availability) {

        public JoinRequest {
            managers = List.copyOf(managers);
            if (managers.isEmpty()) {
                throw new IllegalArgumentException("no manager to join");
            }
        }

        /** {@return a copy with that availability} */
        public JoinRequest with(@Nullable String other) {
            return new JoinRequest(token, managers, advertise, port, other);
        }
    }

    /** A running container outside of services on an attachable network of the Swarm, both by name, and its other names there. */
    record Attachment(String container, String network, List<String> aliases) {}

    /** The join tokens of a Swarm, one for each role. */
    record JoinTokens(Secret worker, Secret manager) {}
}

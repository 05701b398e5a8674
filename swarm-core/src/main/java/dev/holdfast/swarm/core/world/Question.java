package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.plan.Plan;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A request for information about Docker, this host or the network. Rules do no I/O: they request queries
 * through a {@link Need}, sensors run the queries in the background, and the results appear in the
 * {@link World}. Equal queries share one result.
 *
 * <p>"Force" below means {@code docker swarm init --force-new-cluster}.
 *
 * @param <T> the type of the result, which also represents failures
 */
public sealed interface Question<T> {

    /** The subject of a Docker event. */
    enum Change {
        /** The Docker daemon has started or stopped. */
        ENGINE,
        NODE,
        /** A service, secret, config or network has changed. Only managers receive these events. */
        SERVICE,
        /** A container on this host has changed. */
        CONTAINER
    }

    /** Returns whether an event of this type may change the query's result. */
    default boolean dependsOn(Change event) {
        return switch (this) {
            case Services _ -> true;
            case Poll _, JoinTokensSynced _ -> event == Change.ENGINE || event == Change.NODE;
            case Containers _, Claimants _ -> event == Change.ENGINE || event == Change.CONTAINER;
            case Local _, Standalone _, DaemonStatus _, LinksDown _ -> event == Change.ENGINE;
            case Dropped _ -> event == Change.SERVICE || event == Change.NODE;
            default -> false;
        };
    }

    /** Returns whether Docker forwards the query to the leader, so that it blocks during an election. */
    default boolean usesControlPlane() {
        return switch (this) {
            case Poll _,
                    Services _,
                    Networks _,
                    GossipPeers _,
                    Clients _,
                    Dropped _,
                    Inventory _,
                    DaemonStatus _,
                    JoinTokensSynced _ -> true;
            default -> false;
        };
    }

    /**
     * Wraps a query for use as a map key. The hash includes the query's class, because every record without
     * components has the hash code 0.
     */
    record Key(int hash, Question<?> question) {
        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && question.equals(key.question);
        }
    }

    default Key key() {
        return new Key(31 * getClass().getName().hashCode() + hashCode(), this);
    }

    /** Reads the Swarm state of the local Docker daemon. */
    record Poll() implements Question<Engine.Reading> {}

    /** Checks whether the journal can be read and written. */
    record Disk() implements Question<Storage> {}

    /** Fetches another agent's current report. The result is empty if the agent does not reply. */
    record Report(String agent) implements Question<Optional<AgentReport>> {}

    /** Sends a request to another agent. */
    record Ask(String agent, PeerRequest request) implements Question<PeerReply> {}

    /** Lists the IP addresses on this host's interfaces. */
    record Addresses() implements Question<Set<InetAddress>> {}

    /** Lists the running service containers on this host. Works without a leader. */
    record Containers() implements Question<ApiReply<List<TaskContainer>>> {}

    /** Lists the services and their tasks. Requires a leader. */
    record Services() implements Question<ApiReply<Workload>> {}

    // Evidence for or against a force.

    /** Reads facts about the local node from the disk and the kernel. */
    record Local() implements Question<LocalFacts> {}

    /** Checks whether this host or any other agent can connect to a manager. */
    record Probe(Endpoint manager) implements Question<Sightings.Probe> {}

    /** Checks that the endpoint presents a manager certificate of this Swarm. True if the CA is unknown. */
    record IsManager(Endpoint manager) implements Question<Boolean> {}

    /** Checks whether a {@link Witness} responds on the Swarm's network. */
    record AskWitness(Witness witness) implements Question<Witness.Answer> {}

    /** Finds the VRRP routers whose adverts arrive here, but which this host cannot reach. */
    record Rivals() implements Question<OneWayCut.Deaf> {}

    // Recovery after a force.

    /** Checks whether Docker listens on the gossip port. */
    record Listens() implements Question<Boolean> {}

    /** Reads this node's overlay load balancers and gossip peers. Requires a leader. */
    record Networks() implements Question<ApiReply<Overlay>> {}

    /** Connects to the services as a client on this host would. Requires a leader and takes up to 30 s. */
    record Clients() implements Question<ApiReply<List<CheckResult>>> {}

    /** Lists the containers that belong to no service, including stopped ones. */
    record Standalone() implements Question<ApiReply<List<StandaloneContainer>>> {}

    /** Identifies the current run of the Docker daemon, and checks whether the daemon could be restarted. */
    record DaemonStatus() implements Question<ApiReply<Daemon>> {}

    /** Lists the addresses of all members of this daemon's gossip cluster. Works without a leader. */
    record GossipPeers() implements Question<ApiReply<Set<String>>> {}

    /**
     * Asks the agent that forced to drain this node. The result is the reason why Docker must not restart yet, or
     * empty if it may.
     */
    record Drained(String healer) implements Question<Optional<Plan>> {}

    /** Checks whether a TCP port accepts a connection. */
    record Connect(Endpoint to) implements Question<Boolean> {}

    /** Finds the managers to which a TCP connection is stuck in retransmission. */
    record Stalled() implements Question<Set<Endpoint>> {}

    /** Lists the names of this host's network links that are down, by interface index. */
    record LinksDown() implements Question<Map<Integer, String>> {}

    /** Checks whether the link with this interface index is still down. */
    record LinkDown(int index) implements Question<Boolean> {}

    // Manager membership and rejoining.

    /** Checks whether this host can connect to a manager. Unlike {@link Probe}, this is no evidence for a force. */
    record Port(Endpoint manager) implements Question<Reach> {}

    /**
     * Finds the spec changes that a force on another manager has dropped. As a side effect, the sensor archives the
     * changes that a future force could drop. Requires a leader.
     *
     * @param lost the node ids of the managers that are currently lost
     * @param noticed when the latest force was detected, which identifies that force
     * @param open false once the dropped changes have been redeployed or dismissed
     */
    record Dropped(String clusterId, List<String> lost, Instant noticed, boolean open)
            implements Question<ApiReply<List<DroppedChange>>> {}

    /** Lists the objects that users have created in the Swarm. Requires a leader. */
    record Inventory() implements Question<ApiReply<SwarmObjects>> {}

    /**
     * Updates the join tokens on this host's disk, and returns whether that succeeded. The sensor does this itself
     * so that the secret tokens never enter the {@link World}.
     *
     * @param keep true to save the current tokens, false to delete them
     */
    record JoinTokensSynced(boolean keep) implements Question<Boolean> {}

    /** Reads the node settings that Docker would forget on leaving the Swarm. */
    record Setup() implements Question<ApiReply<NodeSetup>> {}

    /** Finds the address that has replaced a lost address of this host. Empty if the address is not lost. */
    record NewAddress(String old) implements Question<Optional<InetAddress>> {}

    /**
     * Asks other agents to readmit this host, which may cause them to demote its former node. The result is what
     * prevents the join, or empty if nothing does.
     *
     * @param reachFirst if not empty, no agent is asked unless one of these managers is reachable
     */
    record WayBack(OwnNode former, List<String> agents, List<Endpoint> reachFirst)
            implements Question<Optional<Plan>> {}

    // Data safety.

    /** Finds the ids of the other nodes in the {@link TaskMap} whose gossip port is open. Works without a leader. */
    record LivingNodes() implements Question<Set<String>> {}

    // Virtual addresses of services.

    /** Lists the containers on this host that claim a virtual address. Works without a Swarm. */
    record Claimants() implements Question<ApiReply<List<Claimant>>> {}

    /** Checks which TCP ports of other hosts accept a connection from this host. */
    record OpenPorts(List<Target> hosts) implements Question<List<Serving.Sighting>> {
        /** An address of another host, and the ports to probe there. */
        public record Target(String address, List<Integer> ports) {}
    }
}

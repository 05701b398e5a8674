package dev.holdfast.swarm.core.world.queries;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A request for information about Docker, this host or the network. Rules do no I/O: they request queries
 * through a {@link PollRequest}, sensors run the queries in the background, and the results appear in the
 * {@link World}. Equal queries share one result.
 *
 * @param <T> the type of the result, which also represents failures
 */
public sealed interface Query<T> {

    /** The subject of a Docker event. */
    enum EventType {
        /** The Docker daemon has started or stopped. */
        DAEMON,
        NODE,
        /** A service, secret, config or network has changed. Only managers receive these events. */
        SERVICE,
        /** A container on this host has changed. */
        CONTAINER
    }

    /** Returns whether an event of this type may change the query's result. */
    default boolean dependsOn(EventType event) {
        return switch (this) {
            case ListServices _ -> true;
            case PollDocker _, SyncJoinTokens _ -> event == EventType.DAEMON || event == EventType.NODE;
            case ListTaskContainers _, ListClaimants _, FindSharedVolumes _, ListStandaloneData _ ->
                event == EventType.DAEMON || event == EventType.CONTAINER;
            case GetLocalFacts _, ListStandaloneContainers _, InspectDaemon _, ListDownLinks _ ->
                event == EventType.DAEMON;
            case ReadContents _ -> event != EventType.CONTAINER;
            case ListOverlayNetworks _ -> event == EventType.SERVICE;
            case FlushRaftLog _ -> event == EventType.SERVICE || event == EventType.NODE;
            default -> false;
        };
    }

    /** Returns whether Docker forwards the query to the leader, so that it blocks during an election. */
    default boolean usesControlPlane() {
        return switch (this) {
            case PollDocker _,
                    ListServices _,
                    ListUpToDateTasks _,
                    FlushRaftLog _,
                    InspectOverlay _,
                    ListGossipPeers _,
                    CheckStandaloneContainers _,
                    ListDuplicateAddresses _,
                    ListOverlayNetworks _,
                    ListSwarmObjects _,
                    ReadContents _,
                    InspectDaemon _,
                    SyncJoinTokens _ -> true;
            default -> false;
        };
    }

    /**
     * Wraps a query for use as a map key. The hash includes the query's class, because every record without
     * components has the hash code 0.
     */
    record Key(int hash, Query<?> query) {
        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && query.equals(key.query);
        }
    }

    default Key key() {
        return new Key(31 * getClass().getName().hashCode() + hashCode(), this);
    }

    /** Reads the Swarm state of the local Docker daemon. */
    record PollDocker() implements Query<DockerState.PollResult> {}

    /** Checks whether the journal can be read and written. */
    record CheckStorage() implements Query<StorageStatus> {}

    /** Fetches another agent's current report. The result is empty if the agent does not reply. */
    record GetPeerReport(String agent) implements Query<Optional<Heartbeat>> {}

    /** Sends a request to another agent. */
    record AskPeer(String agent, PeerRequest request) implements Query<PeerReply> {}

    /** Lists the IP addresses on this host's interfaces. */
    record ListLocalAddresses() implements Query<Set<InetAddress>> {}

    /** Lists the running service containers on this host. Works without a leader. */
    record ListTaskContainers() implements Query<ApiReply<List<TaskContainer>>> {}

    /** Lists the services and their tasks. Requires a leader. */
    record ListServices() implements Query<ApiReply<Workload>> {}

    // Evidence for or against a forced recovery.

    /** Reads facts about the local node from the disk and the kernel. */
    record GetLocalFacts() implements Query<LocalFacts> {}

    /** Checks whether this host or any other agent can connect to a manager. */
    record ProbeManager(Endpoint manager) implements Query<ProbeHistory.ProbeResult> {}

    /** Checks that the endpoint presents a manager certificate of this Swarm. True if the CA is unknown. */
    record VerifyManagerCertificate(Endpoint manager) implements Query<Boolean> {}

    /** Checks whether a {@link Witness} responds on the Swarm's network. */
    record ProbeWitness(Witness witness) implements Query<Witness.ProbeResult> {}

    /**
     * Runs the fence check for each of the managers. The result has a line for each manager that was not confirmed to be
     * powered off, such as {@code cube02: exit status 1}.
     */
    record CheckFence(List<String> command, List<LostManager> managers) implements Query<List<String>> {
        /** The host name and the IP address of each manager are appended to the command. */
        public record LostManager(String nodeId, String name, String address) {}
    }

    /** Finds the VRRP routers whose advertisements arrive here, but which this host cannot reach. */
    record FindUnreachableRouters() implements Query<OneWayPartition.UnreachableRouters> {}

    // Repairs after a forced recovery.

    /** Checks whether Docker listens on the gossip port. */
    record CheckGossipPort() implements Query<Boolean> {}

    /** Reads this node's overlay load balancers and gossip peers. Requires a leader. */
    record InspectOverlay() implements Query<ApiReply<Overlay>> {}

    /**
     * Finds the standalone containers that have dropped off an overlay network or have a duplicate address on it, and
     * the service tasks that Docker no longer associates with their service's DNS name.
     */
    record CheckStandaloneContainers() implements Query<List<CheckResult>> {}

    /** Lists the containers that belong to no service, including stopped ones. */
    record ListStandaloneContainers() implements Query<ApiReply<List<StandaloneContainer>>> {}

    /** Identifies the current run of the Docker daemon, and checks whether the daemon could be restarted. */
    record InspectDaemon() implements Query<ApiReply<DaemonInfo>> {}

    /** Lists the addresses of all members of this daemon's gossip cluster. Works without a leader. */
    record ListGossipPeers() implements Query<ApiReply<Set<String>>> {}

    /**
     * Checks whether Docker on another host serves a connection to its gossip port. That shows that no firewall blocks
     * the port, and also that the daemon is running rather than frozen.
     */
    record ProbeGossipPort(String address) implements Query<Boolean> {}

    /** Checks whether a TCP port accepts a connection. */
    record ProbeTcpPort(Endpoint endpoint) implements Query<Boolean> {}

    /** Finds the managers to which a TCP connection is stuck in retransmission. */
    record FindStalledConnections() implements Query<Set<Endpoint>> {}

    /** Lists the names of this host's network links that are down, by interface index. */
    record ListDownLinks() implements Query<Map<Integer, String>> {}

    /** Checks whether the link with this interface index is still down. */
    record CheckLinkDown(int index) implements Query<Boolean> {}

    // The quarantine of the old managers.

    /** Connects once to an old manager's Swarm port. A firewall's rejection counts as {@code SILENT}, not as a refusal. */
    record ProbeSwarmPort(Endpoint manager) implements Query<PortOutcome> {}

    /** Fetches another agent's signed report. The result is empty without a reply that has a valid signature. */
    record GetManagerReport(String agent) implements Query<Optional<ManagerReport>> {}

    /** Reads the position of the last entry in the Raft log on disk. */
    record ReadLogEnd() implements Query<Optional<LogPosition>> {}

    /** Lists the objects that users have created in the Swarm, in their compact form. Requires a leader. */
    record ReadContents() implements Query<ApiReply<SwarmContents>> {}

    /** Lists the IP addresses that have several owners on the overlay networks of this host's containers. */
    record ListDuplicateAddresses() implements Query<ApiReply<List<DuplicateAddress>>> {}

    /** Tests whether this host can block an address from its Swarm port. The result is the obstacle, if any. */
    record CheckBlocking() implements Query<Optional<String>> {}

    // Manager membership and rejoining.

    /** Lists the objects that users have created in the Swarm. Requires a leader. */
    record ListSwarmObjects() implements Query<ApiReply<SwarmInventory>> {}

    /**
     * Updates the join tokens on this host's disk, and returns whether that succeeded. The sensor does this itself
     * so that the secret tokens never enter the {@link World}.
     *
     * @param keep true to save the current tokens, false to delete them
     */
    record SyncJoinTokens(boolean keep) implements Query<Boolean> {}

    /** Reads the node settings that Docker would forget on leaving the Swarm. */
    record GetNodeSetup() implements Query<ApiReply<NodeSetup>> {}

    /** Finds the address that has replaced a lost address of this host. Empty if the address is not lost. */
    record FindReplacementAddress(Optional<String> oldAddress) implements Query<Optional<InetAddress>> {}

    /**
     * Asks other agents to readmit this host, which may cause them to demote its former node. The result is what
     * prevents the join, or empty if nothing does.
     *
     * @param managersToProbe if not empty, no agent is asked unless one of these managers is reachable
     */
    record RequestReadmission(OwnNode formerNode, List<String> agents, List<Endpoint> managersToProbe)
            implements Consent {}

    // Data safety.

    /** Finds the ids of the other nodes in the {@link TaskMap} whose gossip port is open. Works without a leader. */
    record FindReachableNodes() implements Query<Set<String>> {}

    /**
     * Adds an entry that changes nothing to the Raft log, if the Swarm may have been changed since the last such entry.
     * Requires a leader.
     */
    record FlushRaftLog() implements Query<ApiReply<FlushRaftLog.Changes>> {
        /**
         * Identifies the changes that such an entry has followed.
         *
         * @param settingsVersion the version of the Swarm's settings, whose changes cause no event
         * @param lastEvents when Docker last announced a change of another object
         */
        public record Changes(long settingsVersion, Map<EventType, Timestamp> lastEvents) {}
    }

    /** Lists the keys of the local data that the running standalone containers can write to. Works without a Swarm. */
    record ListStandaloneData() implements Query<ApiReply<Set<String>>> {}

    /** Lists the ids of the node's tasks that match the current spec of their service. Requires a leader. */
    record ListUpToDateTasks(String nodeId) implements Query<ApiReply<Set<String>>> {}

    /**
     * Finds the old containers on this host that use, or have recently used, the data of their service's next task.
     * Each is mapped to the last time at which it did.
     */
    record FindSharedVolumes() implements Query<Map<SharedVolume, Instant>> {
        /**
         * How long an overlap is reported after it has ended. A fixed time is used because Holdfast cannot tell whether
         * an operator has checked the data.
         */
        public static final Duration RETENTION = Duration.ofHours(1);
    }

    // Service VIPs.

    /** Lists the containers on this host that a VIP may follow. Works without a Swarm. */
    record ListClaimants() implements Query<ApiReply<List<Claimant>>> {}

    // The paths that client traffic takes. See Measurements.

    /**
     * Probes the published TCP ports that decide which host should own a VIP. See {@link Measurements}.
     *
     * @param hosts the other hosts to connect to
     * @param own this host's own addresses. For these, a port has a result only if connections to it end at the
     *     placeholder socket with which Docker reserves the port
     * @param meshPorts the ports that are known to be in the ingress mesh
     */
    record ProbePublishedPorts(List<Target> hosts, List<Target> own, List<Integer> meshPorts)
            implements Query<List<AddressReport.PortProbeResult>> {
        /** An address of a host, and the ports to probe there. */
        public record Target(String address, List<Integer> ports) {}
    }

    /** Probes all published TCP ports of the listed services, on the nodes that should serve them. */
    record ProbeServicePorts() implements Query<Map<Endpoint, PortOutcome>> {}

    /** Exchanges test packets with the {@link Measurements#overlayPeers}. The result is by agent name. */
    record ProbeOverlay() implements Query<Map<String, OverlayOutcome>> {}

    /** Lists the settings of the overlay networks. Requires a leader. */
    record ListOverlayNetworks() implements Query<ApiReply<List<OverlayNetwork>>> {}

    /** Lists the networks of this host's interfaces. */
    record ListLocalSubnets() implements Query<List<Subnet>> {}

    /** Asks other agents to agree to an action. The result is their objection, or empty if they agree. */
    sealed interface Consent extends Query<Optional<Plan>> {}
}

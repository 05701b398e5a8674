package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.actions.Responsibilities;
import dev.holdfast.swarm.core.world.nodes.HostIdentity;
import dev.holdfast.swarm.core.world.nodes.KnownManagers;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.QueryResults;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * An immutable snapshot of everything that the agent knows about the Swarm. All self-healing decisions, safety checks
 * and findings are pure functions of the snapshot, and {@link #update} derives the next snapshot from an
 * {@link Observation}.
 *
 * @param now the time of the snapshot
 * @param config the configuration in effect
 * @param responsibilities whether this host is the VRRP MASTER, and what other agents have asked it to do
 * @param peers the other agents and their latest reports
 * @param queryResults the latest result of each query
 * @param history the operations that this agent has executed
 * @param docker the Swarm state of the local Docker daemon
 * @param persistentState derived state that survives a restart of the agent
 * @param transientState derived state that is reset when the agent restarts
 */
public record World(
        Timestamp now,
        SwarmConfig config,
        Responsibilities responsibilities,
        KnownPeers peers,
        QueryResults queryResults,
        ActionHistory history,
        DockerState docker,
        PersistentState persistentState,
        TransientState transientState) {

    /** How long a silent peer's last report of its containers' health stays valid. */
    private static final Duration HEALTH_REPORT_MAX_AGE = Duration.ofMinutes(1);

    /** Returns the world of an agent that has just started. */
    public static World initial(Timestamp now, SwarmConfig config, PersistentState saved) {
        return new World(
                now,
                config,
                Responsibilities.INITIAL,
                KnownPeers.DISABLED,
                QueryResults.EMPTY,
                ActionHistory.EMPTY,
                new DockerState(Optional.empty(), now, Optional.empty()),
                saved,
                TransientState.initial(now));
    }

    /** Returns the world after an observation. All state changes, including the start of timers, happen here. */
    public World update(Observation observation) {
        if (docker.isOutdatedPoll(observation)) {
            return this;
        }
        Observation own = withoutForwardedView(observation).orElse(observation);
        return withObservedState(own).withDerivedState(own);
    }

    /**
     * Corrects a poll that shows the side which this node has yet to join. Docker forwards requests to the address of
     * its leader, so once that host has yielded, the replies describe the other side, where this node is demoted.
     */
    private Optional<Observation> withoutForwardedView(Observation observation) {
        return observation
                .asResultOf(new Query.PollDocker())
                .filter(poll -> quarantine()
                        .decision()
                        .filter(decision -> decision.isForwarded(poll.value().snapshot()))
                        .isPresent())
                .map(poll -> new Observation.QueryCompleted<>(
                        poll.query(), poll.value().withoutLeader(managers()), poll.requestedAt(), poll.receivedAt()));
    }

    /** Updates the components that depend only on the observation. */
    private World withObservedState(Observation observation) {
        Timestamp time = observation instanceof Observation.Tick tick ? tick.now() : now;
        return new World(
                time,
                observation instanceof Observation.ConfigReloaded reloaded ? reloaded.config() : config,
                responsibilities.update(observation, time),
                observation instanceof Observation.Tick tick ? tick.peers() : peers,
                queryResults.update(observation),
                observation instanceof Observation.ActionRecorded recorded ? history.with(recorded.entry()) : history,
                docker.update(observation),
                persistentState,
                transientState);
    }

    /**
     * Updates the derived state. Each of its parts sees the new observed state, but the old values of all derived
     * state, so the order among those parts does not matter. A new query result may also reveal whether an earlier
     * operation took effect, in which case {@link Outcomes} corrects the history.
     */
    private World withDerivedState(Observation observation) {
        return new World(
                now,
                config,
                responsibilities,
                peers,
                queryResults,
                observation instanceof Observation.QueryCompleted<?> ? Outcomes.settle(this) : history,
                docker,
                persistentState.update(observation, this),
                transientState.update(observation, this));
    }

    /** Returns the policy that is in effect on this host. */
    public RecoveryPolicy policy() {
        return config.heal().policy();
    }

    /** Returns the names of the local standalone proxies that were seen running, and that nobody has stopped since. */
    public List<String> standaloneProxies() {
        return addressTracking().proxies().orElse(persistentState.proxies());
    }

    /** Returns how well this host can serve its VIPs. */
    public AddressTracking addressTracking() {
        return transientState.addressTracking();
    }

    /** Returns the record of the old managers that this host blocks or still expects back. */
    public Quarantine quarantine() {
        return transientState.quarantine().state().quarantine();
    }

    /** Returns the port on which this host's manager listens. */
    public int swarmPort() {
        Stream<Manager> listedByDocker = docker.snapshot().stream().flatMap(snapshot -> snapshot.managers().stream());
        return Stream.concat(managers().stream(), listedByDocker)
                .filter(manager -> isOwnNode(manager.id()))
                .flatMap(manager -> manager.endpoint().stream())
                .map(Endpoint::port)
                .findFirst()
                .orElse(Endpoint.SWARM_PORT);
    }

    public Measurements measurements() {
        return transientState.measurements();
    }

    /** Returns the latest result of the query, or empty if none has arrived yet. */
    public <T> Optional<T> result(Query<T> query) {
        return queryResults.get(query).map(Timed::value);
    }

    /** Returns the value from the latest Docker API reply, or empty if there is no reply or the call failed. */
    public <T> Optional<T> successfulResult(Query<ApiReply<T>> query) {
        return result(query).orElse(null) instanceof ApiReply.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
    }

    /** Returns whether every requested query has a result, however old. */
    public boolean hasResults(List<PollRequest> requests) {
        return requests.stream().allMatch(request -> result(request.query()).isPresent());
    }

    public boolean hasLeader() {
        return docker.is(SwarmState.HAS_LEADER);
    }

    /** Returns the Swarm's nodes, or an empty list without a leader. */
    public List<SwarmNode> nodes() {
        return docker.snapshotWithLeader().map(SwarmSnapshot::nodes).orElse(List.of());
    }

    /** Returns the node with the given id among {@link #nodes}. */
    public Optional<SwarmNode> node(String id) {
        return docker.snapshotWithLeader().flatMap(snapshot -> snapshot.node(id));
    }

    /** Returns this node's entry in {@link #nodes}. */
    public Optional<SwarmNode> self() {
        return nodeId().flatMap(this::node);
    }

    /**
     * Returns whether this manager has found more services or tasks than Holdfast supports. Only a complete listing
     * ends that state, so it outlasts the loss of the leader.
     */
    public boolean isSwarmTooLarge() {
        if (docker.is(SwarmState.WORKER) || docker.is(SwarmState.INACTIVE)) {
            return false;
        }
        return switch (result(new Query.ListServices()).orElse(null)) {
            case ApiReply.Ok<Workload> _ -> false;
            case ApiReply.Failed<Workload> failed when failed.fault() == ConnectionFault.SWARM_TOO_LARGE -> true;
            case null, default -> transientState.swarmTooLarge();
        };
    }

    /** Returns the services and their tasks, if there is a leader and they have been listed. */
    public Optional<Workload> workload() {
        return hasLeader() ? successfulResult(new Query.ListServices()) : Optional.empty();
    }

    /**
     * Returns the {@link #workload} for status and alerts, in which a task counts as starting for as long as the agent
     * on its host reports that it is not passing its health check.
     *
     * <p>Swarm's own state is not enough. If Swarm resends a starting task to its node, as it does after a leader
     * election, the node reports the task as running at once ({@code controller.Start} in Moby).
     */
    public Optional<Workload> workloadWithHealth() {
        return workload().map(this::withHealth);
    }

    /** Corrects a part of the workload as {@link #workloadWithHealth} does. */
    public Workload withHealth(Workload workload) {
        return workload.withStartingTasks(unreadyTaskIds());
    }

    /** Returns the tasks whose containers are not passing their health check, according to the agent on their host. */
    public Set<String> unreadyTaskIds() {
        Set<String> unready = new HashSet<>(TaskContainer.unreadyTaskIds(containers()));
        peerReports(HEALTH_REPORT_MAX_AGE)
                .forEach(report -> unready.addAll(report.containers().unreadyTasks()));
        return unready;
    }

    /** Returns the service containers on this host, or an empty list if Docker has not listed them. */
    public List<TaskContainer> containers() {
        return successfulResult(new Query.ListTaskContainers()).orElse(List.of());
    }

    /**
     * Returns the ids of the services that have a container on the node, or empty if the node's agent has not reported
     * them. The report of another agent may cover only the stateful services.
     */
    public Optional<Set<String>> runningServicesOn(SwarmNode node) {
        if (isOwnNode(node.id())) {
            return successfulResult(new Query.ListTaskContainers()).map(TaskContainer::serviceIds);
        }
        return currentReportOf(node)
                .map(Heartbeat::containers)
                .flatMap(containers -> containers
                        .runningServices()
                        .or(() -> containers.dataLocations().map(Map::keySet)));
    }

    /** Returns what a recovery on this host would cost its containers. */
    public RecoveryLosses recoveryLosses() {
        return RecoveryLosses.of(containers(), successfulResult(new Query.ListStandaloneContainers()));
    }

    /** Returns the latest result of {@link Query.FindSharedVolumes}. */
    public Map<SharedVolume, Instant> sharedVolumes() {
        return result(new Query.FindSharedVolumes()).orElse(Map.of());
    }

    /** Returns the {@link #sharedVolumes} of this node and of the other agents' nodes, by node ID. */
    public Map<String, Set<SharedVolume>> sharedVolumesByNode() {
        Map<String, Set<SharedVolume>> byNode = new TreeMap<>();
        for (KnownPeers.Peer peer : peers().all()) {
            Set<SharedVolume> reported = peer.report().containers().sharedVolumes();
            // An old report does not show that the containers are still running.
            boolean isCurrent = peer.reportedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, now());
            peer.report()
                    .nodeId()
                    .flatMap(this::node)
                    .ifPresent(
                            node -> byNode.put(node.id(), isCurrent ? reported : SharedVolume.endedOverlaps(reported)));
        }
        nodeId().ifPresent(id -> byNode.put(id, sharedVolumes().keySet()));
        return byNode;
    }

    /** Returns whether the node's agent reports a running container that has the service's data mounted. */
    public boolean isDataInUse(String serviceId, SwarmNode node) {
        return runningServicesOn(node).orElse(Set.of()).contains(serviceId)
                || sharedVolumesByNode().getOrDefault(node.id(), Set.of()).stream()
                        .anyMatch(shared ->
                                shared.serviceId().equals(serviceId) && shared.state() != SharedVolume.State.ENDED);
    }

    /**
     * Returns whether a container of the service is running outside of Swarm's control. Swarm would start a new task on
     * its volume without waiting for it, so Holdfast must neither start the service nor recommend that.
     */
    public boolean hasLeftoverContainer(String serviceId) {
        return sharedVolumesByNode().values().stream()
                .flatMap(Set::stream)
                .anyMatch(shared ->
                        shared.serviceId().equals(serviceId) && shared.state() == SharedVolume.State.LEFTOVER);
    }

    /** Returns the gossip according to the latest result of {@link Query.ListGossipPeers}. */
    public Gossip gossip() {
        return gossipWith(successfulResult(new Query.ListGossipPeers()).orElse(Set.of()));
    }

    /** Returns the gossip with the given peer addresses, which this daemon has listed. */
    public Gossip gossipWith(Set<String> gossipPeers) {
        Map<String, String> advertisedAddresses = new HashMap<>();
        for (KnownPeers.Peer peer : peers.all()) {
            Heartbeat.SwarmStatus status = peer.report().swarm();
            if (status.nodeId().isPresent() && status.nodeAddress().isPresent()) {
                advertisedAddresses.put(
                        status.nodeId().get(), status.nodeAddress().get());
            }
        }
        Set<InetAddress> localAddresses = result(new Query.ListLocalAddresses()).orElse(Set.of());
        return docker.snapshot()
                .map(snapshot -> Gossip.of(gossipPeers, snapshot, advertisedAddresses, localAddresses))
                .orElse(Gossip.UNKNOWN);
    }

    /** Returns the version of this node's Raft state. */
    public StateVersion stateVersion() {
        return persistentState.raftState().version();
    }

    /** Returns whether the rate limit or a backoff blocks the operation, so that a rule can prefer another one. */
    public boolean isRateLimited(Operation operation) {
        return history.checkRateLimit(operation, now).isPresent();
    }

    /**
     * Returns this node's id, or empty outside a Swarm. While Docker is down or broken, returns the last known id.
     */
    public Optional<String> nodeId() {
        return docker.snapshot().flatMap(this::currentOrLastNodeId);
    }

    public boolean isOwnNode(String id) {
        return nodeId().equals(Optional.of(id));
    }

    private Optional<String> currentOrLastNodeId(SwarmSnapshot snapshot) {
        boolean idUnavailable = snapshot.nodeId().isEmpty() && snapshot.state().isOutOfOrder();
        return idUnavailable ? persistentState.knownManagers().nodeId() : snapshot.nodeId();
    }

    /** Returns the cluster's id and settings from when this node last had a leader, if it ever had one. */
    public Optional<ClusterFacts> cluster() {
        KnownManagers known = persistentState.knownManagers();
        return known.nodeId().equals(nodeId()) ? known.cluster() : Optional.empty();
    }

    /** Returns the id of the {@link #cluster}, once Docker has reported it. */
    public Optional<String> clusterId() {
        return cluster().map(ClusterFacts::id);
    }

    /** Returns the managers as listed by the current leader, else by the last leader, else by the local daemon. */
    public List<Manager> managers() {
        List<Manager> known = persistentState.knownManagers().managersFor(nodeId());
        if (hasLeader() || known.isEmpty()) {
            return docker.snapshot().map(SwarmSnapshot::managers).orElse(known);
        }
        return known;
    }

    /** Returns this node's entry in {@link #managers}. */
    public Optional<Manager> ownManager() {
        return managers().stream().filter(manager -> isOwnNode(manager.id())).findFirst();
    }

    /** Returns the {@link #managers} except this node. */
    public List<Manager> otherManagers() {
        return managers().stream().filter(manager -> !isOwnNode(manager.id())).toList();
    }

    /** Returns the other managers, according to both the last leader and the local daemon. */
    public RaftMembership membership() {
        Optional<SwarmSnapshot> snapshot = docker.snapshot();
        if (snapshot.isEmpty() || snapshot.get().nodeId().isEmpty()) {
            return RaftMembership.UNKNOWN;
        }
        return RaftMembership.of(
                snapshot.get().nodeId().get(),
                persistentState.knownManagers().managersFor(snapshot.get().nodeId()),
                snapshot.get().managers());
    }

    /** Returns whether the agent runs at the address of another manager. An agent's own claim is not trusted. */
    public boolean isManagerAgent(String agent) {
        return Manager.endpoints(membership().others())
                .flatMap(manager -> peers.agentAt(manager).stream())
                .anyMatch(agent::equals);
    }

    /** Returns whether the reporting agent's node belongs to this node's cluster. */
    public boolean isSameCluster(Heartbeat report) {
        Optional<String> ownClusterId = clusterId().or(persistentState.raftState()::clusterId);
        return (ownClusterId.isPresent() && ownClusterId.equals(report.swarm().clusterId()))
                || report.nodeId().filter(this::isOtherManager).isPresent();
    }

    /** Returns whether {@link #membership} contains the node, without the cost of building it. */
    private boolean isOtherManager(String id) {
        Optional<SwarmSnapshot> snapshot = docker.snapshot();
        if (snapshot.isEmpty()) {
            return false;
        }
        Optional<String> ownId = snapshot.get().nodeId();
        if (ownId.isEmpty() || ownId.get().equals(id)) {
            return false;
        }
        List<Manager> known = persistentState.knownManagers().managersFor(ownId);
        return Stream.concat(known.stream(), snapshot.get().managers().stream())
                .anyMatch(manager -> manager.id().equals(id));
    }

    /** Returns the reports younger than {@code maxAge} from all peers, including peers outside this cluster. */
    public List<Heartbeat> peerReports(Duration maxAge) {
        return peers.reportsWithin(maxAge, now);
    }

    /** Returns the agent of another node, if it has ever reported. */
    public Optional<KnownPeers.Peer> agentOf(SwarmNode node) {
        return peers.findByNode(HostIdentity.of(node), nodes());
    }

    /** Returns the report of another node's agent, unless that agent is silent or now reports a different node. */
    public Optional<Heartbeat> currentReportOf(SwarmNode node) {
        return agentOf(node)
                .filter(peer -> peer.reportedAt().isYoungerThan(KnownPeers.PRESENCE_TIMEOUT, now))
                .map(KnownPeers.Peer::report)
                .filter(report -> report.isFromNode(node.id()));
    }

    /** Returns the reports younger than {@code maxAge} from the peers in this node's cluster. */
    public List<Heartbeat> clusterReports(Duration maxAge) {
        List<Heartbeat> reports = new ArrayList<>(peerReports(maxAge));
        reports.removeIf(report -> !isSameCluster(report));
        return reports;
    }

    /** Starts a simulation of what would happen if the given hosts, and with them the quorum, were lost now. */
    public DryRun simulateLoss(HypotheticalLoss loss) {
        return DryRun.begin(this, loss);
    }
}

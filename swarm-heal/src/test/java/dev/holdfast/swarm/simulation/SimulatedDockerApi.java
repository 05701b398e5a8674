package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.docker.TaskTimestamps;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.DataWatchdog;
import dev.holdfast.swarm.simulation.OperationChecker.Change;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements the agent's gateways to Docker and to the kernel on top of a {@link SimulatedDocker}. Calls take simulated
 * time, in milliseconds, and fail as they do in real Docker. Every change that an agent requests is first passed
 * to the {@link OperationChecker}.
 *
 * <p>The class has no state of its own. Reads go through {@link #callDaemon} or {@link #callLeader}, local changes
 * through {@link #applyChange}, and changes of the Raft state through {@link #commit}. During each
 * {@code process.delay}, the rest of the simulation runs and the agent may crash, so the daemon's state must be
 * checked again afterward. A pin is a placement constraint that keeps a service on the host with its data.
 */
final class SimulatedDockerApi implements SwarmGateway, ServiceGateway, SwarmAdministration, HostGateway {

    private static final JoinTokens TOKENS = new JoinTokens(new Secret("worker"), new Secret("manager"));

    private static final int ATTACH_TIMEOUT_SECONDS = 20;
    private static final ApiReply<String> ATTACH_FAILED = new ApiReply.Refused<>(500, "attaching to network failed");
    private static final ApiReply<String> NETWORK_NOT_FOUND = new ApiReply.Refused<>(404, "network not found");

    /** The ID of the standalone container that runs on an overlay network. */
    private static final String STANDALONE = "standalone";

    /** The ID of the {@code restart=always} container that its owner has stopped. */
    private static final String STOPPED_BY_OWNER = "retired";

    private static final ApiReply<String> DONE = new ApiReply.Ok<>("done");

    /** The {@code docker info} of a node that is stuck in a join, and so has no ID, address or managers yet. */
    private static final DockerReplies.SwarmInfo INFO_DURING_JOIN = new DockerReplies.SwarmInfo(
            "pending",
            /* controlAvailable= */ false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty());

    /** The subject of an operation that concerns this host as a whole. */
    private static final String THIS_HOST = "";

    private static final long WATCHDOG_START_TIME = 1000;
    private static final long SLOW_WATCHDOG_START_TIME = 12_000;
    private static final int MIN_FORCE_TIME = 500;
    private static final int MAX_FORCE_TIME = 22_000;
    private static final int LEADER_WAIT_SECONDS = 20;
    private static final long OVERLOAD_TIMEOUT = 5000;
    private static final long JOIN_TIMEOUT = 20_000;
    private static final int MAX_SLOW_RESPONSE_TIME = 8000;
    private static final int VXLAN_PORT = 4789;

    private final AgentProcess process;
    private final SimulatedHost host;
    private final SimulatedDocker docker;
    private final Simulation simulation;

    SimulatedDockerApi(AgentProcess process) {
        this.process = process;
        this.host = process.host;
        this.docker = host.docker;
        this.simulation = host.simulation;
    }

    private static <T> ApiReply<T> dockerDown() {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead");
    }

    private static <T> ApiReply<T> timeout() {
        return new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded");
    }

    /** Simulates a request that any running daemon can serve. */
    private <T> ApiReply<T> callDaemon(Supplier<T> handler) {
        process.delayBriefly();
        return docker.isRunning() ? new ApiReply.Ok<>(handler.get()) : dockerDown();
    }

    /** Simulates a request that needs a leader. During an election, the request waits for a limited time. */
    private <T> ApiReply<T> callLeader(Function<RaftStore, T> handler) {
        process.delayBriefly();
        if (host.has(Fault.Kind.OVERLOAD)) {
            process.delay(OVERLOAD_TIMEOUT);
            return timeout();
        }
        for (int second = 0; docker.isRunning(); second++) {
            if (docker.forcing || second == LEADER_WAIT_SECONDS) {
                return timeout();
            }
            if (!docker.isActiveManager()) {
                return new ApiReply.Refused<>(503, "This node is not a swarm manager.");
            }
            if (docker.perceivedLeader().isPresent()) {
                docker.syncWithLeader();
                return new ApiReply.Ok<>(handler.apply(docker.replica));
            }
            // A daemon that has noticed the loss of its leader rejects new requests. A waiting request keeps waiting.
            if (second == 0 && simulation.time.now() >= docker.reportsNoLeaderAt) {
                return new ApiReply.Refused<>(500, SwarmFixtures.NO_LEADER_MESSAGE);
            }
            process.delay(1000);
        }
        return dockerDown();
    }

    /** Has the change checked, and applies its effect unless Docker is rejecting changes. */
    private ApiReply<String> applyChange(Change change, String subject, Supplier<ApiReply<String>> effect) {
        // Sleep for the latency of the journal write that preceded this request.
        process.delay(0);
        if (host.watchdogs.contains(process)) {
            // A watchdog writes no journal, so the checker would reject its operations.
            host.trace("has its watchdog " + change + " " + subject);
        } else {
            simulation.operationChecker.onOperation(host, change, subject);
        }
        boolean rejected = host.has(Fault.Kind.CHANGES_REJECTED) && change != Change.FORCE;
        ApiReply<String> reply = rejected ? timeout() : effect.get();
        process.delayBriefly();
        return reply;
    }

    /** Commits an update of the Raft state. */
    private ApiReply<String> commit(Change change, String subject, UnaryOperator<RaftStore> update) {
        return commitIfValid(change, subject, store -> Optional.of(update.apply(store)));
    }

    /** Commits an update of the Raft state. The leader rejects the request if {@code update} returns empty. */
    private ApiReply<String> commitIfValid(
            Change change, String subject, Function<RaftStore, Optional<RaftStore>> update) {
        return applyChange(change, subject, () -> {
            if (!simulation.raft.canCommit(docker)) {
                return docker.isRunning() ? timeout() : dockerDown();
            }
            Optional<RaftStore> changed = update.apply(docker.branch.store);
            if (changed.isEmpty()) {
                return new ApiReply.Refused<>(400, "rpc error: code = FailedPrecondition");
            }
            docker.branch.store = changed.get();
            simulation.daemons.forEach(SimulatedDocker::syncWithLeader);
            return DONE;
        });
    }

    // ---- Swarm state and forcing a new cluster

    @Override
    public DockerReplies observe() {
        if (host.has(Fault.Kind.SLOW_DOCKER)) {
            process.delay(host.random.nextInt(MAX_SLOW_RESPONSE_TIME));
        }
        ApiReply<List<SwarmNode>> nodes = callLeader(
                store -> store.nodes().stream().map(this::toSwarmNode).toList());
        if (!docker.isRunning()) {
            return SwarmFixtures.dockerDown();
        }
        if (docker.joinHangs) {
            return new DockerReplies(new ApiReply.Ok<>(INFO_DURING_JOIN), nodes);
        }
        if (!docker.isInSwarm()) {
            return SwarmFixtures.inactive();
        }
        boolean leaderResponded = nodes instanceof ApiReply.Ok;
        return new DockerReplies(new ApiReply.Ok<>(swarmInfo(leaderResponded)), nodes);
    }

    /** Returns the Swarm section of {@code docker info}, which describes the cluster only if a leader responds. */
    private DockerReplies.SwarmInfo swarmInfo(boolean leaderResponded) {
        boolean isManager = docker.replica != null;
        RaftStore store = isManager ? docker.replica : docker.branch.store;
        List<Manager> remotes = new ArrayList<>();
        for (RaftStore.Node node : store.nodes()) {
            if (node.member()) {
                remotes.add(new Manager(
                        node.id(),
                        /* hostname= */ Optional.empty(),
                        Optional.of(endpoint(node)),
                        Optional.empty(),
                        /* leader= */ false));
            }
        }
        boolean autolock = simulation.scenario.has(Scenario.Trait.AUTOLOCK);
        ClusterFacts cluster =
                new ClusterFacts("cluster1", autolock, VXLAN_PORT, Optional.of("the CA"), /* forceRotate= */ 0);
        return new DockerReplies.SwarmInfo(
                docker.awaitingFirstLeader ? "pending" : "active",
                isManager,
                Optional.of(docker.nodeId()),
                Optional.of(host.address),
                /* error= */ Optional.empty(),
                remotes,
                leaderResponded ? Optional.of(cluster) : Optional.empty());
    }

    private static Endpoint endpoint(RaftStore.Node node) {
        return new Endpoint(node.host().address, Endpoint.SWARM_PORT);
    }

    private Manager toManager(RaftStore.Node node) {
        boolean reachable = Bits.contains(docker.branch.reachableMemberSet, node.host().id) && node.isCurrent();
        boolean leader = docker.perceivedLeader().orElseThrow().hasNodeId(node.id());
        return new Manager(
                node.id(),
                Optional.of(node.host().name),
                Optional.of(endpoint(node)),
                Optional.of(reachable ? Reachability.REACHABLE : Reachability.UNREACHABLE),
                leader);
    }

    private SwarmNode toSwarmNode(RaftStore.Node node) {
        SimulatedHost nodeHost = node.host();
        Optional<Manager> manager = node.member() ? Optional.of(toManager(node)) : Optional.empty();
        return new SwarmNode(
                node.id(),
                Optional.of(nodeHost.name),
                node.manager() ? NodeRole.MANAGER : NodeRole.WORKER,
                node.isDrainedByOperator() ? Availability.DRAIN : Availability.ACTIVE,
                node.state(),
                Optional.of(nodeHost.address),
                node.version(),
                node.labels().contains(RaftStore.Node.USER_LABEL) ? Set.of(RaftStore.Node.USER_LABEL) : Set.of(),
                manager,
                new SwarmNode.Traits(
                        Stream.of(SwarmNode.DRAINED, SwarmNode.PAUSED)
                                .filter(node.labels()::contains)
                                .collect(Collectors.toMap(label -> "node.labels." + label, _ -> "true")),
                        Placements.Resources.ZERO));
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return applyChange(Change.FORCE, THIS_HOST, () -> {
            simulation.forceChecker.onAgentForce(host);
            // Docker stops the old Swarm node first. In these three cases it then fails to start the new node.
            if (hasLiveRestore()
                    || simulation.scenario.has(Scenario.Trait.AUTOLOCK)
                    || !request.advertiseAddress().equals(SwarmFixtures.ip(host.address))) {
                simulation.reportViolation(
                        Violation.Kind.NODE_BROKEN,
                        host + " has stopped its node for a force, and can't start a new one");
            }
            host.lastForceAt = simulation.time.now();
            return force();
        });
    }

    /** Simulates the helper process that applies the pins in case the agent dies while it forces a new cluster. */
    @Override
    public Watchdog startDataWatchdog() {
        long readyAt = simulation.time.now()
                + (host.has(Fault.Kind.SLOW_DISK) ? SLOW_WATCHDOG_START_TIME : WATCHDOG_START_TIME);
        return new Watchdog() {
            @Override
            public void awaitReady() {
                process.delay(Math.max(0, readyAt - simulation.time.now()));
            }

            @Override
            public void arm(List<Operation.ServicePin> pins) {
                AgentProcess watchdogProcess = new AgentProcess(host);
                SimulatedDockerApi api = new SimulatedDockerApi(watchdogProcess);
                host.watchdogs.add(watchdogProcess);
                watchdogProcess.start(() -> {
                    try {
                        new DataWatchdog(api, api, api, watchdogProcess, watchdogProcess).watch(pins);
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                    host.watchdogs.remove(watchdogProcess);
                });
            }

            @Override
            public void close() {}
        };
    }

    private ApiReply<String> force() {
        if (!docker.isRunning()) {
            return dockerDown();
        }
        long duration;
        if (host.has(Fault.Kind.SLOW_DOCKER)) {
            duration = simulation.randomMillis(10_000, 40_000);
        } else {
            duration = (long) MIN_FORCE_TIME + host.random.nextInt(MAX_FORCE_TIME - MIN_FORCE_TIME);
        }
        // One attempt in ten fails.
        boolean succeeds = host.random.nextInt(10) > 0 && !host.has(Fault.Kind.FORCE_FAILS);
        // Docker replies shortly after the new node is ready.
        docker.force(duration - host.random.nextInt(MIN_FORCE_TIME), succeeds, /* byAgent= */ true);
        process.delay(duration);
        if (!docker.isRunning()) {
            return dockerDown();
        }
        // One successful attempt in three still returns an error.
        boolean reportsSuccess = succeeds && host.random.nextInt(3) > 0;
        return reportsSuccess ? DONE : new ApiReply.Refused<>(503, "context deadline exceeded");
    }

    @Override
    public boolean hasLiveRestore() {
        return host.has(Fault.Kind.LIVE_RESTORE);
    }

    @Override
    public Optional<LogPosition> readLogEnd(String savedDataRoot) {
        // An object's version in Docker is one less than the index of the Raft entry that wrote the object.
        return Optional.ofNullable(docker.replica).map(replica -> new LogPosition(replica.term(), replica.index() + 1));
    }

    // ---- Services and containers

    @Override
    public ApiReply<List<SwarmService>> listServices() {
        return callLeader(store -> store.services().stream()
                .map(SimulatedDockerApi::toSwarmService)
                .toList());
    }

    private static SwarmService toSwarmService(RaftStore.Service service) {
        return new SwarmService(
                service.id(),
                service.id(),
                service.spec().kind() == Scenario.Service.Kind.GLOBAL
                        ? new SwarmService.Mode.Global()
                        : new SwarmService.Mode.Replicated(
                                Bits.count(service.spec().hosts())),
                service.labels(),
                List.of(),
                service.version(),
                /* updating= */ false,
                service.spec().hasData(),
                /* oneShot= */ false,
                new SwarmService.Template(
                        service.constraints(),
                        List.of(),
                        Placements.Resources.ZERO,
                        /* onePerNode= */ false,
                        /* sharedData= */ false,
                        /* restartDelayMillis= */ 5_000,
                        /* startFirst= */ false));
    }

    @Override
    public ApiReply<List<SwarmTask>> listTasks(List<SwarmService> listed) {
        return callLeader(store -> TaskTimestamps.withOrderedTimestamps(
                store.tasks().reversed(), RaftStore.Task::created, task -> toSwarmTask(task, store)));
    }

    @Override
    public ApiReply<Set<String>> listUpToDateTasks(String nodeId) {
        return callLeader(store -> store.tasks().stream()
                .filter(task -> task.node().equals(Optional.of(nodeId)))
                .map(RaftStore.Task::id)
                .filter(id -> !simulation.scheduler.outdatedSince.containsKey(id))
                .collect(Collectors.toSet()));
    }

    private TaskState desiredState(RaftStore.Task task) {
        if (!task.desired()) {
            return TaskState.SHUTDOWN;
        }
        // Only a leader with a quorum can end the delay, so the time of the last quorum counts as the current time.
        boolean inRestartDelay = docker.branch.lastQuorumAt < task.startsAt();
        return inRestartDelay ? TaskState.READY : TaskState.RUNNING;
    }

    private SwarmTask toSwarmTask(RaftStore.Task task, RaftStore store) {
        return new SwarmTask(
                task.id(),
                store.services().get(task.service()).id(),
                task.node(),
                task.slot(),
                desiredState(task),
                task.state(),
                Optional.of(SwarmTask.EVICTED).filter(_ -> task.state() == TaskState.REJECTED),
                task.updated(),
                simulation.scenario.has(Scenario.Trait.INGRESS));
    }

    @Override
    public ApiReply<List<TaskContainer>> listTaskContainers() {
        return callDaemon(() -> docker.containers.stream()
                .map(task -> new TaskContainer(
                        task.id(),
                        task.id(),
                        "s" + task.service(),
                        "s" + task.service(),
                        task.node().orElseThrow(),
                        /* paused= */ false,
                        simulation.scenario.services().get(task.service()).hasData()
                                ? DataLocation.LOCAL
                                : DataLocation.NONE,
                        /* hasAnonymousVolume= */ false,
                        /* ready= */ true,
                        /* pausedPorts= */ List.of(),
                        /* volumes= */ List.of(),
                        /* misplacedMount= */ Optional.empty()))
                .toList());
    }

    @Override
    public ApiReply<String> pin(String serviceId, String dataHost) {
        return commit(Change.PIN, serviceId, store -> {
            RaftStore.Service service = store.service(serviceId);
            simulation.dataChecker.lostHosts.onPin(host, store, service, dataHost);
            return store.with(
                    service,
                    Stream.concat(withoutPin(service), Stream.of("node.hostname==" + dataHost))
                            .toList(),
                    Map.of(SwarmService.PIN_LABEL, dataHost));
        });
    }

    @Override
    public ApiReply<String> unpin(String serviceId) {
        return commit(
                Change.UNPIN,
                serviceId,
                store -> store.with(
                        store.service(serviceId),
                        withoutPin(store.service(serviceId)).toList(),
                        Map.of()));
    }

    /** Returns the service's constraints without Holdfast's pin, which is always the last constraint. */
    private static Stream<String> withoutPin(RaftStore.Service service) {
        return service.constraints().stream().limit(service.constraints().size() - (service.isPinned() ? 1 : 0));
    }

    @Override
    public ApiReply<String> setRequeueConstraint(String serviceId, boolean present) {
        // The constraint itself is left out, because every node meets it.
        return commit(Change.REQUEUE, serviceId, store -> {
            simulation.scheduler.replaceUnplacedTasks(docker.branch, store.service(serviceId));
            return docker.branch.store;
        });
    }

    @Override
    public ApiReply<String> forceUpdate(String serviceId) {
        return commit(Change.START_SERVICE, serviceId, store -> {
            simulation.scheduler.forceUpdate(docker.branch, store.service(serviceId));
            return docker.branch.store;
        });
    }

    @Override
    public ApiReply<Set<String>> listGossipPeers() {
        return callDaemon(() -> simulation.daemons.stream()
                .filter(this::isGossipPeer)
                .map(other -> other.host.address)
                .collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<List<OverlayNetwork>> listOverlayNetworks() {
        return callDaemon(() -> List.of(new OverlayNetwork(
                "ingress", /* ingress= */ true, List.of(), /* hasOwnMtu= */ false, /* encrypted= */ false)));
    }

    private boolean isGossipPeer(SimulatedDocker other) {
        if (other == docker) {
            return docker.isActive() && !docker.overlayBroken && !docker.selfDropped;
        }
        return docker.gossipsWith(other);
    }

    @Override
    public ApiReply<List<LoadBalancer>> listLoadBalancers(Optional<String> nodeAddress) {
        return callLeader(store -> List.of(ingressBalancer(store)));
    }

    private LoadBalancer ingressBalancer(RaftStore store) {
        return new LoadBalancer(
                "ingress",
                "lb" + docker.balancerGeneration,
                docker.balancerCreated,
                docker.isGossiping() ? Set.of("g" + docker.gossipGeneration) : Set.of(),
                store.services().stream()
                        .filter(_ -> simulation.scenario.has(Scenario.Trait.INGRESS))
                        .map(RaftStore.Service::id)
                        .collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<List<StandaloneContainer>> listStandaloneContainers() {
        return callDaemon(
                () -> simulation.scenario.has(Scenario.Trait.STANDALONE) ? standaloneContainers() : List.of());
    }

    private List<StandaloneContainer> standaloneContainers() {
        return List.of(
                new StandaloneContainer(
                        STANDALONE,
                        STANDALONE,
                        docker.standaloneRunning,
                        /* startsWithDaemon= */ true,
                        docker.standaloneAwaitsNetwork,
                        docker.standaloneAttachTimedOut,
                        docker.standaloneStarted,
                        /* autoRemove= */ Optional.of(false)),
                new StandaloneContainer(
                        STOPPED_BY_OWNER,
                        STOPPED_BY_OWNER,
                        docker.stoppedContainerRunning,
                        /* startsWithDaemon= */ true,
                        /* awaitsNetwork= */ false,
                        /* attachTimedOut= */ false,
                        Instant.EPOCH,
                        /* autoRemove= */ Optional.of(false)));
    }

    @Override
    public ApiReply<String> clearAttachment(String containerId) {
        return applyChange(Change.CLEAR_ATTACHMENT, containerId, () -> {
            ApiReply<String> reply = startContainer(containerId);
            return reply.equals(NETWORK_NOT_FOUND) ? DONE : reply;
        });
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return applyChange(Change.START_CONTAINER, containerId, () -> startContainer(containerId));
    }

    private ApiReply<String> startContainer(String containerId) {
        process.delayBriefly();
        if (!docker.isRunning()) {
            return dockerDown();
        }
        if (containerId.equals(STOPPED_BY_OWNER)) {
            docker.stoppedContainerRunning = true;
            return DONE;
        }
        if (docker.standaloneAttachTimedOut) {
            // Docker mistakes the timed-out attempt for an attachment. The start fails unless a task has brought up the
            // network. If it succeeds, the gateway restarts the container so that it gets an address from Swarm.
            docker.standaloneAttachTimedOut = false;
            if (docker.containers.isEmpty()) {
                return NETWORK_NOT_FOUND;
            }
            docker.standaloneStarted = host.wallClock();
        }
        // Swarm does not attach a container to its network while the node is paused or drained.
        for (int second = 0; second < ATTACH_TIMEOUT_SECONDS && docker.isPausedOrDrained(); second++) {
            process.delay(1000);
        }
        if (!docker.isRunning()) {
            return dockerDown();
        }
        if (docker.isPausedOrDrained()) {
            docker.standaloneAttachTimedOut = true;
            docker.standaloneAwaitsNetwork = true;
            return ATTACH_FAILED;
        }
        docker.standaloneRunning = true;
        docker.standaloneAwaitsNetwork = false;
        docker.standaloneStarted = host.wallClock();
        return DONE;
    }

    @Override
    public ApiReply<List<DuplicateAddress>> listDuplicateAddresses() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public List<CheckResult> checkStandaloneContainers() {
        return List.of();
    }

    // ---- Membership

    @Override
    public ApiReply<NodeSetup> readNodeSetup() {
        return callDaemon(() -> {
            boolean attached = simulation.scenario.has(Scenario.Trait.STANDALONE) && docker.standaloneAttached;
            NetworkAttachment attachment = new NetworkAttachment(STANDALONE, "overlay", List.of());
            return new NodeSetup(NodeAddresses.DEFAULTS, attached ? List.of(attachment) : List.of());
        });
    }

    @Override
    public ApiReply<String> attach(NetworkAttachment attachment) {
        return applyChange(Change.ATTACH, THIS_HOST, () -> {
            docker.standaloneAttached |= docker.hasSession;
            return docker.hasSession ? DONE : timeout();
        });
    }

    @Override
    public ApiReply<String> leave() {
        return applyChange(docker.joinHangs ? Change.ABORT_JOIN : Change.LEAVE, THIS_HOST, () -> {
            if (!docker.isRunning()) {
                return dockerDown();
            }
            simulation.dataChecker.onTasksStopped(docker);
            docker.leave();
            process.delay(simulation.randomMillis(4000, 6000));
            return DONE;
        });
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        return applyChange(Change.JOIN, THIS_HOST, () -> {
            for (Endpoint manager : request.managers()) {
                SimulatedHost managerHost = simulation.host(manager);
                if (docker.isRunning()
                        && !docker.isInSwarm()
                        && host.exchangesRaftWith(managerHost)
                        && simulation.raft.canCommit(managerHost.docker)) {
                    return joinThrough(managerHost.docker, request);
                }
            }
            return timeout();
        });
    }

    private ApiReply<String> joinThrough(SimulatedDocker manager, JoinRequest request) {
        // One join in four hangs until it is aborted.
        if (docker.joinHangs || host.random.nextInt(4) == 0) {
            docker.joinHangs = true;
            process.delay(JOIN_TIMEOUT);
            return timeout();
        }
        boolean asManager = request.token().equals(TOKENS.manager());
        boolean drained = request.availability().equals(Optional.of(Availability.DRAIN));
        docker.join(manager.branch, asManager, drained);
        process.delay(simulation.randomMillis(1000, 3000));
        return DONE;
    }

    @Override
    public ApiReply<JoinTokens> readJoinTokens() {
        return callLeader(_ -> TOKENS);
    }

    @Override
    public ApiReply<SwarmInventory> readInventory() {
        return callLeader(store -> {
            List<SwarmInventory.Item> items = new ArrayList<>();
            store.services().forEach(service -> items.add(toItem("service", service.id())));
            store.configs().forEach(config -> items.add(toItem("config", config)));
            return new SwarmInventory(items);
        });
    }

    private static SwarmInventory.Item toItem(String kind, String name) {
        return new SwarmInventory.Item(
                kind, name, name, StateDirectory.checksum(name).substring(0, 16));
    }

    @Override
    public ApiReply<String> demote(String nodeId) {
        return commitIfValid(
                Change.DEMOTE,
                nodeId,
                store -> store.findNode(nodeId).map(node -> store.with(node.withManagerRole(false))));
    }

    @Override
    public ApiReply<String> copyNodeSettings(String from, String to) {
        return commitIfValid(
                Change.COPY_LABELS,
                to,
                store -> store.findNode(from)
                        .flatMap(source -> store.findNode(to).map(target -> copyLabels(source, target)))
                        .map(store::with));
    }

    private static RaftStore.Node copyLabels(RaftStore.Node source, RaftStore.Node target) {
        return target.withLabel(RaftStore.Node.USER_LABEL, source.labels().contains(RaftStore.Node.USER_LABEL))
                .withLabel(RaftStore.Node.OPERATOR_DRAIN, source.isDrainedByOperator());
    }

    @Override
    public ApiReply<String> setDrained(String nodeId, boolean drained) {
        return commitIfValid(
                drained ? Change.DRAIN : Change.ACTIVATE,
                nodeId,
                store -> store.findNode(nodeId).map(node -> {
                    if (drained && SimulatedRaft.hasSession(docker.branch, node)) {
                        simulation.dataChecker.onTasksStopped(node.host().docker);
                    }
                    return store.with(node.withLabel(SwarmNode.PAUSED, false)
                            .withLabel(SwarmNode.DRAINED, drained && !node.isDrainedByOperator()));
                }));
    }

    @Override
    public ApiReply<String> pause(String nodeId) {
        return commitIfValid(
                Change.PAUSE,
                nodeId,
                store -> store.findNode(nodeId)
                        .map(node -> store.with(node.withLabel(SwarmNode.PAUSED, !node.isDrained()))));
    }

    @Override
    public ApiReply<String> triggerRaftSnapshot() {
        return commit(Change.SNAPSHOT, THIS_HOST, store -> {
            docker.hasSnapshot = true;
            return store;
        });
    }

    /** The simulated settings never change, and a simulated manager never loses a committed entry. */
    @Override
    public ApiReply<Long> readSettingsVersion() {
        return docker.hasLeader() ? new ApiReply.Ok<>(0L) : timeout();
    }

    @Override
    public ApiReply<String> flushRaftLog() {
        return simulation.raft.canCommit(docker) ? DONE : timeout();
    }

    @Override
    public ApiReply<Map<SharedVolume, Instant>> findSharedVolumes(Instant now) {
        return new ApiReply.Ok<>(Map.of());
    }

    @Override
    public ApiReply<DaemonInfo> inspectDaemon() {
        return callDaemon(() -> new DaemonInfo(Optional.of("run" + docker.startCount), List.of(), Optional.empty()));
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return applyChange(
                Change.STOP_CONTAINER,
                containerId,
                () -> callDaemon(() -> {
                    if (containerId.equals(STOPPED_BY_OWNER)) {
                        docker.stoppedContainerRunning = false;
                    } else if (containerId.equals(STANDALONE)) {
                        docker.standaloneRunning = false;
                    }
                    return "stopped";
                }));
    }

    @Override
    public ApiReply<String> removeNode(String nodeId) {
        return commitIfValid(
                Change.REMOVE,
                nodeId,
                store -> store.findNode(nodeId)
                        .filter(node -> !node.member() && node.isDown())
                        .map(store::without));
    }

    // ---- Host and kernel

    @Override
    public Optional<String> runFenceCheck(List<String> command, String name, String address) {
        process.delay(simulation.randomMillis(200, 8000));
        boolean isOff = simulation.hosts.stream()
                .anyMatch(other -> other.address.equals(address) && other.has(Fault.Kind.POWER_OFF));
        return isOff ? Optional.empty() : Optional.of("exit status 1");
    }

    @Override
    public ApiReply<String> restartDocker(List<String> command) {
        return applyChange(Change.RESTART, THIS_HOST, () -> {
            long duration = host.random.nextBoolean()
                    ? simulation.randomMillis(3000, 6000)
                    : simulation.randomMillis(6000, 25_000);
            simulation.dataChecker.onTasksStopped(docker);
            docker.restart(duration);
            process.delay(duration);
            return docker.isRunning() ? DONE : dockerDown();
        });
    }

    @Override
    public boolean hasStalledConnection(Endpoint manager) {
        return simulation.raft.stalls.isStalled(host, simulation.host(manager));
    }

    @Override
    public ApiReply<String> resetStalledConnections(Endpoint manager) {
        return applyChange(Change.RESET, manager.host(), () -> {
            simulation.raft.stalls.reset(host, simulation.host(manager));
            return DONE;
        });
    }

    @Override
    public Map<Integer, String> listDownLinks() {
        return docker.staleLinks.keySet().stream()
                .collect(Collectors.toMap(index -> index, "vx-%06x-abcde"::formatted));
    }

    @Override
    public ApiReply<String> removeLink(int index) {
        return applyChange(Change.REMOVE_LINK, Integer.toString(index), () -> {
            docker.staleLinks.remove(index);
            return DONE;
        });
    }

    @Override
    public Optional<String> block(Quarantine.Block block) {
        Optional<String> obstacle = findBlockingObstacle();
        if (obstacle.isEmpty() && host.blockedAddresses.add(block.address())) {
            host.trace("blocks " + block.address());
        }
        return obstacle;
    }

    @Override
    public Optional<String> unblock(Quarantine.Block block) {
        if (host.blockedAddresses.remove(block.address())) {
            host.trace("unblocks " + block.address());
            simulation.recordActivity();
        }
        return Optional.empty();
    }

    @Override
    public Optional<String> findBlockingObstacle() {
        return Optional.of("Operation not supported").filter(_ -> host.has(Fault.Kind.NO_ROUTING_RULES));
    }

    // The simulation does not model the following operations.

    @Override
    public boolean endsAtPlaceholder(Endpoint local, boolean inMesh) {
        return false;
    }

    @Override
    public OverlayOutcome probeOverlay(String agent, String address) {
        return OverlayOutcome.UNTESTED;
    }

    @Override
    public ApiReply<List<Claimant>> listClaimants(List<String> proxies) {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<Optional<String>> keepVolumes(String containerId, String owner) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public boolean listsEndedTasks() {
        return true;
    }

    @Override
    public ApiReply<Set<String>> listImageTags() {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<Set<String>> listStandaloneData() {
        return new ApiReply.NotSent<>();
    }

    @Override
    public Optional<String> findSwarmWriteRejection() {
        return Optional.empty();
    }

    @Override
    public Optional<String> dataRoot() {
        return Optional.empty();
    }

    @Override
    public Optional<Path> swarmDirectory() {
        return Optional.empty();
    }

    @Override
    public Optional<Boolean> isKeyEncrypted() {
        return Optional.empty();
    }
}

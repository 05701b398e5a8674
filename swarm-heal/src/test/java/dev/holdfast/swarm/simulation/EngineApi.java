package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.docker.TaskTimes;
import dev.holdfast.swarm.loop.PinWatchdog;
import dev.holdfast.swarm.simulation.CallJudge.Change;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements the agent's gateways to Docker and to the kernel on top of a {@link Docker}. Calls take simulated
 * time, in milliseconds, and fail as they do in real Docker. Every change that an agent requests is first passed
 * to the {@link CallJudge}.
 */
final class EngineApi implements SwarmGateway, ServiceGateway, SwarmAdministration, HostGateway {

    private static final JoinTokens TOKENS = new JoinTokens(new Secret("worker"), new Secret("manager"));
    /** The Swarm config that the operator creates in {@link Fault.Kind#CONFIG}. */
    static final Spec CONFIG = new Spec(DroppedChange.Kind.CONFIG, "settings", "1", new Secret("{}"));
    /** The ID of the standalone container that runs on an overlay network. */
    private static final String STANDALONE = "standalone";
    /** The ID of the {@code restart=always} container that its owner has stopped. */
    private static final String STOPPED_BY_OWNER = "retired";

    private static final ApiReply<String> DONE = new ApiReply.Ok<>("done");
    private static final int LEADER_WAIT_SECONDS = 20;
    private static final long OVERLOAD_TIMEOUT = 5000;
    private static final long JOIN_TIMEOUT = 20_000;
    private static final int MAX_SLOW_RESPONSE_TIME = 8000;
    private static final int VXLAN_PORT = 4789;

    private final AgentProcess process;
    private final Host host;
    private final Docker docker;
    private final Simulation simulation;

    EngineApi(AgentProcess process) {
        this.process = process;
        this.host = process.host;
        this.docker = host.docker;
        this.simulation = host.world;
    }

    private static <T> ApiReply<T> dockerDown() {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead");
    }

    private static <T> ApiReply<T> timeout() {
        return new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded");
    }

    /** Simulates a request that any running daemon can serve. */
    private <T> ApiReply<T> callDaemon(Supplier<T> handler) {
        process.passBriefly();
        return docker.runs() ? new ApiReply.Ok<>(handler.get()) : dockerDown();
    }

    /** Simulates a request that needs a leader. During an election, the request blocks until it times out. */
    private <T> ApiReply<T> callLeader(Function<Store, T> handler) {
        process.passBriefly();
        if (host.has(Fault.Kind.OVERLOAD)) {
            process.pass(OVERLOAD_TIMEOUT);
            return timeout();
        }
        for (int second = 0; docker.runs(); second++) {
            if (docker.forcing || second == LEADER_WAIT_SECONDS) {
                return timeout();
            }
            if (!docker.listens()) {
                return new ApiReply.Refused<>(503, "This node is not a swarm manager.");
            }
            if (docker.leader().isPresent()) {
                docker.see();
                return new ApiReply.Ok<>(handler.apply(docker.copy));
            }
            if (second == 0 && simulation.time.now() >= docker.leaderlessAt) {
                return new ApiReply.Refused<>(500, Swarms.NO_LEADER_MESSAGE);
            }
            process.pass(1000);
        }
        return dockerDown();
    }

    /** Has the change checked, and applies its effect unless Docker is rejecting changes. */
    private ApiReply<String> applyChange(Change change, String subject, Supplier<ApiReply<String>> effect) {
        process.pass(0);
        if (host.watchdogs.contains(process)) {
            host.tell("has its watchdog " + change + " " + subject);
        } else {
            simulation.calls.call(host, change, subject);
        }
        ApiReply<String> reply = host.has(Fault.Kind.REFUSALS) && change != Change.FORCE ? timeout() : effect.get();
        process.passBriefly();
        return reply;
    }

    /** Commits an update of the Raft state. */
    private ApiReply<String> commit(Change change, String subject, UnaryOperator<Store> update) {
        return commitIfValid(change, subject, store -> Optional.of(update.apply(store)));
    }

    /** Commits an update of the Raft state. The leader rejects the request if {@code update} returns empty. */
    private ApiReply<String> commitIfValid(Change change, String subject, Function<Store, Optional<Store>> update) {
        return applyChange(change, subject, () -> {
            if (!simulation.raft.commits(docker)) {
                return docker.runs() ? timeout() : dockerDown();
            }
            Optional<Store> changed = update.apply(docker.branch.store);
            if (changed.isEmpty()) {
                return new ApiReply.Refused<>(400, "rpc error: code = FailedPrecondition");
            }
            docker.branch.store = changed.get();
            simulation.engines.forEach(Docker::see);
            return DONE;
        });
    }

    // ---- Swarm state and forcing a new cluster

    @Override
    public EngineReplies observe() {
        if (host.has(Fault.Kind.SLOW_ENGINE)) {
            process.pass(host.random.nextInt(MAX_SLOW_RESPONSE_TIME));
        }
        ApiReply<List<SwarmNode>> nodes = callLeader(
                store -> store.nodes().stream().map(this::toSwarmNode).toList());
        if (!docker.runs()) {
            return Swarms.down();
        }
        if (docker.joinHangs) {
            return new EngineReplies(
                    new ApiReply.Ok<>(new EngineReplies.EngineInfo("pending", false, "", "", "", List.of(), null)),
                    nodes);
        }
        if (!docker.isInSwarm()) {
            return Swarms.inactive();
        }
        List<Manager> remotes = new ArrayList<>();
        for (Store.Node node : (docker.copy == null ? docker.branch.store : docker.copy).nodes()) {
            if (node.member()) {
                remotes.add(new Manager(node.id(), "", endpoint(node), "", false));
            }
        }
        ClusterFacts cluster =
                new ClusterFacts("cluster1", simulation.scenario.has(Scenario.Trait.AUTOLOCK), VXLAN_PORT, "the CA", 0);
        return new EngineReplies(
                new ApiReply.Ok<>(new EngineReplies.EngineInfo(
                        docker.booting ? "pending" : "active",
                        docker.copy != null,
                        docker.nodeId(),
                        host.address,
                        "",
                        remotes,
                        nodes instanceof ApiReply.Ok ? cluster : null)),
                nodes);
    }

    private static Endpoint endpoint(Store.Node node) {
        return new Endpoint(node.host().address, Endpoint.SWARM_PORT);
    }

    private Manager toManager(Store.Node node) {
        boolean reachable = Bits.has(docker.branch.reached, node.host().id) && node.isCurrent();
        boolean leader = docker.leader().orElseThrow().hasNodeId(node.id());
        return new Manager(
                node.id(), node.host().name, endpoint(node), reachable ? "reachable" : "unreachable", leader);
    }

    private SwarmNode toSwarmNode(Store.Node node) {
        Host nodeHost = node.host();
        Manager manager = node.member() ? toManager(node) : null;
        return new SwarmNode(
                node.id(),
                nodeHost.name,
                node.manager() ? "manager" : "worker",
                node.isDrainedByOperator() ? "drain" : "active",
                node.state(),
                nodeHost.address,
                node.version(),
                node.labels().contains(Store.Node.OWN) ? Set.of(Store.Node.OWN) : Set.of(),
                manager,
                new SwarmNode.Traits(
                        node.isDrainedByHoldfast() ? Map.of("node.labels." + SwarmNode.DRAINED, "true") : Map.of(),
                        Placements.Resources.NONE));
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return applyChange(Change.FORCE, "", () -> {
            simulation.forces.force(host);
            if (hasLiveRestore()
                    || simulation.scenario.has(Scenario.Trait.AUTOLOCK)
                    || !request.advertiseAddress().equals(Swarms.ip(host.address))) {
                simulation.blame(
                        Harm.Kind.NODE_BROKEN, host + " has stopped its node for a force, and can't start a new one");
            }
            host.forcedAt = simulation.time.now();
            return force();
        });
    }

    @Override
    public Watchdog startPinWatchdog() {
        long readyAt = simulation.time.now() + (host.has(Fault.Kind.SLOW_DISK) ? 12_000 : 1000);
        return new Watchdog() {
            @Override
            public void awaitReady() {
                process.pass(Math.max(0, readyAt - simulation.time.now()));
            }

            @Override
            public void arm(List<Call.Tie> pins) {
                AgentProcess watchdogProcess = new AgentProcess(host);
                EngineApi api = new EngineApi(watchdogProcess);
                host.watchdogs.add(watchdogProcess);
                watchdogProcess.start(() -> {
                    try {
                        new PinWatchdog(api, api, watchdogProcess, watchdogProcess).watch(pins);
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                    host.watchdogs.remove(watchdogProcess);
                });
            }
        };
    }

    private ApiReply<String> force() {
        if (!docker.runs()) {
            return dockerDown();
        }
        long duration =
                host.has(Fault.Kind.SLOW_ENGINE) ? simulation.between(10, 40) : 500 + host.random.nextInt(21_500);
        boolean succeeds = host.random.nextInt(10) > 0 && !host.has(Fault.Kind.FORCE_FAILS);
        // Docker replies shortly after the new node is ready.
        docker.force(duration - host.random.nextInt(500), succeeds, true);
        process.pass(duration);
        if (!docker.runs()) {
            return dockerDown();
        }
        // One successful force in three still returns an error.
        boolean reportsSuccess = succeeds && host.random.nextInt(3) > 0;
        return reportsSuccess ? DONE : new ApiReply.Refused<>(503, "context deadline exceeded");
    }

    @Override
    public boolean hasLiveRestore() {
        return host.has(Fault.Kind.LIVE_RESTORE);
    }

    @Override
    public long lastIndex() {
        // An object's version in Docker is one less than the index of the Raft entry that wrote the object.
        return docker.copy == null ? 0 : docker.copy.index() + 1;
    }

    // ---- Services and containers

    @Override
    public ApiReply<List<SwarmService>> services() {
        return callLeader(store ->
                store.services().stream().map(EngineApi::toSwarmService).toList());
    }

    private static SwarmService toSwarmService(Store.Service service) {
        return new SwarmService(
                service.id(),
                service.id(),
                Bits.count(service.spec().hosts()),
                service.labels(),
                List.of(),
                service.version(),
                false,
                service.spec().hasData(),
                false,
                SwarmService.Template.of(service.constraints()));
    }

    @Override
    public ApiReply<List<SwarmTask>> tasks() {
        return callLeader(store ->
                TaskTimes.inOrder(store.tasks().reversed(), Store.Task::created, task -> toSwarmTask(task, store)));
    }

    private String desiredState(Store.Task task) {
        if (!task.wanted()) {
            return "shutdown";
        }
        boolean inRestartDelay = docker.branch.ledAt < task.startsAt();
        return inRestartDelay ? "ready" : "running";
    }

    private SwarmTask toSwarmTask(Store.Task task, Store store) {
        return new SwarmTask(
                task.id(),
                store.services().get(task.service()).id(),
                task.node().orElse(""),
                task.slot(),
                desiredState(task),
                task.state(),
                "",
                task.at(),
                simulation.scenario.has(Scenario.Trait.INGRESS) ? Map.of("overlay", "10.1.0.1") : Map.of());
    }

    @Override
    public ApiReply<List<TaskContainer>> containers() {
        return callDaemon(() -> docker.containers.stream()
                .map(task -> new TaskContainer(
                        task.id(),
                        task.id(),
                        "s" + task.service(),
                        "s" + task.service(),
                        task.node().orElseThrow(),
                        false))
                .toList());
    }

    @Override
    public ApiReply<String> pin(String serviceId, String dataHost) {
        return commit(Change.PIN, serviceId, store -> {
            Store.Service service = store.service(serviceId);
            return store.with(
                    service,
                    Stream.concat(withoutPin(service), Stream.of("node.hostname==" + dataHost))
                            .toList(),
                    Map.of(SwarmService.PIN, dataHost));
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
    private static Stream<String> withoutPin(Store.Service service) {
        return service.constraints().stream().limit(service.constraints().size() - (service.isPinned() ? 1 : 0));
    }

    @Override
    public ApiReply<String> refresh(String serviceId) {
        return commit(Change.REFRESH, serviceId, store -> {
            simulation.scheduler.refresh(docker.branch, store.service(serviceId));
            return docker.branch.store;
        });
    }

    @Override
    public ApiReply<Set<String>> gossipPeers() {
        return callDaemon(() -> simulation.engines.stream()
                .filter(this::isGossipPeer)
                .map(other -> other.host.address)
                .collect(Collectors.toSet()));
    }

    private boolean isGossipPeer(Docker other) {
        if (other == docker) {
            return docker.isActive() && !docker.networkDead;
        }
        return isGossiping(docker) && isGossiping(other) && host.reaches(other.host);
    }

    private static boolean isGossiping(Docker daemon) {
        return daemon.isActive() && !daemon.networkDead && !daemon.gossipLost && daemon.cutOffBy == null;
    }

    @Override
    public ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress) {
        return callLeader(
                store -> simulation.scenario.has(Scenario.Trait.INGRESS) ? List.of(ingressBalancer(store)) : List.of());
    }

    private LoadBalancer ingressBalancer(Store store) {
        return new LoadBalancer(
                "ingress",
                "lb" + docker.balancer,
                docker.balancerCreated,
                isGossiping(docker) ? Set.of("g" + docker.gossip) : Set.of(),
                store.services().stream().map(Store.Service::id).collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<List<StandaloneContainer>> standalone() {
        return callDaemon(
                () -> simulation.scenario.has(Scenario.Trait.STANDALONE) ? standaloneContainers() : List.of());
    }

    private List<StandaloneContainer> standaloneContainers() {
        return List.of(
                new StandaloneContainer(STANDALONE, STANDALONE, docker.standaloneRuns, true, docker.standaloneStarted),
                new StandaloneContainer(STOPPED_BY_OWNER, STOPPED_BY_OWNER, docker.retiredRuns, true, Instant.EPOCH));
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return applyChange(
                Change.START_CONTAINER,
                containerId,
                () -> callDaemon(() -> {
                    if (containerId.equals(STOPPED_BY_OWNER)) {
                        docker.retiredRuns = true;
                    } else {
                        docker.standaloneRuns = true;
                        docker.standaloneStarted = host.wall();
                    }
                    return "started";
                }));
    }

    @Override
    public List<CheckResult> checkStandalone() {
        return List.of();
    }

    // ---- Membership

    @Override
    public ApiReply<NodeSetup> setup() {
        return callDaemon(() -> new NodeSetup(
                NodeAddresses.DEFAULTS,
                simulation.scenario.has(Scenario.Trait.STANDALONE) && docker.standaloneAttached
                        ? List.of(new Attachment(STANDALONE, "overlay", List.of()))
                        : List.of()));
    }

    @Override
    public ApiReply<String> attach(Attachment attachment) {
        return applyChange(Change.ATTACH, "", () -> {
            docker.standaloneAttached |= docker.session;
            return docker.session ? DONE : timeout();
        });
    }

    @Override
    public ApiReply<String> leave() {
        return applyChange(docker.joinHangs ? Change.ABORT_JOIN : Change.LEAVE, "", () -> {
            if (!docker.runs()) {
                return dockerDown();
            }
            simulation.data.stops(docker);
            docker.leave();
            process.pass(simulation.between(4, 6));
            return DONE;
        });
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        return applyChange(Change.JOIN, "", () -> {
            for (Endpoint manager : request.managers()) {
                Host managerHost = simulation.host(manager);
                if (docker.runs()
                        && !docker.isInSwarm()
                        && host.reaches(managerHost)
                        && simulation.raft.commits(managerHost.docker)) {
                    // One join in four hangs until it is aborted.
                    if (docker.joinHangs || host.random.nextInt(4) == 0) {
                        docker.joinHangs = true;
                        process.pass(JOIN_TIMEOUT);
                        return timeout();
                    }
                    docker.join(
                            managerHost.docker.branch,
                            request.token().equals(TOKENS.manager()),
                            "drain".equals(request.availability()));
                    process.pass(simulation.between(1, 3));
                    return DONE;
                }
            }
            return timeout();
        });
    }

    @Override
    public ApiReply<JoinTokens> tokens() {
        return callLeader(_ -> TOKENS);
    }

    @Override
    public ApiReply<SwarmObjects> inventory() {
        return callLeader(store -> new SwarmObjects(store.services().stream()
                .map(service -> new SwarmObjects.Item("service", service.id(), service.id(), ""))
                .toList()));
    }

    /** Takes no simulated time, because the caller holds a lock and sleeping would block the whole simulation. */
    @Override
    public ApiReply<Set<String>> readSpecs(Consumer<Spec> consumer) {
        if (docker.leader().isEmpty()) {
            return timeout();
        }
        consumer.accept(new Spec(DroppedChange.Kind.SWARM, "default", "1", null));
        if (docker.copy.hasConfig()) {
            consumer.accept(CONFIG);
        }
        return new ApiReply.Ok<>(docker.copy.nodes().stream()
                .map(this::toSwarmNode)
                .filter(SwarmNode::isHealthy)
                .map(SwarmNode::id)
                .collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<String> demote(String nodeId) {
        return commitIfValid(
                Change.DEMOTE, nodeId, store -> store.findNode(nodeId).map(node -> store.with(node.withRole(false))));
    }

    @Override
    public ApiReply<String> inherit(String from, String to) {
        return commitIfValid(
                Change.INHERIT,
                to,
                store -> store.findNode(from)
                        .flatMap(source -> store.findNode(to).map(target -> copyLabels(source, target)))
                        .map(store::with));
    }

    private static Store.Node copyLabels(Store.Node source, Store.Node target) {
        return target.withLabel(Store.Node.OWN, source.labels().contains(Store.Node.OWN))
                .withLabel(Store.Node.OPERATOR_DRAIN, source.isDrainedByOperator());
    }

    @Override
    public ApiReply<String> setDrained(String nodeId, boolean drained) {
        return commitIfValid(
                drained ? Change.DRAIN : Change.ACTIVATE,
                nodeId,
                store -> store.findNode(nodeId).map(node -> {
                    if (drained && Raft.isHeard(docker.branch, node)) {
                        simulation.data.stops(node.host().docker);
                    }
                    return store.with(node.withLabel(SwarmNode.DRAINED, drained && !node.isDrainedByOperator()));
                }));
    }

    @Override
    public ApiReply<String> snapshot() {
        return commit(Change.SNAPSHOT, "", store -> {
            docker.hasSnapshot = true;
            return store;
        });
    }

    @Override
    public ApiReply<Daemon> daemon() {
        return callDaemon(() -> new Daemon("run" + docker.starts, null));
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return applyChange(
                Change.STOP_CONTAINER,
                containerId,
                () -> callDaemon(() -> {
                    if (containerId.equals(STOPPED_BY_OWNER)) {
                        docker.retiredRuns = false;
                    } else {
                        docker.standaloneRuns = false;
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
    public ApiReply<String> restartEngine(List<String> command) {
        return applyChange(Change.RESTART, "", () -> {
            long duration = host.random.nextBoolean() ? simulation.between(3, 6) : simulation.between(6, 25);
            simulation.data.stops(docker);
            docker.restart(duration);
            process.pass(duration);
            return docker.runs() ? DONE : dockerDown();
        });
    }

    @Override
    public boolean isStalled(Endpoint manager) {
        return simulation.raft.isStalled(host, simulation.host(manager));
    }

    @Override
    public ApiReply<String> reset(Endpoint manager) {
        return applyChange(Change.RESET, manager.host(), () -> {
            simulation.raft.reset(host, simulation.host(manager));
            return DONE;
        });
    }

    @Override
    public Map<Integer, String> linksDown() {
        return docker.links.keySet().stream().collect(Collectors.toMap(index -> index, "vx-%06x-abcde"::formatted));
    }

    @Override
    public ApiReply<String> removeLink(int index) {
        return applyChange(Change.REMOVE_LINK, Integer.toString(index), () -> {
            docker.links.remove(index);
            return DONE;
        });
    }
}

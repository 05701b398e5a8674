package dev.holdfast.swarm.world;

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
import dev.holdfast.swarm.world.CallJudge.Change;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The API of a simulated engine, and its host's kernel. Every change goes before the judges. */
final class EngineApi implements SwarmGateway, ServiceGateway, SwarmAdministration, HostGateway {

    private static final JoinTokens TOKENS = new JoinTokens(new Secret("worker"), new Secret("manager"));
    static final Spec CONFIG = new Spec(DroppedChange.Kind.CONFIG, "settings", "1", new Secret("{}"));
    private static final String STANDALONE = "standalone";
    private static final String RETIRED = "retired";
    private static final ApiReply<String> DONE = new ApiReply.Ok<>("done");

    private final AgentProcess process;
    private final Host host;
    private final Docker engine;
    private final Simulation world;

    EngineApi(AgentProcess process) {
        this.process = process;
        this.host = process.host;
        this.engine = host.docker;
        this.world = host.world;
    }

    private static <T> ApiReply<T> down() {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead");
    }

    private static <T> ApiReply<T> timeout() {
        return new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded");
    }

    /** What every engine answers. */
    private <T> ApiReply<T> local(Supplier<T> answer) {
        process.passBriefly();
        return engine.runs() ? new ApiReply.Ok<>(answer.get()) : down();
    }

    /** What only a leader answers. During an election the request waits. */
    private <T> ApiReply<T> led(Function<Store, T> answer) {
        process.passBriefly();
        if (host.has(Fault.Kind.OVERLOAD)) {
            process.pass(5000);
            return timeout();
        }
        for (int second = 0; engine.runs(); second++) {
            if (engine.forcing || second == 20) {
                return timeout();
            }
            if (!engine.listens()) {
                return new ApiReply.Refused<>(503, "This node is not a swarm manager.");
            }
            if (engine.leader() != null) {
                engine.see();
                return new ApiReply.Ok<>(answer.apply(engine.copy));
            }
            if (second == 0 && world.time.now() >= engine.leaderlessAt) {
                return new ApiReply.Refused<>(500, Swarms.NO_LEADER_MESSAGE);
            }
            process.pass(1000);
        }
        return down();
    }

    private ApiReply<String> change(Change change, String subject, Supplier<ApiReply<String>> effect) {
        process.pass(0);
        if (host.watchdogs.contains(process)) {
            host.tell("has its watchdog " + change + " " + subject);
        } else {
            world.calls.call(host, change, subject);
        }
        ApiReply<String> reply = host.has(Fault.Kind.REFUSALS) && change != Change.FORCE ? timeout() : effect.get();
        process.passBriefly();
        return reply;
    }

    /** @param effect gives null if the leader refuses */
    private ApiReply<String> commit(Change change, String subject, UnaryOperator<Store> effect) {
        return change(change, subject, () -> {
            if (!world.raft.commits(engine)) {
                return engine.runs() ? timeout() : down();
            }
            Store changed = effect.apply(engine.branch.store);
            if (changed == null) {
                return new ApiReply.Refused<>(400, "rpc error: code = FailedPrecondition");
            }
            engine.branch.store = changed;
            world.engines.forEach(Docker::see);
            return DONE;
        });
    }

    // ---- the Swarm

    @Override
    public EngineReplies observe() {
        if (host.has(Fault.Kind.SLOW_ENGINE)) {
            process.pass(host.random.nextInt(8000));
        }
        ApiReply<List<SwarmNode>> nodes =
                led(store -> store.nodes().stream().map(this::node).toList());
        if (!engine.runs()) {
            return Swarms.down();
        }
        if (engine.joinHangs) {
            return new EngineReplies(
                    new ApiReply.Ok<>(new EngineReplies.EngineInfo("pending", false, "", "", "", List.of(), null)),
                    nodes);
        }
        if (engine.nodeId.isEmpty()) {
            return Swarms.inactive();
        }
        List<Manager> remotes = new ArrayList<>();
        for (Store.Node node : (engine.copy == null ? engine.branch.store : engine.copy).nodes()) {
            if (node.member()) {
                remotes.add(new Manager(node.id(), "", endpoint(node), "", false));
            }
        }
        return new EngineReplies(
                new ApiReply.Ok<>(new EngineReplies.EngineInfo(
                        engine.booting ? "pending" : "active",
                        engine.copy != null,
                        engine.nodeId,
                        host.address,
                        "",
                        remotes,
                        nodes instanceof ApiReply.Ok
                                ? new ClusterFacts(
                                        "cluster1", world.scenario.has(Scenario.Trait.AUTOLOCK), 4789, "the CA", 0)
                                : null)),
                nodes);
    }

    private static Endpoint endpoint(Store.Node node) {
        return new Endpoint(node.host().address, Endpoint.SWARM_PORT);
    }

    private SwarmNode node(Store.Node node) {
        Host there = node.host();
        boolean reached = Bits.has(engine.branch.reached, there.id) && there.docker.nodeId.equals(node.id());
        Manager manager = node.member()
                ? new Manager(
                        node.id(),
                        there.name,
                        endpoint(node),
                        reached ? "reachable" : "unreachable",
                        engine.leader().nodeId.equals(node.id()))
                : null;
        return new SwarmNode(
                node.id(),
                there.name,
                node.manager() ? "manager" : "worker",
                node.isDrainedByOperator() ? "drain" : "active",
                node.state(),
                there.address,
                node.version(),
                node.labels().contains(Store.Node.OWN) ? Set.of(Store.Node.OWN) : Set.of(),
                manager,
                new SwarmNode.Traits(
                        node.isDrainedByHoldfast() ? Map.of("node.labels." + SwarmNode.DRAINED, "true") : Map.of(),
                        Placements.Resources.NONE));
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return change(Change.FORCE, "", () -> {
            world.forces.force(host);
            if (hasLiveRestore()
                    || world.scenario.has(Scenario.Trait.AUTOLOCK)
                    || !request.advertiseAddress().equals(Swarms.ip(host.address))) {
                world.blame(
                        Harm.Kind.NODE_BROKEN, host + " has stopped its node for a force, and can't start a new one");
            }
            host.forcedAt = world.time.now();
            return force();
        });
    }

    @Override
    public Watchdog startPinWatchdog() {
        long readyAt = world.time.now() + (host.has(Fault.Kind.SLOW_DISK) ? 12_000 : 1000);
        return new Watchdog() {
            @Override
            public void awaitReady() {
                process.pass(Math.max(0, readyAt - world.time.now()));
            }

            @Override
            public void arm(List<Call.Tie> pins) {
                AgentProcess own = new AgentProcess(host);
                EngineApi api = new EngineApi(own);
                host.watchdogs.add(own);
                own.start(() -> {
                    try {
                        new PinWatchdog(api, api, own, own).watch(pins);
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                    host.watchdogs.remove(own);
                });
            }
        };
    }

    private ApiReply<String> force() {
        if (!engine.runs()) {
            return down();
        }
        long takes = host.has(Fault.Kind.SLOW_ENGINE) ? world.between(10, 40) : 500 + host.random.nextInt(21_500);
        boolean works = host.random.nextInt(10) > 0 && !host.has(Fault.Kind.FORCE_FAILS);
        // The engine answers soon after its node is ready.
        engine.force(takes - host.random.nextInt(500), works, true);
        process.pass(takes);
        return !engine.runs()
                ? down()
                : works && host.random.nextInt(3) > 0 ? DONE : new ApiReply.Refused<>(503, "context deadline exceeded");
    }

    @Override
    public boolean hasLiveRestore() {
        return host.has(Fault.Kind.LIVE_RESTORE);
    }

    @Override
    public long lastIndex() {
        // In Docker, a version is the index of the entry before the one that wrote it.
        return engine.copy == null ? 0 : engine.copy.index() + 1;
    }

    // ---- services

    @Override
    public ApiReply<List<SwarmService>> services() {
        return led(store -> store.services().stream().map(EngineApi::service).toList());
    }

    private static SwarmService service(Store.Service s) {
        return new SwarmService(
                s.id(),
                s.id(),
                Bits.count(s.spec().hosts()),
                s.labels(),
                List.of(),
                s.version(),
                false,
                s.spec().hasData(),
                false,
                SwarmService.Template.of(s.constraints()));
    }

    @Override
    public ApiReply<List<SwarmTask>> tasks() {
        return led(
                store -> TaskTimes.inOrder(store.tasks().reversed(), Store.Task::created, task -> task(task, store)));
    }

    private SwarmTask task(Store.Task t, Store store) {
        String desired = !t.wanted() ? "shutdown" : engine.branch.ledAt < t.startsAt() ? "ready" : "running";
        return new SwarmTask(
                t.id(),
                store.services().get(t.service()).id(),
                t.node(),
                t.slot(),
                desired,
                t.state(),
                "",
                t.at(),
                world.scenario.has(Scenario.Trait.INGRESS) ? Map.of("overlay", "10.1.0.1") : Map.of());
    }

    @Override
    public ApiReply<List<TaskContainer>> containers() {
        return local(() -> engine.containers.stream()
                .map(t -> new TaskContainer(t.id(), t.id(), "s" + t.service(), "s" + t.service(), t.node(), false))
                .toList());
    }

    @Override
    public ApiReply<String> pin(String serviceId, String home) {
        return commit(Change.PIN, serviceId, store -> {
            Store.Service service = store.service(serviceId);
            return store.with(
                    service,
                    Stream.concat(withoutPin(service), Stream.of("node.hostname==" + home))
                            .toList(),
                    Map.of(SwarmService.PIN, home));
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

    private static Stream<String> withoutPin(Store.Service service) {
        return service.constraints().stream().limit(service.constraints().size() - (service.isPinned() ? 1 : 0));
    }

    @Override
    public ApiReply<String> refresh(String serviceId) {
        return commit(Change.REFRESH, serviceId, store -> {
            world.scheduler.refresh(engine.branch, store.service(serviceId));
            return engine.branch.store;
        });
    }

    @Override
    public ApiReply<Set<String>> gossipPeers() {
        return local(() -> world.engines.stream()
                .filter(other -> other == engine
                        ? engine.isActive() && !engine.networkDead
                        : gossips(engine) && gossips(other) && host.reaches(other.host))
                .map(other -> other.host.address)
                .collect(Collectors.toSet()));
    }

    private static boolean gossips(Docker any) {
        return any.isActive() && !any.networkDead && !any.gossipLost && any.cutOffBy == null;
    }

    @Override
    public ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress) {
        return led(store -> world.scenario.has(Scenario.Trait.INGRESS)
                ? List.of(new LoadBalancer(
                        "ingress",
                        "lb" + engine.balancer,
                        engine.balancerCreated,
                        gossips(engine) ? Set.of("g" + engine.gossip) : Set.of(),
                        store.services().stream().map(Store.Service::id).collect(Collectors.toSet())))
                : List.of());
    }

    @Override
    public ApiReply<List<StandaloneContainer>> standalone() {
        return local(() -> world.scenario.has(Scenario.Trait.STANDALONE)
                ? List.of(
                        new StandaloneContainer(
                                STANDALONE, STANDALONE, engine.standaloneRuns, true, engine.standaloneStarted),
                        new StandaloneContainer(RETIRED, RETIRED, engine.retiredRuns, true, Instant.EPOCH))
                : List.of());
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return change(
                Change.START_CONTAINER,
                containerId,
                () -> local(() -> {
                    if (containerId.equals(RETIRED)) {
                        engine.retiredRuns = true;
                    } else {
                        engine.standaloneRuns = true;
                        engine.standaloneStarted = host.wall();
                    }
                    return "started";
                }));
    }

    @Override
    public List<CheckResult> checkStandalone() {
        return List.of();
    }

    // ---- members

    @Override
    public ApiReply<NodeSetup> setup() {
        return local(() -> new NodeSetup(
                NodeAddresses.DEFAULTS,
                world.scenario.has(Scenario.Trait.STANDALONE) && engine.standaloneAttached
                        ? List.of(new Attachment(STANDALONE, "overlay", List.of()))
                        : List.of()));
    }

    @Override
    public ApiReply<String> attach(Attachment attachment) {
        return change(Change.ATTACH, "", () -> {
            engine.standaloneAttached |= engine.session;
            return engine.session ? DONE : timeout();
        });
    }

    @Override
    public ApiReply<String> leave() {
        return change(engine.joinHangs ? Change.ABORT_JOIN : Change.LEAVE, "", () -> {
            if (!engine.runs()) {
                return down();
            }
            world.data.stops(engine);
            engine.leave();
            process.pass(world.between(4, 6));
            return DONE;
        });
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        return change(Change.JOIN, "", () -> {
            for (Endpoint manager : request.managers()) {
                Host there = world.host(manager);
                if (engine.runs()
                        && engine.nodeId.isEmpty()
                        && host.reaches(there)
                        && world.raft.commits(there.docker)) {
                    if (engine.joinHangs || host.random.nextInt(4) == 0) {
                        engine.joinHangs = true;
                        process.pass(20_000);
                        return timeout();
                    }
                    engine.join(
                            there.docker.branch,
                            request.token().equals(TOKENS.manager()),
                            "drain".equals(request.availability()));
                    process.pass(world.between(1, 3));
                    return DONE;
                }
            }
            return timeout();
        });
    }

    @Override
    public ApiReply<JoinTokens> tokens() {
        return led(_ -> TOKENS);
    }

    @Override
    public ApiReply<SwarmObjects> inventory() {
        return led(store -> new SwarmObjects(store.services().stream()
                .map(s -> new SwarmObjects.Item("service", s.id(), s.id(), ""))
                .toList()));
    }

    /** It takes no time, because the caller holds a lock. */
    @Override
    public ApiReply<Set<String>> readSpecs(Consumer<Spec> each) {
        if (engine.leader() == null) {
            return timeout();
        }
        each.accept(new Spec(DroppedChange.Kind.SWARM, "default", "1", null));
        if (engine.copy.hasConfig()) {
            each.accept(CONFIG);
        }
        return new ApiReply.Ok<>(engine.copy.nodes().stream()
                .map(this::node)
                .filter(SwarmNode::isHealthy)
                .map(SwarmNode::id)
                .collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<String> demote(String nodeId) {
        return commit(
                Change.DEMOTE,
                nodeId,
                store -> store.node(nodeId) == null
                        ? null
                        : store.with(store.node(nodeId).withRole(false)));
    }

    @Override
    public ApiReply<String> inherit(String from, String to) {
        return commit(
                Change.INHERIT,
                to,
                store -> store.node(from) == null || store.node(to) == null
                        ? null
                        : store.with(store.node(to)
                                .withLabel(
                                        Store.Node.OWN,
                                        store.node(from).labels().contains(Store.Node.OWN))
                                .withLabel(
                                        Store.Node.OPERATOR_DRAIN,
                                        store.node(from).isDrainedByOperator())));
    }

    @Override
    public ApiReply<String> setDrained(String nodeId, boolean drained) {
        return commit(drained ? Change.DRAIN : Change.ACTIVATE, nodeId, store -> {
            Store.Node node = store.node(nodeId);
            if (node == null) {
                return null;
            }
            if (drained && Raft.isHeard(engine.branch, node)) {
                world.data.stops(node.host().docker);
            }
            return store.with(node.withLabel(SwarmNode.DRAINED, drained && !node.isDrainedByOperator()));
        });
    }

    @Override
    public ApiReply<String> snapshot() {
        return commit(Change.SNAPSHOT, "", store -> {
            engine.hasSnapshot = true;
            return store;
        });
    }

    @Override
    public ApiReply<Daemon> daemon() {
        return local(() -> new Daemon("run" + engine.starts, null));
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return change(
                Change.STOP_CONTAINER,
                containerId,
                () -> local(() -> {
                    if (containerId.equals(RETIRED)) {
                        engine.retiredRuns = false;
                    } else {
                        engine.standaloneRuns = false;
                    }
                    return "stopped";
                }));
    }

    @Override
    public ApiReply<String> removeNode(String nodeId) {
        return commit(Change.REMOVE, nodeId, store -> {
            Store.Node node = store.node(nodeId);
            return node == null || node.member() || !node.isDown() ? null : store.without(node);
        });
    }

    // ---- the host

    @Override
    public ApiReply<String> restartEngine(List<String> command) {
        return change(Change.RESTART, "", () -> {
            long takes = host.random.nextBoolean() ? world.between(3, 6) : world.between(6, 25);
            world.data.stops(engine);
            engine.restart(takes);
            process.pass(takes);
            return engine.runs() ? DONE : down();
        });
    }

    @Override
    public boolean isStalled(Endpoint manager) {
        return world.raft.isStalled(host, world.host(manager));
    }

    @Override
    public ApiReply<String> reset(Endpoint manager) {
        return change(Change.RESET, manager.host(), () -> {
            world.raft.reset(host, world.host(manager));
            return DONE;
        });
    }

    @Override
    public Map<Integer, String> linksDown() {
        return engine.links.keySet().stream().collect(Collectors.toMap(index -> index, "vx-%06x-abcde"::formatted));
    }

    @Override
    public ApiReply<String> removeLink(int index) {
        return change(Change.REMOVE_LINK, Integer.toString(index), () -> {
            engine.links.remove(index);
            return DONE;
        });
    }
}

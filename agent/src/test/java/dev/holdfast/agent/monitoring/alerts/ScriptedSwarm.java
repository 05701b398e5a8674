package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The Docker side of a {@link ScriptedCluster}: three managers and their services. It answers the reconciler's queries
 * and carries out its operations, with the delays that real Docker daemons show. Times are in seconds.
 */
public final class ScriptedSwarm {
    private static final int REGISTER = 10;
    private static final int ELECTION = 15;
    private static final int BLOCKED_POLL = 20;
    private static final int HEARTBEAT = 15;
    private static final int NEW_LEADER_GRACE = 30;
    private static final int BACK_IN_RAFT = 45;
    private static final int TASK_START = 10;

    final List<Node> nodes = new ArrayList<>();
    Optional<Node> aloneWithGateway = Optional.empty();
    private final List<Service> services = new ArrayList<>();
    private Timestamp now;
    private Node leader;
    private Timestamp leaderSince;
    private long version = 1;
    private boolean raftBlocked;
    private boolean listsServices = true;
    private boolean listsStandaloneContainers = true;
    private final Map<Action, String> errors = new HashMap<>();
    private boolean swarmFilesReadable = true;
    private List<String> startErrors = List.of();
    private Optional<String> restartObstacle = Optional.empty();

    /** A host's Docker daemon, and its entry in the Swarm. */
    final class Node {
        final String name;
        final String address;
        boolean connected = true;
        List<Claimant> claimants = List.of();
        private boolean running = true;
        private boolean voter = true;
        private boolean drained;
        private boolean paused;
        boolean drainedByUser;
        Optional<LocalFacts.AddressChange> addressChange = Optional.empty();
        private boolean worker;
        private boolean inOwnSwarm;
        private boolean inNoSwarm;
        private NodeState state = NodeState.READY;
        private Timestamp startedAt = now.minus(Duration.ofDays(1));
        private Timestamp offlineAt = startedAt;
        private Timestamp contactAt = now;

        private Node(int number) {
            name = "cube0" + number;
            address = "10.0.0." + number;
        }

        void setRunning(boolean on) {
            running = on;
            startedAt = now;
        }

        private boolean isOnline() {
            return running && connected && !inOwnSwarm && !inNoSwarm;
        }

        private boolean reaches(Node other) {
            return equals(other)
                    || (connected && other.isOnline() && addressChange.isEmpty() && other.addressChange.isEmpty());
        }

        private SwarmNode describe() {
            Manager manager = new Manager(
                    id(),
                    Optional.of(name),
                    Optional.of(new Endpoint(address, Endpoint.SWARM_PORT)),
                    Optional.of(isOnline() ? Reachability.REACHABLE : Reachability.UNREACHABLE),
                    equals(leader));
            boolean labeled = (drained || paused) && !drainedByUser;
            return new SwarmNode(
                    id(),
                    Optional.of(name),
                    worker ? NodeRole.WORKER : NodeRole.MANAGER,
                    drainedByUser ? Availability.DRAIN : Availability.ACTIVE,
                    state,
                    Optional.of(address),
                    version,
                    Set.of(),
                    Optional.of(manager).filter(_ -> voter),
                    new SwarmNode.Traits(
                            labeled
                                    ? Map.of("node.labels." + (drained ? SwarmNode.DRAINED : SwarmNode.PAUSED), "true")
                                    : Map.of(),
                            Placements.Resources.ZERO));
        }

        private String id() {
            return "id-" + name;
        }
    }

    /** One replica of a service, and its tasks, of which the last is the current one. */
    public final class Service {
        private final String name;
        private final int slot;
        private final Map<String, String> labels = new HashMap<>();
        private final List<SwarmTask> tasks = new ArrayList<>();
        private List<String> constraints = List.of();
        private Node node;
        private boolean hasData;
        private boolean nightly;
        private boolean crashing;
        private boolean runsBeforeCrash;
        private String error = "task: non-zero exit (1)";
        private boolean lacksReplica;
        private boolean scaledToZero;

        private Service(String name, Node node) {
            this.name = name;
            this.slot = countReplicas(name) + 1;
            this.node = node;
            addTask(TaskState.RUNNING, TaskState.RUNNING);
        }

        public Service withData() {
            hasData = true;
            return this;
        }

        public Service pinnedTo(String... hosts) {
            constraints = Stream.of(hosts).map(SwarmService::constraintFor).toList();
            return this;
        }

        public Service withLabel(String key, String value) {
            labels.put(key, value);
            return this;
        }

        /** Ends a run of a job with a restart delay of a day. */
        public Service endNightlyRun(TaskState result) {
            nightly = true;
            replaceTask(result);
            return this;
        }

        public void moveTo(String host) {
            node = node("id-" + host);
            setTask(TaskState.RUNNING, TaskState.RUNNING);
        }

        /** Asks for a second replica, which never gets a task. */
        public void setLacksReplica(boolean on) {
            lacksReplica = on;
        }

        public void scaleToZero() {
            scaledToZero = true;
            setTask(TaskState.SHUTDOWN, TaskState.SHUTDOWN);
        }

        /** Makes each start fail, as after a reload of the host's firewall. */
        public void loseFirewallChains() {
            crashing = true;
            error = "starting container failed, No chain/target/match";
        }

        /** Lets each task run for a few seconds before it fails. */
        public void crashAfterEachStart() {
            crashing = true;
            runsBeforeCrash = true;
        }

        public void setCrashing(boolean on) {
            crashing = on;
        }

        private void addTask(TaskState desired, TaskState state) {
            tasks.add(new SwarmTask(
                    name + "." + slot + "." + tasks.size(),
                    name,
                    Optional.of(node.id()).filter(_ -> state != TaskState.PENDING),
                    slot,
                    desired,
                    // A task that is waiting out its restart delay is reported as waiting, even if no node could run
                    // it.
                    desired == TaskState.READY ? TaskState.WAITING : state,
                    switch (state) {
                        case FAILED -> Optional.of(error);
                        case PENDING ->
                            Optional.of("no suitable node (scheduling constraints not satisfied on 2 nodes)");
                        default -> Optional.empty();
                    },
                    now.wall(),
                    /* onOverlay= */ false));
        }

        private void setTask(TaskState desired, TaskState state) {
            tasks.removeLast();
            addTask(desired, state);
        }

        private void replaceTask(TaskState end) {
            setTask(TaskState.SHUTDOWN, end);
            addTask(nightly && !node.drained ? TaskState.READY : TaskState.RUNNING, TaskState.PENDING);
            schedule();
        }

        private boolean mayRunOn(Node candidate) {
            return candidate.state == NodeState.READY
                    && !candidate.drained
                    && !candidate.paused
                    && (constraints.isEmpty() || constraints.contains(SwarmService.constraintFor(candidate.name)));
        }

        private boolean hasLostTask() {
            return tasks.getLast().timestamp().isBefore(node.startedAt.wall());
        }

        private void schedule() {
            if (scaledToZero) {
                return;
            }
            SwarmTask task = tasks.getLast();
            if (task.nodeId().isEmpty()) {
                Stream.concat(Stream.of(node), nodes.stream())
                        .filter(this::mayRunOn)
                        .findFirst()
                        .ifPresent(chosen -> {
                            node = chosen;
                            setTask(
                                    nightly ? TaskState.READY : TaskState.RUNNING,
                                    nightly ? TaskState.WAITING : TaskState.STARTING);
                        });
            } else if (node.state == NodeState.DOWN || node.drained || (node.contactAt.equals(now) && hasLostTask())) {
                replaceTask(TaskState.SHUTDOWN);
            } else if (!nightly && task.timestamp().until(now.wall()).toSeconds() >= TASK_START) {
                if (crashing && (task.isRunning() || !runsBeforeCrash)) {
                    replaceTask(TaskState.FAILED);
                } else if (!task.isRunning()) {
                    setTask(TaskState.RUNNING, TaskState.RUNNING);
                }
            }
        }

        private SwarmService describe() {
            return new SwarmService(
                    name,
                    name,
                    new SwarmService.Mode.Replicated(scaledToZero ? 0 : countReplicas(name) + (lacksReplica ? 1 : 0)),
                    labels,
                    List.of(),
                    version,
                    /* updating= */ false,
                    hasData,
                    /* oneShot= */ false,
                    new SwarmService.Template(
                            constraints,
                            List.of(),
                            Placements.Resources.ZERO,
                            /* onePerNode= */ false,
                            /* sharedData= */ false,
                            /* restartDelayMillis= */ nightly ? 86_400_000 : 5_000,
                            /* startFirst= */ false));
        }
    }

    ScriptedSwarm(Timestamp start) {
        now = start;
        IntStream.rangeClosed(1, 3).forEach(number -> nodes.add(new Node(number)));
        leader = nodes.get(1);
        leaderSince = leader.startedAt;
    }

    private int countReplicas(String name) {
        return (int)
                services.stream().filter(service -> service.name.equals(name)).count();
    }

    /** Deploys a service, or one more replica of it. */
    public Service deploy(String name, String host) {
        services.add(new Service(name, node("id-" + host)));
        return services.getLast();
    }

    public void setDrained(String host, boolean on) {
        Node node = node("id-" + host);
        node.drained = on;
        node.drainedByUser = on;
    }

    /** Changes a host's IP address, so that the other nodes can no longer reach its Docker daemon. */
    public void renumber(String host) {
        Node node = node("id-" + host);
        node.addressChange = Optional.of(new LocalFacts.AddressChange(
                InetAddress.ofLiteral(node.address), InetAddress.ofLiteral("10.0.0.99"), "eth0"));
    }

    /** Makes the host leave the Swarm and create a new one. Its old entry remains. */
    void createOwnSwarm(String host) {
        node("id-" + host).inOwnSwarm = true;
    }

    /** Makes the host leave the Swarm. Its old entry remains. */
    void leave(String host) {
        node("id-" + host).inNoSwarm = true;
    }

    /** Keeps the managers from reaching each other, as a firewall on port 2377 does. */
    void setRaftBlocked(boolean on) {
        raftBlocked = on;
    }

    public void demote(String host) {
        node("id-" + host).worker = true;
        node("id-" + host).voter = false;
    }

    public void removeNode(String host) {
        nodes.remove(node("id-" + host));
    }

    boolean hasVotesForQuorum(Node self) {
        List<Node> voters = nodes.stream().filter(node -> node.voter).toList();
        return !raftBlocked && 2 * voters.stream().filter(self::reaches).count() > voters.size();
    }

    boolean reachesGateway(Node node) {
        return aloneWithGateway.map(node::equals).orElse(node.connected);
    }

    private Node node(String id) {
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    private Service service(String name) {
        return services.stream()
                .filter(service -> service.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    private boolean hasPassed(int seconds, Timestamp since) {
        return since.hasReachedAge(Duration.ofSeconds(seconds), now);
    }

    void advanceTo(Timestamp time) {
        now = time;
        nodes.stream().filter(node -> !node.isOnline()).forEach(node -> node.offlineAt = now);
        List<Node> voting = nodes.stream()
                .filter(node -> node.voter && node.isOnline() && !raftBlocked)
                .toList();
        if (2L * voting.size() <= nodes.stream().filter(node -> node.voter).count() || !leader.isOnline()) {
            leader = voting.isEmpty() ? leader : voting.getLast();
            leaderSince = now.plus(Duration.ofSeconds(ELECTION));
        }
        if (now.isBefore(leaderSince)) {
            return;
        }
        for (Node node : nodes) {
            if (hasPassed(REGISTER, node.offlineAt)) {
                node.contactAt = now;
                node.state = NodeState.READY;
                node.voter |= !node.worker && hasPassed(BACK_IN_RAFT, node.offlineAt);
            } else if (!hasPassed(NEW_LEADER_GRACE, leaderSince)) {
                node.state = NodeState.UNKNOWN;
            } else if (hasPassed(HEARTBEAT, node.contactAt)) {
                node.state = NodeState.DOWN;
            }
        }
        services.forEach(Service::schedule);
    }

    /** Makes every operation of this kind fail with the given error. */
    void fail(Action action, String error) {
        errors.put(action, error);
    }

    Optional<String> findError(Action action) {
        return Optional.ofNullable(errors.get(action));
    }

    void setListsServices(boolean on) {
        listsServices = on;
    }

    void setListsStandaloneContainers(boolean on) {
        listsStandaloneContainers = on;
    }

    void setStartErrors(List<String> errors) {
        startErrors = errors;
    }

    void makeSwarmFilesUnreadable() {
        swarmFilesReadable = false;
    }

    void setRestartObstacle(Optional<String> obstacle) {
        restartObstacle = obstacle;
    }

    /** Returns how long Docker takes for the operation. */
    static Duration durationOf(Operation operation) {
        return Duration.ofSeconds(
                switch (operation) {
                    case Operation.Force _ -> ELECTION;
                    case Operation.RestartDocker _ -> 5;
                    default -> 0;
                });
    }

    void execute(Node self, Operation operation) {
        version++;
        switch (operation) {
            case Operation.Force _ -> {
                nodes.forEach(node -> node.voter = node.equals(self));
                leader = self;
                leaderSince = now;
                advanceTo(now);
            }
            case Operation.RestartDocker _ -> self.setRunning(true);
            case Operation.Drain drain -> drain.nodeIds().forEach(id -> node(id).drained = true);
            case Operation.Pause pause -> pause.nodeIds().forEach(id -> node(id).paused = true);
            case Operation.Activate(String id) -> {
                node(id).drained = node(id).drainedByUser;
                node(id).paused = false;
            }
            case Operation.Pin(var pins) ->
                pins.forEach(pin ->
                        service(pin.service()).pinnedTo(pin.host()).withLabel(SwarmService.PIN_LABEL, pin.host()));
            case Operation.Unpin(var pins) ->
                pins.forEach(pin -> service(pin.service()).pinnedTo().labels.remove(SwarmService.PIN_LABEL));
            case Operation.Snapshot _ -> {}
            default -> throw new AssertionError("unexpected on " + self.name + ": " + operation);
        }
    }

    /** Returns the state that Docker reports, or empty while its requests block because it has just lost its leader. */
    private Optional<SwarmState> stateOf(Node self) {
        if (!self.running) {
            return Optional.of(SwarmState.DOCKER_DOWN);
        }
        if (self.worker || self.contactAt.equals(now)) {
            return Optional.of(self.voter ? SwarmState.HAS_LEADER : SwarmState.WORKER);
        }
        if (!hasPassed(BLOCKED_POLL, self.startedAt)) {
            return Optional.of(SwarmState.STARTING);
        }
        return Optional.of(SwarmState.NO_LEADER).filter(_ -> hasPassed(BLOCKED_POLL, self.contactAt));
    }

    private DockerState.PollResult poll(Node self, SwarmState state) {
        List<SwarmNode> all = nodes.stream().map(Node::describe).toList();
        boolean hasLeader = state == SwarmState.HAS_LEADER;
        List<Manager> managers = all.stream()
                .filter(_ -> self.running && !self.inNoSwarm)
                .flatMap(node -> node.manager().stream())
                .map(manager -> hasLeader
                        ? manager
                        : new Manager(manager.id(), Optional.empty(), manager.endpoint(), Optional.empty(), false))
                .toList();
        return new DockerState.PollResult(
                new SwarmSnapshot(
                        state,
                        "",
                        Optional.empty(),
                        Optional.of(self.id()).filter(_ -> self.running && !self.inNoSwarm),
                        Optional.of(self.address),
                        managers,
                        hasLeader ? all : List.of(),
                        Optional.of(new ClusterFacts("swarm", false, 4789, Optional.of("ca"), 0))
                                .filter(_ -> hasLeader),
                        now.nanos(),
                        Optional.empty(),
                        SwarmSnapshot.LocalState.OTHER),
                Optional.of("/var/lib/docker"),
                /* liveRestore= */ false);
    }

    private DockerState.PollResult pollOwnSwarm(Node self) {
        String id = "new-" + self.name;
        Optional<String> name = Optional.of(self.name);
        Optional<Endpoint> endpoint = Optional.of(new Endpoint(self.address, Endpoint.SWARM_PORT));
        Manager manager = new Manager(id, name, endpoint, Optional.of(Reachability.REACHABLE), /* leader= */ true);
        SwarmNode node = new SwarmNode(
                id,
                name,
                NodeRole.MANAGER,
                Availability.ACTIVE,
                NodeState.READY,
                Optional.of(self.address),
                version,
                Set.of(),
                Optional.of(manager),
                new SwarmNode.Traits(Map.of(), Placements.Resources.ZERO));
        return new DockerState.PollResult(
                new SwarmSnapshot(
                        SwarmState.HAS_LEADER,
                        "",
                        Optional.empty(),
                        Optional.of(id),
                        Optional.of(self.address),
                        List.of(manager),
                        List.of(node),
                        Optional.of(new ClusterFacts(id, false, 4789, Optional.of(id), 0)),
                        now.nanos(),
                        Optional.empty(),
                        SwarmSnapshot.LocalState.OTHER),
                Optional.of("/var/lib/docker"),
                /* liveRestore= */ false);
    }

    /** Returns the result of a query on that host, or empty if it gives none now. */
    Optional<Object> answer(Node self, Query<?> query) {
        Optional<SwarmState> state = stateOf(self);
        boolean hasLeader = state.equals(Optional.of(SwarmState.HAS_LEADER));
        Stream<Node> reached = nodes.stream().filter(self::reaches);
        return Optional.ofNullable(
                switch (query) {
                    case Query.PollDocker _ when self.inNoSwarm -> poll(self, SwarmState.INACTIVE);
                    case Query.PollDocker _ when self.inOwnSwarm -> pollOwnSwarm(self);
                    case Query.ListServices _
                    when self.inOwnSwarm ->
                        new ApiReply.Ok<>(new Workload(List.of(), List.of(), /* includesEndedTasks= */ true));
                    case Query.PollDocker _ ->
                        state.map(known -> poll(self, known)).orElse(null);
                    case Query.ListServices _ when hasLeader && !listsServices -> new ApiReply.Refused<>(500, "failed");
                    case Query.ListServices _
                    when hasLeader ->
                        new ApiReply.Ok<>(new Workload(
                                services.stream()
                                        .map(Service::describe)
                                        .distinct()
                                        .toList(),
                                services.stream()
                                        .flatMap(service -> service.tasks.stream())
                                        .toList(),
                                /* includesEndedTasks= */ true));
                    case Query.ListTaskContainers _ ->
                        new ApiReply.Ok<>(services.stream()
                                .filter(service -> service.node.equals(self)
                                        && service.tasks.getLast().isRunning()
                                        && !service.hasLostTask())
                                .map(service -> new TaskContainer(
                                        service.name,
                                        service.tasks.getLast().id(),
                                        service.name,
                                        service.name,
                                        self.id(),
                                        false,
                                        DataLocation.NONE,
                                        /* hasAnonymousVolume= */ false,
                                        /* ready= */ true,
                                        /* pausedPorts= */ List.of(),
                                        /* volumes= */ List.of(),
                                        /* misplacedMount= */ Optional.empty()))
                                .toList());
                    case Query.ListClaimants _ -> new ApiReply.Ok<>(self.claimants);
                    case Query.CheckStandaloneContainers _ -> List.of();
                    case Query.ListStandaloneContainers _ when !listsStandaloneContainers -> null;
                    case Query.ListStandaloneContainers _ -> new ApiReply.Ok<>(List.of());
                    case Query.InspectDaemon _ ->
                        new ApiReply.Ok<>(
                                new DaemonInfo(Optional.of(self.startedAt.toString()), startErrors, restartObstacle));
                    case Query.InspectOverlay _ ->
                        new ApiReply.Ok<>(
                                new Overlay(reached.map(node -> node.address).collect(Collectors.toSet()), Set.of()));
                    case Query.ProbeGossipPort(String address) ->
                        reached.anyMatch(node -> node.address.equals(address));
                    case Query.FindReachableNodes _ ->
                        reached.filter(node -> !node.equals(self)).map(Node::id).collect(Collectors.toSet());
                    case Query.ProbeManager(Endpoint manager) ->
                        new ProbeHistory.ProbeResult(
                                reached.anyMatch(node -> node.address.equals(manager.host()))
                                        ? ProbeOutcome.ANSWERS
                                        : ProbeOutcome.SILENT,
                                List.of(),
                                Optional.empty());
                    case Query.ProbeWitness(Witness witness) ->
                        new Witness.ProbeResult(
                                witness,
                                reachesGateway(self) ? Witness.Outcome.ANSWERED : Witness.Outcome.SILENT,
                                reachesGateway(self) ? "10.0.0.254 responded to ARP" : "10.0.0.254 did not respond");
                    case Query.CheckFence check ->
                        check.managers().stream()
                                .filter(manager -> node(manager.nodeId()).running)
                                .map(manager -> manager.name() + ": exit status 1")
                                .toList();
                    case Query.FindUnreachableRouters _ -> new OneWayPartition.UnreachableRouters(List.of(), List.of());
                    case Query.GetLocalFacts _ ->
                        new LocalFacts(
                                now.since(self.startedAt),
                                Optional.of(version).filter(_ -> swarmFilesReadable),
                                Optional.empty(),
                                Optional.of(false),
                                self.addressChange,
                                List.of());
                    case Query.ListLocalAddresses _ -> Set.of(InetAddress.ofLiteral(self.address));
                    case Query.CheckStorage _ -> StorageStatus.HEALTHY;
                    case Query.ListGossipPeers _ -> new ApiReply.Ok<>(Set.of());
                    case Query.CheckGossipPort _, Query.VerifyManagerCertificate _, Query.SyncJoinTokens _ -> true;
                    default -> null;
                });
    }
}

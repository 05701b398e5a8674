package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.ForceFixtures;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Test fixture: a Swarm of three managers as the agent on host1, the leader, sees it. Host n has the name
 * {@code host<n>}, the node ID {@code m<n>} and the agent name {@code a<n>}. The stateless service {@code web}
 * runs on host1 and host2. The service {@code db} has one replica with a local volume, no constraints, and runs
 * on host3.
 *
 * <p>The fields, and methods such as {@link #runsOn} and {@link #nodeDown}, only change the fake Swarm. The
 * agent sees the changes at the next {@link #poll}, and remembers what earlier polls showed. So
 * {@code runsOn("m2").poll().runsOn("m3").poll()} is a service that moves. {@link #loseLeader} and the reports
 * of other agents reach the agent at once.
 */
public final class DataFixture {
    /** The version of a changed node entry, which must exceed the version of the initial entries. */
    private static final long CHANGED_VERSION = 11;

    /** Holds the agent's knowledge and its clock. */
    public final WorldBuilder builder;

    public final List<SwarmNode> nodes =
            new ArrayList<>(List.of(NodeBuilder.leader(1), NodeBuilder.manager(2), NodeBuilder.manager(3)));

    /** The names of further stateful services, each with one replica on host2. */
    public final List<String> otherServices = new ArrayList<>();

    // The remaining fields describe db.
    public final Map<String, String> labels = new HashMap<>();
    public final List<String> constraints = new ArrayList<>();
    public final List<SwarmTask> tasks = new ArrayList<>();
    public final List<SwarmService.PublishedPort> ports = new ArrayList<>();
    public String serviceId = "db";
    public final Set<String> unreadyTasks = new HashSet<>();
    public int replicas = 1;
    public boolean localVolume = true;
    public boolean sharedStorage;
    public boolean unnamedVolume;
    /** Whether each node may run at most one replica. */
    public boolean onePerNode;
    /** Whether the restart policy is "none", so that Swarm does not replace an ended task. */
    boolean oneShot;
    /** Whether the restart delay is that of a periodic job. */
    boolean periodic;
    /** Whether a rolling update is unfinished. */
    public boolean updating;

    public DataFixture() {
        builder = new WorldBuilder();
        runsOn("m3");
    }

    /** Replaces all tasks of db with one running task on each of the given nodes. */
    public DataFixture runsOn(String... nodeIds) {
        tasks.clear();
        for (String nodeId : nodeIds) {
            int slot = tasks.size() + 1;
            addTaskInSlot(slot, nodeId, /* desired= */ TaskState.RUNNING, /* state= */ TaskState.RUNNING);
        }
        return this;
    }

    public DataFixture removeTasks() {
        tasks.clear();
        return this;
    }

    /** Adds a task of db's first replica that is newer than all existing tasks. */
    public DataFixture addTask(String nodeId, TaskState desired, TaskState state) {
        return addTaskInSlot(1, nodeId, desired, state);
    }

    public String lastTaskId() {
        return tasks.getLast().id();
    }

    private DataFixture addTaskInSlot(int slot, String nodeId, TaskState desired, TaskState state) {
        Instant updatedAt = builder.world().now().wall().plusMillis(tasks.size());
        tasks.add(new TaskBuilder("t" + tasks.size(), serviceId)
                .nodeId(nodeId)
                .slot(slot)
                .desired(desired)
                .state(state)
                .updatedAt(updatedAt)
                .build());
        return this;
    }

    /** Replaces the host's node entry with a ready worker. */
    public DataFixture replaceWithWorker(int hostNumber, String nodeId, String name) {
        return replaceNode(hostNumber, node -> node.id(nodeId).hostname(name));
    }

    /** Makes the host a ready node that has the manager role but is not a Raft member. */
    public DataFixture managerOutsideRaft(int hostNumber) {
        return replaceNode(hostNumber, node -> node.role(NodeRole.MANAGER));
    }

    /** Replaces the host's node entry. The builder starts with a ready worker. */
    public DataFixture replaceNode(int hostNumber, UnaryOperator<NodeBuilder> customizer) {
        NodeBuilder node = new NodeBuilder(hostNumber).version(CHANGED_VERSION);
        nodes.set(hostNumber - 1, customizer.apply(node).build());
        return this;
    }

    public SwarmNode node(int hostNumber) {
        return nodes.get(hostNumber - 1);
    }

    public DataFixture nodeDown(int hostNumber) {
        return replaceNode(hostNumber, node -> node.role(NodeRole.MANAGER).state(NodeState.DOWN));
    }

    public DataFixture setAvailability(int hostNumber, Availability availability) {
        boolean isLeader = hostNumber == 1;
        return replaceNode(
                hostNumber,
                node -> node.inRaft(Reachability.REACHABLE, isLeader).availability(availability));
    }

    /** Lets the agent poll the current nodes, services, tasks and containers while the Swarm has a leader. */
    public DataFixture poll() {
        SwarmService web = new ServiceBuilder("web").replicas(2).build();
        List<SwarmTask> allTasks = new ArrayList<>(tasks);
        allTasks.add(new TaskBuilder("w1", "web").nodeId("m1").slot(1).build());
        allTasks.add(new TaskBuilder("w2", "web").nodeId("m2").slot(2).build());
        List<SwarmService> services = new ArrayList<>(List.of(dbService(), web));
        for (String name : otherServices) {
            services.add(new ServiceBuilder(name).replicas(1).withLocalData().build());
            allTasks.add(new TaskBuilder(name + ".1", name).nodeId("m2").slot(1).build());
        }
        List<TaskContainer> localContainers = allTasks.stream()
                .filter(task -> task.isRunning() && task.isOn("m1"))
                .map(this::containerOf)
                .toList();
        var workload = new Workload(services, allTasks, /* includesEndedTasks= */ true);
        builder.withLeader(nodes.toArray(SwarmNode[]::new))
                .stub(new Query.ListServices(), new ApiReply.Ok<>(workload))
                .stub(new Query.ListGossipPeers(), new ApiReply.Ok<>(Set.of()))
                .stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(localContainers));
        return this;
    }

    private SwarmService dbService() {
        var template = new SwarmService.Template(
                List.copyOf(constraints),
                /* architectures= */ List.of(),
                Placements.Resources.ZERO,
                onePerNode,
                sharedStorage,
                /* restartDelayMillis= */ periodic ? 86_400_000 : 5_000,
                /* startFirst= */ false);
        return new SwarmService(
                serviceId,
                /* name= */ "db",
                ServiceBuilder.mode(replicas),
                labels,
                ports,
                /* version= */ 1,
                updating,
                localVolume,
                oneShot,
                template);
    }

    private TaskContainer containerOf(SwarmTask task) {
        return new TaskContainer(
                /* containerId= */ task.id(),
                /* taskId= */ task.id(),
                /* serviceId= */ task.serviceId(),
                /* service= */ task.serviceId(),
                /* nodeId= */ "m1",
                /* paused= */ false,
                /* data= */ DataLocation.NONE,
                /* hasAnonymousVolume= */ unnamedVolume && task.serviceId().equals(serviceId),
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
    }

    /** Loses the leader and all other nodes. Also restarts the agent, so that only its persistent state remains. */
    public DataFixture loseLeader() {
        var containers = builder.world().result(new Query.ListTaskContainers()).orElseThrow();
        builder.restartAgent().withDocker(SwarmState.NO_LEADER).stub(new Query.ListTaskContainers(), containers);
        builder.stub(new Query.FindReachableNodes(), Set.of());
        return this;
    }

    /** Loses the leader while one other node stays reachable. Null, from an empty CSV cell, means that no node does. */
    DataFixture loseLeaderButReach(@Nullable String nodeId) {
        loseLeader();
        return nodeId == null ? this : reachable(nodeId);
    }

    /** Sets the other nodes whose Docker daemon answers probes. */
    DataFixture reachable(String... nodeIds) {
        builder.stub(new Query.FindReachableNodes(), Set.of(nodeIds));
        return this;
    }

    DataFixture noNodeReachable() {
        return reachable();
    }

    /** Receives the report of a manager whose Docker has been in the given state for {@code age}. */
    DataFixture managerReports(int hostNumber, SwarmState state, Duration age, Optional<Set<String>> statefulServices) {
        Heartbeat report = WorldBuilder.report(hostNumber, state);
        Heartbeat.SwarmStatus status = report.swarm();
        builder.receiveReports(new Heartbeat(
                report.agent(),
                /* master= */ false,
                new Heartbeat.SwarmStatus(
                        status.state(),
                        age.toMillis(),
                        status.nodeId(),
                        status.nodeAddress(),
                        status.clusterId(),
                        status.leaderId(),
                        status.stateVersion(),
                        status.lastLogIndex()),
                new Heartbeat.Containers(
                        /* runningServices= */ Optional.empty(),
                        statefulServices.map(
                                ids -> ids.stream().collect(Collectors.toMap(id -> id, _ -> DataLocation.LOCAL))),
                        Set.of(),
                        Set.copyOf(unreadyTasks),
                        /* standaloneData= */ Optional.empty(),
                        /* volumes= */ Optional.empty(),
                        /* addressClashes= */ Optional.empty()),
                report.healing(),
                report.serving()));
        return this;
    }

    /** Receives a report that a standalone container on the host has mounted the volume. */
    public DataFixture agentReportsStandaloneContainer(int hostNumber, String volume) {
        var containers = new Heartbeat.Containers(
                /* runningServices= */ Optional.empty(),
                Optional.of(Map.of()),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                Optional.of(Set.of(SwarmService.dataKey(volume))),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        return receiveReport(hostNumber, "m" + hostNumber, containers);
    }

    /** Receives a report in which the host's agent claims to be the given node, and lists no services. */
    DataFixture agentReports(int hostNumber, String nodeId) {
        return receiveReport(hostNumber, nodeId, Heartbeat.Containers.EMPTY);
    }

    /** Receives a report in which the host's agent lists the services that run on the given node. */
    DataFixture agentReportsRunning(int hostNumber, String nodeId, String... services) {
        var containers = new Heartbeat.Containers(
                Optional.of(Set.of(services)),
                /* dataLocations= */ Optional.empty(),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        return receiveReport(hostNumber, nodeId, containers);
    }

    /** Receives a report of where the host stores the data of db. */
    public DataFixture agentReportsData(int hostNumber, DataLocation location) {
        var containers = new Heartbeat.Containers(
                /* runningServices= */ Optional.empty(),
                Optional.of(Map.of("db", location)),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        return receiveReport(hostNumber, "m" + hostNumber, containers);
    }

    private DataFixture receiveReport(int hostNumber, String nodeId, Heartbeat.Containers containers) {
        builder.receiveReports(new Heartbeat(
                "a" + hostNumber,
                /* master= */ false,
                new Heartbeat.SwarmStatus(
                        Optional.of(SwarmState.WORKER),
                        /* stateMillis= */ 0,
                        Optional.of(nodeId),
                        Optional.of("10.0.0." + hostNumber),
                        /* clusterId= */ Optional.empty(),
                        /* leaderId= */ Optional.empty(),
                        StateVersion.INITIAL,
                        /* lastLogIndex= */ Optional.empty()),
                containers,
                Heartbeat.Healing.INITIAL,
                AddressReport.EMPTY));
        return this;
    }

    /** Records that host1 has forced a new cluster, which leaves the other two nodes down. */
    public DataFixture force(Result result) {
        Duration timeUntilForce = Duration.ofSeconds(40);
        builder.advanceClock(timeUntilForce);
        Set<String> lostNodes = Set.of("m2", "m3");
        List<Operation.ServicePin> pins = DataSafety.pinsForForce(builder.world());
        builder.recordAction(ForceFixtures.forceOnHost1(lostNodes, pins), result);
        return nodeDown(2).nodeDown(3);
    }

    /** Adds Holdfast's pin to db: a placement constraint, and the label that marks the constraint as temporary. */
    public DataFixture pinnedTo(String host) {
        labels.put(SwarmService.PIN_LABEL, host);
        constraints.add("node.hostname==" + host);
        return this;
    }

    /** Executes the pin that the pin rule currently proposes. */
    public DataFixture applyPin() {
        Plan.Act act = (Plan.Act) builder.plan(Rules.PIN);
        builder.recordAction(act, Result.SUCCESS);
        Operation.Pin pin = (Operation.Pin) act.operation();
        return pinnedTo(pin.pins().getFirst().host()).poll();
    }

    /** Simulates {@code docker stack deploy}, which removes the pin. */
    public DataFixture redeploy() {
        labels.clear();
        constraints.clear();
        return this;
    }

    public DataFixture advanceSeconds(int seconds) {
        builder.runSeconds(seconds);
        return this;
    }

    /**
     * Describes the rule's current plan, for example "pin db on host3". The text is empty if there is nothing to do.
     */
    public String describePlan(Rules rule) {
        return describe(builder.plan(rule));
    }

    static String describe(Plan plan) {
        return plan instanceof Plan.Nothing
                ? ""
                : plan.kind() + " " + plan.detail().orElse("");
    }

    /** Polls, and returns db as {@code holdfast pin} sees it. */
    public PinCandidate pinCandidate() {
        var details = new PinCandidate.Details(Optional.empty(), List.of(), /* startFirst= */ false);
        return PinCandidate.of(
                dbService(), details, poll().builder.world().persistentState().taskMap());
    }

    Outage outage() {
        return Outage.of(builder.world(), builder.world().now());
    }

    /** Forces a new cluster and pins db, whose task then stays pending because host3 is down. */
    public DataFixture forceAndPinToLostHost() {
        return loseLeader()
                .force(Result.SUCCESS)
                .poll()
                .applyPin()
                .removeTasks()
                .addTask(/* nodeId= */ null, /* desired= */ TaskState.RUNNING, /* state= */ TaskState.PENDING)
                .poll();
    }
}

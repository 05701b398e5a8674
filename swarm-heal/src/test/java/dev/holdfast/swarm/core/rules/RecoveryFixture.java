package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Test fixture for the rules that clean up after a forced recovery. It fakes the Docker daemon of m1, the leader of
 * three managers, which runs task t1 of the service "web" (with an ingress port) and the standalone container "proxy".
 * Host number N has the node id mN and the agent aN.
 *
 * <p>A typical test calls {@link #force()}, changes fields to alter what Docker reports, lets {@link #runSeconds}
 * execute the actions that the real rules plan, and checks the {@link #actionLog}.
 *
 * <p>As in Docker, a forced recovery changes the daemon's name in the overlay network's gossip, and only a restart of
 * the daemon recreates its ingress load balancer.
 */
public final class RecoveryFixture {

    /** Long enough for the first check of ports and networks, which waits until the nodes are stable. */
    private static final int WARM_UP_SECONDS = 20;
    /** A journal id that does not collide with the ids that the builder assigns. */
    private static final long FORCE_ENTRY_ID = -1;

    private static final Duration TYPICAL_FORCE_DURATION = Duration.ofSeconds(9);
    private static final ForceRequest REQUEST =
            new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Optional.of(WorldBuilder.CLUSTER));

    private static final Set<Rules> REPAIR_RULES = EnumSet.of(
            Rules.RECOVER,
            Rules.RESTORE_CONTAINERS,
            Rules.HOLD,
            Rules.REJOIN_GOSSIP,
            Rules.START_SERVICE,
            Rules.REQUEUE,
            Rules.RECONNECT,
            Rules.REMOVE_LINK);

    public final WorldBuilder builder;
    final List<Plan.Act> executed = new ArrayList<>();
    public final List<SwarmTask> tasks = new ArrayList<>(List.of(webTask("t1").build()));
    public SwarmService web = webService().build();
    public List<SwarmService> otherServices = List.of();

    public Set<String> gossipPeers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
    /** The ids of the other nodes whose gossip port accepts connections. */
    public Set<String> reachableNodes = Set.of("m2", "m3");

    /** The ids of the tasks that a service update has skipped. */
    Set<String> outdatedTasks = Set.of();

    public String gossipName = "first";
    private Instant loadBalancerCreated = Instant.EPOCH;
    public boolean gossipPortOpen = true;
    public StandaloneContainer proxy = proxyContainer(true, Instant.EPOCH);
    private final List<SwarmNode> nodes = new ArrayList<>();
    /** The result that the journal records for each executed action. */
    public Result actionResult = Result.SUCCESS;

    /** The reason that is recorded for a forced recovery. */
    Reason forceReason = Reason.QUORUM_LOST;
    /** Whether an action that does not fail changes the fake daemon. */
    boolean actionsTakeEffect = true;

    public RecoveryFixture() {
        this(HealConfig.RESTART_BY_SYSTEMD);
    }

    public RecoveryFixture(List<String> restartCommand) {
        Duration anyDuration = Duration.ofSeconds(30);
        builder = new WorldBuilder(new HealConfig(
                RecoveryPolicy.GUARDED,
                anyDuration,
                List.of(),
                /* fenceCheck= */ List.of(),
                anyDuration,
                anyDuration,
                anyDuration,
                anyDuration,
                restartCommand,
                HealConfig.RejoinMode.AUTO));
        builder.addSensor(query -> switch (query) {
            case Query.CheckGossipPort _ -> gossipPortOpen;
            case Query.ListGossipPeers _ -> new ApiReply.Ok<>(gossipPeers);
            case Query.ListOverlayNetworks _ -> new ApiReply.Ok<>(List.of());
            case Query.FindReachableNodes _ -> reachableNodes;
            case Query.ProbeGossipPort(String address) -> reachableNodes.contains(address.replace("10.0.0.", "m"));
            case Query.ListUpToDateTasks _ ->
                new ApiReply.Ok<>(tasks.stream()
                        .map(SwarmTask::id)
                        .filter(id -> !outdatedTasks.contains(id))
                        .collect(Collectors.toSet()));
            case Query.ProbeTcpPort _ -> false;
            case Query.ProbeManager _ -> new ProbeHistory.ProbeResult(ProbeOutcome.SILENT, List.of(), Optional.empty());
            case Query.ProbeWitness(Witness witness) -> new Witness.ProbeResult(witness, Witness.Outcome.ANSWERED, "");
            case Query.InspectOverlay _ -> new ApiReply.Ok<>(overlay());
            case Query.ListServices _ ->
                new ApiReply.Ok<>(new Workload(
                        Stream.concat(Stream.of(web), otherServices.stream()).toList(), List.copyOf(tasks), true));
            case Query.CheckStandaloneContainers _ -> List.of();
            case Query.ProbeServicePorts _ ->
                builder.world().nodes().stream()
                        .collect(Collectors.toMap(
                                node -> new Endpoint(node.hostAddress().orElseThrow(), 80),
                                _ -> PortOutcome.OPEN,
                                (first, _) -> first));
            case Query.ListStandaloneContainers _ -> new ApiReply.Ok<>(List.of(proxy));

            default -> null;
        });
        withReachableManagers(3).runSeconds(WARM_UP_SECONDS);
    }

    private Overlay overlay() {
        String endpointId = "made " + loadBalancerCreated;
        LoadBalancer ingress =
                new LoadBalancer("ingress", endpointId, loadBalancerCreated, Set.of(gossipName), Set.of("web"));
        return new Overlay(gossipPeers, Set.of(ingress));
    }

    static StandaloneContainer proxyContainer(boolean running, Instant startedAt) {
        return new StandaloneContainer(
                "c9",
                "proxy",
                running,
                /* startsWithDaemon= */ true,
                /* awaitsNetwork= */ false,
                /* attachTimedOut= */ false,
                startedAt,
                /* autoRemove= */ Optional.of(false));
    }

    /** Returns the proxy after Docker has failed to attach it to its overlay network. */
    static StandaloneContainer unattachedProxyContainer(boolean attachTimedOut) {
        return new StandaloneContainer(
                "c9",
                "proxy",
                /* running= */ false,
                /* startsWithDaemon= */ true,
                /* awaitsNetwork= */ true,
                attachTimedOut,
                Instant.EPOCH,
                /* autoRemove= */ Optional.of(false));
    }

    public static ServiceBuilder webService() {
        return new ServiceBuilder("web").ports(List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ true)));
    }

    static TaskBuilder webTask(String id) {
        return new TaskBuilder(id, "web");
    }

    public RecoveryFixture withReachableManagers(int count) {
        return withReachableManagers(count, count);
    }

    /** Replaces the node list by {@code total} managers, of which the first {@code reachable} are up. */
    public RecoveryFixture withReachableManagers(int reachable, int total) {
        nodes.clear();
        IntStream.rangeClosed(1, total).forEach(n -> nodes.add(WorldBuilder.manager(n, n <= reachable)));
        builder.stopReports("a2").stopReports("a3").withLeader(nodes.toArray(SwarmNode[]::new));
        IntStream.rangeClosed(2, reachable)
                .forEach(n -> builder.receiveReports(WorldBuilder.report(n, SwarmState.HAS_LEADER)));
        return this;
    }

    public RecoveryFixture force() {
        return force(Result.SUCCESS);
    }

    public RecoveryFixture force(Result forceResult) {
        return force(forceResult, TYPICAL_FORCE_DURATION);
    }

    /**
     * Records a forced recovery after the loss of m2 and m3. Whatever its recorded result, m1 is then the only manager.
     */
    public RecoveryFixture force(Result forceResult, Duration duration) {
        recordForce(forceResult, duration);
        // The forced recovery restarts the gossip and stops the local task. The new leader has no heartbeats from m2
        // and m3.
        gossipName = "forced";
        tasks.set(0, webTask("t1").state(TaskState.PENDING).updatedAt(now()).build());
        return withReachableManagers(1).withNode(2, NodeState.UNKNOWN).withNode(3, NodeState.UNKNOWN);
    }

    /** Only writes the forced recovery to the journal, while there is no leader. */
    public RecoveryFixture recordForce(Result forceResult, Duration duration) {
        builder.withDocker(SwarmState.NO_LEADER).runRound();
        Set<String> lostNodes = Set.of("m2", "m3");
        Set<String> stoppedTasks = Set.of("t1");
        long epoch = 1;
        Optional<String> daemonRunId = Optional.of("first");
        Operation.Force force = new Operation.Force(
                REQUEST,
                Optional.of("m1"),
                epoch,
                daemonRunId,
                lostNodes,
                stoppedTasks,
                /* pins= */ List.of(),
                /* hasUnnamedVolumes= */ false,
                /* emptiedServices= */ Optional.of(List.of()));
        Plan.Act act = new Plan.Act(force, forceReason, RequiredPolicy.GUARDED);
        ActionHistory.Entry entry =
                ActionHistory.Entry.begin(FORCE_ENTRY_ID, act, builder.world().now());
        builder.stopReports("a2").stopReports("a3").advanceClock(duration);
        builder.apply(new Observation.ActionRecorded(
                entry.end(forceResult, "", builder.world().now())));
        return this;
    }

    RecoveryFixture withNode(int number, NodeState state) {
        return withNode(number, state, Availability.ACTIVE);
    }

    /** Adds or replaces a node in the leader's list. */
    RecoveryFixture withNode(int number, NodeState state, Availability availability) {
        return putNode(
                nodeAfterForce(number).state(state).availability(availability).build());
    }

    /** Lists the node as ready, but still drained by Holdfast. */
    RecoveryFixture withReturnedNode(int number) {
        return putNode(nodeAfterForce(number).drainedByHoldfast().build());
    }

    /** Returns a builder for a node with the manager role. After the forced recovery, only m1 is a Raft member. */
    private static NodeBuilder nodeAfterForce(int number) {
        NodeBuilder node = new NodeBuilder(number).role(NodeRole.MANAGER);
        return number == 1 ? node.inRaft(Reachability.REACHABLE, /* isLeader= */ true) : node;
    }

    RecoveryFixture putNode(SwarmNode node) {
        nodes.removeIf(old -> old.id().equals(node.id()));
        nodes.add(node);
        builder.withLeader(nodes.toArray(SwarmNode[]::new));
        return this;
    }

    private NodeBuilder uncordoned(String id) {
        SwarmNode node = builder.world().node(id).orElseThrow();
        return nodeAfterForce(Integer.parseInt(id.substring(1)))
                .state(node.state())
                .availability(node.availability());
    }

    /** Returns the executed actions with their details, for example {@code snapshot; activate host1}. */
    public String actionLog() {
        return String.join(
                "; ",
                executed.stream()
                        .map(act -> (act.kind() + " " + act.detail().orElse("")).strip())
                        .toList());
    }

    /** Brings all managers back, moves the task of "web" to m2, and runs for two minutes. */
    public RecoveryFixture moveTaskToReturnedManager() {
        tasks.set(0, webTask("t2").nodeId("m2").updatedAt(now()).build());
        return withReachableManagers(3).runSeconds(120);
    }

    public RecoveryFixture switchToObservePolicy() {
        builder.withPolicy(RecoveryPolicy.OBSERVE);
        return this;
    }

    /** Runs one reconciliation round per second, and executes the first planned action of each round. */
    public RecoveryFixture runSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            findAction(builder.runRound()).ifPresent(this::execute);
            builder.advanceClock(Duration.ofSeconds(1));
        }
        return this;
    }

    private static Optional<Plan.Act> findAction(Round round) {
        return REPAIR_RULES.stream()
                .map(round::plan)
                .filter(Plan.Act.class::isInstance)
                .map(Plan.Act.class::cast)
                .findFirst();
    }

    private void execute(Plan.Act act) {
        executed.add(act);
        builder.recordAction(act, actionResult);
        if (actionsTakeEffect && actionResult != Result.FAILURE) {
            apply(act.operation());
        }
    }

    private void apply(Operation operation) {
        switch (operation) {
            case Operation.Drain drain ->
                drain.nodeIds()
                        .forEach(
                                id -> putNode(uncordoned(id).drainedByHoldfast().build()));
            case Operation.Pause pause ->
                pause.nodeIds()
                        .forEach(id -> putNode(uncordoned(id).pausedByHoldfast().build()));
            case Operation.Activate node -> putNode(uncordoned(node.subject()).build());
            case Operation.RestartDocker _ -> restartDaemon();
            case Operation.StartService _ ->
                tasks.add(webTask("new").updatedAt(now()).build());
            case Operation.ClearAttachment _ -> proxy = unattachedProxyContainer(/* attachTimedOut= */ false);
            case Operation.StartContainer _ when proxy.awaitsNetwork() -> proxy = proxyContainer(true, now());
            default -> {}
        }
    }

    /** Replaces the daemon process, which gets a new run id, gossip name and load balancer. */
    public RecoveryFixture restartDaemon() {
        gossipName = "restarted";
        loadBalancerCreated = now();
        builder.stub(
                new Query.InspectDaemon(),
                new ApiReply.Ok<>(
                        new DaemonInfo(Optional.of("since " + loadBalancerCreated), List.of(), Optional.empty())));
        return this;
    }

    public Instant now() {
        return builder.world().now().wall();
    }

    public long count(Action action) {
        return executed.stream().filter(act -> act.action() == action).count();
    }

    /** Returns the kind and the reason of the rule's current plan, for example {@code refuse cannot-restart}. */
    public String plan(Rules rule) {
        Plan plan = builder.plan(rule);
        return plan.kind() + " " + plan.reasonLabel();
    }

    public ServiceHealth health() {
        return ServiceHealth.of(builder.runRound().world()).orElseThrow();
    }
}

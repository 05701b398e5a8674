package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Test fixture for the rules that clean up after a force ({@code docker swarm init --force-new-cluster}). It fakes
 * the Docker daemon of m1, one of three managers, which runs the service "web" with an ingress port and the
 * standalone container "proxy". Tests change the fields to alter what Docker reports; {@link #run} executes the
 * actions that the real rules plan.
 *
 * <p>As in Docker, a force changes the daemon's name in the overlay network's gossip, and only a restart of the
 * daemon recreates its ingress load balancer.
 */
final class ForcedHost {

    private static final Duration TYPICAL_FORCE_DURATION = Duration.ofSeconds(9);
    private static final ForceRequest REQUEST =
            new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Scene.CLUSTER);

    private static final Set<Rules> REPAIR_RULES = EnumSet.of(
            Rules.RECOVER,
            Rules.RESTORE_CONTAINERS,
            Rules.ACTIVATE,
            Rules.REJOIN_GOSSIP,
            Rules.START_SERVICE,
            Rules.RECONNECT,
            Rules.REMOVE_LINK);

    final Scene scene;
    final List<Plan.Act> done = new ArrayList<>();
    final List<SwarmTask> tasks = new ArrayList<>(List.of(webTask("t1").build()));
    SwarmService web = webService().build();

    Set<String> peers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
    Set<String> living = Set.of("m2", "m3");
    String gossip = "first";
    Instant created = Instant.EPOCH;
    boolean listens = true;
    StandaloneContainer proxy = proxyContainer(true, Instant.EPOCH);
    final List<SwarmNode> nodes = new ArrayList<>();
    Result result = Result.SUCCESS;
    boolean helps = true;

    ForcedHost() {
        this(HealConfig.RESTART_BY_SYSTEMD);
    }

    ForcedHost(List<String> restartCommand) {
        Duration anyDuration = Duration.ofSeconds(30);
        scene = new Scene(new HealConfig(
                HealMode.GUARDED,
                anyDuration,
                List.of(),
                anyDuration,
                anyDuration,
                anyDuration,
                anyDuration,
                restartCommand,
                HealConfig.RejoinMode.AUTO));
        scene.sensor(query -> switch (query) {
            case Question.Listens _ -> listens;
            case Question.GossipPeers _ -> new ApiReply.Ok<>(peers);
            case Question.LivingNodes _ -> living;
            case Question.Connect _ -> false;
            case Question.Probe _ -> new Sightings.Probe(Reach.SILENT, List.of(), null);
            case Question.AskWitness(Witness witness) -> new Witness.Answer(witness, Witness.Outcome.ANSWERED, "");
            case Question.Networks _ -> new ApiReply.Ok<>(overlay());
            case Question.Services _ -> new ApiReply.Ok<>(new Workload(List.of(web), List.copyOf(tasks), true));
            case Question.Clients _ -> new ApiReply.Ok<>(List.of());
            case Question.Standalone _ -> new ApiReply.Ok<>(List.of(proxy));

            default -> null;
        });
        managers(3).run(20);
    }

    private Overlay overlay() {
        LoadBalancer ingress = new LoadBalancer("ingress", "made " + created, created, Set.of(gossip), Set.of("web"));
        return new Overlay(peers, Set.of(ingress));
    }

    static StandaloneContainer proxyContainer(boolean running, Instant startedAt) {
        return new StandaloneContainer("c9", "proxy", running, true, startedAt);
    }

    static ServiceBuilder webService() {
        return new ServiceBuilder("web").ports(List.of(new SwarmService.PublishedPort("tcp", 80, true)));
    }

    static TaskBuilder webTask(String id) {
        return new TaskBuilder(id, "web");
    }

    ForcedHost managers(int count) {
        return managers(count, count);
    }

    /** Replaces the node list by {@code total} managers, of which the first {@code reachable} are up. */
    ForcedHost managers(int reachable, int total) {
        nodes.clear();
        IntStream.rangeClosed(1, total).forEach(n -> nodes.add(Scene.manager(n, n <= reachable)));
        scene.silent("a2").silent("a3").leader(nodes.toArray(SwarmNode[]::new));
        IntStream.rangeClosed(2, reachable).forEach(n -> scene.hears(Scene.report(n, SwarmState.HAS_LEADER, null)));
        return this;
    }

    ForcedHost force() {
        return force(Result.SUCCESS);
    }

    ForcedHost force(Result forceResult) {
        return force(forceResult, TYPICAL_FORCE_DURATION);
    }

    /** Records a force after the loss of m2 and m3. Whatever its recorded result, m1 is then the only manager. */
    ForcedHost force(Result forceResult, Duration duration) {
        scene.engine(SwarmState.NO_LEADER).round();
        Set<String> lostNodes = Set.of("m2", "m3");
        Set<String> stoppedTasks = Set.of("t1");
        long epoch = 1;
        String daemonRunId = "first";
        Call.Force force = new Call.Force(REQUEST, "m1", epoch, daemonRunId, lostNodes, stoppedTasks, List.of(), false);
        Plan.Act act = new Plan.Act(force, Reason.QUORUM_LOST, "");
        History.Entry entry = History.Entry.begin(-1, act, scene.world().now());
        scene.silent("a2").silent("a3").tick(duration);
        scene.tell(new Observation.Recorded(
                entry.end(forceResult, "", scene.world().now())));
        gossip = "forced";
        tasks.set(0, webTask("t1").state("pending").updatedAt(now()).build());
        return managers(1).withNode(2, "unknown").withNode(3, "unknown");
    }

    ForcedHost withNode(int number, String state) {
        return withNode(number, state, "active");
    }

    /** Adds or replaces a node in the leader's list. */
    ForcedHost withNode(int number, String state, String availability) {
        return putNode(
                nodeAfterForce(number).state(state).availability(availability).build());
    }

    /** Lists the node as ready, but still drained by Holdfast. */
    ForcedHost withReturnedNode(int number) {
        return putNode(nodeAfterForce(number).drainedByHoldfast().build());
    }

    /** Starts a node with the manager role. After the force, only m1 is a Raft member. */
    private static NodeBuilder nodeAfterForce(int number) {
        NodeBuilder node = new NodeBuilder(number).role("manager");
        return number == 1 ? node.inRaft("reachable", true) : node;
    }

    private ForcedHost putNode(SwarmNode node) {
        nodes.removeIf(old -> old.id().equals(node.id()));
        nodes.add(node);
        scene.leader(nodes.toArray(SwarmNode[]::new));
        return this;
    }

    private void setDrained(String id, boolean drained) {
        SwarmNode node = scene.world().node(id).orElseThrow();
        NodeBuilder updated = nodeAfterForce(Integer.parseInt(id.substring(1)))
                .state(node.state())
                .availability(node.availability());
        if (drained) {
            updated.drainedByHoldfast();
        }
        putNode(updated.build());
    }

    /** Returns the executed actions with their details, for example {@code snapshot; activate host1}. */
    String calls() {
        return String.join(
                "; ",
                done.stream()
                        .map(act -> (act.kind() + " " + act.detail()).strip())
                        .toList());
    }

    ForcedHost othersTakeTheTask() {
        tasks.set(0, webTask("t2").nodeId("m2").updatedAt(now()).build());
        return managers(3).run(120);
    }

    ForcedHost observe() {
        scene.policy(HealMode.OBSERVE);
        return this;
    }

    /** Runs one reconciliation round per second, and executes the first planned action of each round. */
    ForcedHost run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            findAction(scene.round()).ifPresent(this::execute);
            scene.tick(Duration.ofSeconds(1));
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
        done.add(act);
        scene.did(act, result);
        if (helps && result != Result.FAILURE) {
            apply(act.call());
        }
    }

    private void apply(Call operation) {
        switch (operation) {
            case Call.Drain drain -> drain.nodeIds().forEach(id -> setDrained(id, true));
            case Call.Activate node -> setDrained(node.subject(), false);
            case Call.RestartEngine _ -> restartDaemon();
            case Call.StartService _ ->
                tasks.add(webTask("new").updatedAt(now()).build());
            default -> {}
        }
    }

    ForcedHost restartDaemon() {
        gossip = "restarted";
        created = now();
        scene.fact(new Question.DaemonStatus(), new ApiReply.Ok<>(new Daemon("since " + created, null)));
        return this;
    }

    Instant now() {
        return scene.world().now().wall();
    }

    long count(Action action) {
        return done.stream().filter(act -> act.action() == action).count();
    }

    /** Returns the kind and the reason of the rule's current plan, for example {@code refuse cannot-restart}. */
    String plan(Rules rule) {
        Plan plan = scene.plan(rule);
        return plan.kind() + " " + plan.reasonLabel();
    }

    ServiceHealth health() {
        return ServiceHealth.of(scene.round().world()).orElseThrow();
    }
}

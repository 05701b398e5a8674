package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.Placements;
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
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Manager m1, whose service web has an ingress port. As in Docker, a force renames the engine's gossip, and only a
 * restart renews its load balancer. What the gate admits is carried out.
 */
final class ForcedHost {

    static final ForceRequest REQUEST = new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Scene.CLUSTER);

    private static final Set<Rules> CURES = EnumSet.of(
            Rules.RECOVER,
            Rules.RESTORE_CONTAINERS,
            Rules.ACTIVATE,
            Rules.REJOIN_GOSSIP,
            Rules.START_SERVICE,
            Rules.RECONNECT,
            Rules.REMOVE_LINK);

    final Scene scene;
    final List<Plan.Act> done = new ArrayList<>();
    final List<SwarmTask> tasks = new ArrayList<>(List.of(task("t1", "m1", 1, "running", "running", Instant.EPOCH)));
    SwarmService web = web(1, false, false);
    Set<String> users = Set.of("web");
    Set<String> peers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
    Set<String> living = Set.of("m2", "m3");
    String gossip = "first";
    Instant created = Instant.EPOCH;
    boolean listens = true;
    StandaloneContainer proxy = new StandaloneContainer("c9", "proxy", true, true, Instant.EPOCH);
    final List<SwarmNode> nodes = new ArrayList<>();
    Result result = Result.SUCCESS;
    boolean helps = true;

    Witness.Outcome witness = Witness.Outcome.ANSWERED;

    ForcedHost() {
        this(HealConfig.RESTART_BY_SYSTEMD);
    }

    ForcedHost(List<String> command) {
        Duration any = Duration.ofSeconds(30);
        scene = new Scene(new HealConfig(
                HealMode.GUARDED, any, List.of(), any, any, any, any, command, HealConfig.RejoinMode.AUTO));
        scene.sensor(question -> switch (question) {
            case Question.Listens _ -> listens;
            case Question.GossipPeers _ -> new ApiReply.Ok<>(peers);
            case Question.LivingNodes _ -> living;
            case Question.Connect _ -> false;
            case Question.Probe _ -> new Sightings.Probe(Reach.SILENT, List.of(), null);
            case Question.AskWitness(Witness asked) -> new Witness.Answer(asked, witness, "");
            case Question.Networks _ ->
                new ApiReply.Ok<>(new Overlay(
                        gossip.isEmpty() ? Set.of() : peers,
                        Set.of(new LoadBalancer(
                                "ingress",
                                "made " + created,
                                created,
                                gossip.isEmpty() ? Set.of() : Set.of(gossip),
                                users))));
            case Question.Services _ -> new ApiReply.Ok<>(new Workload(List.of(web), List.copyOf(tasks), true));
            case Question.Clients _ -> new ApiReply.Ok<>(List.of());
            case Question.Standalone _ -> new ApiReply.Ok<>(List.of(proxy));

            default -> null;
        });
        managers(3, 3).run(20);
    }

    static SwarmService web(int replicas, boolean localData, boolean oneShot) {
        return new SwarmService(
                "web",
                "web",
                replicas,
                Map.of(),
                List.of(new SwarmService.PublishedPort("tcp", 80, true)),
                1,
                false,
                localData,
                oneShot,
                SwarmService.Template.of(List.of()));
    }

    static SwarmTask task(String id, String node, int slot, String desired, String state, Instant at) {
        return new SwarmTask(id, "web", node, slot, desired, state, "", at, Map.of());
    }

    ForcedHost managers(int reached, int all) {
        nodes.clear();
        IntStream.rangeClosed(1, all).forEach(n -> nodes.add(Scene.manager(n, n <= reached)));
        scene.silent("a2").silent("a3").leader(nodes.toArray(SwarmNode[]::new));
        IntStream.rangeClosed(2, reached).forEach(n -> scene.hears(Scene.report(n, SwarmState.HAS_LEADER, null)));
        return this;
    }

    ForcedHost force() {
        return force(Result.SUCCESS, 9);
    }

    ForcedHost force(Result how, int seconds) {
        scene.engine(SwarmState.NO_LEADER).round();
        Plan.Act act = new Plan.Act(
                new Call.Force(REQUEST, "m1", 1, "first", Set.of("m2", "m3"), Set.of("t1"), List.of(), false),
                Reason.QUORUM_LOST,
                "");
        History.Entry begun = History.Entry.begin(-1, act, scene.world().now());
        scene.silent("a2").silent("a3").tick(Duration.ofSeconds(seconds));
        scene.tell(new Observation.Recorded(begun.end(how, "", scene.world().now())));
        gossip = "forced";
        tasks.set(0, task("t1", "m1", 1, "running", "pending", now()));
        return managers(1, 1).node(2, "unknown", "active", false).node(3, "unknown", "active", false);
    }

    /** Lists that node in this state. Only m1 is in raft. */
    ForcedHost node(int n, String state, String availability, boolean drainedByHoldfast) {
        nodes.removeIf(node -> node.id().equals("m" + n));
        Map<String, String> labels = drainedByHoldfast ? Map.of("node.labels." + SwarmNode.DRAINED, "true") : Map.of();
        nodes.add(new SwarmNode(
                "m" + n,
                "host" + n,
                "manager",
                availability,
                state,
                "10.0.0." + n,
                10,
                Set.of(),
                n == 1 ? Scene.manager(1, true).manager() : null,
                new SwarmNode.Traits(labels, Placements.Resources.NONE)));
        scene.leader(nodes.toArray(SwarmNode[]::new));
        return this;
    }

    private void setDrained(String id, boolean drained) {
        SwarmNode node = scene.world().node(id).orElseThrow();
        node(Integer.parseInt(id.substring(1)), node.state(), node.availability(), drained);
    }

    /** {@return the calls so far, as text} */
    String calls() {
        return String.join(
                "; ",
                done.stream()
                        .map(act -> (act.kind() + " " + act.detail()).strip())
                        .toList());
    }

    ForcedHost othersTakeTheTask() {
        tasks.set(0, task("t2", "m2", 1, "running", "running", now()));
        return managers(3, 3).run(120);
    }

    ForcedHost observe() {
        scene.policy(HealMode.OBSERVE);
        return this;
    }

    ForcedHost run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            Round round = scene.round();
            if (CURES.stream()
                            .map(round::plan)
                            .filter(Plan.Act.class::isInstance)
                            .findFirst()
                            .orElse(null)
                    instanceof Plan.Act act) {
                done.add(act);
                scene.did(act, result);
                if (helps && result != Result.FAILURE) {
                    apply(act.call());
                }
            }
            scene.tick(Duration.ofSeconds(1));
        }
        return this;
    }

    private void apply(Call call) {
        switch (call) {
            case Call.Drain drain -> drain.nodeIds().forEach(id -> setDrained(id, true));
            case Call.Activate node -> setDrained(node.subject(), false);
            case Call.RestartEngine _ -> restartDaemon();
            case Call.StartService _ -> tasks.add(task("new", "m1", 1, "running", "running", now()));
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

    String plan(Rules rule) {
        Plan plan = scene.plan(rule);
        return plan.kind() + " " + plan.reasonLabel();
    }

    ServiceHealth health() {
        return ServiceHealth.of(scene.round().world()).orElseThrow();
    }
}

package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.RestartHarm;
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
            Rules.START_NODE,
            Rules.RESTART_ENGINE,
            Rules.REVIVE_NETWORK,
            Rules.START_CONTAINER,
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
    long logEnd = 100;
    List<RestartHarm> harms = List.of();
    StandaloneContainer proxy = new StandaloneContainer("c9", "proxy", true, true, Instant.EPOCH);
    List<Manager> former = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> Scene.manager(n, true).manager())
            .toList();
    Result result = Result.SUCCESS;
    boolean helps = true;

    Witness.Outcome witness = Witness.Outcome.ANSWERED;
    Reason forcedFor = Reason.QUORUM_LOST;

    ForcedHost() {
        this(HealConfig.RESTART_BY_SYSTEMD);
    }

    ForcedHost(List<String> command) {
        Duration any = Duration.ofSeconds(30);
        scene = new Scene(new HealConfig(
                HealMode.GUARDED, any, List.of(), any, any, any, any, command, HealConfig.RejoinMode.AUTO));
        scene.sensor(question -> switch (question) {
            case Question.Listens _ -> listens;
            case Question.LogEnd _ -> logEnd;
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
            case Question.RestartHarms _ -> new ApiReply.Ok<>(harms);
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
        scene.silent("a2")
                .silent("a3")
                .leader(IntStream.rangeClosed(1, all)
                        .mapToObj(n -> Scene.manager(n, n <= reached))
                        .toArray(SwarmNode[]::new));
        IntStream.rangeClosed(2, reached).forEach(n -> scene.hears(Scene.report(n, SwarmState.HAS_LEADER, null)));
        return this;
    }

    ForcedHost force() {
        return force(Result.SUCCESS, 9);
    }

    ForcedHost force(Result how, int seconds) {
        scene.engine(SwarmState.NO_LEADER).round();
        Plan.Act act = new Plan.Act(new Call.Force(REQUEST, "m1", 1, former, Set.of("t1"), List.of()), forcedFor, "");
        History.Entry begun = History.Entry.begin(-1, act, scene.world().now());
        scene.silent("a2").silent("a3").tick(Duration.ofSeconds(seconds));
        scene.tell(new Observation.Recorded(begun.end(how, "", scene.world().now())));
        gossip = "forced";
        return managers(1, 1);
    }

    /** A force that calls for no restart. */
    ForcedHost forceWithoutBalancer() {
        users = Set.of();
        return force();
    }

    ForcedHost othersTakeTheTask() {
        tasks.set(0, task("t2", "m2", 1, "running", "running", now()));
        return managers(3, 3).run(120);
    }

    ForcedHost observe() {
        scene.tell(new Observation.PolicySet(HealMode.OBSERVE));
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
                if (helps && result == Result.SUCCESS) {
                    apply(act.action());
                }
            }
            scene.tick(Duration.ofSeconds(1));
        }
        return this;
    }

    private void apply(Action action) {
        listens |= action == Action.RESTART_ENGINE || action == Action.REVIVE_NETWORK;
        if (action == Action.RESTART_ENGINE) {
            gossip = "restarted";
            created = now();
        } else if (action == Action.START_SERVICE) {
            tasks.add(task("new", "m1", 1, "running", "running", now()));
        }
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

package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.DataFindings;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Question;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** A scene of three managers. The service web runs on host1 and host2. The service db has a volume, and runs on host3. */
final class Shop {
    final Scene scene;
    final Map<String, String> labels = new HashMap<>();
    final List<String> constraints = new ArrayList<>();
    final List<SwarmTask> tasks = new ArrayList<>();
    final List<SwarmNode> nodes =
            new ArrayList<>(List.of(Scene.manager(1, true), Scene.manager(2, true), Scene.manager(3, true)));
    String id = "db";
    int replicas = 1;
    boolean onePerNode;
    boolean shared;
    boolean data = true;
    boolean oneShot;
    boolean updating;
    boolean unnamedVolume;

    Shop() {
        scene = new Scene();
        runsOn("m3");
    }

    /** These nodes, separated by spaces, have the only tasks of db. */
    Shop runsOn(String ids) {
        tasks.clear();
        words(ids).forEach(node -> task(tasks.size() + 1, node, "running", "running"));
        return this;
    }

    Shop task(int slot, String node, String desired, String state) {
        tasks.add(new SwarmTask(
                "t" + tasks.size(),
                id,
                node,
                slot,
                desired,
                state,
                "",
                scene.world().now().wall().plusMillis(tasks.size()),
                Map.of()));
        return this;
    }

    /** Replaces the entry of a host by one that raft does not have. */
    Shop node(int n, String nodeId, String name, String role, String availability, String state) {
        nodes.set(
                n - 1,
                new SwarmNode(
                        nodeId,
                        name,
                        role,
                        availability,
                        state,
                        "10.0.0." + n,
                        11,
                        Set.of(),
                        null,
                        SwarmNode.Traits.NONE));
        return this;
    }

    Shop down(int n) {
        return node(n, "m" + n, "host" + n, "manager", "active", "down");
    }

    Shop availability(int n, String availability) {
        node(n, "m" + n, "host" + n, "manager", availability, "ready");
        nodes.set(n - 1, nodes.get(n - 1).withManager(Scene.manager(n, true).manager()));
        return this;
    }

    /** The agent sees all this under a leader. */
    Shop look() {
        var db = new SwarmService(
                id,
                "db",
                replicas,
                labels,
                List.of(),
                1,
                updating,
                data,
                oneShot,
                new SwarmService.Template(
                        List.copyOf(constraints), List.of(), Placements.Resources.NONE, onePerNode, shared));
        var web = new SwarmService(
                "web", "web", 2, Map.of(), List.of(), 1, false, false, false, SwarmService.Template.of(List.of()));
        List<SwarmTask> all = new ArrayList<>(tasks);
        List.of(1, 2)
                .forEach(n -> all.add(
                        new SwarmTask("w" + n, "web", "m" + n, n, "running", "running", "", Instant.EPOCH, Map.of())));
        scene.leader(nodes.toArray(SwarmNode[]::new))
                .fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(db, web), all, true)))
                .fact(
                        new Question.Containers(),
                        new ApiReply.Ok<>(all.stream()
                                .filter(task ->
                                        task.isRunning() && task.nodeId().equals("m1"))
                                .map(task -> new TaskContainer(
                                        task.id(),
                                        task.id(),
                                        task.serviceId(),
                                        task.serviceId(),
                                        "m1",
                                        false,
                                        DataLocation.NONE,
                                        unnamedVolume && task.serviceId().equals(id)))
                                .toList()));
        return this;
    }

    /** The leader is lost, and the agent restarts. Only the engines of these nodes answer. */
    Shop lose(String answering) {
        var containers = scene.world().answer(new Question.Containers()).orElseThrow();
        scene.restart().engine(SwarmState.NO_LEADER).fact(new Question.Containers(), containers);
        return answer(answering);
    }

    Shop answer(String answering) {
        scene.fact(new Question.LivingNodes(), Set.copyOf(words(answering)));
        return this;
    }

    /** The agent on host n reports on a node. */
    Shop hears(int n, String nodeId, Set<String> running, Map<String, DataLocation> locations) {
        scene.hears(new AgentReport(
                "a" + n,
                false,
                SwarmState.WORKER,
                0,
                nodeId,
                "10.0.0." + n,
                "",
                "",
                StateVersion.NONE,
                false,
                running,
                null,
                Serving.NONE,
                locations,
                null,
                null,
                ForceNews.NONE,
                0));
        return this;
    }

    /** This host forces. The agent has not looked since. */
    Shop force(Result result) {
        scene.tick(Duration.ofSeconds(40))
                .did(
                        new Plan.Act(
                                new Call.Force(
                                        new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 0, null),
                                        "m1",
                                        1,
                                        "first",
                                        Set.of("m2", "m3"),
                                        Set.of(),
                                        DataCheck.pinsForForce(scene.world()),
                                        false),
                                Reason.QUORUM_LOST,
                                ""),
                        result);
        return down(2).down(3);
    }

    Shop pinnedTo(String host) {
        labels.put(SwarmService.PIN, host);
        constraints.add("node.hostname==" + host);
        return this;
    }

    /** Carries out the pin that is due. */
    Shop pin() {
        Plan.Act act = (Plan.Act) scene.plan(Rules.PIN);
        scene.did(act, Result.SUCCESS);
        return pinnedTo(((Call.Pin) act.call()).ties().getFirst().host()).look();
    }

    Shop deploy() {
        labels.clear();
        constraints.clear();
        return this;
    }

    Shop pass(int seconds) {
        scene.pass(seconds);
        return this;
    }

    String plan(Rules rule) {
        return text(scene.plan(rule));
    }

    static String text(Plan plan) {
        return plan == null || plan instanceof Plan.Nothing ? "" : plan.kind() + " " + plan.detail();
    }

    Outage outage() {
        return Outage.of(scene.world(), scene.world().now());
    }

    String finding(Code code) {
        return DataFindings.of(scene.world()).stream()
                .filter(one -> one.code() == code)
                .map(one -> one.text() + "\n" + String.join("\n", one.remedy()))
                .collect(Collectors.joining());
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
    }
}

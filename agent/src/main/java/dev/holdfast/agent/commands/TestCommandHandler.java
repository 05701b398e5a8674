package dev.holdfast.agent.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.docker.EngineClient;
import dev.holdfast.swarm.loop.Reconciler;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The agent's side of {@code holdfast test}: checks the services and adds the results of the other agents. */
public final class TestCommandHandler {
    /** Another agent may first wait 15 s for an event to settle. The command itself waits 40 s. */
    private static final Duration RECHECK_TIMEOUT = Duration.ofSeconds(25);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final String CHECKED_AT = "/status/swarm/services/checkedAt";

    private TestCommandHandler() {}

    /** {@link ClusterStatusCollector#gather} */
    public interface Cluster {
        ObjectNode status() throws InterruptedException;
    }

    /**
     * Combines this host's checks with those of the other agents. They check again now.
     *
     * @param snapshot the latest snapshot of the Swarm; empty if it is not watched
     * @return {@code whole} (no fault), {@code complete} (nothing left out), and {@code checks}, each with {@code good},
     *     {@code checked}, {@code from} and {@code text}
     */
    public static ObjectNode run(
            Cluster cluster,
            Optional<SwarmSnapshot> snapshot,
            @Nullable EngineClient docker,
            Peers peers,
            @Nullable Reconciler healer)
            throws InterruptedException {
        long deadline = System.nanoTime() + RECHECK_TIMEOUT.toNanos();
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode checks = answer.putArray("checks");
        ObjectNode all = cluster.status();
        List<JsonNode> others = others(all);
        Map<String, JsonNode> previousCheckTimes = askToCheck(others, peers);
        boolean known = false;
        if (snapshot.isPresent() && healer != null) {
            List<CheckResult> own = runChecks(healer, snapshot.get());
            known = own != null;
            if (own == null) {
                add(checks, false, "this host", whyUnknown(snapshot.get()));
            } else {
                own.forEach(check -> add(checks, check.good(), "this host", check.text())
                        .put("checked", check.state() == CheckResult.State.of(check.good())));
            }
        } else {
            add(
                    checks,
                    false,
                    "this host",
                    healer == null
                            ? "the Swarm is not watched (swarm.enabled is false)"
                            : "Docker has not answered yet; try again in half a minute");
        }
        Predicate<JsonNode> pending = agent -> agent.at(CHECKED_AT).equals(previousCheckTimes.get(name(agent)));
        while (others.stream().anyMatch(pending) && deadline - System.nanoTime() > 0) {
            Thread.sleep(POLL_INTERVAL);
            List<JsonNode> latest = others(cluster.status());
            // One lost reply must not turn an agent that has answered into a silent one.
            others = others.stream()
                    .map(before -> latest.stream()
                            .filter(now ->
                                    now.has("status") && now.path("address").equals(before.path("address")))
                            .findFirst()
                            .orElse(before))
                    .toList();
        }
        for (JsonNode agent : others) {
            addAgentResult(checks, agent, previousCheckTimes.containsKey(name(agent)) && !pending.test(agent));
            if (pending.test(agent)) {
                add(checks, true, name(agent), "not checked again: it did not finish in time")
                        .put("checked", false);
            }
        }
        if (snapshot.isPresent() && docker != null) {
            addUncheckedNodes(checks, snapshot.get(), others);
        }
        for (JsonNode agent : all.path("agents")) {
            for (JsonNode problem : agent.at("/status/problems")) {
                String code = problem.path("code").asText();
                if (code.equals(Code.TASK_FROZEN.label())) {
                    add(checks, false, name(agent), problem.path("text").asText());
                } else if (code.equals(Code.PORT_NOT_AT_VIP.label())) {
                    // Nobody here knows whether clients use the address for that port.
                    add(checks, true, name(agent), problem.path("text").asText())
                            .put("checked", false);
                }
            }
        }
        boolean allGood =
                checks.valueStream().allMatch(check -> check.path("good").asBoolean());
        boolean complete = known
                && checks.valueStream().allMatch(check -> check.path("checked").asBoolean());
        return answer.put("known", known).put("complete", complete).put("whole", allGood);
    }

    /** The first agent is this one. */
    private static List<JsonNode> others(ObjectNode all) {
        return all.path("agents").valueStream().skip(1).toList();
    }

    private static String name(JsonNode agent) {
        return agent.at("/status/node").asText();
    }

    /** {@return the time of the previous check of each agent that agreed to check again, by name} */
    private static Map<String, JsonNode> askToCheck(List<JsonNode> others, Peers peers) {
        Map<String, JsonNode> previousCheckTimes = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            others.stream()
                    .filter(agent -> !agent.at(CHECKED_AT).isMissingNode())
                    .forEach(agent -> threads.execute(() -> {
                        if (peers.ask(name(agent), new PeerRequest.CheckServices(), REQUEST_TIMEOUT)
                                instanceof PeerReply.Done) {
                            previousCheckTimes.put(name(agent), agent.at(CHECKED_AT));
                        }
                    }));
        }
        return previousCheckTimes;
    }

    private static void addUncheckedNodes(ArrayNode checks, SwarmSnapshot snapshot, List<JsonNode> others) {
        for (SwarmNode node : snapshot.nodes()) {
            boolean listed = others.stream()
                    .anyMatch(agent -> agent.at("/status/swarm/nodeId").asText().equals(node.id())
                            || agent.path("address").asText().equals(node.hostAddress()));
            Manager manager = node.manager();
            if (node.isReady() && manager != null && manager.reachability().equals("unreachable")) {
                add(
                                checks,
                                true,
                                node.hostname(),
                                "not checked: its tasks, because the leader can't reach this manager")
                        .put("checked", false);
            } else if (node.isReady() && !listed && !node.id().equals(snapshot.nodeId())) {
                add(checks, true, node.hostname(), "not checked: names on that host, because no agent is known there")
                        .put("checked", false);
            }
        }
    }

    private static @Nullable List<CheckResult> runChecks(Reconciler healer, SwarmSnapshot seen) {
        World world = healer.world();
        world = with(world, Question.Clients.ROUTINE, healer.ask(new Question.Clients(true)));
        world = with(world, new Question.Networks(), healer.ask(new Question.Networks()));
        world = with(world, new Question.LivingNodes(), healer.ask(new Question.LivingNodes()));
        return healer.ask(new Question.Services()) instanceof ApiReply.Ok<Workload>(Workload all)
                ? ServiceHealth.checks(world, seen, all)
                : null;
    }

    private static <T> World with(World world, Question<T> question, T answer) {
        return world.after(new Observation.Answered<>(question, answer, world.now(), world.now()));
    }

    private static String whyUnknown(SwarmSnapshot snapshot) {
        return switch (snapshot.state()) {
            case HAS_LEADER -> "the engine does not list the services";
            case WORKER -> "a worker does not know the services; run this on a manager";
            case NO_LEADER -> "the Swarm has no leader";
            default -> "the Swarm is " + snapshot.state() + ": " + snapshot.detail();
        };
    }

    private static void addAgentResult(ArrayNode checks, JsonNode agent, boolean fresh) {
        JsonNode status = agent.path("status");
        if (!status.isObject()) {
            add(
                            checks,
                            false,
                            agent.path("address").asText(),
                            "the agent does not answer: " + agent.path("error").asText())
                    .put("checked", false);
            return;
        }
        JsonNode services = status.path("swarm").path("services");
        if (services.isObject()) {
            boolean hasLeader = services.has("faults");
            add(
                            checks,
                            hasLeader && services.path("faults").isEmpty(),
                            name(agent) + (fresh ? "" : ", " + age(agent)),
                            (hasLeader ? "" : "no leader; ")
                                    + services.path("text").asText())
                    .put(
                            "checked",
                            !services.path("faults").isEmpty()
                                    || services.path("notChecked").isEmpty());
        } else {
            add(
                            checks,
                            true,
                            status.path("node").asText(),
                            "not checked: names on that host, because only a manager with a leader knows the services")
                    .put("checked", false);
        }
    }

    private static String age(JsonNode agent) {
        try {
            Instant theirNow =
                    Instant.now().plusSeconds(agent.path("clockSkewSeconds").asLong());
            long seconds = Duration.between(Instant.parse(agent.at(CHECKED_AT).asText()), theirNow)
                    .toSeconds();
            return "ports checked " + (seconds < 120 ? Math.max(0, seconds) + " s" : seconds / 60 + " min") + " ago";
        } catch (DateTimeException | ArithmeticException e) {
            return "at its last check";
        }
    }

    private static ObjectNode add(ArrayNode checks, boolean good, String from, String text) {
        return checks.addObject()
                .put("good", good)
                .put("checked", true)
                .put("from", from)
                .put("text", text);
    }
}

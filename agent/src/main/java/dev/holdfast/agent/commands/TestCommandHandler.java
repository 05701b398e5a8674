package dev.holdfast.agent.commands;

import dev.holdfast.agent.commands.TestReport.Check;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.ClusterReport.Agent;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.Reconciler;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The agent's side of {@code holdfast test}: all managers check the services now, and every error of the status counts. */
final class TestCommandHandler {

    /** Another agent may first wait 15 s for an event to settle. The command itself waits 40 s. */
    private static final Duration RECHECK_TIMEOUT = Duration.ofSeconds(25);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final String HERE = "this host";

    /** The checks themselves show these, and are newer than the status. */
    private static final Set<Code> CHECKED =
            Set.of(Code.NODE_DOWN, Code.NETWORK_BROKEN, Code.SERVICES_NOT_WHOLE, Code.SERVICE_UNREACHED);

    private TestCommandHandler() {}

    /** Asks all hosts for their reports. */
    interface Cluster {
        ClusterReport status() throws InterruptedException, ControlException;
    }

    /** What the test needs of the {@link Reconciler}. */
    interface Loop {
        World world();

        <T> T ask(Question<T> question);
    }

    static TestReport run(Cluster cluster, @Nullable Reconciler loop) throws InterruptedException, ControlException {
        if (loop == null) {
            return TestReport.of(
                    false, List.of(Check.of(State.FAILED, HERE, "the Swarm is not watched (swarm.enabled is false)")));
        }
        TestReport report = test(cluster, new Loop() {
            @Override
            public World world() {
                return loop.world();
            }

            @Override
            public <T> T ask(Question<T> question) {
                return loop.ask(question);
            }
        });
        if (!report.whole()) {
            // Otherwise the status and the metrics would show the fault only after the next routine check.
            loop.tell(new Observation.Requested("", new PeerRequest.CheckServices()));
        }
        return report;
    }

    static TestReport test(Cluster cluster, Loop loop) throws InterruptedException, ControlException {
        long started = System.nanoTime();
        Map<String, Agent> others = new LinkedHashMap<>();
        cluster.status().others().forEach(agent -> others.put(agent.address(), agent));
        Map<String, Optional<Instant>> asked = askToCheck(others.values(), loop);
        List<CheckResult> own = check(loop);
        // A task may have moved between two requests. But after a slow round a second one would outlast the command.
        if (own != null
                && !own.stream().allMatch(CheckResult::good)
                && System.nanoTime() - started < RECHECK_TIMEOUT.toNanos() / 3) {
            own = check(loop);
        }
        Predicate<Agent> pending = agent -> checkedAt(agent).equals(asked.get(agent.address()));
        ClusterReport all;
        do {
            Thread.sleep(asked.isEmpty() ? Duration.ZERO : POLL_INTERVAL);
            all = cluster.status();
            // One lost reply must not turn an agent that has answered into a silent one.
            all.others().stream()
                    .filter(agent -> agent.status() != null)
                    .forEach(agent -> others.replace(agent.address(), agent));
        } while (others.values().stream().anyMatch(pending) && System.nanoTime() - started < RECHECK_TIMEOUT.toNanos());

        List<Check> checks = new ArrayList<>();
        World world = loop.world();
        if (own == null) {
            checks.add(Check.of(State.FAILED, HERE, whyUnknown(world.engine().snapshot())));
        } else {
            own.forEach(check -> checks.add(Check.of(check.state(), HERE, check.text())));
        }
        others.values()
                .forEach(agent ->
                        checks.add(resultOf(agent, asked.containsKey(agent.address()) && !pending.test(agent))));
        world.engine().withLeader().ifPresent(seen -> checks.addAll(unchecked(seen, others.values())));
        checks.addAll(ofFindings(all.findings()));
        return TestReport.of(own != null, checks);
    }

    /** {@return by address, the time of the previous check of each agent that agreed to check again} */
    private static Map<String, Optional<Instant>> askToCheck(Collection<Agent> others, Loop loop) {
        Map<String, Optional<Instant>> previous = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            others.stream()
                    .filter(agent -> agent.swarm()
                            .filter(swarm -> swarm.state() == SwarmState.HAS_LEADER)
                            .isPresent())
                    .forEach(agent -> threads.execute(() -> {
                        if (loop.ask(new Question.Ask(agent.name(), new PeerRequest.CheckServices()))
                                instanceof PeerReply.Done) {
                            previous.put(agent.address(), checkedAt(agent));
                        }
                    }));
        }
        return previous;
    }

    private static Optional<Instant> checkedAt(Agent agent) {
        return agent.swarm().map(SwarmReport::services).map(SwarmReport.Services::checkedAt);
    }

    /** {@return null if the engine does not list the services} */
    private static @Nullable List<CheckResult> check(Loop loop) {
        if (!loop.world().engine().is(SwarmState.HAS_LEADER)
                || !(loop.ask(new Question.Services()) instanceof ApiReply.Ok<Workload>(Workload all))) {
            return null;
        }
        // The loop keeps only the answers that it has asked for itself.
        World world = loop.world();
        for (Question<?> each : List.of(
                new Question.Containers(),
                new Question.Listens(),
                new Question.Networks(),
                new Question.LivingNodes())) {
            world = answered(world, each, loop);
        }
        world = world.after(new Observation.Answered<>(
                Question.Clients.ROUTINE, loop.ask(new Question.Clients(true)), world.now(), world.now()));
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        return seen == null ? null : ServiceHealth.checks(world, seen, all);
    }

    private static <T> World answered(World world, Question<T> question, Loop loop) {
        return world.after(new Observation.Answered<>(question, loop.ask(question), world.now(), world.now()));
    }

    private static String whyUnknown(@Nullable SwarmSnapshot seen) {
        if (seen == null) {
            return "Docker has not answered yet; try again in half a minute";
        }
        return switch (seen.state()) {
            case HAS_LEADER -> "the engine does not list the services";
            case WORKER -> "a worker does not know the services; run this on a manager";
            case NO_LEADER -> "the Swarm has no leader";
            default -> "the Swarm is " + seen.state() + ": " + seen.detail();
        };
    }

    static Check resultOf(Agent agent, boolean fresh) {
        if (agent.status() == null) {
            return Check.of(State.NOT_KNOWN_YET, agent.address(), "the agent does not answer: " + agent.error());
        }
        SwarmReport.Services services = agent.swarm().map(SwarmReport::services).orElse(null);
        if (services == null) {
            return Check.of(
                    State.NOT_CHECKED,
                    agent.name(),
                    "not checked: names on that host, because only a manager with a leader knows the services");
        }
        List<String> faults = services.faults();
        if (faults == null) {
            return Check.of(State.FAILED, agent.name(), "no leader; " + services.text());
        }
        if (!faults.isEmpty()) {
            return Check.of(services.failed() ? State.FAILED : State.NOT_KNOWN_YET, agent.name(), services.text());
        }
        return fresh
                ? Check.of(
                        services.notChecked().isEmpty() ? State.GOOD : State.NOT_CHECKED, agent.name(), services.text())
                : Check.of(State.NOT_CHECKED, agent.name(), "not checked again in time; before: " + services.text());
    }

    static List<Check> unchecked(SwarmSnapshot seen, Collection<Agent> others) {
        List<Check> checks = new ArrayList<>();
        for (SwarmNode node : seen.nodes()) {
            boolean listed = others.stream()
                    .anyMatch(agent -> agent.address().equals(node.hostAddress())
                            || agent.swarm()
                                    .filter(swarm -> swarm.nodeId().equals(node.id()))
                                    .isPresent());
            Manager manager = node.manager();
            if (node.isReady() && manager != null && !manager.isReached()) {
                checks.add(Check.of(
                        State.NOT_CHECKED,
                        node.hostname(),
                        "not checked: its tasks, because the leader can't reach this manager"));
            } else if (node.isReady() && !listed && !node.id().equals(seen.nodeId())) {
                checks.add(Check.of(
                        State.NOT_CHECKED,
                        node.hostname(),
                        "not checked: names on that host, because no agent is known there"));
            }
        }
        return checks;
    }

    /** A port that is not at the address is only named: nobody here knows whether clients use the address for it. */
    static List<Check> ofFindings(Stream<Finding> findings) {
        return findings.filter(found -> found.code() == Code.PORT_NOT_AT_VIP
                        || (found.code().severity() == Code.Severity.ERROR && !CHECKED.contains(found.code())))
                .map(found -> Check.of(
                        found.code() == Code.PORT_NOT_AT_VIP ? State.NOT_CHECKED : State.FAILED,
                        found.subject(),
                        found.text()))
                .distinct()
                .toList();
    }
}

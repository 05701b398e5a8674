package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a host is lost, and after it returns, every name and port answers from every host within a minute.
 *
 * <p>The clock starts when an answer is physically possible: when the hosts that are left have a leader, which alone can replace tasks; when the link
 * is up; or when the engine answers. It stops at the end of the last gap, because a returned host first answers with old tasks that Swarm is about
 * to stop. A manager that returns may cause an election, which takes raft a random time. The clock stands still during it, but only while every
 * answer is complete. The log names the time of each election.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
class ServicesRecoverSoakTest {
    private static final Logger LOG = LoggerFactory.getLogger(ServicesRecoverSoakTest.class);
    private static final int EVENTS = Integer.getInteger("holdfast.swarm.events", 50);
    private static final int SWARMS = 4;
    private static final Duration GOAL = Duration.ofSeconds(60);
    private static final Duration STEADY = Duration.ofSeconds(10);
    /** Long enough for a cure, so that a miss gets its real time. */
    private static final Duration GIVE_UP = Duration.ofMinutes(7);

    private enum Kind {
        SHORT_CUT("cut for 30 s"),
        ENGINE_RESTART("engine restarted"),
        QUORUM_LOSS("left alone"),
        LONG_CUT("cut for 3 min"),
        POWER_LOSS("power lost");

        final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    static IntStream swarms() {
        return IntStream.range(0, Math.min(SWARMS, EVENTS));
    }

    @ParameterizedTest(name = "Swarm {0}")
    @MethodSource("swarms")
    void allNamesAndPortsAnswerWithinOneMinute(int swarm, Lab lab) throws Exception {
        SwarmTrial.run("names and ports after each event", lab, Setup.of(3).withClient(), trial -> {
            List<String> late = new ArrayList<>();
            for (int i = swarm; i < EVENTS; i += SWARMS) {
                Kind kind = Kind.values()[i % Kind.values().length];
                new Event(i + 1, kind, trial, trial.manager(i % 3 + 1), late).run();
            }
            assertThat(late).as("events that took longer than %s", GOAL).isEmpty();
        });
    }

    private record Event(int number, Kind kind, SwarmTrial trial, Dockerd engine, List<String> late) {
        void run() {
            List<Dockerd> others = trial.managersBut(List.of(engine));
            Link link = engine.host().link();
            long forces = trial.cluster().forceCalls();
            switch (kind) {
                case SHORT_CUT -> {
                    link.cut();
                    SwarmTrial.pass(Duration.ofSeconds(30));
                    link.restore();
                }
                case LONG_CUT -> {
                    Instant end = link.cut().plus(Duration.ofMinutes(3));
                    measureLoss(others);
                    SwarmTrial.pass(Duration.between(Instant.now(), end));
                    link.restore();
                }
                case ENGINE_RESTART -> {
                    engine.stop();
                    engine.restart(trial.lab());
                }
                case POWER_LOSS -> {
                    link.cut();
                    trial.agent(engine).close();
                    engine.kill();
                    measureLoss(others);
                    link.restore();
                    trial.powerOn(List.of(engine));
                }
                case QUORUM_LOSS -> {
                    QuorumLoss.loseForGood(trial, others);
                    forces++;
                    measure("meanwhile", List.of(engine), engine);
                    others.forEach(other -> other.host().link().restore());
                }
            }
            measure("back", trial.managers(), kind == Kind.QUORUM_LOSS ? engine : others.getFirst());
            trial.assertForces(forces);
        }

        private void measureLoss(List<Dockerd> others) {
            Instant lost = Instant.now();
            SwarmCluster.awaitLeader(others, SwarmTrial.RAFT);
            LOG.info(
                    "{} took {} s",
                    name("election"),
                    trial.took(name("election"), lost).toSeconds());
            measure("meanwhile", others, others.getFirst());
        }

        private String name(String phase) {
            return "#%d %s %s (%s)".formatted(number, engine.host().name(), kind.text, phase);
        }

        /** @param stayed a manager that has been in the Swarm all the time */
        private void measure(String phase, List<Dockerd> present, Dockerd stayed) {
            String name = name(phase);
            Instant start = Instant.now();
            Instant lastGap = start;
            Instant lastChange = start;
            Duration without = Duration.ZERO;
            Duration electing = Duration.ZERO;
            Duration electingBeforeGap = Duration.ZERO;
            NodeList nodes = new NodeList(stayed);
            List<String> before = List.of();
            while (Instant.now().isBefore(lastChange.plus(STEADY))) {
                Instant asked = Instant.now();
                List<String> silent = ServiceClient.unanswered(trial.cluster(), present);
                List<Swarm.Node> listed = nodes.latest();
                boolean settled = isSettled(listed, present.size());
                if (!silent.equals(before)) {
                    LOG.info(
                            "{} in {}: no full answer from {}",
                            name,
                            trial.lab().id(),
                            silent);
                }
                before = silent;
                SwarmTrial.pass(Duration.ofSeconds(1));
                Instant now = Instant.now();
                without = silent.isEmpty() ? without : without.plus(Duration.between(asked, now));
                electing =
                        silent.isEmpty() && listed.isEmpty() ? electing.plus(Duration.between(asked, now)) : electing;
                electingBeforeGap = silent.isEmpty() ? electingBeforeGap : electing;
                lastGap = silent.isEmpty() ? lastGap : now;
                lastChange = silent.isEmpty() && settled ? lastChange : now;
                assertThat(now).as("%s: %s", name, silent).isBefore(start.plus(GIVE_UP));
            }
            Duration time = Duration.between(start, lastGap).minus(electingBeforeGap);
            LOG.info(
                    "{} took {} s, {} s of them without a full answer, plus {} s of an election with full answers",
                    name,
                    time.toSeconds(),
                    without.toSeconds(),
                    electingBeforeGap.toSeconds());
            trial.took(name, time);
            if (time.compareTo(GOAL) > 0) {
                late.add(name + ": " + time.toSeconds() + " s");
            }
        }

        /** Whether the Swarm knows who is there and who is not. Until then it may still stop tasks. */
        private static boolean isSettled(List<Swarm.Node> nodes, int present) {
            List<Swarm.Node> up =
                    nodes.stream().filter(node -> !node.state().equals("down")).toList();
            return up.size() == present
                    && up.stream().allMatch(node -> node.state().equals("ready") && node.reachableManager());
        }
    }

    /** Asks in the background. During an election the engine blocks for 20 s, and the client must go on asking meanwhile. */
    private static final class NodeList {
        private static final Duration NO_LEADER_AFTER = Duration.ofSeconds(5);

        private final Dockerd engine;
        private CompletableFuture<List<Swarm.Node>> answer;
        private Instant asked = Instant.now();
        private List<Swarm.Node> latest = List.of();

        NodeList(Dockerd engine) {
            this.engine = engine;

            this.answer = ask();
        }

        private CompletableFuture<List<Swarm.Node>> ask() {
            return CompletableFuture.supplyAsync(
                    () -> Swarm.nodes(engine), task -> Thread.ofVirtual().start(task));
        }

        /** Empty without a leader. */
        List<Swarm.Node> latest() {
            if (answer.isDone()) {
                latest = answer.join();
                asked = Instant.now();
                answer = ask();
            }
            return Instant.now().isBefore(asked.plus(NO_LEADER_AFTER)) ? latest : List.of();
        }
    }
}

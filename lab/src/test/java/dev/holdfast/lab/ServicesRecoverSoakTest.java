package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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
 * to stop. The table names the time of an election separately.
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
    void everyNameAndPortAnswersWithinAMinute(int swarm, Lab lab) throws Exception {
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
                    link.mend();
                }
                case LONG_CUT -> {
                    Instant end = link.cut().plus(Duration.ofMinutes(3));
                    measureLoss(others);
                    SwarmTrial.pass(Duration.between(Instant.now(), end));
                    link.mend();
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
                    link.mend();
                    trial.powerOn(List.of(engine));
                }
                case QUORUM_LOSS -> {
                    QuorumLoss.loseForGood(trial, others);
                    forces++;
                    measure("meanwhile", List.of(engine));
                    others.forEach(other -> other.host().link().mend());
                }
            }
            measure("back", trial.managers());
            trial.assertForces(forces);
        }

        private void measureLoss(List<Dockerd> others) {
            Instant lost = Instant.now();
            SwarmCluster.awaitLeader(others, SwarmTrial.RAFT);
            LOG.info(
                    "{} took {} s",
                    name("election"),
                    trial.took(name("election"), lost).toSeconds());
            measure("meanwhile", others);
        }

        private String name(String phase) {
            return "#%d %s %s (%s)".formatted(number, engine.host().name(), kind.text, phase);
        }

        private void measure(String phase, List<Dockerd> present) {
            String name = name(phase);
            Instant start = Instant.now();
            Instant lastGap = start;
            Instant lastChange = start;
            Duration without = Duration.ZERO;
            List<String> before = List.of();
            while (Instant.now().isBefore(lastChange.plus(STEADY))) {
                Instant asked = Instant.now();
                List<String> silent = ServiceClient.unanswered(trial.cluster(), present);
                boolean settled = isSettled(present);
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
                lastGap = silent.isEmpty() ? lastGap : now;
                lastChange = silent.isEmpty() && settled ? lastChange : now;
                assertThat(now).as("%s: %s", name, silent).isBefore(start.plus(GIVE_UP));
            }
            Duration time = Duration.between(start, lastGap);
            LOG.info("{} took {} s, {} s of them without a full answer", name, time.toSeconds(), without.toSeconds());
            trial.took(name, time);
            if (time.compareTo(GOAL) > 0) {
                late.add(name + ": " + time.toSeconds() + " s");
            }
        }

        /** Whether the Swarm knows who is there and who is not. Until then it may still stop tasks. */
        private static boolean isSettled(List<Dockerd> present) {
            List<Swarm.Node> up = Swarm.nodes(present.getFirst()).stream()
                    .filter(node -> !node.state().equals("down"))
                    .toList();
            return up.size() == present.size()
                    && up.stream().allMatch(node -> node.state().equals("ready") && node.reachableManager());
        }
    }
}

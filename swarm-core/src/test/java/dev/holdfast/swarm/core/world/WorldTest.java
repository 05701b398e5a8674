package dev.holdfast.swarm.core.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorldTest {

    private static final Moment START = new Moment(0, Instant.EPOCH);

    private static Engine.Reading reading(SwarmState state, String nodeId, String folder) {
        return new Engine.Reading(
                new SwarmSnapshot(
                        state,
                        "",
                        null,
                        nodeId,
                        "",
                        List.of(),
                        List.of(),
                        null,
                        0,
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER),
                folder,
                false);
    }

    @ParameterizedTest
    @CsvSource({"DOCKER_DOWN, '', false", "INACTIVE, '', false", "WORKER, w1, true", "LOCKED, '', true"})
    void aHostThatWasInASwarmIsNeverTakenForAFreshOne(SwarmState state, String nodeId, boolean was) {
        Memory memory = new Scene()
                .fact(new Question.Poll(), reading(state, nodeId, "/data/docker"))
                .restart()
                .fact(new Question.Poll(), reading(SwarmState.DOCKER_DOWN, "", ""))
                .world()
                .memory();
        assertThat(memory.everInSwarm()).isEqualTo(was);
        assertThat(memory.dataFolder()).isEqualTo("/data/docker");
    }

    @ParameterizedTest
    @CsvSource({"NO_LEADER, 14, true", "NO_LEADER, 16, false", "DOCKER_DOWN, 28, true"})
    void aGapBetweenPollsStartsAStateAnewUnlessTheEngineHangs(SwarmState state, int gap, boolean held) {
        World world = new Scene()
                .engine(state)
                .tick(Duration.ofSeconds(gap))
                .engine(state)
                .world();
        assertThat(world.engine().poll().heldFor(Duration.ofSeconds(gap))).isEqualTo(held);
    }

    @Test
    void anAnswerThatWasOvertakenIsDropped() {
        Scene scene = new Scene();
        Moment now = scene.world().now();
        scene.tell(
                new Observation.Answered<>(new Question.Addresses(), Set.of(), now.minus(Duration.ofSeconds(1)), now));
        assertThat(scene.world().answer(new Question.Addresses()).orElseThrow()).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "HAS_LEADER, 0,",
        "silent leaves silent, 0, was shut down",
        "leaves wait HAS_LEADER, 0,",
        "hands-over, 0, has handed",
        "hands-over, 360,",
        "hands-over back, 0,",
        "DOCKER_DOWN, 0, restarts its engine",
        "DOCKER_DOWN silent, 0, restarts its engine",
        "DOCKER_DOWN NO_LEADER, 0,",
        "DOCKER_DOWN wait DOCKER_DOWN, 0,"
    })
    void whoIsExpectedBack(String story, int leaderLostAfter, String why) {
        Moment now = START;
        Hosts.Host host = Hosts.Host.of(Scene.report(2, SwarmState.HAS_LEADER, null), now);
        for (String step : story.split(" ", -1)) {
            switch (step) {
                case "leaves" -> host = host.leaves(now);
                case "hands-over" -> host = host.handsOver(now);
                case "back" -> host = host.backInService();
                case "wait" -> now = now.plus(Duration.ofMinutes(3));
                case "silent" -> host = host.reports(Scene.report(2, null, null), now);
                default -> host = host.reports(Scene.report(2, SwarmState.valueOf(step), null), now);
            }
        }
        assertThat(host.expectedBack(now.plus(Duration.ofSeconds(leaderLostAfter)), now)
                        .orElse("no"))
                .startsWith(why == null ? "no" : why);
    }

    @ParameterizedTest
    @CsvSource({"HAS_LEADER, NO_LEADER", "NO_LEADER, HAS_LEADER"})
    void ofTwoPollsThatCrossTheOneWithALeaderCounts(SwarmState quick, SwarmState slow) {
        Scene scene = new Scene().engine(quick);
        Moment now = scene.world().now();
        scene.tell(new Observation.Answered<>(
                new Question.Poll(), reading(slow, "m1", ""), now.minus(Duration.ofSeconds(1)), now));
        assertThat(scene.world().engine().state()).isEqualTo(SwarmState.HAS_LEADER);
    }
}

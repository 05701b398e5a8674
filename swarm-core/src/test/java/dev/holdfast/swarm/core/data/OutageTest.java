package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OutageTest {
    private final Shop shop = new Shop();

    @BeforeEach
    void withoutData() {
        shop.data = false;
    }

    @Test
    void onlyWhatRanOnLostHostsAloneIsMissing() {
        assertThat(shop.look().lose("").outage())
                .isEqualTo(new Outage(true, List.of("db"), 1, 1, List.of(), List.of(), List.of()));
        assertThat(shop.outage().text()).contains("without a running task: db", "stop 1 container here");
        assertThat(shop.answer("m3").outage().running()).isEqualTo(2);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
        # case,                     agent, of node, says it runs, who answers, db needs a leader
        heard on another network,   3,     m3,      ,             '',          false
        db has moved,               2,     m2,      db,           '',          false
        its host has rebooted,      3,     m3,      web,          '',          true
        it has crashed,             3,     m3,      web,          m3,          true
        another host lacks it,      2,     m2,      web,          m3,          false
        a lie does not stop it,     2,     m3,      web,          m3,          false
        a lie gives it no place,    2,     m3,      web,          '',          false
        """)
    void agentsSayWhatRunsOnTheirHosts(
            String name, int agent, String node, String runs, String answering, boolean expected) {
        shop.constraints.add("node.id!=m1");
        shop.look().lose(answering).hears(agent, node, runs == null ? null : Set.of(runs), null);
        assertThat(shop.outage().needsLeader()).as(name).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"db, ''", "web, m3"})
    void aSignOfLifeCountsForTheWholeHold(String reported, String answering) {
        shop.look()
                .hears(2, "m2", Set.of(reported), null)
                .lose(answering)
                .scene
                .silent("a2")
                .tick(Duration.ofSeconds(29));
        assertThat(shop.answer("").outage().needsLeader()).isFalse();
        shop.scene.tick(Duration.ofSeconds(1));
        assertThat(shop.outage().needsLeader()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # constraint of db,  host, availability, who answers, db needs a leader
        node.id==m3,         1,    active,       m2,          false
        node.id!=m1,         1,    active,       '',          false
        node.id!=m1,         1,    active,       m2,          true
        node.id!=m2,         1,    active,       '',          true
        node.ip==10.0.0.0/8, 1,    active,       '',          true
        node.id!=m1,         2,    drain,        m2,          false
        node.id!=m1,         2,    pause,        m2,          false
        node.id!=none,       1,    pause,        '',          false
        node.id!=none,       1,    drain,        m2,          true
        node.id!=none,       3,    pause,        '',          true
        node.id==m3,         3,    pause,        m2,          false
        """)
    void aServiceThatNoLivingNodeTakesNeedsNoLeader(
            String constraint, int host, String availability, String answering, boolean expected) {
        shop.constraints.add(constraint);
        assertThat(shop.availability(host, availability)
                        .look()
                        .lose(answering)
                        .outage()
                        .needsLeader())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "true, false, true, a leader could not start db",
        "false, true, true, a leader could not start db",
        "false, false, false, 'not essential: db'"
    })
    void noReasonForAnEarlyForce(boolean oneShot, boolean data, String essential, String text) {
        shop.oneShot = oneShot;
        shop.data = data;
        shop.labels.put("holdfast.essential", essential);
        assertThat(shop.look().lose("m2").outage().needsLeader()).isFalse();
        assertThat(shop.outage().text()).contains("without a running task: db", text);
    }

    @Test
    void aServiceThatHasStoppedBesideItsDataNeedsALeader() {
        shop.data = true;
        assertThat(shop.look()
                        .lose("m3")
                        .hears(3, "m3", Set.of(), null)
                        .outage()
                        .needsLeader())
                .isTrue();
    }

    @Test
    void aSilentManagerThatWasDrainedOrShutDownIsExpectedBack() {
        // The poll alone saves the drain.
        shop.look().availability(2, "drain").scene.leader(shop.nodes.toArray(SwarmNode[]::new));
        Moment now = shop.lose("").scene.world().now();
        var left =
                Hosts.Host.of(Scene.report(3, SwarmState.NO_LEADER, null), now).leaves(now);
        shop.scene.tell(new Observation.Tick(now, new Hosts(false, 3, List.of(left), Set.of("a3"), Map.of())));
        assertThat(shop.outage().expectedBack()).containsExactly("10.0.0.2 was drained", "10.0.0.3 was shut down");
        assertThat(shop.answer("m2 m3").outage().expectedBack()).isEmpty();
        shop.scene.tick(Duration.ofHours(1));
        assertThat(shop.look().lose("").outage().expectedBack())
                .as("drained for good")
                .isEmpty();
    }

    @Test
    void withoutAMemoryOrAListOfContainersNothingIsKnown() {
        assertThat(shop.lose("").outage().known()).isFalse();
        assertThat(DataCheck.ofForce(shop.scene.world()).reason()).isEqualTo(Reason.DATA_UNKNOWN);
        shop.look().lose("").scene.fact(new Question.Containers(), new ApiReply.NotAsked<>());
        assertThat(shop.outage().text()).contains("not known", "would stop the service containers here");
    }

    @Test
    void anEngineThatDoesNotTellLeavesWhatIsKnown() {
        shop.look().scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(shop.lose("").outage().missing()).containsExactly("db");
    }

    @Test
    void aServiceWhoseHostWasRemovedIsNotMissing() {
        shop.look().runsOn("").nodes.removeLast();
        assertThat(shop.look().lose("").outage().missing()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"m3, false, true", "m3, true, false", "m2, false, false", "m1, false, false"})
    void aTaskThatWasStartingOnALostHostIsMissingUnlessItHasJustFailed(String node, boolean failed, boolean missing) {
        shop.runsOn("")
                .task(1, node, "shutdown", failed ? "failed" : "shutdown")
                .task(1, node, "running", "starting");
        assertThat(shop.look().lose("m2").outage().needsLeader()).isEqualTo(missing);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "11, false"})
    void aServiceThatALeaderCouldNotReplaceIsNoReasonToForce(int minutes, boolean expected) {
        shop.look().runsOn("").down(3).look().scene.tick(Duration.ofMinutes(minutes));
        assertThat(shop.look().lose("").outage().needsLeader()).isEqualTo(expected);
    }
}

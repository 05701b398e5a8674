package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.BROKEN;
import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.WORKER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who heals: exactly one host, which can, and has the newest copy. */
class HealersTest {
    static Stream<Story> stories() {
        return Stream.of(
                new Story("a manager that only another agent reaches", 5, s -> {
                    s.lose(3, 4, 5).b.reach.put(3, Reach.ANSWERS);
                    s.expect(60, "refuse quorum-still-possible");
                    assertThat(s.a.plan.detail()).contains("host3 (10.0.0.3:2377) as a2 says");
                }),
                new Story("another agent sees a leader", 5, s -> {
                    s.lose(3, 4, 5).b.state = HAS_LEADER;
                    for (HealMode policy : HealMode.values()) {
                        s.a.policy(policy);
                        s.expect(40, "refuse peer-sees-leader");
                    }
                    assertThat(s.forces()).isEmpty();
                }),
                new Story("the other survivor has no agent", 5, s -> {
                    s.lose(3, 4, 5).b.agent = false;
                    s.expect(60, "refuse agent-not-asked");
                }),
                new Story("its agent speaks from elsewhere", 5, s -> {
                    s.lose(3, 4, 5).b.address = "10.0.0.99";
                    s.expect(60, "refuse agent-not-asked");
                }),
                new Story("of two MASTERs the smaller id", 5, s -> {
                    s.b.master(true);
                    s.a.witness(Witness.Outcome.SILENT);
                    s.lose(3, 4, 5).pass(60).b.assertPlan("refuse other-master");
                    s.a.witnesses.clear();
                    s.heals(1, 200);
                }),
                new Story("of two MASTERs the newer copy", 5, s -> {
                    s.b.master(true);
                    newer(s).heals(2, 200);
                }),
                new Story(
                        "the newer copy is asked",
                        5,
                        s -> newer(s).expect(31, "wait better-candidate").heals(2, 100)),
                new Story("a request ends with the MASTER", 5, s -> {
                    newer(s).pass(10).a.master(false);
                    s.expect(100, "nothing-to-do not-master").b.assertPlan("nothing-to-do not-master");
                }),
                new Story("a MASTER that observes makes nobody heal", 5, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    newer(s).expect(100, "wait better-candidate").b.assertPlan("nothing-to-do not-master");
                }),
                new Story("a newer copy that observes", 5, s -> {
                    s.b.policy(HealMode.OBSERVE);
                    newer(s).expect(100, "wait better-candidate").b.assertPlan("would-force quorum-lost");
                }),
                new Story("a newer copy is waited for until it is gone", 5, s -> {
                    newer(s).b.state = ELECTING;
                    s.expect(100, "refuse better-candidate").lose(2).pass(25).heals(1, 10);
                }),
                new Story("a MASTER that suspects a hidden quorum asks nobody", 5, s -> {
                    newer(s).a.diverted = true;
                    s.expect(100, "refuse manager-hidden").a.diverted = false;
                    s.heals(2, 100);
                }),
                new Story("a liar's request", 5, s -> {
                    s.a.master(false);
                    s.b.master(true);
                    s.lose(3, 4, 5);
                    for (int i = 0; i < 60; i++) {
                        s.pass(1).a.scene.tell(new Observation.Requested("a3", new PeerRequest.Heal()));
                    }
                    assertThat(s.forces()).containsExactly(2);
                }),
                new Story("a manager has dropped its copy", 3, s -> {
                    s.lose(3).b.state = WORKER;
                    s.pass(60).lose(2).expect(500, "wait newer-copy-away").heals(1, 60);
                }),
                new Story("it has failed since", 3, s -> {
                    s.lose(3).b.state = WORKER;
                    s.a.agent = false;
                    s.pass(5).b.state = BROKEN;
                    s.pass(5).a.agent = true;
                    s.expect(500, "wait newer-copy-away");
                }),
                new Story("it has only failed", 3, s -> {
                    s.lose(3).b.state = BROKEN;
                    s.heals(1, 35);
                }),
                new Story("the host that healed is lost", 5, s -> {
                    newer(s).heals(2, 50).lose(2).expect(540, "wait newer-copy-away");
                    assertThat(s.a.plan.detail()).contains("a2 has healed");
                    assertThat(s.pass(100).forces()).containsExactly(1, 2);
                }),
                new Story("that was known before the loss", 5, s -> {
                    newer(s).heals(2, 50).a.state = HAS_LEADER;
                    s.pass(30).lose(2).expect(540, "wait newer-copy-away");
                }),
                new Story("the host that healed restarts its engine", 5, s -> {
                    newer(s).heals(2, 50).b.state = DOCKER_DOWN;
                    s.expect(700, "refuse better-candidate");
                }),
                new Story("a stopped engine of the same epoch", 5, s -> {
                    newer(s).heals(2, 50).a.state = HAS_LEADER;
                    s.a.listed = Site.managers(2, 2);
                    s.a.index = s.b.index;
                    s.pass(40).lose().b.state = DOCKER_DOWN;
                    assertThat(s.pass(200).forces()).containsExactly(1, 2);
                }),
                new Story("who need not be MASTER", 5, s -> {
                    s.a.state = NO_LEADER;
                    assertThat(yields(s.pass(2).a, false)).isTrue();
                    assertThat(yields(s.lose().pass(2).a, false)).isFalse();
                    assertThat(yields(s.b, false)).isTrue();
                    s.a.policy(HealMode.OBSERVE);
                    assertThat(yields(s.pass(2).b, false)).isFalse();
                    assertThat(yields(s.b, true)).isTrue();
                    s.b.master(true);
                    assertThat(yields(s.pass(2).a, true) || yields(s.b, true)).isFalse();
                }),
                new Story("who is in doubt", 5, s -> {
                    s.b.state = NO_LEADER;
                    assertThat(Healers.isInDoubt(s.pass(2).b.world())).isTrue();
                    s.b.master(true);
                    assertThat(Healers.isInDoubt(s.b.world())).isFalse();
                    s.b.master(false);
                    s.a.state = NO_LEADER;
                    assertThat(Healers.isInDoubt(s.pass(2).b.world())).isFalse();
                    s.b.witness(Witness.Outcome.SILENT);
                    assertThat(Healers.isInDoubt(s.pass(2).b.world())).isTrue();
                }),
                new Story("a MASTER with a read-only folder", 5, s -> {
                    s.a.readOnly();
                    s.lose(3, 4, 5).expect(20, "wait other-host-heals").heals(2, 100);
                }),
                new Story("its copy only seems newer", 5, s -> {
                    s.a.readOnly();
                    s.a.index = 11;
                    s.pass(1).lose(3, 4, 5).heals(2, 100);
                }),
                new Story("its copy is newer", 5, s -> {
                    s.a.readOnly();
                    s.a.index = 50;
                    s.b.state = NO_LEADER;
                    s.pass(100)
                            .lose(3, 4, 5)
                            .expect(100, "wait other-host-heals")
                            .b
                            .assertPlan("refuse better-candidate");
                }),
                new Story("a MASTER with a full disk", 5, s -> {
                    s.a.freeBytes = 0;
                    s.lose(3, 4, 5).heals(2, 100);
                }),
                new Story("a MASTER with live-restore", 5, s -> {
                    s.a.liveRestore = true;
                    s.lose(3, 4, 5).heals(2, 100);
                }),
                new Story("a MASTER without a witness", 5, s -> {
                    s.a.witness(Witness.Outcome.ABSENT);
                    s.lose(3, 4, 5).heals(2, 100);
                }),
                new Story("a MASTER with a wrong address", 5, s -> {
                    s.a.configure(Site.VIP, HealConfig.defaults());
                    s.lose(3, 4, 5).heals(2, 100);
                }),
                new Story("a MASTER that is cut off asks nobody", 5, s -> {
                    s.a.witness(Witness.Outcome.SILENT);
                    s.lose(3, 4, 5).expect(100, "refuse witness-silent");
                }),
                new Story("a MASTER whose force may still work asks nobody", 5, s -> {
                    s.a.result = Result.FAILURE;
                    s.lose(3, 4, 5).heals(1, 31).a.state = DOCKER_DOWN;
                    s.expect(500, "refuse engine-down");
                }),
                new Story("of two MASTERs the one that can", 5, s -> {
                    s.a.readOnly();
                    s.b.master(true);
                    s.lose(3, 4, 5).heals(2, 100);
                }));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void goesAsTold(Story story) {
        story.events().accept(Site.of(story.managers()));
    }

    private static Site newer(Site s) {
        s.b.index = 50;
        return s.pass(2).lose(3, 4, 5);
    }

    private static boolean yields(Site.Node host, boolean observes) {
        return Healers.canLeaveHealingToOthers(host.world(), observes);
    }

    @ParameterizedTest
    @EnumSource(names = {"DOCKER_DOWN", "INACTIVE", "BROKEN", "LOCKED", "STARTING"})
    void aMasterWhoseEngineFailsHasTheOtherManagerHeal(SwarmState state) {
        Site s = Site.of(2).lose();
        s.a.state = state;
        s.heals(2, 250);
    }

    @ParameterizedTest
    @CsvSource({"GUARDED, 1", "OBSERVE, 0"})
    void aWorkerAsMasterHasTheManagerHeal(HealMode policy, int forces) {
        Site s = new Site(2, 1);
        s.a.master(false);
        s.node(3).master(true);
        s.node(3).policy(policy);
        assertThat(s.pass(2).lose(2).pass(100).forces()).hasSize(forces);
    }

    @Test
    void twoWorkersAsMastersHaveOneOfTwoManagersHeal() {
        Site s = new Site(5, 2);
        s.a.master(false);
        s.node(6).master(true);
        s.node(7).master(true);
        s.pass(2).lose(3, 4, 5).heals(2, 200);
    }

    @Test
    void aMasterThatDoesNotKnowTheServicesHasAnotherHeal() {
        Site s = new Site(5, 0);
        s.a.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        s.pass(2).lose(3, 4, 5).heals(2, 100);
    }

    @Test
    void aHostThatWasNeverInASwarmHearsOfTheOthersLeader() {
        Site s = new Site(2, 1);
        s.node(3).state = INACTIVE;
        assertThat(yields(s.pass(2).node(3), false)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderThatAnotherAgentSawRestartsHoldAndPatience(boolean master) {
        Site s = Site.of(2).runs("web", false, 1);
        s.a.master(master);
        s.a.state = NO_LEADER;
        s.pass(700).lose(2).a.master(true);
        s.expect(25, "wait hold").expect(500, "wait services-run").heals(1, 100);
    }

    @ParameterizedTest
    @CsvSource({"120, DOCKER_DOWN, 0", "120, BROKEN, 0", "0, DOCKER_DOWN, 1", "0, BROKEN, 1"})
    void aNewerCopyCountsWhileItsEngineIsDownUnlessBothLostTheLeaderTogether(int alone, SwarmState state, int forces) {
        Site s = Site.of(3);
        s.b.index = 50;
        s.pass(2).a.state = NO_LEADER;
        s.pass(alone).lose(3).b.state = state;
        assertThat(s.pass(700).forces()).hasSize(forces);
    }

    /** The change that gave a node the version 50 is entry 51 of the log. */
    @ParameterizedTest
    @CsvSource({"0, 0", "50, 0", "51, 1"})
    void aHostThatHasJustBootedLeavesItToTheNewerCopy(long lastIndex, int forces) {
        Site s = Site.of(3);
        s.b.index = 50;
        s.pass(2).lose(3).b.state = DOCKER_DOWN;
        s.a.restart();
        s.a.lastIndex = lastIndex;
        assertThat(s.pass(700).forces()).hasSize(forces);
    }

    @Test
    void aDiskThatHangsIsAnObstacle() {
        Site s = Site.of(2);
        s.a.scene.tick(Duration.ofMinutes(2)).engine(NO_LEADER);
        assertThat(Obstacles.first(s.a.world())).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    @Test
    void anAgentThatHasJustStartedIsInDoubtUntilItCanHaveHeardTheOthers() {
        World world = new Scene().engine(NO_LEADER).world();
        Hosts unheard = new Hosts(false, 0, List.of(), Set.of(), Map.of());
        Moment later = world.now().plus(Duration.ofSeconds(61));
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(world.now(), unheard))))
                .isTrue();
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(world.now(), Hosts.NONE))))
                .isFalse();
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(later, unheard))))
                .isFalse();
    }

    @Test
    void theLastManagerDoesNotHoldAgainWhenAWorkerAsksItToHeal() {
        Site site = new Site(3, 1);
        site.a.master(false);
        site.node(4).master(true);
        site.pass(2).lose(2, 3).a.state = SwarmState.ELECTING;
        site.pass(32).a.state = SwarmState.NO_LEADER;
        site.heals(1, 3);
    }
}

package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.SuspectedLoss;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each condition by itself: everything speaks for a force, and one thing is changed. */
class ConditionsTest {
    static Stream<Story> stories() {
        return Stream.of(
                new Story("the hold, to the second", 2, s -> {
                    s.lose(2).expect(30, "wait hold");
                    assertThat(((Plan.Wait) s.a.plan).until())
                            .isEqualTo(s.a.world().now().plus(Duration.ofSeconds(1)));
                    s.heals(1, 1).expect(100, "nothing-to-do has-leader");
                    assertThat(s.a.forces.getFirst().request())
                            .isEqualTo(new ForceRequest(Site.ip(1), 2377, Scene.CLUSTER));
                    assertThat(s.a.forces.getFirst().lostNodes()).containsExactly("m2");
                }),
                new Story("the hold runs while Docker has not noticed the loss", 3, s -> {
                    s.lose(2, 3).a.state = HAS_LEADER;
                    s.pass(12);
                    assertThat(SuspectedLoss.deferRequestsUntil(s.a.world()))
                            .contains(s.a.world().now().plus(Duration.ofSeconds(21)));
                    s.a.state = ELECTING;
                    s.expect(20, "refuse election-running").a.state = NO_LEADER;
                    s.heals(1, 1);
                }),
                new Story("agents that died long before their managers do not shorten the hold", 3, s -> {
                    s.b.agent = false;
                    s.node(3).agent = false;
                    assertThat(SuspectedLoss.deferRequestsUntil(s.pass(10).a.world()))
                            .isEmpty();
                    s.pass(100).lose(2, 3).expect(30, "wait hold");
                }),
                new Story("the hold is not shortened until the other survivor has noticed the loss", 5, s -> {
                    s.lose(3, 4, 5).a.state = ELECTING;
                    s.b.state = ELECTING;
                    s.pass(32).a.state = NO_LEADER;
                    s.expect(10, "wait hold").b.state = NO_LEADER;
                    s.heals(1, 2);
                }),
                new Story("a listener without a manager's certificate blocks the agent, but no order", 3, s -> {
                    s.lose(2, 3).a.reach.put(2, Reach.ANSWERS);
                    s.a.scene.fact(new Question.IsManager(new Endpoint("10.0.0.2", 2377)), false);
                    s.expect(60, "refuse quorum-still-possible").a.order();
                    s.heals(1, 1);
                }),
                new Story("an agent that is on no manager blocks no order", 3, s -> {
                    s.lose(2, 3).a.scene.hears(Scene.report(9, HAS_LEADER, null));
                    s.expect(60, "refuse peer-sees-leader").a.order();
                    assertThat(Conditions.overruled(s.a.world()))
                            .extracting(Plan::reason)
                            .contains(Reason.PEER_SEES_LEADER);
                    s.heals(1, 1);
                }),
                new Story("both others lost", 3, s -> s.lose(2, 3).heals(1, 31)),
                new Story("one other left of five", 5, s -> s.lose(3, 4, 5).heals(1, 31)),
                new Story("not MASTER, and then the hold anew", 2, s -> {
                    s.lose(2).pass(25);
                    s.a.master(false);
                    s.expect(60, "nothing-to-do not-master");
                    s.a.master(true);
                    s.expect(29, "wait hold").heals(1, 1);
                }),
                new Story("nothing seen yet", 2, s -> {
                    s.a.restart();
                    assertThat(Conditions.decide(Conditions.ALL, s.a.world()).reason())
                            .isEqualTo(Reason.FIRST_LOOK);
                }),
                new Story("the hold ends with what was seen", 2, s -> {
                    s.lose(2).pass(25);
                    assertThat(Conditions.decide(
                                            Conditions.ALL,
                                            s.a.scene
                                                    .tick(Duration.ofSeconds(10))
                                                    .world())
                                    .reason())
                            .isEqualTo(Reason.HOLD);
                }),
                new Story("old facts", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    s.lose(2).pass(40);
                    assertThat(Gate.ALL
                                    .decide(
                                            Rules.FORCE,
                                            s.a.scene
                                                    .tick(Duration.ofSeconds(16))
                                                    .world())
                                    .reason())
                            .isEqualTo(Reason.STALE_EVIDENCE);
                }),
                new Story("nobody was asked", 2, s -> {
                    s.a.master(false);
                    s.lose(2).pass(40);
                    s.a.order();
                    assertThat(Conditions.order(Conditions.ALL, s.a.world()).reason())
                            .isEqualTo(Reason.STALE_EVIDENCE);
                }),
                new Story("the probes hang", 2, s -> {
                    s.lose(2).a.probesHang = true;
                    s.expect(60, "wait stale-evidence");
                }),
                new Story("the others have a quorum", 3, s -> s.lose().expect(40, "refuse quorum-without-us")),
                new Story("only an explicit answer ends the hold", 2, s -> {
                    s.lose(2).pass(28);
                    s.a.state = ELECTING;
                    s.expect(2, "refuse election-running");
                    s.a.state = NO_LEADER;
                    s.heals(1, 1);
                }),
                new Story("a gap restarts the hold", 2, s -> {
                    s.lose(2).pass(28);
                    s.a.scene.tick(Duration.ofMinutes(5));
                    s.expect(30, "wait hold").heals(1, 1);
                }),
                new Story("the engine forgets the others, the agent does not", 2, s -> {
                    s.lose(2).pass(20);
                    s.a.restart();
                    s.a.listed = Site.managers(1, 0);
                    s.expect(30, "wait hold").heals(1, 1);
                }),
                new Story("a forbidden socket", 2, s -> {
                    s.lose(2).a.state = DOCKER_DOWN;
                    s.a.connection = ConnectionFault.PERMISSION_DENIED;
                    s.expect(40, "refuse socket-not-permitted");
                }),
                new Story("observe", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    s.lose(2).expect(100, "would-force quorum-lost");
                    assertThat(s.a.plan.explanation()).contains("10.0.0.1");
                    s.a.policy(HealMode.GUARDED);
                    s.heals(1, 1);
                }),
                new Story("observe has the same conditions", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    s.lose().expect(40, "refuse quorum-still-possible");
                }),
                new Story("autolock is remembered", 2, s -> {
                    s.a.cluster = new ClusterFacts("cluster", true, 0, null, 0);
                    s.pass(1).a.restart();
                    s.lose(2).expect(40, "refuse autolock");
                }),
                new Story("live-restore", 2, s -> {
                    s.a.liveRestore = true;
                    s.lose(2).expect(40, "refuse live-restore");
                    s.a.liveRestore = false;
                    s.heals(1, 1);
                }),
                new Story("a full disk", 2, s -> {
                    s.a.freeBytes = 1 << 20;
                    s.lose(2).expect(40, "refuse disk-full");
                    s.a.freeBytes = 1 << 30;
                    s.heals(1, 1);
                }),
                new Story("a new address", 2, s -> {
                    s.a.moved = MOVED;
                    s.lose(2).expect(40, "refuse address-changed");
                    assertThat(Diagnosis.of(s.a.world()).steps().getFirst())
                            .startsWith("ip addr add 10.0.0.1/24 dev eth0");
                    s.a.moved = null;
                    s.heals(1, 1);
                }),
                new Story("nobody else is known", 2, s -> {
                    s.a.listed = Site.managers(1, 1);
                    s.pass(1).lose(2).expect(40, "refuse managers-unknown");
                }),
                new Story("a manager without an address", 2, s -> {
                    s.a.listed = List.of(Site.manager(1, true), new Manager("m2", "", null, "", false));
                    s.pass(1).lose(2).expect(40, "refuse manager-not-probed");
                    s.a.listed = Site.managers(2, 0);
                    s.heals(1, 1);
                }),
                new Story("a manager at another address in one list", 2, s -> {
                    s.lose(2).a.listed = List.of(new Manager("m2", "", new Endpoint("10.0.0.9", 2377), "", false));
                    s.expect(40, "refuse quorum-still-possible");
                }),
                new Story("a quorum only by the shorter list", 5, s -> {
                    s.lose(3, 4, 5).a.listed = Site.managers(2, 0);
                    s.expect(40, "refuse quorum-still-possible");
                }),
                new Story("another port is kept", 2, s -> {
                    s.a.listed = List.of(
                            new Manager("m1", "", new Endpoint("10.0.0.1", 4377), "", true), Site.manager(2, false));
                    s.pass(1).lose(2).heals(1, 31);
                    assertThat(s.a.forces.getFirst().request().port()).isEqualTo(4377);
                }),
                new Story("two survivors that can't elect", 3, s -> {
                    s.lose(2).expect(700, "refuse quorum-still-possible");
                    assertThat(s.a.plan.detail()).contains("host3 (10.0.0.3:2377)", "quorum is 2 of 3");
                }),
                new Story("one answer counts for the hold", 2, s -> {
                    s.lose(2).pass(20).a.reach.put(2, Reach.ANSWERS);
                    s.pass(1).a.reach.clear();
                    s.expect(29, "refuse quorum-still-possible").heals(1, 1);
                }),
                new Story("a firewall", 2, s -> {
                    s.lose(2).a.reach.put(2, Reach.HIDDEN);
                    s.pass(60).a.reach.clear();
                    s.expect(29, "refuse manager-hidden").heals(1, 1);
                }),
                new Story("a new route over another interface", 2, s -> {
                    s.lose(2).a.diverted = true;
                    s.expect(100, "refuse manager-hidden");
                    s.a.diverted = false;
                    s.heals(1, 30);
                }),
                new Story("such a route that has always worked", 2, s -> {
                    s.a.diverted = true;
                    s.pass(2).lose(2).heals(1, 31);
                }),
                new Story("a one-way cut", 2, s -> {
                    s.lose(2).a.rivals = List.of(Site.ip(2));
                    s.expect(100, "refuse manager-hidden");
                    s.a.rivals = List.of();
                    s.heals(1, 30);
                }),
                new Story("a one-way cut outlasts a restart", 2, s -> {
                    s.lose(2).a.rivals = List.of(Site.ip(2));
                    s.pass(5).a.rivals = List.of();
                    s.a.restart();
                    s.expect(590, "refuse manager-hidden").heals(1, 45);
                }),
                new Story("a witness that is silent for a moment", 2, s -> {
                    s.lose(2).pass(20).a.witness(Witness.Outcome.SILENT);
                    s.pass(2).a.witness(Witness.Outcome.ANSWERED);
                    s.heals(1, 10);
                }),
                new Story("another address is configured", 2, s -> {
                    s.a.configure(Site.ip(1), HealConfig.defaults());
                    s.a.address = "10.0.0.99";
                    s.lose(2).heals(1, 31);
                }),
                new Story(
                        "every service runs",
                        2,
                        s -> s.runs("web", false, 1)
                                .lose(2)
                                .expect(599, "wait services-run")
                                .heals(1, 1)),
                new Story("a service has stopped", 2, s -> {
                    s.runs("web", false, 1).runs("api", false, 2).lose(2).heals(1, 31);
                    assertThat(s.a.forces.getFirst().tasks()).containsExactly("web1");
                }),
                new Story(
                        "data that no pin protects",
                        2,
                        s -> s.runs("db", true, 1, 2).lose(2).expect(700, "refuse data-at-risk")),
                new Story("an engine that restarts", 2, s -> {
                    s.lose().b.state = DOCKER_DOWN;
                    s.expect(170, "wait expected-back").heals(1, 20);
                }),
                new Story("a MASTER that leaves long after the loss", 2, s -> {
                    s.a.master(false);
                    s.lose().pass(700).b.state = DOCKER_DOWN;
                    s.a.master(true);
                    s.expect(100, "wait expected-back");
                }),
                new Story("a cold boot", 3, s -> {
                    s.lose(2, 3).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.expect(300, "wait boot-grace").heals(1, 1);
                }),
                new Story("an error does not end the boot grace", 2, s -> {
                    s.lose(2).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.pass(40).a.local = SwarmSnapshot.LocalState.ERROR;
                    s.expect(260, "wait boot-grace").heals(1, 1);
                }),
                new Story("the boot grace begins with the address", 2, s -> {
                    s.lose(2).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.a.addresses.clear();
                    s.pass(360).a.addresses.add(Site.ip(1));
                    s.expect(290, "wait boot-grace").heals(1, 15);
                }),
                new Story("others come in time", 3, s -> {
                    s.lose(2, 3).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.pass(60).b.state = NO_LEADER;
                    s.expect(300, "refuse quorum-still-possible");
                }),
                new Story("a leader ends the boot grace", 2, s -> {
                    s.a.uptime = Duration.ofSeconds(20);
                    s.a.restart();
                    s.pass(5).lose(2).heals(1, 31);
                }),
                new Story("an agent that starts with its host", 2, s -> {
                    s.lose(2).a.uptime = Duration.ofSeconds(100);
                    s.a.restart();
                    s.expect(199, "wait boot-grace").heals(1, 1);
                }),
                new Story("an agent that starts later", 2, s -> {
                    s.lose(2).a.uptime = Duration.ofMinutes(5);
                    s.a.restart();
                    s.heals(1, 31);
                }),
                new Story("an engine that starts again", 2, s -> {
                    s.lose(2).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.pass(280).a.state = DOCKER_DOWN;
                    s.pass(60).a.state = NO_LEADER;
                    s.expect(300, "wait boot-grace");
                }),
                new Story("no boot grace", 2, s -> {
                    s.a.configure(null, Site.config(Duration.ZERO));
                    s.lose(2).a.local = SwarmSnapshot.LocalState.PENDING;
                    s.heals(1, 31);
                }),
                new Story("a manager returns during the election", 5, s -> {
                    s.lose(2, 3, 4, 5).a.state = ELECTING;
                    s.pass(20).a.state = NO_LEADER;
                    s.b.state = NO_LEADER;
                    s.b.agent = true;
                    s.expect(300, "wait return-grace").heals(1, 1);
                }),
                new Story("a manager returns and goes again", 5, s -> {
                    s.lose(2, 3, 4, 5).pass(20).b.state = NO_LEADER;
                    s.expect(60, "wait return-grace").lose(2).heals(1, 30);
                }),
                new Story(
                        "of two that answered one is gone",
                        5,
                        s -> s.lose(4, 5)
                                .pass(20)
                                .lose(3)
                                .expect(299, "wait gone-grace")
                                .heals(1, 1)),
                new Story("failures back off and cool down", 2, s -> {
                    s.a.configure(null, Site.config(Duration.ZERO));
                    s.a.result = Result.FAILURE;
                    s.lose(2).heals(1, 31).expect(39, "wait backoff").pass(85).a.restart();
                    assertThat(Attempts.inARow(s.a.world())).isEqualTo(3);
                    s.expect(540, "wait cooldown").pass(30);
                    assertThat(Attempts.inARow(s.a.world())).isOne();
                }),
                new Story("a failure restarts the hold", 2, s -> {
                    s.a.result = Result.FAILURE;
                    s.lose(2).heals(1, 31).expect(29, "wait hold");
                }),
                new Story("the agent died in a force", 2, s -> {
                    s.a.result = Result.UNKNOWN;
                    s.lose(2).heals(1, 31).a.restart();
                    assertThat(s.expect(59, "wait backoff").pass(1).forces()).hasSize(2);
                }),
                new Story("successes cool down too", 2, s -> {
                    for (int i = 0; i < 4; i++) {
                        s.a.listed = Site.managers(2, 1);
                        s.pass(1).lose(2).pass(35);
                    }
                    s.expect(1, "wait cooldown");
                    assertThat(s.forces()).hasSize(3);
                }),
                new Story("a force leaves the engine in no Swarm", 2, s -> {
                    s.a.result = Result.FAILURE;
                    s.lose(2).heals(1, 31).a.state = INACTIVE;
                    s.expect(2, "refuse not-in-swarm").a.lastIndex = 500;
                    s.expect(2, "refuse engine-stuck");
                }),
                new Story("an order overrules the precautions", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    s.a.master(false);
                    s.a.witness(Witness.Outcome.SILENT);
                    s.a.local = SwarmSnapshot.LocalState.PENDING;
                    s.lose(2).pass(20).a.scene.tell(new Observation.Ordered(Order.LOOK));
                    s.expect(1, "nothing-to-do not-master");
                    assertThat(Conditions.overruled(s.a.world()))
                            .extracting(Plan::reasonLabel)
                            .containsExactly("not-master", "hold", "boot-grace", "witness-silent");
                    s.a.order();
                    s.heals(1, 1);
                }),
                new Story("an order overrules the cooldown, once", 2, s -> {
                    s.a.result = Result.FAILURE;
                    s.lose(2).pass(200).a.order();
                    assertThat(s.pass(60).forces()).hasSize(4);
                }),
                new Story("a new policy ends an order", 2, s -> {
                    s.lose(2).pass(20).a.order();
                    s.a.policy(HealMode.OBSERVE);
                    s.expect(60, "would-force quorum-lost");
                }),
                new Story("no order does damage", 3, s -> {
                    s.a.order();
                    s.expect(1, "nothing-to-do has-leader").a.state = ELECTING;
                    s.expect(1, "refuse election-running").a.state = INACTIVE;
                    s.expect(1, "refuse not-in-swarm").a.state = NO_LEADER;
                    s.expect(1, "refuse peer-sees-leader")
                            .lose()
                            .expect(2, "refuse quorum-without-us")
                            .lose(3)
                            .expect(40, "refuse quorum-still-possible")
                            .a
                            .moved = MOVED;
                    s.lose(2).expect(40, "refuse address-changed").a.moved = null;
                    s.a.readOnly();
                    s.expect(1, "refuse state-not-saved");
                }));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void goesAsTold(Story story) {
        story.events().accept(Site.of(story.managers()));
    }

    private static final LocalFacts.AddressChange MOVED = new LocalFacts.AddressChange(Site.ip(1), Site.ip(99), "eth0");

    @ParameterizedTest
    @CsvSource({
        "DOCKER_DOWN, NONE, engine-down",
        "INACTIVE, NONE, not-in-swarm",
        "LOCKED, NONE, swarm-locked",
        "WORKER, NONE, not-a-manager",
        "STARTING, NONE, manager-starting",
        "BROKEN, NONE, node-broken",
        "BROKEN, CERTIFICATE_EXPIRED, certificate-expired",
        "BROKEN, CLOCK_WRONG, clock-wrong",
        "BROKEN, NODE_LOST, engine-stuck",
        "BROKEN, COPY_DAMAGED, copy-damaged"
    })
    void onlyALostLeaderIsHealed(SwarmState state, EngineFault fault, String reason) {
        Site s = Site.of(2).lose(2);
        s.a.state = state;
        s.a.fault = fault;
        s.expect(60, "refuse " + reason);
    }

    @ParameterizedTest
    @CsvSource({
        "0, SILENT, witness-silent",
        "1, SILENT, witness-silent",
        "2, SILENT, witness-silent",
        "0, ABSENT, no-witness",
        "1, SELF, witness-is-self",
        "2, ELSEWHERE, witness-elsewhere"
    })
    void everyWitnessMustAnswerAndACutRestartsTheHold(int which, Witness.Outcome outcome, String reason) {
        Witness[] three = {new Witness.Gateway(), new Witness.Host(Site.ip(250)), new Witness.Host(Site.ip(251))};
        Site s = Site.of(2);
        s.a.configure(null, Site.config(Duration.ZERO, three));
        s.a.witnesses.put(three[which], outcome);
        s.lose(2).expect(60, "refuse " + reason).a.witnesses.clear();
        s.expect(30, "wait hold").heals(1, 1);
    }

    @ParameterizedTest
    @CsvSource({"true, NO_LEADER", "true, ELECTING", "false, NO_LEADER"})
    void aCutRestartsThePatience(boolean master, SwarmState atItsEnd) {
        Site s = Site.of(2).runs("web", false, 1).lose(2);
        s.a.master(master);
        s.a.witness(Witness.Outcome.SILENT);
        s.pass(700).a.state = atItsEnd;
        s.pass(3).a.state = NO_LEADER;
        s.a.witnesses.clear();
        s.a.master(true);
        s.expect(590, "wait services-run").heals(1, 20);
    }

    @ParameterizedTest
    @CsvSource({
        ", '', advertise-address-unknown",
        ", host1, advertise-address-unknown",
        "10.0.0.70, 10.0.0.1, advertise-address-is-vip",
        ", 10.0.0.70, advertise-address-is-vip",
        "10.0.0.2, 10.0.0.1, advertise-address-not-local",
        "127.0.0.1, 10.0.0.1, advertise-address-unusable"
    })
    void theAddressMustStayHere(String configured, String known, String reason) {
        Site s = Site.of(2).lose(2);
        s.a.configure(configured == null ? null : InetAddress.ofLiteral(configured), HealConfig.defaults());
        s.a.address = known;
        s.expect(40, "refuse " + reason);
    }

    @Test
    void anAgentThatNeverSawALeaderNeedsAnOrder() {
        Site s = new Site(2, 0).lose(2);
        s.a.keyEncrypted = true;
        s.expect(40, "refuse autolock").a.keyEncrypted = false;
        s.expect(1, "refuse data-unknown").a.order();
        s.heals(1, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
    void theManagersObjectIfAndOnlyIfAQuorumLivesOrCanForm(int count) {
        for (int others = 0; others < 1 << (count - 1); others++) {
            int alive = Integer.bitCount(others);
            assertThat(objection(Site.managers(count, 0), List.of(), others))
                    .isEqualTo(
                            2 * alive > count
                                    ? Reason.QUORUM_WITHOUT_US
                                    : 2 * (alive + 1) > count ? Reason.QUORUM_STILL_POSSIBLE : null);
        }
    }

    @Test
    void whicheverListIsTrueItIsSafe() {
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            int byLeader = random.nextInt(64);
            int byEngine = random.nextInt(64);
            int alive = random.nextInt(64);
            if (IntStream.of(byLeader, byEngine)
                    .anyMatch(list ->
                            list != 0 && 2 * (Integer.bitCount(list & alive) + 1) > Integer.bitCount(list) + 1)) {
                assertThat(objection(pick(byLeader), pick(byEngine), alive)).isNotNull();
            }
        }
    }

    /** {@return m1, and a manager from m2 on for each bit} */
    private static List<Manager> pick(int bits) {
        return IntStream.rangeClosed(1, 9)
                .filter(n -> n == 1 || (bits >> (n - 2)) % 2 == 1)
                .mapToObj(n -> Site.manager(n, false))
                .toList();
    }

    private static Reason objection(List<Manager> byLeader, List<Manager> byEngine, int alive) {
        Scene scene = new Scene()
                .engine(new SwarmSnapshot(
                        HAS_LEADER,
                        "",
                        null,
                        "m1",
                        "",
                        byLeader,
                        List.of(),
                        null,
                        0,
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER))
                .engine(new SwarmSnapshot(
                        NO_LEADER,
                        "",
                        null,
                        "m1",
                        "",
                        byEngine,
                        List.of(),
                        null,
                        0,
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER));
        List<Manager> living = pick(alive);
        for (Manager manager : Site.managers(9, 0)) {
            scene.fact(
                    new Question.Probe(manager.endpoint()),
                    new Sightings.Probe(living.contains(manager) ? Reach.ANSWERS : Reach.SILENT, List.of(), null));
        }
        Plan objection = new NoQuorumAlive().objection(scene.world()).orElse(null);
        return objection == null ? null : objection.reason();
    }

    @Test
    void everyConditionAndEveryReasonDecidesARow() {
        Set<String> deciding = new HashSet<>();
        Stream.of(stories(), HealersTest.stories(), CopyTest.stories(), ForecastsTest.stories())
                .flatMap(all -> all)
                .forEach(story -> {
                    Site site = Site.of(story.managers());
                    story.events().accept(site);
                    deciding.addAll(site.reasons);
                    deciding.addAll(site.decidingConditions);
                });
        // The tables end with the reason.
        Stream.of(getClass().getDeclaredMethods())
                .flatMap(test -> Stream.ofNullable(test.getAnnotation(CsvSource.class)))
                .flatMap(table -> Stream.of(table.value()))
                .forEach(row -> deciding.add(row.replaceAll(".* ", "")));
        Set<Reason> reasons = EnumSet.range(Reason.HAS_LEADER, Reason.DATA_AT_RISK);
        // These belong to other rules.
        reasons.remove(Reason.PEER_CHANNEL_MISSING);

        assertThat(Stream.concat(
                        reasons.stream().map(Reason::label),
                        Conditions.all(Site.of(2).a.world()).stream().map(Conditions.Checked::sentence)))
                .filteredOn(one -> !deciding.contains(one))
                .isEmpty();
    }
}

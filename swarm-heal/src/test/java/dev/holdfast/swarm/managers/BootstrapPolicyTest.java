package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.managers.BootstrapPolicy.BootstrapClaim;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
import dev.holdfast.swarm.peer.StateVersion;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** This agent is a; the others are b and c. */
class BootstrapPolicyTest {

    private static final String CLEAN = "the engine is in no swarm";
    private static final AdvertiseAddress USABLE = new AdvertiseAddress.Usable(InetAddress.ofLiteral("10.0.0.1"));
    private static final List<String> ALL = List.of("a", "b", "c");

    private boolean bootstrap = true;
    private boolean master = true;
    private int configured = 3;
    private List<AgentReport> heard = List.of(fresh("b"), fresh("c"));
    private SwarmSnapshot seen = poll(SwarmState.INACTIVE, CLEAN);
    private boolean everInSwarm;
    private boolean leftOnPurpose;
    private boolean begun;
    private boolean rejoining;
    private AdvertiseAddress advertise = USABLE;

    private static SwarmSnapshot poll(SwarmState state, String detail) {
        return new SwarmSnapshot(state, detail, null, "", "", List.of(), List.of(), null, 0);
    }

    private static AgentReport fresh(String agent) {
        return report(agent, SwarmState.INACTIVE, "", "", false);
    }

    private static AgentReport report(String agent, SwarmState state, String node, String cluster, boolean ever) {
        return new AgentReport(agent, false, state, 0, node, "", cluster, "n1", StateVersion.NONE, ever, null, null);
    }

    private Plan plan() {
        return BootstrapPolicy.decide(new BootstrapPolicy.Inputs(
                bootstrap,
                master,
                configured,
                new Peers.Roster("a", "10.0.0.1", List.of("10.0.0.3:9652")),
                heard,
                seen,
                everInSwarm,
                leftOnPurpose,
                begun,
                rejoining,
                advertise,
                0));
    }

    private void is(String kind, String reason) {
        Plan plan = plan();
        assertThat(plan.kind() + " " + plan.reasonLabel())
                .as(plan.explanation())
                .isEqualTo(kind + " " + reason);
    }

    @Test
    void theMasterMakesTheSwarmWhenEverybodyIsFresh() {
        is("init", "fresh-hosts");
    }

    @Test
    void switchedOffNothingIsDone() {
        bootstrap = false;
        is("nothing-to-do", "disabled");
    }

    @Test
    void theOthersWaitForTheMaster() {
        master = false;
        is("wait", "waiting-for-master");
    }

    @Test
    void whoeverHasBegunGoesOnAlsoWhenItIsNotMasterAnyMore() {
        master = false;
        begun = true;
        is("init", "fresh-hosts");
    }

    @ParameterizedTest
    @CsvSource({"0", "1"})
    void withoutAChannelItRefuses(int agents) {
        configured = agents;
        is("refuse", "peer-channel-missing");
    }

    @Test
    void itIsSaidWhoIsMissing() {
        heard = List.of(fresh("b"));
        is("wait", "waiting-for-agents");
        assertThat(plan().explanation()).contains("2 of 3").contains("10.0.0.3:9652");
    }

    @Test
    void oneAgentTooManyIsNoGroundEither() {
        heard = List.of(fresh("b"), fresh("c"), fresh("d"));
        is("wait", "waiting-for-agents");
    }

    @ParameterizedTest
    @EnumSource(
            value = SwarmState.class,
            names = {"DOCKER_DOWN", "LOCKED", "STARTING", "BROKEN"})
    void aHostThatIsNotSimplyInNoSwarmHoldsItUp(SwarmState state) {
        heard = List.of(fresh("b"), report("c", state, "", "", false));
        is("wait", "waiting-for-hosts");
    }

    @Test
    void soDoesOneThatWasInASwarmBefore() {
        heard = List.of(fresh("b"), report("c", SwarmState.INACTIVE, "", "", true));
        is("wait", "waiting-for-hosts");
    }

    @Test
    void soDoesOneThatIsInASwarmWithoutALeader() {
        heard = List.of(fresh("b"), report("c", SwarmState.NO_LEADER, "n3", "", true));
        is("wait", "waiting-for-leader");
    }

    @Test
    void aHostThatWasInASwarmBeforeNeverMakesOne() {
        everInSwarm = true;
        is("refuse", "not-fresh");
        begun = true;
        is("refuse", "not-fresh");
    }

    @Test
    void anEngineWithAnErrorIsLeftAlone() {
        seen = poll(SwarmState.INACTIVE, CLEAN + ": Swarm is encrypted and needs to be unlocked");
        is("refuse", "engine-not-clean");
    }

    @ParameterizedTest
    @EnumSource(
            value = SwarmState.class,
            names = {"INACTIVE"},
            mode = EnumSource.Mode.EXCLUDE)
    void onlyAnEngineInNoSwarmIsTouched(SwarmState state) {
        seen = poll(state, "");
        assertThat(plan().kind()).isEqualTo("nothing-to-do");
    }

    @Test
    void whoeverIsThereIsJoinedMasterOrNotFreshOrNot() {
        heard = List.of(fresh("b"), report("c", SwarmState.HAS_LEADER, "n1", "c1", true));
        is("join", "swarm-exists");
        master = false;
        everInSwarm = true;
        is("join", "swarm-exists");
    }

    @Test
    void betweenTwoSwarmsNobodyChooses() {
        heard = List.of(
                report("b", SwarmState.HAS_LEADER, "n1", "c1", true),
                report("c", SwarmState.HAS_LEADER, "n1", "c2", true));
        is("refuse", "two-swarms");
    }

    @Test
    void whoeverWasTakenOutStaysOut() {
        heard = List.of(fresh("b"), report("c", SwarmState.HAS_LEADER, "n1", "c1", true));
        leftOnPurpose = true;
        is("nothing-to-do", "on-purpose");
    }

    @Test
    void oneThatRejoinsIsNotFresh() {
        rejoining = true;
        is("nothing-to-do", "rejoining");
    }

    @Test
    void withoutAnAddressToAdvertiseItRefuses() {
        advertise = new AdvertiseAddress.Unusable(Reason.ADVERTISE_ADDRESS_IS_VIP, "10.0.0.70");
        is("refuse", "advertise-address-unknown");
    }

    // ---- what others are told

    private static BootstrapPolicy.Answer answer(BootstrapClaim held, BootstrapPolicy.Situation here) {
        return BootstrapPolicy.answer(held, "b", new PeerRequest.Bootstrap("n2", ALL, false), here);
    }

    private static BootstrapPolicy.Situation here(boolean fresh, boolean ready) {
        return new BootstrapPolicy.Situation(true, true, "a", Set.copyOf(ALL), fresh, ready);
    }

    private static void refuses(BootstrapClaim held, BootstrapPolicy.Situation here, String reason) {
        BootstrapPolicy.Answer answer = answer(held, here);
        assertThat(answer.claim()).isEqualTo(held);
        assertThat(answer.reply())
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(reason));
    }

    @Test
    void whoeverIsFreshYieldsAndGivesUpItsOwnAttempt() {
        BootstrapClaim own = BootstrapClaim.NOBODY.claimed("a", "n1");
        BootstrapClaim toC = BootstrapClaim.NOBODY.yieldedTo("c", "n3");
        for (BootstrapClaim held : List.of(BootstrapClaim.NOBODY, own, toC)) {
            BootstrapPolicy.Answer answer = answer(held, here(true, false));
            assertThat(answer.reply()).isEqualTo(new PeerReply.Yielded("n2"));
            assertThat(answer.claim().holds("n1")).isFalse();
            assertThat(answer.claim().claimed("a", "n4").nonce()).isEqualTo("n4");
        }
    }

    @Test
    void whoeverHasBegunGoesBeforeAMasterWhoseTurnItIs() {
        BootstrapPolicy.Answer answer = BootstrapPolicy.answer(
                BootstrapClaim.NOBODY.claimed("a", "n1"),
                "b",
                new PeerRequest.Bootstrap("n2", ALL, true),
                here(true, true));
        assertThat(answer.reply()).isEqualTo(new PeerReply.Yielded("n2"));
    }

    @Test
    void everyRefusalHasItsName() {
        BootstrapClaim nobody = BootstrapClaim.NOBODY;
        refuses(nobody, new BootstrapPolicy.Situation(false, true, "a", Set.copyOf(ALL), true, false), "bootstrap-off");
        refuses(nobody, new BootstrapPolicy.Situation(true, false, "a", Set.copyOf(ALL), true, false), "other-agents");
        refuses(nobody, new BootstrapPolicy.Situation(true, true, "a", Set.of("a", "b"), true, false), "other-agents");
        refuses(nobody, here(false, false), "not-fresh");
        refuses(nobody.claimed("a", "n1").begun(), here(true, false), "init-under-way");
        refuses(nobody.claimed("a", "n1"), here(true, true), "others-turn");
    }

    // ---- who is let in, and as what

    @ParameterizedTest
    @CsvSource({
        // members, reached, target, agents, as a manager
        "1, 1, 3, 3, true",
        "2, 2, 3, 3, true",
        "3, 3, 3, 5, false",
        "3, 3, 5, 5, true",
        "3, 3, 5, 4, false",
        "1, 1, 3, 2, true",
        "1, 1, 1, 3, false",
        "2, 1, 3, 3, false",
        "3, 2, 5, 5, false",
        "4, 3, 5, 5, true",
    })
    void managersUpToTheTargetAndNeverAtTheCostOfTheQuorum(
            int members, int reached, int target, int agents, boolean manager) {
        SwarmNode[] nodes = Stream.concat(
                        IntStream.rangeClosed(1, reached).mapToObj(Looks::manager),
                        IntStream.rangeClosed(reached + 1, members).mapToObj(Looks::gone))
                .toArray(SwarmNode[]::new);
        assertThat(BootstrapPolicy.needsManager(Looks.poll(0, nodes), target, agents))
                .isEqualTo(manager);
    }
}

package dev.holdfast.swarm.core.quarantine;

import static dev.holdfast.swarm.core.quarantine.QuarantineFixture.BASELINE;
import static dev.holdfast.swarm.core.quarantine.QuarantineFixture.LOG_END;
import static dev.holdfast.swarm.core.quarantine.QuarantineFixture.forced;
import static dev.holdfast.swarm.core.quarantine.QuarantineFixture.fork;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.quarantine.Evidence.Activity;
import dev.holdfast.swarm.core.quarantine.QuarantineFixture.Report;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QuarantineMachineTest {

    private final QuarantineFixture host = forced("23", "");

    private Report reportOldLeader() {
        return host.report("2", "123").ledBy("2", "23");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # manager 2's port for so many seconds, outcome
            SILENT:3600,                            waiting
            REFUSED:2 OPEN:7,                       unverified
            REFUSED:2 OPEN:8,                       releases
            REFUSED:2 SILENT:3 OPEN:8,              releases
            REFUSED:60,                             waiting
            REFUSED:61,                             releases
            REFUSED:40 SILENT:20 REFUSED:40,        waiting
            OPEN:600,                               unverified
            REFUSED:2 SILENT:20 OPEN:600,           unverified
            OPEN:1 REFUSED:600,                     waiting
            OPEN:1 REFUSED:2 OPEN:600,              unverified
            """)
    void clearsManagerWithoutAgentOnlyIfItsPortShowsThatItHasStopped(String history, String outcome) {
        for (String period : history.split(" ", -1)) {
            String[] parts = period.split(":", -1);
            host.ports.put("2", PortOutcome.valueOf(parts[0]));
            host.run(Integer.parseInt(parts[1]));
        }
        assertThat(host.outcome()).isEqualTo(outcome);
        assertThat(host.blocked()).isEqualTo(outcome.equals("releases") ? "" : "23");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # term, index, outcome
            5,      100,   releases
            5,      99,    releases
            4,      500,   releases
            5,      101,   newer-log
            6,      50,    newer-log
            """)
    void comparesLogsByTermAndThenIndex(long term, long index, String outcome) {
        host.report("2", "123").logEnd = Optional.of(new LogPosition(term, index));
        assertThat(host.run(1).outcome()).isEqualTo(outcome);
    }

    @Test
    void treatsUnreadableLogAsUnknown() {
        host.report("2", "123").logEnd = Optional.empty();
        assertThat(host.run(100).outcome()).isEqualTo("waiting");
    }

    @Test
    void releasesIfNewerEntriesCannotHaveBeenCommitted() {
        host.report("2", "123").logEnd = Optional.of(new LogPosition(5, 101));
        Report third = host.report("3", "123");
        third.discarded = true;
        assertThat(host.run(1).outcome())
                .as("a manager that has left may have had the entries")
                .isEqualTo("newer-log");

        QuarantineFixture other = forced("23", "");
        other.report("2", "123").logEnd = Optional.of(new LogPosition(5, 101));
        other.report("3", "123");
        assertThat(other.run(1).outcome()).isEqualTo("releases");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clearsRemovedManagerUnlessAnotherHasKeptRunning(boolean keptRunning) {
        host.ports.put("3", keptRunning ? PortOutcome.OPEN : PortOutcome.SILENT);
        host.run(1).removedNodes.add("2");
        assertThat(host.run(1).blocked()).isEqualTo(keptRunning ? "23" : "");
    }

    @Test
    void clearsManagerThatHasLeft() {
        host.ports.put("3", PortOutcome.OPEN);
        host.run(1).report("2", "").discarded = true;
        assertThat(host.run(1).outcome()).isEqualTo("releases");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # forced side,    old side,         outcome
            web=1 db=1,       web=1 db=1,       yields
            web=1 db=1,       web=2 db=1,       yields
            web=1 db=1,       web=1,            yields
            web=2 db=1,       web=1 db=1,       releases
            web=1,            web=1 db=1,       releases
            web=2 db=1,       web=2 db=1,       yields
            web=2 db=1,       web=2 db=2,       yields
            web=2 db=1 new=1, web=2 db=1,       releases
            web=2 db=1,       web=3 db=1,       diverged
            web=2 db=1,       web=1 db=1 new=1, diverged
            web=1,            web=2 db=1,       diverged
            """)
    void keepsEveryChange(String forcedSide, String oldSide, String outcome) {
        host.own.contents = Optional.of(forcedSide);
        reportOldLeader().contents = Optional.of(oldSide);

        assertThat(host.run(1).outcome()).isEqualTo(outcome);
        assertThat(host.blocked()).isEqualTo(outcome.equals("releases") ? "" : "23");
    }

    @ParameterizedTest
    @CsvSource({"0, 1, yields", "1, 0, releases", "1, 1, yields", "1, 2, diverged"})
    void comparesSwarmsThatAreTooLargeToList(int forcedSide, int oldSide, String outcome) {
        String many = IntStream.rangeClosed(0, SwarmContents.MAX_OBJECTS)
                        .mapToObj(i -> "s" + i + "=0")
                        .collect(Collectors.joining(" "))
                + " web=";
        host.state = QuarantineState.of(Quarantine.NONE.withFork(fork("1", "23", "", LOG_END, many + 0), 2377));
        host.own.contents = Optional.of(many + forcedSide);
        reportOldLeader().contents = Optional.of(many + oldSide);
        assertThat(host.run(1).outcome()).isEqualTo(outcome);
    }

    @ParameterizedTest
    @CsvSource({"1, host1, host2, diverged", "1, host1, host1, yields", "1, , host2, yields", "2, host1, host2, yields"
    })
    void keepsBothStatesIfDataExistsTwice(int replicas, String here, String there, String outcome) {
        host.own.stateful = Map.of("db", new ManagerReport.Replicas(replicas, here == null ? Set.of() : Set.of(here)));
        reportOldLeader().stateful = Map.of("db", new ManagerReport.Replicas(replicas, Set.of(there)));
        assertThat(host.run(1).outcome()).isEqualTo(outcome);
    }

    @Test
    void namesDifferencesAndKeepsConflictWhileOtherSideIsSilent() {
        host.own.contents = Optional.of("web=2 db=1");
        reportOldLeader().contents = Optional.of(BASELINE + " new=1");
        host.run(1).others.clear();
        host.ports.put("2", PortOutcome.REFUSED);

        assertThat(host.run(3600).outcome()).isEqualTo("diverged");
        assertThat(host.state.situation().differences()).containsExactly("service new", "service web");
    }

    @Test
    void waitsUntilBothSidesHaveListedTheirContents() {
        reportOldLeader().contents = Optional.empty();
        assertThat(host.run(100).outcome()).isEqualTo("comparing");
    }

    @Test
    void needsContentsFromOnlyOneManagerOfASide() {
        host.own.contents = Optional.of("web=1 db=2");
        reportOldLeader();
        host.report("3", "123").ledBy("2", "23").contents = Optional.empty();
        assertThat(host.run(1).outcome()).isEqualTo("releases");
    }

    @Test
    void namesTheObjectsThatAChoiceDeletes() {
        QuarantineFixture.Report old = reportOldLeader();
        old.contents = Optional.of("web=2 db=1 uploads=1");
        assertThat(old.build().objectsMissingFrom(host.own.build())).containsExactly("service uploads");
        assertThat(host.own.build().objectsMissingFrom(old.build())).isEmpty();
    }

    @Test
    void countsPromotionAsChange() {
        host.own.contents = Optional.of("web=1 db=2");
        reportOldLeader().members = "1234";
        assertThat(host.run(1).outcome()).isEqualTo("diverged");
        assertThat(host.state.situation().differences()).contains("manager host4");
    }

    @ParameterizedTest
    @CsvSource({"12, host3", "23, host1"})
    void countsDemotionInOldClusterAsChange(String remaining, String demoted) {
        host.own.contents = Optional.of("web=1 db=2");
        host.report("2", remaining).ledBy("2", "23");
        assertThat(host.run(1).outcome()).isEqualTo("diverged");
        assertThat(host.state.situation().differences()).contains("manager " + demoted);
    }

    @Test
    void countsDemotionInForcedClusterAsChange() {
        QuarantineFixture five = QuarantineFixture.forced("234", "5");
        five.own.members = "15";
        five.own.reachable = "15";
        five.run(1);
        five.own.members = "1";
        five.report("2", "12345").ledBy("2", "234").contents = Optional.of("web=2 db=1");
        assertThat(five.run(1).outcome()).isEqualTo("diverged");
        assertThat(five.state.situation().differences()).contains("manager host5");
    }

    @Test
    void leavesYieldToOperatorIfPolicyForbidsIt() {
        host.yieldObstacle = Optional.of("the policy is observe");
        reportOldLeader();
        assertThat(host.run(1).outcome()).isEqualTo("undecided");
    }

    @Test
    void cancelsYieldWhenThisSideIsChanged() {
        reportOldLeader().contents = Optional.of("web=2 db=1");
        assertThat(host.run(1).outcome()).isEqualTo("yields");

        host.own.contents = Optional.of("web=1 db=2");
        assertThat(host.run(1).outcome()).isEqualTo("diverged");
    }

    /** A leader that resumes after a pause steps down a moment later, and its log has not grown. */
    @Test
    void keepsBlockingWinnersThatLoseTheirLeader() {
        Report resumed = reportOldLeader();
        resumed.logEnd = Optional.of(LOG_END);
        host.report("3", "123");
        assertThat(host.run(1).outcome()).isEqualTo("yields");

        resumed.leader = Optional.empty();
        resumed.stored = host.quarantine().withDecision(Optional.empty());
        assertThat(host.run(60).outcome()).isEqualTo("yields");
        assertThat(host.blocked()).isEqualTo("23");
        assertThat(host.run(600).outcome()).as("once the decision has expired").isEqualTo("releases");
    }

    @Test
    void doesNotYieldAfterAnotherManagerHasLetWinnersIn() {
        QuarantineFixture forcer = forced("345", "2");
        forcer.own.members = "12";
        forcer.own.reachable = "12";
        QuarantineFixture follower = new QuarantineFixture(new Report("2", "12").ledBy("1", "12"), Quarantine.NONE);
        follower.others.add(forcer.run(1).own);
        follower.run(1);
        follower.state = QuarantineState.of(follower.quarantine().withCanceled(1));
        follower.others.add(forcer.report("3", "12345").ledBy("3", "345"));
        assertThat(forcer.run(1).outcome()).isEqualTo("yields");

        assertThat(follower.run(1).quarantine().isYielding()).isFalse();
        forcer.others.add(follower.own);
        assertThat(forcer.run(2).quarantine().isYielding()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancelsYieldWhenDockerHasMergedWinners(boolean isManagerAgain) {
        Report winner = reportOldLeader();
        assertThat(host.run(1).outcome()).isEqualTo("yields");

        winner.members = isManagerAgain ? "12" : "";
        winner.leader = Optional.of("1").filter(_ -> isManagerAgain);
        winner.discarded = !isManagerAgain;
        winner.keepsNode = true;
        winner.epoch = 1;
        assertThat(host.run(1).quarantine().isYielding()).isFalse();
    }

    @Test
    void blocksUntilItHasLeftAndRemembersWhomToJoin() {
        reportOldLeader();
        host.run(1).activity = Activity.UNKNOWN;
        assertThat(host.run(1).blocked()).isEqualTo("23");

        host.activity = Activity.REJOINING;
        host.own.discarded = true;
        host.own.leader = Optional.empty();
        assertThat(host.run(1).blocked()).isEmpty();
        assertThat(host.quarantine().decision().orElseThrow().winners()).containsExactlyInAnyOrder("2", "3");
    }

    /** Manager 2 has forced later than manager 1, from a state that has a change which manager 1 has missed. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # baseline of 2, side 1,     side 2,     who yields
            web=1 db=1,      web=1 db=1, web=1 db=1, 2
            web=1 db=1,      web=2 db=1, web=1 db=1, 2
            web=1 db=1,      web=1 db=1, web=2 db=1, 1
            web=2 db=1,      web=1 db=1, web=2 db=1, 1
            web=1 db=1,      web=2 db=1, web=1 db=2, ''
            """)
    void letsOnlyOneOfTwoForcedSidesYield(String secondBaseline, String first, String second, String yielding) {
        QuarantineFixture one = forced("2", "");
        Report own = new Report("2", "2").ledBy("2", "2");
        own.epoch = 1;
        QuarantineFixture two = new QuarantineFixture(
                own, Quarantine.NONE.withFork(fork("2", "1", "", new LogPosition(5, 110), secondBaseline), 2377));
        one.own.contents = Optional.of(first);
        two.own.contents = Optional.of(second);
        assertThat(one.run(1).blocked() + two.run(1).blocked())
                .as("one manager of two is no quorum")
                .isEmpty();

        one.others.add(two.own);
        two.others.add(one.own);
        for (int i = 0; i < 3; i++) {
            one.run(1);
            two.run(1);
        }
        assertThat((one.quarantine().isYielding() ? "1" : "")
                        + (two.quarantine().isYielding() ? "2" : ""))
                .isEqualTo(yielding);
    }

    @Test
    void doesNotYieldToClusterThatWasForcedByHand() {
        host.report("2", "2").ledBy("2", "2").contents = Optional.of("web=0 db=1");
        assertThat(host.run(1).outcome()).isEqualTo("diverged");
    }

    @Test
    void letsSurvivorInOnceItBlocksTheOthersToo() {
        QuarantineFixture forcer = forced("345", "2");
        QuarantineFixture survivor = new QuarantineFixture(new Report("2", "12345"), Quarantine.NONE);
        forcer.ports.put("2", PortOutcome.OPEN);
        forcer.others.add(survivor.own);
        assertThat(forcer.run(20).blocked()).isEqualTo("2345");

        survivor.others.add(forcer.own);
        assertThat(survivor.run(1).blocked()).isEqualTo("345");
        assertThat(forcer.run(1).blocked()).isEqualTo("345");
    }

    /** Returns manager 2, which has come back during the recovery, and has copied the fork. */
    private QuarantineFixture returnDuringRecovery() {
        QuarantineFixture returned = new QuarantineFixture(new Report("2", "123"), Quarantine.NONE);
        host.awaitedForcers = Set.of("1");
        returned.awaitedForcers = Set.of("1");
        host.ports.put("2", PortOutcome.OPEN);
        host.others.add(returned.own);
        returned.others.add(host.run(1).own);
        returned.report("3", "123");
        return returned.run(1);
    }

    @Test
    void keepsReturningManagersApartUntilForcerHasRestartedDocker() {
        QuarantineFixture returned = returnDuringRecovery();
        assertThat(host.run(60).outcome()).isEqualTo("waiting");
        assertThat(host.blocked()).isEqualTo("23");
        assertThat(returned.run(60).blocked()).isEqualTo("3");

        host.awaitedForcers = Set.of();
        assertThat(host.run(1).blocked()).isEmpty();
        assertThat(returned.run(1).blocked()).isEmpty();
    }

    @Test
    void letsReturningManagersMeetIfForcerIsGone() {
        QuarantineFixture returned = returnDuringRecovery();
        returned.others.remove(host.own);
        returned.awaitedForcers = Set.of();
        assertThat(returned.run(1).blocked()).isEmpty();
    }

    @Test
    void letsReturningManagersMeetIfTheyHadAlreadyElectedLeader() {
        QuarantineFixture returned = returnDuringRecovery();
        returned.own.logEnd = Optional.of(new LogPosition(6, 101));
        assertThat(host.run(1).blocked()).isEqualTo("23");
        assertThat(returned.run(1).blocked()).isEmpty();
    }

    @Test
    void doesNotHoldUpManagerThatReturnsWithoutAgent() {
        host.awaitedForcers = Set.of("1");
        host.ports.put("2", PortOutcome.REFUSED);
        host.run(2).ports.put("2", PortOutcome.OPEN);
        assertThat(host.run(8).blocked()).isEmpty();
        assertThat(host.quarantine().afterRestart().blocks()).isEmpty();
    }

    @Test
    void doesNotAskAboutUncommittedEntryWhileItWaitsForRestart() {
        returnDuringRecovery();
        host.report("3", "123").logEnd = Optional.of(new LogPosition(5, 101));
        assertThat(host.run(60).outcome()).isEqualTo("waiting");

        host.awaitedForcers = Set.of();
        assertThat(host.run(1).outcome()).isEqualTo("releases");
    }

    @Test
    void doesNotBlockAgainAfterCanceledForce() {
        assertThat(host.quarantine().withCanceled(1).afterRestart().blocks()).isEmpty();
    }

    @Test
    void neverBlocksIfLostManagersAreTooFewForQuorum() {
        assertThat(forced("34", "2").quarantine().afterRestart().blocks()).isEmpty();
    }

    @Test
    void keepsSurvivorInAfterRestart() {
        QuarantineFixture forcer = forced("345", "2");
        forcer.report("2", "12345").stored = forcer.quarantine();
        assertThat(forcer.run(1).quarantine().afterRestart().blocks()).hasSize(3);
    }

    @Test
    void blocksAgainIfOldManagersElectLeaderWhileDockerIsDown() {
        Report second = host.report("2", "123");
        assertThat(host.run(1).blocked()).isEmpty();

        host.own.leader = Optional.empty();
        host.activity = Activity.UNKNOWN;
        second.ledBy("2", "23").stored = host.quarantine();
        assertThat(host.run(1).blocked()).isEqualTo("23");

        host.own.ledBy("1", "1");
        host.activity = Activity.IN_SWARM;
        assertThat(host.run(1).outcome()).isEqualTo("yields");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # members of the forced cluster, ready nodes, removed node, blocked after a restart
            1,                               1,           0,            23
            12,                              1,           0,            ''
            1,                               12,          0,            ''
            1,                               1,           3,            ''
            """)
    void blocksAfterRestartWhileOldManagersCouldStillFormQuorum(
            String members, String ready, String removed, String blocked) {
        host.readyNodes = ready;
        host.report("2", "123");
        host.removedNodes.add(removed);
        host.own.members = members;
        assertThat(host.run(2).blocked()).isEmpty();

        host.others.clear();
        host.state = QuarantineState.of(host.quarantine().afterRestart());
        assertThat(host.run(1).blocked()).isEqualTo(blocked);
    }

    @Test
    void forgetsAfterRestartThatManagersHadNothingToLose() {
        returnDuringRecovery();
        host.others.clear();
        host.ports.clear();
        host.awaitedForcers = Set.of();
        host.state = QuarantineState.of(host.quarantine().afterRestart());
        assertThat(host.run(1).blocked()).isEqualTo("23");
    }

    @Test
    void endsBlockOfRejoiningSurvivorWhenForcerHasLeft() {
        QuarantineFixture survivor = rejoiningSurvivorOf(forced("345", "2"));
        Report forcer = survivor.report("1", "");
        assertThat(survivor.run(1).blocked()).isEqualTo("345");

        forcer.discarded = true;
        assertThat(survivor.run(1).blocked()).isEmpty();
    }

    @Test
    void keepsBlockOfRejoiningSurvivorWhileItWaitsForForcedCluster() {
        QuarantineFixture forcer = forced("345", "2");
        QuarantineFixture survivor = rejoiningSurvivorOf(forcer);
        survivor.minEpochToJoin = Optional.of(1L);
        assertThat(survivor.run(60).blocked()).isEqualTo("345");

        survivor.minEpochToJoin = Optional.of(0L);
        assertThat(survivor.run(1).blocked()).isEmpty();

        survivor.others.add(forcer.own);
        assertThat(survivor.run(1).blocked()).isEqualTo("345");
    }

    @Test
    void restoresBlockOfRejoiningSurvivorThatHadMerged() {
        QuarantineFixture forcer = forced("345", "2");
        QuarantineFixture survivor = rejoiningSurvivorOf(forcer);
        survivor.minEpochToJoin = Optional.of(0L);
        assertThat(survivor.run(1).blocked()).isEmpty();

        forcer.own.members = "12";
        forcer.own.reachable = "12";
        survivor.others.add(forcer.run(1).own);
        assertThat(survivor.run(1).blocked()).isEqualTo("345");
    }

    @Test
    void ignoresCopyOfAnotherRejoiningSurvivor() {
        QuarantineFixture survivor = rejoiningSurvivorOf(forced("345", "2"));
        Report other = survivor.report("6", "");
        other.discarded = true;
        other.stored = survivor.quarantine();

        survivor.report("1", "").discarded = true;
        assertThat(survivor.run(1).blocked()).isEmpty();
    }

    /** Docker can look like a worker for most of a minute after it has forced a new cluster. */
    @Test
    void keepsBlockOfForcerThatOnlySeemsToHaveLostItsState() {
        QuarantineFixture forcer = evictedForcer();
        forcer.report("2", "").discarded = true;

        assertThat(forcer.run(60).blocked()).isEqualTo("345");
    }

    @Test
    void blocksOldMajorityUnlessRejoiningForcerMayJoinIt() {
        QuarantineFixture forcer = evictedForcer();
        Quarantine copy = forcer.quarantine();
        forcer.own.keepsNode = false;
        forcer.activity = Activity.REJOINING;
        forcer.minEpochToJoin = Optional.of(0L);
        assertThat(forcer.run(1).blocked()).isEmpty();

        forcer.report("2", "2").ledBy("2", "2").stored = copy;
        assertThat(forcer.run(1).blocked()).isEqualTo("345");
    }

    /** Returns manager 1, which manager 2 has joined and then evicted, and which hears only from the old majority. */
    private static QuarantineFixture evictedForcer() {
        QuarantineFixture forcer = forced("345", "2");
        forcer.own.members = "12";
        forcer.own.reachable = "12";
        forcer.run(1);
        forcer.own.leader = Optional.empty();
        forcer.own.logEnd = Optional.empty();
        forcer.own.discarded = true;
        forcer.own.keepsNode = true;
        forcer.report("3", "12345").ledBy("3", "345");
        return forcer;
    }

    /** Returns manager 2, which has left to rejoin the forced cluster, and hears only from the old majority. */
    private static QuarantineFixture rejoiningSurvivorOf(QuarantineFixture forcer) {
        QuarantineFixture survivor = new QuarantineFixture(new Report("2", "12345"), Quarantine.NONE);
        forcer.others.add(survivor.own);
        survivor.others.add(forcer.run(1).own);
        survivor.run(1);
        forcer.run(1);
        survivor.run(1).others.clear();

        survivor.own.discarded = true;
        survivor.own.members = "";
        survivor.own.logEnd = Optional.empty();
        survivor.activity = Activity.REJOINING;
        survivor.report("3", "12345").ledBy("3", "345");
        return survivor;
    }

    @Test
    void doesNotSpreadQuarantineToManagerWithNewerState() {
        QuarantineFixture old = new QuarantineFixture(new Report("2", "123").ledBy("2", "23"), Quarantine.NONE);
        old.own.contents = Optional.empty();
        host.others.add(old.own);
        old.others.add(host.run(1).own);
        assertThat(old.run(1).quarantine()).isEqualTo(Quarantine.NONE);
    }

    @Test
    void keepsFirstRecordOnRetryAndAddsSecondForce() {
        Quarantine first = forced("345", "2").quarantine();
        assertThat(first.withFork(fork("1", "345", "2", new LogPosition(9, 9), BASELINE), 2377))
                .isEqualTo(first);
        assertThat(first.withFork(fork("1", "67", "", new LogPosition(9, 9), BASELINE), 2377)
                        .blockedManagers())
                .extracting(OldManager::id)
                .containsExactlyInAnyOrder("2", "3", "4", "5", "6", "7");
    }

    @ParameterizedTest
    @CsvSource({"5, 100, releases", "6, 101, comparing"})
    void endsBlockOnlyIfLogShowsThatForceHadNoEffect(long term, long index, String outcome) {
        host.own.leader = Optional.empty();
        host.own.logEnd = Optional.of(new LogPosition(term, index));
        host.activity = Activity.LEADERLESS;
        reportOldLeader();
        assertThat(host.run(1).outcome()).isEqualTo(outcome);
    }

    @ParameterizedTest
    @CsvSource({"1, yields", "2, releases"})
    void followsChoiceThatOperatorHasMadeOnOtherSide(int discardedSide, String outcome) {
        host.own.contents = Optional.of("web=2 db=1");
        Report old = reportOldLeader();
        old.contents = Optional.of("web=3 db=1");
        host.run(1);
        ManagerReport kept = discardedSide == 1 ? old.build() : host.own.build();
        old.stored = Quarantine.NONE.withOwnDecision(Decision.toKeep(kept, old.build(), List.of(host.own.build())));

        host.run(1);
        assertThat(host.quarantine().isYielding()).isEqualTo(outcome.equals("yields"));
        assertThat(host.blocked()).isEqualTo(outcome.equals("yields") ? "23" : "");
    }
}

package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmAdministration.Attachment;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A manager that fell out, n1, and the agent beside the leader, n2, in one process. */
class RejoinTest {

    private static final SwarmNode[] BEFORE = {Looks.manager(1, "reachable", false), Looks.manager(2, "reachable", true)
    };

    @TempDir
    Path directory;

    private final FakeClock clock = new FakeClock();
    private final FakeAdministration fallen = new FakeAdministration();
    private final FakeAdministration leaders = new FakeAdministration();
    private boolean hearing = true;
    private boolean tokenAsked;
    private String asking = "a";
    private StateVersion leadersLineage = StateVersion.NONE;
    private Keepers leader;
    private Keepers keepers;

    private final Peers toLeader = new Peers() {
        @Override
        public int configured() {
            return 2;
        }

        @Override
        public List<Heard> heard() {
            AgentReport report = new AgentReport(
                    "b", true, SwarmState.HAS_LEADER, 0, "n2", "10.0.0.2", "c1", "n2", leadersLineage, false, null);
            return hearing ? List.of(new Heard(report, clock.nanos())) : List.of();
        }

        @Override
        public String agentAt(Endpoint manager) {
            return "";
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            tokenAsked |= request instanceof PeerRequest.Tokens;
            return hearing ? leader.answer(asking, request) : new PeerReply.NoAnswer("silent");
        }
    };

    private final Peers toFallen = new Peers() {
        @Override
        public int configured() {
            return 2;
        }

        @Override
        public boolean counts(String agent) {
            return !agent.equals("stranger");
        }

        @Override
        public List<Heard> heard() {
            return List.of();
        }

        @Override
        public String agentAt(Endpoint manager) {
            return manager.host().equals("10.0.0.1") ? "a" : "";
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            return new PeerReply.NoAnswer("silent");
        }
    };

    @BeforeEach
    void start() {
        leader = new Keepers(
                ManagersConfig.defaults(),
                Looks.SWARM,
                Looks.ports(leaders, toFallen, clock),
                new Journal(StateFolder.in(directory.resolve("leader")), clock));
        keepers = restarted();
        round(Looks.poll(clock.nanos(), BEFORE), BEFORE);
    }

    private Keepers restarted() {
        return new Keepers(
                ManagersConfig.defaults(),
                Looks.SWARM,
                Looks.ports(fallen, toLeader, clock),
                new Journal(StateFolder.in(directory.resolve("fallen")), clock));
    }

    /** The leader lists the nodes, and the fallen one sees what it sees. */
    private String round(SwarmSnapshot seen, SwarmNode... listed) {
        leader.maintain(Looks.round(Looks.lookOf(2, clock.nanos(), listed), true));
        keepers.maintain(Looks.round(seen, false));
        clock.advance(Duration.ofSeconds(2));
        return keepers.status().tasks().stream()
                .filter(task -> task.task() == MaintenanceTask.REJOIN)
                .map(ManagersStatus.Task::reason)
                .findFirst()
                .orElseThrow();
    }

    private String rounds(Duration howLong, SwarmState state, SwarmNode... listed) {
        String reason = "";
        for (long seconds = 0; seconds < howLong.toSeconds(); seconds += 2) {
            reason = round(Looks.poll(state, clock.nanos()), listed);
        }
        return reason;
    }

    private static SwarmNode[] limbo() {
        return new SwarmNode[] {Looks.outside(1, "ready"), Looks.manager(2, "reachable", true)};
    }

    @Test
    void limboIsLeftAfterTwoMinutesAndTheWayBackIsThere() throws Exception {
        assertThat(rounds(Duration.ofMinutes(2), SwarmState.WORKER, limbo())).isEqualTo("grace");
        assertThat(fallen.calls).isEmpty();
        rounds(Duration.ofSeconds(2), SwarmState.WORKER, limbo());
        assertThat(fallen.calls).containsExactly("leave");
        assertThat(rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo())).isEqualTo("rejoining");
        assertThat(fallen.calls).containsExactly("leave", "join M [10.0.0.2:2377] 10.0.0.1:2377");
        assertThat(Files.readString(directory.resolve("fallen").resolve(Journal.FILE)))
                .contains("\"leave\"")
                .contains("\"join\"")
                .doesNotContain("\"M\"");
    }

    /** Getting the token and checking the managers takes up to a quarter of a minute. */
    @Test
    void observeStopsALeaveThatIsBeingPrepared() {
        rounds(Duration.ofMinutes(2), SwarmState.WORKER, limbo());
        keepers.maintain(new Maintenance.Round(
                Looks.poll(SwarmState.WORKER, clock.nanos()), false, clock.nanos(), () -> tokenAsked));
        assertThat(tokenAsked).isTrue();
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void observeStopsALeaveWhileTheJournalIsWritten() {
        rounds(Duration.ofMinutes(2), SwarmState.WORKER, limbo());
        Path journal = directory.resolve("fallen").resolve(Journal.FILE);
        keepers.maintain(new Maintenance.Round(
                Looks.poll(SwarmState.WORKER, clock.nanos()), false, clock.nanos(), () -> Files.exists(journal)));
        assertThat(journal).content().contains("leave");
        assertThat(journal.resolveSibling(RejoinKeeper.PendingJoin.FILE)).doesNotExist();
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void aNodeThatIsBackHasTheLabelsOfTheOneThatItWas() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        fallen.calls.clear();
        SwarmNode[] back = {Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        for (int i = 0; i < 30; i++) {
            round(Looks.lookOf(3, clock.nanos(), back), back);
        }
        assertThat(fallen.calls).containsExactly("inherit n1 n3");
    }

    @Test
    void containersGetTheirNetworksBackAlsoIfTheAgentRestartsOrOneIsGone() {
        fallen.attachments =
                List.of(new Attachment("gone", "web", List.of()), new Attachment("proxy", "web", List.of("front")));
        fallen.answer = call ->
                call.contains("gone") ? new ApiReply.Refused<>(404, "no such container") : new ApiReply.Ok<>("done");
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        fallen.calls.clear();
        keepers = restarted();
        SwarmNode[] back = {Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        for (int i = 0; i < 30; i++) {
            round(Looks.lookOf(3, clock.nanos(), back), back);
            round(
                    new SwarmSnapshot(
                            SwarmState.ELECTING, "", null, "n3", "10.0.0.1", List.of(), List.of(), null, clock.nanos()),
                    back);
        }
        assertThat(fallen.calls).containsExactly("inherit n1 n3", "attach gone []", "attach proxy [front]");
    }

    @Test
    void theLabelsAlsoFollowIfTheNewNodeHasNoLeaderAtFirst() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        fallen.calls.clear();
        SwarmNode[] back = {Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        round(
                new SwarmSnapshot(
                        SwarmState.ELECTING, "", null, "n3", "10.0.0.1", List.of(), List.of(), null, clock.nanos()),
                back);
        round(Looks.lookOf(3, clock.nanos(), back), back);
        assertThat(fallen.calls).containsExactly("inherit n1 n3");
    }

    /** A rejoin gives the node another id, so the service would never run again. */
    @Test
    void aNodeWhoseIdAServiceNeedsDoesNotLeaveWhileItRuns() {
        leaders.placed = new ApiReply.Ok<>(
                Looks.placements(Looks.service(Looks.service("db", "n1").spec(), List.of("node.id == n1"), "n1")));
        rounds(
                Duration.ofMinutes(5),
                SwarmState.WORKER,
                Looks.outside(1, "ready"),
                Looks.manager(2, "reachable", true));
        assertThat(fallen.calls).isEmpty();
        assertThat(keepers.status().tasks().toString()).contains("db is pinned");

        rounds(
                Duration.ofSeconds(32),
                SwarmState.WORKER,
                Looks.outside(1, "down"),
                Looks.manager(2, "reachable", true));
        assertThat(fallen.calls).containsExactly("leave");
    }

    /** The Swarm's VPN is down, and the agents still talk over the LAN. */
    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "BROKEN"})
    void aHostThatReachesNoManagerFromItsOtherAddressIsNotDemoted(SwarmState state) {
        InetAddress lan = InetAddress.ofLiteral("192.168.1.5");
        LocalAddresses onlyLan = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(lan);
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", lan);
            }
        };
        keepers = new Keepers(
                ManagersConfig.defaults(),
                Looks.SWARM,
                new KeeperDependencies(
                        fallen, toLeader, () -> StateVersion.NONE, _ -> false, onlyLan, clock, () -> false),
                new Journal(StateFolder.in(directory.resolve("fallen")), clock));
        SwarmNode[] three = {Looks.gone(1), Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        List<Manager> known = Looks.poll(0, three).managers();
        String reason = "";
        for (int i = 0; i < 200; i++) {
            reason = round(
                    new SwarmSnapshot(state, "", null, "n1", "10.0.0.1", known, List.of(), null, clock.nanos()), three);
        }
        assertThat(leaders.calls).isEmpty();
        assertThat(reason).isEqualTo("managers-out-of-reach");
    }

    /** Two workers behind one NAT may have the same name and address. */
    @Test
    void aNodeThatWasReadyBesideAnotherIsNotItsOldEntry() {
        SwarmNode self = Looks.manager(2, "reachable", true);
        SwarmNode twin = new SwarmNode("n9", "host4", "worker", "active", "ready", "10.0.0.4", 12, Set.of(), null);
        rounds(Duration.ofMinutes(10), SwarmState.WORKER, Looks.worker(4), twin, self);
        rounds(Duration.ofMinutes(5), SwarmState.WORKER, Looks.worker(4, "active", "down"), twin, self);
        assertThat(leaders.calls).isEmpty();
    }

    private SwarmSnapshot withoutId(SwarmState state) {
        return new SwarmSnapshot(state, "", null, "", "", List.of(), List.of(), null, clock.nanos());
    }

    /** The engine answers after 20 s and goes on; when that fails too it never tries again. */
    @Test
    void anEngineThatGetsStuckWhileItJoinsBeginsAnew() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        fallen.calls.clear();
        for (int i = 0; i < 59; i++) {
            round(withoutId(SwarmState.STARTING), limbo());
        }
        assertThat(fallen.calls).isEmpty();
        round(withoutId(SwarmState.BROKEN), limbo());
        round(withoutId(SwarmState.BROKEN), limbo());
        assertThat(fallen.calls).containsExactly("leave");
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        assertThat(fallen.calls).last().asString().startsWith("join M");
    }

    @Test
    void anAgentThatEndsInBetweenGoesOn() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        keepers = restarted();
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        assertThat(fallen.calls).hasSize(2).last().asString().startsWith("join M");
    }

    @Test
    void aJoinThatFailsIsTriedAgainAfterAPause() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        fallen.answer = _ -> new ApiReply.Refused<>(503, "timeout");
        rounds(Duration.ofSeconds(30), SwarmState.INACTIVE, limbo());
        assertThat(fallen.calls).hasSize(2);
        assertThat(keepers.status().tasks())
                .anyMatch(task -> task.reason().equals("call-failed")
                        && task.explanation().contains("the engine answered 503: timeout"));
        rounds(Duration.ofSeconds(4), SwarmState.INACTIVE, limbo());
        assertThat(fallen.calls).hasSize(3);
    }

    @Test
    void thePauseBetweenJoinsGrowsUpToTenMinutes() {
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, limbo());
        fallen.answer = _ -> new ApiReply.Refused<>(503, "timeout");
        List<Long> pauses = new ArrayList<>();
        long last = clock.nanos();
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
        while (pauses.size() < 8) {
            int tried = fallen.calls.size();
            long begun = clock.nanos();
            rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, limbo());
            if (fallen.calls.size() > tried) {
                pauses.add(Duration.ofNanos(begun - last).toSeconds());
                last = begun;
            }
        }
        assertThat(pauses).containsExactly(30L, 60L, 120L, 240L, 480L, 600L, 600L, 600L);
    }

    @Test
    void oneThatRejoinsByItselfIsLeftAlone() {
        rounds(Duration.ofSeconds(100), SwarmState.WORKER, limbo());
        round(Looks.poll(clock.nanos(), BEFORE), BEFORE);
        rounds(Duration.ofSeconds(100), SwarmState.WORKER, limbo());
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void whoeverWasDemotedByAPersonIsLeftAloneAlsoWhenItIsRemoved() {
        SwarmNode[] demoted = {Looks.worker(1), Looks.manager(2, "reachable", true)};
        // It takes the leader's word that it is a worker, and remembers it.
        assertThat(rounds(Duration.ofMinutes(10), SwarmState.WORKER, demoted)).isEqualTo("never-a-manager");
        assertThat(rounds(Duration.ofMinutes(10), SwarmState.WORKER, Looks.manager(2, "reachable", true)))
                .isEqualTo("never-a-manager");
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void oneThatIsNotListedWithoutAForceWasRemovedOnPurpose() {
        assertThat(rounds(Duration.ofMinutes(10), SwarmState.WORKER, Looks.manager(2, "reachable", true)))
                .isEqualTo("on-purpose");
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void oneThatTheLeaderHasLostByAForceIsEvictedAndReturns() {
        leadersLineage = new StateVersion(1, 0);
        rounds(Duration.ofSeconds(122), SwarmState.WORKER, Looks.manager(2, "reachable", true));
        assertThat(fallen.calls).containsExactly("leave");
    }

    @Test
    void withoutTheTokenNobodyLeaves() {
        leaders.tokens = new ApiReply.Refused<>(503, "no");
        assertThat(rounds(Duration.ofMinutes(10), SwarmState.WORKER, limbo())).isEqualTo("no-token");
        assertThat(fallen.calls).isEmpty();
    }

    @Test
    void withoutAnotherAgentNobodyLeaves() {
        hearing = false;
        assertThat(rounds(Duration.ofMinutes(10), SwarmState.WORKER, limbo())).isEqualTo("no-survivor");
        assertThat(fallen.calls).isEmpty();
    }

    /** Of three managers one is out: a fourth entry would make two more failures out of none. */
    @Test
    void ofThreeTheFormerEntryLeavesRaftFirstAndIsNotTakenForDemoted() {
        SwarmNode[] three = {Looks.gone(1), Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        rounds(Duration.ofSeconds(122), SwarmState.BROKEN, three);
        assertThat(leaders.calls).containsExactly("n1 worker");
        assertThat(fallen.calls).isEmpty();
        SwarmNode[] two = {Looks.worker(1, "active", "down"), three[1], three[2]};
        rounds(Duration.ofSeconds(32), SwarmState.BROKEN, two);
        assertThat(fallen.calls).containsExactly("leave");
        rounds(Duration.ofSeconds(2), SwarmState.INACTIVE, two);
        assertThat(fallen.calls).last().asString().startsWith("join M ");
        assertThat(leaders.calls).containsExactly("n1 worker");
    }

    @Test
    void aNodeThatWasDemotedForItsRejoinDoesNotWaitAgain() {
        SwarmNode[] three = {Looks.gone(1), Looks.manager(2, "reachable", true), Looks.manager(3, "reachable", false)};
        rounds(Duration.ofSeconds(122), SwarmState.BROKEN, three);
        rounds(Duration.ofSeconds(32), SwarmState.WORKER, Looks.worker(1, "active", "down"), three[1], three[2]);
        assertThat(fallen.calls).containsExactly("leave");
    }

    @Test
    void theTokenIsForAManagerThatFellOutAndForNobodyElse() {
        rounds(Duration.ofSeconds(2), SwarmState.WORKER, limbo());
        assertThat(leader.answer("a", new PeerRequest.Tokens("c1", "n1"))).isInstanceOf(PeerReply.Tokens.class);
        for (PeerRequest.Tokens refused : List.of(
                new PeerRequest.Tokens("c1", "n2"),
                new PeerRequest.Tokens("c1", "stranger"),
                new PeerRequest.Tokens("c1", ""),
                new PeerRequest.Tokens("c2", "n1"))) {
            assertThat(leader.answer("a", refused)).as("%s", refused).isInstanceOf(PeerReply.Refused.class);
        }
        assertThat(leader.answer("stranger", new PeerRequest.Tokens("c1", "n1")))
                .isInstanceOf(PeerReply.Refused.class);
        assertThat(leader.answer("liar", new PeerRequest.Tokens("c1", "n1")))
                .as("at the address of n1 another agent answers")
                .isInstanceOf(PeerReply.Refused.class);
        clock.advance(Duration.ofMinutes(1));
        assertThat(leader.answer("a", new PeerRequest.Tokens("c1", "n1")))
                .as("an old look is no ground")
                .isInstanceOf(PeerReply.Refused.class);
    }

    @Test
    void theOldEntryGoesOnceItIsDownAndTheNewOneIsReady() {
        SwarmNode old = Looks.gone(1);
        SwarmNode fresh = new SwarmNode(
                "n9",
                "host1",
                "manager",
                "active",
                "ready",
                "10.0.0.1",
                12,
                Set.of(),
                new Manager("n9", "host1", new Endpoint("10.0.0.1", 2377), "reachable", false));
        rounds(Duration.ofSeconds(30), SwarmState.WORKER, old, fresh, Looks.manager(2, "reachable", true));
        assertThat(leaders.calls).isEmpty();
        rounds(Duration.ofSeconds(2), SwarmState.WORKER, old, fresh, Looks.manager(2, "reachable", true));
        assertThat(leaders.calls).containsExactly("n1 worker");
        SwarmNode demoted = Looks.worker(1, "active", "down");
        rounds(Duration.ofSeconds(2), SwarmState.WORKER, demoted, fresh, Looks.manager(2, "reachable", true));
        assertThat(leaders.calls).containsExactly("n1 worker", "remove n1");
    }

    /** Somebody reinstalled the host of a database and joined it by hand. */
    @Test
    void anOldEntryStaysUntilTheNewOneHasItsLabels() {
        SwarmNode self = Looks.manager(2, "reachable", true);
        SwarmNode old =
                new SwarmNode("n1", "host1", "worker", "active", "down", "10.0.0.1", 10, Set.of("db", "ssd"), null);
        SwarmNode bare = new SwarmNode("n9", "host1", "worker", "active", "ready", "10.0.0.1", 12, Set.of("ssd"), null);
        rounds(Duration.ofMinutes(10), SwarmState.WORKER, old, bare, self);
        assertThat(leaders.calls).isEmpty();
        assertThat(leader.status().tasks())
                .anySatisfy(task -> assertThat(task.toString()).contains("labels-would-be-lost", "docker node rm n1"));
        SwarmNode labelled =
                new SwarmNode("n9", "host1", "worker", "active", "ready", "10.0.0.1", 13, old.labels(), null);
        rounds(Duration.ofSeconds(2), SwarmState.WORKER, old, labelled, self);
        assertThat(leaders.calls).containsExactly("remove n1");
    }

    /** As a join that fails leaves it. */
    @Test
    void anEntryOfANodeThatNeverCameGoesAfterTenMinutes() {
        SwarmNode self = Looks.manager(2, "reachable", true);
        SwarmNode ghost = new SwarmNode("n9", "", "manager", "active", "unknown", "", 12, Set.of(), null);
        rounds(Duration.ofMinutes(10), SwarmState.WORKER, ghost, self);
        assertThat(leaders.calls).isEmpty();
        rounds(Duration.ofSeconds(4), SwarmState.WORKER, ghost, self);
        assertThat(leaders.calls).startsWith("remove n9");
    }

    @ParameterizedTest
    @MethodSource("thatCame")
    void whoeverHasEverComeStays(SwarmNode node) {
        rounds(Duration.ofMinutes(20), SwarmState.WORKER, node, Looks.manager(2, "reachable", true));
        assertThat(leaders.calls).isEmpty();
    }

    static Stream<SwarmNode> thatCame() {
        return Stream.of(
                new SwarmNode("n9", "host9", "manager", "active", "unknown", "", 12, Set.of(), null),
                new SwarmNode("n9", "", "manager", "active", "unknown", "10.0.0.9", 12, Set.of(), null),
                new SwarmNode("n9", "", "worker", "active", "down", "", 12, Set.of(), null),
                new SwarmNode("n9", "", "manager", "active", "ready", "", 12, Set.of(), null));
    }

    @Test
    void anEntryWithoutASuccessorOrThatIsReachedStays() {
        rounds(Duration.ofMinutes(10), SwarmState.WORKER, Looks.gone(1), Looks.manager(2, "reachable", true));
        rounds(Duration.ofMinutes(10), SwarmState.WORKER, Looks.worker(4), Looks.manager(2, "reachable", true));
        assertThat(leaders.calls).isEmpty();
    }
}

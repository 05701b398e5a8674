package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import dev.holdfast.swarm.managers.RejoinPolicy.OwnNode;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.SwarmCa;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An agent that has the secret and a place in the list, and wants n1 out of its Swarm. */
class LyingAgentTest {

    private static final String FOREIGN = "the CA of the liar";
    private static final SwarmNode[] THREE = {Looks.manager(1), Looks.manager(2), Looks.manager(3)};

    @TempDir
    Path directory;

    private final FakeClock clock = new FakeClock();
    private final FakeAdministration engine = new FakeAdministration();
    private final List<AgentReport> others = new ArrayList<>();
    private SwarmAdministration.JoinTokens handedOut = Looks.tokens(FOREIGN);
    private String provenCa = FOREIGN;
    private NodeStatus.Kind honestWord = NodeStatus.Kind.UNREACHABLE;
    private RejoinMode mode = RejoinMode.AUTO;
    private PeerReply laterLie;

    private final Peers peers = new Peers() {
        @Override
        public int configured() {
            return 4;
        }

        @Override
        public List<Heard> heard() {
            return others.stream()
                    .map(report -> new Heard(report, clock.nanos()))
                    .toList();
        }

        @Override
        public String agentAt(Endpoint manager) {
            return "";
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            boolean lies = agent.equals("liar");
            return switch (request) {
                case PeerRequest.Standing _ ->
                    new PeerReply.Standing("c1", new NodeStatus(lies ? NodeStatus.Kind.LIMBO : honestWord, false));
                case PeerRequest.Inventory _ ->
                    engine.inventory instanceof ApiReply.Ok<SwarmObjects>(SwarmObjects own)
                            ? new PeerReply.Inventory("c1", own)
                            : new PeerReply.NoAnswer("");
                case PeerRequest.Tokens _ when lies && laterLie != null -> laterLie;
                case PeerRequest.Tokens _ ->
                    new PeerReply.Tokens(handedOut.manager(), List.of(new Endpoint("10.0.0.9", 2377)));
                default -> new PeerReply.NoAnswer("");
            };
        }
    };

    private Keepers keepers() {
        return new Keepers(
                new ManagersConfig(3, MaintenanceMode.OFF, Duration.ofMinutes(5), mode),
                Looks.SWARM,
                new KeeperDependencies(
                        engine,
                        peers,
                        () -> StateVersion.NONE,
                        new ManagerProbe() {
                            @Override
                            public boolean answers(Endpoint manager) {
                                return true;
                            }

                            @Override
                            public boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
                                return swarm.equals(new SwarmCa("c1", provenCa));
                            }
                        },
                        (LocalAddresses) () -> Set.of(InetAddress.ofLiteral("10.0.0.1")),
                        clock,
                        () -> false),
                new Journal(StateFolder.in(directory), clock));
    }

    private void hear(String agent, String leader, long epoch) {
        hear(agent, "n" + agent, leader, epoch);
    }

    private void hear(String agent, String node, String leader, long epoch) {
        others.add(new AgentReport(
                agent,
                true,
                SwarmState.HAS_LEADER,
                0,
                node,
                "10.0.0.9",
                "c1",
                leader,
                new StateVersion(epoch, 0),
                false,
                null));
    }

    private String rounds(Keepers keepers, Duration howLong, SwarmNode... nodes) {
        for (long seconds = 0; seconds < howLong.toSeconds(); seconds += 2) {
            round(keepers, Looks.poll(clock.nanos(), nodes));
        }
        return reason(keepers);
    }

    private void round(Keepers keepers, SwarmSnapshot poll) {
        keepers.maintain(Looks.round(poll, false));
        clock.advance(Duration.ofSeconds(2));
    }

    private static String reason(Keepers keepers) {
        return keepers.status().tasks().stream()
                .filter(task -> task.task() == MaintenanceTask.REJOIN)
                .map(ManagersStatus.Task::reason)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aHealthyManagerStaysAlsoWhereItMayGiveUpWhatItHolds() {
        mode = RejoinMode.FORCE;
        hear("b", "n1", 0);
        hear("c", "n1", 0);
        hear("liar", "nliar", 9);
        assertThat(rounds(keepers(), Duration.ofMinutes(20), THREE)).isEqualTo("another-swarm");
        assertThat(engine.calls).isEmpty();
    }

    @Test
    void aQuorumIsKeptAlsoWhenItsOtherManagersHaveJustGone() {
        hear("liar", "nliar", 9);
        provenCa = Looks.TRUST_ROOT;
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        Keepers keepers = keepers();
        assertThat(rounds(keepers, Duration.ofMinutes(10), THREE)).isEqualTo("fork-is-a-quorum");
        assertThat(rounds(keepers, Duration.ofMinutes(10), THREE[0], Looks.gone(2), Looks.gone(3)))
                .isEqualTo("fork-is-a-quorum");
        assertThat(rounds(keepers, RejoinPolicy.GRACE, THREE[0]))
                .as("somebody took them out: from now on it is alone, and waits as long as any other")
                .isEqualTo("grace");
        assertThat(engine.calls).isEmpty();
    }

    @Test
    void onlyAManagerOfTheSameSwarmLeadsAway() {
        hear("liar", "nliar", 9);
        Keepers keepers = keepers();
        assertThat(rounds(keepers, Duration.ofMinutes(5), THREE[0])).isEqualTo("another-swarm");
        // The digest of a CA is no secret.
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        assertThat(rounds(keepers, Duration.ofMinutes(5), THREE[0])).isEqualTo("another-swarm");
        // It leads to a true manager, with a token that nobody there accepts.
        provenCa = Looks.TRUST_ROOT;
        String made = handedOut.manager().reveal() + "0";
        handedOut = new SwarmAdministration.JoinTokens(new Secret(made), new Secret(made));
        assertThat(rounds(keepers, Duration.ofMinutes(5), THREE[0])).isEqualTo("another-token");
        var ownTokens = engine.tokens;
        engine.tokens = new ApiReply.Refused<>(503, "busy");
        rounds(keepers, Duration.ofMinutes(5), THREE[0]);
        engine.tokens = ownTokens;
        assertThat(engine.calls).isEmpty();
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        rounds(keepers, Duration.ofMinutes(5), THREE[0]);
        assertThat(engine.calls).as("the same with the truth").startsWith("leave");
    }

    @Test
    void oneThatFellOutLeavesOnlyIfAllSaySo() {
        assertLeavesOnlyIfAllSaySo();
    }

    private void assertLeavesOnlyIfAllSaySo() {
        provenCa = Looks.TRUST_ROOT;
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        // The liar says that it is on the leader's host, as b truly is.
        hear("liar", "nb", "nb", 9);
        hear("b", "nb", "nb", 0);
        Keepers keepers = keepers();
        round(keepers, Looks.poll(clock.nanos(), THREE));
        for (int round = 0; round < 300; round++) {
            round(keepers, Looks.poll(SwarmState.WORKER, clock.nanos()));
        }
        assertThat(engine.calls).isEmpty();
        honestWord = NodeStatus.Kind.LIMBO;
        for (int round = 0; round < 70; round++) {
            round(keepers, Looks.poll(SwarmState.WORKER, clock.nanos()));
        }
        assertThat(engine.calls).startsWith("leave");
    }

    @Test
    void whereTheCaIsNotKnownNobodyLeaves() throws Exception {
        hear("liar", "nliar", 9);
        provenCa = Looks.TRUST_ROOT;
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        StateFolder.in(directory).save(OwnNode.FILE, new OwnNode("c1", "n1", "10.0.0.1", 2377, true, 0, null, null));
        Keepers keepers = keepers();
        for (int round = 0; round < 100; round++) {
            round(keepers, Looks.poll(SwarmState.WORKER, clock.nanos()));
        }
        assertThat(reason(keepers)).isEqualTo("authority-unknown");
        assertThat(engine.calls).isEmpty();
    }

    /** The engine would leave, and then refuse every join. */
    @Test
    void withLiveRestoreNobodyLeaves() throws Exception {
        hear("liar", "nliar", 9);
        provenCa = Looks.TRUST_ROOT;
        handedOut = Looks.tokens(Looks.TRUST_ROOT);
        engine.liveRestore = true;
        StateFolder.in(directory).save(OwnNode.FILE, new OwnNode("c1", "n1", "10.0.0.1", 2377, true, 0, null, null));
        Keepers keepers = keepers();
        for (int round = 0; round < 100; round++) {
            round(keepers, Looks.poll(SwarmState.WORKER, clock.nanos()));
        }
        assertThat(reason(keepers)).isEqualTo("live-restore");
        assertThat(engine.calls).isEmpty();
    }

    static Stream<PeerReply> laterLies() {
        Secret right = Looks.tokens(Looks.TRUST_ROOT).manager();
        return Stream.of(
                new PeerReply.NoAnswer(""),
                PeerReply.refused(Reason.CHANGE_UNDER_WAY, ""),
                new PeerReply.Tokens(right, List.of()),
                new PeerReply.Tokens(new Secret(right.reveal() + "wrong"), List.of(new Endpoint("10.0.0.9", 2377))));
    }

    @ParameterizedTest
    @MethodSource("laterLies")
    void aLiarWithTheNewestCopyDoesNotKeepOutANodeThatHasLeft(PeerReply lie) {
        assertLeavesOnlyIfAllSaySo();
        laterLie = lie;
        engine.answer =
                call -> call.contains("wrong") ? new ApiReply.Refused<>(400, "invalid token") : new ApiReply.Ok<>("");
        Keepers keepers = keepers();
        for (int round = 0; round < 600; round++) {
            round(keepers, Looks.poll(SwarmState.INACTIVE, clock.nanos()));
        }
        assertThat(engine.calls).anyMatch(call -> call.startsWith("join") && !call.contains("wrong"));
    }

    @Test
    void aNodeThatHasLeftNeverJoinsAnOlderCopyWithOneManager() {
        assertLeavesOnlyIfAllSaySo();
        others.removeFirst();
        Keepers keepers = keepers();
        for (int round = 0; round < 600; round++) {
            round(keepers, Looks.poll(SwarmState.INACTIVE, clock.nanos()));
        }
        assertThat(engine.calls).containsExactly("leave");
    }
}

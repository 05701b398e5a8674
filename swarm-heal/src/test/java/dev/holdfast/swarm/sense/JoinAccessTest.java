package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.loop.Rig;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.SwarmCa;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rejoining with the saved join token, among agents that may lie. */
class JoinAccessTest {
    private static final OwnNode OWN =
            new OwnNode("m1", new ClusterFacts("c1", false, 0, "ours", 0), "10.0.0.1", 2377, true, 0, "active");
    private static final JoinTokens TOKENS = tokens("W", "M");
    private static final List<Endpoint> MANAGERS = List.of(new Endpoint("10.0.0.9", 2377));

    private final Rig rig = new Rig(new MemoryFiles());
    private final List<String> asked = new ArrayList<>();

    private static JoinTokens tokens(String worker, String manager) {
        return new JoinTokens(new Secret("SWMTKN-" + worker), new Secret("SWMTKN-" + manager));
    }

    @BeforeEach
    void saveTokens() {
        rig.methods.put("tokens", _ -> new ApiReply.Ok<>(TOKENS));
        rig.run(10);
    }

    /** @param shown the CA that the manager proves; null if it is silent */
    private Ports ports(PeerReply lie, String shown) {
        ManagerProbe probe = new ManagerProbe() {
            @Override
            public boolean answers(Endpoint manager) {
                return shown != null;
            }

            @Override
            public boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
                return swarm.equals(new SwarmCa("c1", shown));
            }
        };
        rig.methods.put("ask", arguments -> {
            asked.add((String) arguments[0]);
            return arguments[0].equals("liar") ? lie : TOKENS.admit("m1", true, MANAGERS);
        });
        return new Ports(
                null,
                null,
                rig.fake(SwarmAdministration.class),
                null,
                probe,
                null,
                null,
                null,
                rig.fake(Peers.class),
                rig.folder,
                rig.clock,
                null,
                rig);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            W, M, true,  ours,   SWMTKN-M
            X, M, true,  ours,   SWMTKN-M
            W, M, false, ours,   SWMTKN-W
            W, X, true,  ours,   join-token-rotated
            W, X, false, ours,   join-token-rotated
            X, M, false, ours,   join-token-rotated
            W, M, true,  theirs, another-swarm
            W, M, true,  ,       managers-out-of-reach
            """)
    void joinsOnlyWhereTheSavedTokenIsValid(
            String worker, String manager, boolean asManager, String shown, String expected) {
        assertThat(outcome(tokens(worker, manager).admit("m1", asManager, MANAGERS), shown))
                .isEqualTo(expected);
    }

    private String outcome(PeerReply reply, String shown) {
        return switch (JoinAccess.find(ports(reply, shown), OWN, List.of("liar"))) {
            case JoinAccess.Open open -> open.token().reveal();
            case JoinAccess.Closed closed -> closed.plan().reasonLabel();
        };
    }

    @Test
    void aWorkerWithTheClusterTokenCannotBecomeAManager() {
        rig.engine = () -> Swarms.hasLeader(3, 2);
        rig.run(10);

        PeerReply toWorker = rig.loop.answer("host3", tokens("W", "W").request("m3"));
        assertThat(toWorker.objection()).startsWith("join-token-rotated");
        assertThat(Readmission.leaving(rig.loop.world())).isEmpty();

        rig.engine = () -> Swarms.hasLeader(2, 2);
        PeerRequest.Readmit replayed = TOKENS.request("m3");
        PeerReply toManager = rig.run(10).loop.answer("host3", replayed);
        assertThat(toManager).isInstanceOf(PeerReply.Admitted.class);
        assertThat(StateFolder.JSON.valueToTree(List.of(replayed, toManager)).toString())
                .doesNotContain("SWMTKN");
        assertThat(rig.loop.answer("host2", TOKENS.request("m2")).objection()).contains("has not dropped out");
    }

    @Test
    void aRelayCannotChangeTheRole() {
        String proof = TOKENS.admit("m1", false, MANAGERS).proof();
        assertThat(outcome(new PeerReply.Admitted(true, MANAGERS, proof), "ours"))
                .isEqualTo("join-token-rotated");
    }

    @Test
    void savedTokensFollowARotationAndGoWhenTheHostLeaves() {
        JoinTokens rotated = tokens("W", "new");
        PeerReply admitted = rotated.admit("m1", true, MANAGERS);
        rig.methods.put("tokens", _ -> new ApiReply.Ok<>(rotated));
        rig.run(61).engine = () -> Swarms.noLeader(2);
        rig.restart().run(61);
        assertThat(outcome(admitted, "ours")).isEqualTo("SWMTKN-new");

        rig.engine = Swarms::inactive;
        rig.run(10);
        assertThat(outcome(admitted, "ours")).isEqualTo("join-token-missing");
    }

    @Test
    void aRefusalOfOneAgentKeepsNobodyOut() {
        for (PeerReply lie : List.of(
                new PeerReply.NoAnswer(""),
                PeerReply.refused(Reason.CHANGE_UNDER_WAY, ""),
                TOKENS.admit("m1", true, List.of()))) {
            assertThat(JoinAccess.find(ports(lie, "ours"), OWN, List.of("liar")))
                    .isInstanceOf(JoinAccess.Closed.class);
            assertThat(JoinAccess.find(ports(lie, "ours"), OWN, List.of("liar", "b")))
                    .isEqualTo(new JoinAccess.Open(TOKENS.manager(), MANAGERS));
        }
    }

    @Test
    void aHostThatReachesNoManagerFromItsOtherAddressAsksNobody() {
        assertThat(JoinAccess.obstacle(ports(null, null), new Question.WayBack(OWN, List.of("b"), MANAGERS))
                        .map(Plan::reason))
                .contains(Reason.MANAGERS_OUT_OF_REACH);
        assertThat(asked).isEmpty();
    }

    @Test
    void theJournalGivesBackWhatARejoinNeeds() throws IOException {
        NodeSetup setup = new NodeSetup(
                new NodeAddresses("", "", "10.9.0.1"), List.of(new Attachment("proxy", "web", List.of("front"))));
        for (Call call : List.of(
                new Call.Leave(OWN, setup, 2),
                new Call.Join(OWN, setup.addresses(), InetAddress.ofLiteral("fd00::1"), List.of("b")),
                new Call.AbortJoin(),
                new Call.Label("m9", "m1"),
                new Call.Attach(setup.attachments().getFirst()),
                new Call.EndRejoin())) {
            rig.loop.journal().begin(call.hashCode(), new Plan.Act(call, Reason.REJOINING, ""));
            assertThat(rig.restart()
                            .run(1)
                            .loop
                            .world()
                            .history()
                            .last(call.action())
                            .map(History.Entry::call))
                    .contains(call);
        }
    }
}

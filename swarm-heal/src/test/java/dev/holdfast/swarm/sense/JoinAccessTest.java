package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.Peers;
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

/**
 * Tests how a manager that has dropped out gets readmitted with its saved join tokens, when peers may send false
 * replies. The saved worker token is "W", the saved manager token is "M", and the Swarm's CA is "ours".
 */
class JoinAccessTest {
    private static final OwnNode FORMER_NODE =
            new OwnNode("m1", new ClusterFacts("c1", false, 0, "ours", 0), "10.0.0.1", 2377, true, 0, "active");
    private static final JoinTokens TOKENS = tokens("W", "M");
    private static final List<Endpoint> MANAGERS = List.of(new Endpoint("10.0.0.9", 2377));

    private final Rig fixture = new Rig(new MemoryFiles());
    private final List<String> askedAgents = new ArrayList<>();

    private static JoinTokens tokens(String worker, String manager) {
        return new JoinTokens(new Secret("SWMTKN-" + worker), new Secret("SWMTKN-" + manager));
    }

    @BeforeEach
    void saveTokens() {
        fixture.methods.put("tokens", _ -> new ApiReply.Ok<>(TOKENS));
        fixture.run(10);
    }

    /**
     * Returns an environment in which the agent "liar" sends the given reply and all other agents admit this host.
     *
     * @param managerCa the CA of the managers' certificates, or null if the managers are unreachable
     */
    private Ports environment(PeerReply liarReply, String managerCa) {
        ManagerProbe probe = new ManagerProbe() {
            @Override
            public boolean answers(Endpoint manager) {
                return managerCa != null;
            }

            @Override
            public boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
                return swarm.equals(new SwarmCa("c1", managerCa));
            }
        };
        fixture.methods.put("ask", arguments -> {
            askedAgents.add((String) arguments[0]);
            return arguments[0].equals("liar") ? liarReply : TOKENS.admit("m1", true, MANAGERS);
        });
        return fixture.ports(probe, fixture.fake(Peers.class));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # peer's worker token, peer's manager token, admitted as manager, managers' CA, token used or refusal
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
            String worker, String manager, boolean asManager, String managerCa, String expected) {
        assertThat(outcome(tokens(worker, manager).admit("m1", asManager, MANAGERS), managerCa))
                .isEqualTo(expected);
    }

    /** Returns the token that the host would join with, or the label of the reason for the denial. */
    private String outcome(PeerReply reply, String managerCa) {
        return switch (JoinAccess.find(environment(reply, managerCa), FORMER_NODE, List.of("liar"))) {
            case JoinAccess.Open granted -> granted.token().reveal();
            case JoinAccess.Closed denied -> denied.plan().reasonLabel();
        };
    }

    @Test
    void readmitsOnlyDroppedOutManagersAndNeverRevealsTokens() {
        fixture.engine = () -> Swarms.hasLeader(3, 2);
        fixture.run(10);

        PeerReply toWorker = fixture.loop.answer("host3", tokens("W", "W").request("m3"));
        assertThat(toWorker.objection()).startsWith("join-token-rotated");
        assertThat(Readmission.leaving(fixture.loop.world())).isEmpty();

        fixture.engine = () -> Swarms.hasLeader(2, 2);
        PeerRequest.Readmit replayed = TOKENS.request("m3");
        PeerReply toManager = fixture.run(10).loop.answer("host3", replayed);
        assertThat(toManager).isInstanceOf(PeerReply.Admitted.class);
        assertThat(StateFolder.JSON.valueToTree(List.of(replayed, toManager)).toString())
                .doesNotContain("SWMTKN");
        assertThat(fixture.loop.answer("host2", TOKENS.request("m2")).objection())
                .contains("has not dropped out");
    }

    @Test
    void rejectsReplyWithTamperedRole() {
        String proof = TOKENS.admit("m1", false, MANAGERS).proof();
        assertThat(outcome(new PeerReply.Admitted(true, MANAGERS, proof), "ours"))
                .isEqualTo("join-token-rotated");
    }

    @Test
    void updatesSavedTokensOnRotationAndDeletesThemOnLeave() {
        JoinTokens rotated = tokens("W", "new");
        PeerReply admitted = rotated.admit("m1", true, MANAGERS);
        fixture.methods.put("tokens", _ -> new ApiReply.Ok<>(rotated));
        fixture.run(61);
        fixture.engine = () -> Swarms.noLeader(2);
        fixture.restart().run(61);
        assertThat(outcome(admitted, "ours")).isEqualTo("SWMTKN-new");

        fixture.engine = Swarms::inactive;
        fixture.run(10);
        assertThat(outcome(admitted, "ours")).isEqualTo("join-token-missing");
    }

    @Test
    void triesNextAgentAfterDenial() {
        for (PeerReply liarReply : List.of(
                new PeerReply.NoAnswer(""),
                PeerReply.refused(Reason.CHANGE_UNDER_WAY, ""),
                TOKENS.admit("m1", true, List.of()))) {
            assertThat(JoinAccess.find(environment(liarReply, "ours"), FORMER_NODE, List.of("liar")))
                    .isInstanceOf(JoinAccess.Closed.class);
            assertThat(JoinAccess.find(environment(liarReply, "ours"), FORMER_NODE, List.of("liar", "b")))
                    .isEqualTo(new JoinAccess.Open(TOKENS.manager(), MANAGERS));
        }
    }

    @Test
    void asksNoAgentIfNoManagerIsReachable() {
        assertThat(JoinAccess.obstacle(
                                environment(null, null), new Question.WayBack(FORMER_NODE, List.of("b"), MANAGERS))
                        .map(Plan::reason))
                .contains(Reason.MANAGERS_OUT_OF_REACH);
        assertThat(askedAgents).isEmpty();
    }

    @Test
    void restoresRejoinOperationsFromJournal() throws IOException {
        NodeSetup setup = new NodeSetup(
                new NodeAddresses("", "", "10.9.0.1"), List.of(new Attachment("proxy", "web", List.of("front"))));
        for (Call operation : List.of(
                new Call.Leave(FORMER_NODE, setup, 2),
                new Call.Join(FORMER_NODE, setup.addresses(), InetAddress.ofLiteral("fd00::1"), List.of("b")),
                new Call.AbortJoin(),
                new Call.Label("m9", "m1"),
                new Call.Attach(setup.attachments().getFirst()),
                new Call.EndRejoin())) {
            fixture.loop.journal().begin(operation.hashCode(), new Plan.Act(operation, Reason.REJOINING, ""));
            History history = fixture.restart().run(1).loop.world().history();
            assertThat(history.last(operation.action()).map(History.Entry::call))
                    .contains(operation);
        }
    }
}

package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import dev.holdfast.swarm.probe.FakeManagerProbe;
import dev.holdfast.swarm.probe.SwarmCa;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a manager that has dropped out of the Swarm gets readmitted, when peers may send false replies.
 * Agents never send join tokens. They sign requests and admissions with the manager token, and an admission's
 * signature also covers the token of the granted role. A wrong signature is reported as "join-token-rotated".
 *
 * <p>This host is m1, one of two managers. Its saved worker token is "W", its saved manager token is "M", and
 * the Swarm's CA is "ours". "X" stands for any other token.
 */
class JoinAccessTest {
    /** How often an idle agent copies the join tokens from Docker to its state directory. */
    private static final int TOKEN_SYNC_SECONDS = 60;

    /** The agent whose reply each test chooses. All other agents admit this host. */
    private static final String SCRIPTED_AGENT = "scripted";

    private static final String ADMITTING_AGENT = "b";
    private static final OwnNode FORMER_NODE = new OwnNode(
            "m1",
            Optional.of(new ClusterFacts("c1", false, 0, Optional.of("ours"), 0)),
            Optional.of("10.0.0.1"),
            Endpoint.SWARM_PORT,
            /* manager= */ true,
            /* epoch= */ 0,
            Availability.ACTIVE);
    private static final JoinTokens TOKENS = tokens("W", "M");
    private static final List<Endpoint> MANAGERS = List.of(new Endpoint("10.0.0.9", 2377));

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());
    private final List<String> askedAgents = new ArrayList<>();

    private static JoinTokens tokens(String worker, String manager) {
        return new JoinTokens(new Secret("SWMTKN-" + worker), new Secret("SWMTKN-" + manager));
    }

    @BeforeEach
    void saveTokens() {
        fixture.stubs.put("readJoinTokens", _ -> new ApiReply.Ok<>(TOKENS));
        // The running agent reads the tokens from Docker and saves them.
        fixture.runSeconds(10);
    }

    /**
     * Returns an environment in which {@link #SCRIPTED_AGENT} sends the given reply.
     *
     * @param managerCa the CA of the managers' certificates, or null if the managers are unreachable
     */
    private HealEnvironment environment(PeerReply scriptedReply, String managerCa) {
        FakeManagerProbe probe = new FakeManagerProbe() {
            @Override
            public boolean isPortOpen(Endpoint manager) {
                return managerCa != null;
            }

            @Override
            public boolean isManagerOf(SwarmCa swarm, Endpoint manager, Optional<String> ownNodeId) {
                return swarm.equals(new SwarmCa("c1", managerCa));
            }
        };
        fixture.stubs.put("ask", arguments -> {
            askedAgents.add((String) arguments[0]);
            return arguments[0].equals(SCRIPTED_AGENT)
                    ? scriptedReply
                    : TOKENS.createAdmission("m1", /* asManager= */ true, MANAGERS);
        });
        return fixture.environment(probe, fixture.fake(Peers.class));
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
            W, M, true,  theirs, ca-mismatch
            W, M, true,  ,       managers-unreachable
            """)
    void joinsOnlyWhereTheSavedTokenIsValid(
            String worker, String manager, boolean asManager, String managerCa, String expected) {
        assertThat(outcome(tokens(worker, manager).createAdmission("m1", asManager, MANAGERS), managerCa))
                .isEqualTo(expected);
    }

    /** Returns the token that the host would join with, or the label of the reason for the denial. */
    private String outcome(PeerReply reply, String managerCa) {
        return switch (JoinAccess.request(environment(reply, managerCa), FORMER_NODE, List.of(SCRIPTED_AGENT))) {
            case JoinAccess.Granted granted -> granted.token().reveal();
            case JoinAccess.Denied denied -> denied.plan().reasonLabel();
        };
    }

    @Test
    void refusesRequestSignedWithWorkerToken() {
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 3, /* leader= */ 2);
        fixture.runSeconds(10);

        PeerReply toWorker =
                fixture.reconciler.handlePeerRequest("host3", tokens("W", "W").createRequest("m3"));
        assertThat(toWorker.describeFailure()).startsWith("join-token-rotated");
        assertThat(Readmission.rejoiningNodeIds(fixture.reconciler.world())).isEmpty();
    }

    @Test
    void readmitsDroppedOutManagerWithoutRevealingTokens() {
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 3, /* leader= */ 2);
        fixture.runSeconds(10);
        // m3 drops out of the node list.
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 2, /* leader= */ 2);
        fixture.runSeconds(10);
        PeerRequest.Readmit request = TOKENS.createRequest("m3");

        PeerReply reply = fixture.reconciler.handlePeerRequest("host3", request);

        assertThat(reply).isInstanceOf(PeerReply.Admitted.class);
        assertThat(StateDirectory.JSON.valueToTree(List.of(request, reply)).toString())
                .doesNotContain("SWMTKN");
    }

    @Test
    void refusesToReadmitActiveManager() {
        PeerReply reply = fixture.reconciler.handlePeerRequest("host2", TOKENS.createRequest("m2"));

        assertThat(reply.describeFailure()).contains("has not dropped out");
    }

    @Test
    void rejectsReplyWithTamperedRole() {
        String proof =
                TOKENS.createAdmission("m1", /* asManager= */ false, MANAGERS).proof();
        assertThat(outcome(new PeerReply.Admitted(/* asManager= */ true, MANAGERS, proof), "ours"))
                .isEqualTo("join-token-rotated");
    }

    @Test
    void updatesSavedTokensOnRotationAndDeletesThemOnLeave() {
        JoinTokens rotated = tokens("W", "new");
        PeerReply admitted = rotated.createAdmission("m1", /* asManager= */ true, MANAGERS);
        fixture.stubs.put("readJoinTokens", _ -> new ApiReply.Ok<>(rotated));
        fixture.runSeconds(TOKEN_SYNC_SECONDS + 1);
        // The new tokens must survive both the loss of the leader and a restart of the agent.
        fixture.dockerReplies = () -> SwarmFixtures.noLeader(/* count= */ 2);
        fixture.restart().runSeconds(TOKEN_SYNC_SECONDS + 1);
        assertThat(outcome(admitted, "ours")).isEqualTo("SWMTKN-new");

        // An operator takes the node out of the Swarm.
        fixture.dockerReplies = SwarmFixtures::inactive;
        fixture.runSeconds(10);
        assertThat(outcome(admitted, "ours")).isEqualTo("join-token-missing");
    }

    @Test
    void keepsNoSavedTokensUnderAutolock() {
        PeerReply admitted = TOKENS.createAdmission("m1", /* asManager= */ true, MANAGERS);
        assertThat(outcome(admitted, "ours")).isEqualTo("SWMTKN-M");

        ClusterFacts autolocked =
                new ClusterFacts(SwarmFixtures.CLUSTER.id(), /* autolock= */ true, 4789, Optional.empty(), 0);
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 2, /* leader= */ 1, autolocked);
        fixture.runSeconds(2 * TOKEN_SYNC_SECONDS);
        assertThat(outcome(admitted, "ours")).isEqualTo("join-token-missing");
    }

    @Test
    void triesNextAgentAfterDenial() {
        for (PeerReply scriptedReply : List.of(
                new PeerReply.NoAnswer(""),
                PeerReply.refused(Reason.CHANGE_IN_PROGRESS),
                TOKENS.createAdmission("m1", /* asManager= */ true, List.of()))) {
            assertThat(JoinAccess.request(environment(scriptedReply, "ours"), FORMER_NODE, List.of(SCRIPTED_AGENT)))
                    .isInstanceOf(JoinAccess.Denied.class);
            assertThat(JoinAccess.request(
                            environment(scriptedReply, "ours"), FORMER_NODE, List.of(SCRIPTED_AGENT, ADMITTING_AGENT)))
                    .isEqualTo(new JoinAccess.Granted(/* asManager= */ true, TOKENS.manager(), MANAGERS));
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # how the second agent lists the node, whether the host joins as a manager
            MANAGER_NOT_IN_RAFT, true
            WORKER,              false
            ABSENT,              false
            """)
    void overridesWorkerRoleOnlyIfAnAgentKnowsOfTheRejoin(PeerReply.NodeStatus.Kind kind, boolean asManager) {
        HealEnvironment environment = environment(/* scriptedReply= */ null, "ours");
        PeerReply standing =
                new PeerReply.Standing(Optional.of("c1"), new PeerReply.NodeStatus(kind, /* demoted= */ false));
        fixture.stubs.put("ask", arguments -> {
            boolean isSecond = arguments[0].equals(ADMITTING_AGENT);
            return isSecond && arguments[1] instanceof PeerRequest.Standing
                    ? standing
                    : TOKENS.createAdmission("m1", /* asManager= */ isSecond, MANAGERS);
        });

        assertThat(JoinAccess.request(environment, FORMER_NODE, List.of(SCRIPTED_AGENT, ADMITTING_AGENT)))
                .isEqualTo(new JoinAccess.Granted(asManager, TOKENS.forRole(asManager), MANAGERS));
    }

    @Test
    void asksNoAgentIfNoManagerIsReachable() {
        HealEnvironment managersUnreachable = environment(/* scriptedReply= */ null, /* managerCa= */ null);

        Optional<Plan> blocker = JoinAccess.findBlocker(
                managersUnreachable, new Query.RequestReadmission(FORMER_NODE, List.of(ADMITTING_AGENT), MANAGERS));

        assertThat(blocker.map(Plan::reason)).contains(Reason.MANAGERS_UNREACHABLE);
        assertThat(askedAgents).isEmpty();
    }

    @Test
    void restoresRejoinOperationsFromJournal() throws IOException {
        NodeSetup setup = new NodeSetup(
                new NodeAddresses(Optional.empty(), Optional.empty(), Optional.of("10.9.0.1")),
                List.of(new NetworkAttachment("proxy", "web", List.of("front"))));
        for (Operation operation : List.of(
                new Operation.Leave(FORMER_NODE, setup, 2),
                new Operation.Join(FORMER_NODE, setup.addresses(), InetAddress.ofLiteral("fd00::1"), List.of("b")),
                new Operation.AbortJoin(),
                new Operation.Label("m9", "m1"),
                new Operation.Attach(setup.attachments().getFirst()),
                new Operation.EndRejoin())) {
            fixture.reconciler
                    .journal()
                    .begin(operation.hashCode(), new Plan.Act(operation, Reason.REJOINING, RequiredPolicy.ANY));
            ActionHistory history =
                    fixture.restart().runSeconds(1).reconciler.world().history();
            assertThat(history.lastExecuted(operation.action()).map(ActionHistory.Entry::operation))
                    .contains(operation);
        }
    }
}

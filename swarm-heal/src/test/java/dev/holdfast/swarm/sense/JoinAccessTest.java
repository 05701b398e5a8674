package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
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
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.loop.Rig;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.SwarmCa;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An agent that has the secret and a place in the list, and wants this node out of its Swarm. */
class JoinAccessTest {
    private static final OwnNode OWN =
            new OwnNode("m1", new ClusterFacts("c1", false, 0, "ours", 0), "10.0.0.1", 2377, true, 0, "active");
    private static final List<Endpoint> MANAGERS = List.of(new Endpoint("10.0.0.9", 2377));

    private final Rig rig = new Rig(new MemoryFiles());
    private final List<String> asked = new ArrayList<>();

    private static Secret token(String authority, String secret) {
        String digest = new BigInteger(StateFolder.checksum(authority), 16).toString(36);
        return new Secret("SWMTKN-1-" + "0".repeat(50 - digest.length()) + digest + "-" + secret);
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
            return arguments[0].equals("liar") ? lie : new PeerReply.Tokens(token("ours", "M"), MANAGERS);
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
            theirs, M, theirs, true,  ANOTHER_SWARM
            theirs, M, ours,   true,  ANOTHER_SWARM
            # The digest of a CA is no secret.
            ours,   M, theirs, true,  ANOTHER_SWARM
            ours,   X, ours,   true,  ANOTHER_TOKEN
            ours,   M, ours,   false, ANOTHER_TOKEN
            ours,   M, ,       true,  MANAGERS_OUT_OF_REACH
            ours,   M, ours,   true,
            """)
    void onlyAManagerOfTheSameSwarmLeadsAway(
            String authority, String secret, String shown, boolean readsOwn, Reason refusal) {
        rig.methods.put(
                "tokens",
                _ -> readsOwn
                        ? new ApiReply.Ok<>(new SwarmAdministration.JoinTokens(token("ours", "W"), token("ours", "M")))
                        : new ApiReply.Refused<>(503, "busy"));
        Ports ports = ports(new PeerReply.Tokens(token(authority, secret), MANAGERS), shown);
        assertThat(JoinAccess.obstacle(ports, new Question.WayBack(OWN, List.of("liar"), List.of()), rig.loop.world())
                        .map(Plan::reason))
                .isEqualTo(Optional.ofNullable(refusal));
    }

    @Test
    void aRefusalOfOneAgentKeepsNobodyOut() {
        for (PeerReply lie : List.of(
                new PeerReply.NoAnswer(""),
                PeerReply.refused(Reason.CHANGE_UNDER_WAY, ""),
                new PeerReply.Tokens(token("ours", "M"), List.of()))) {
            assertThat(JoinAccess.find(ports(lie, "ours"), OWN, List.of("liar")))
                    .isInstanceOf(JoinAccess.Closed.class);
            assertThat(JoinAccess.find(ports(lie, "ours"), OWN, List.of("liar", "b")))
                    .isEqualTo(new JoinAccess.Open(token("ours", "M"), MANAGERS));
        }
    }

    @Test
    void aHostThatReachesNoManagerFromItsOtherAddressAsksNobody() {
        assertThat(JoinAccess.obstacle(
                                ports(null, null), new Question.WayBack(OWN, List.of("b"), MANAGERS), rig.loop.world())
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

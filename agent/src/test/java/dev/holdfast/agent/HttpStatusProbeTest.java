package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.StateVersion;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HttpStatusProbeTest {
    private static final List<Manager> MANAGERS =
            List.of(new Manager("m2", "b", new Endpoint("10.1.0.2", 2377), "", false));

    @TempDir
    Path folder;

    private final List<InetAddress> asked = new ArrayList<>();

    /** An agent that answers at this address, says that it has another one too, and sees a leader. */
    private HttpStatusProbe answeringAt(String address) {
        return new HttpStatusProbe(
                more -> {
                    asked.clear();
                    asked.addAll(more);
                    return json("""
                            {"agents": [{"address": "this host", "status": {}}, {"address": "%s", "status": {
                              "node": "b", "addresses": ["10.2.0.2", "no address"],
                              "swarm": {"state": "HAS_LEADER", "master": true, "nodeId": "m2", "clusterId": "c1",
                                        "leader": "c", "lineage": {"epoch": 1, "index": 7}}}},
                              {"address": "10.1.0.9", "error": "silent"}]}
                            """.formatted(address));
                },
                StateFolder.in(folder));
    }

    private static ObjectNode json(String text) {
        try {
            return (ObjectNode) new ObjectMapper().readTree(text);
        } catch (JsonProcessingException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void oneManagersHostCannotAnswerForAnother() {
        List<Manager> both =
                List.of(MANAGERS.getFirst(), new Manager("m3", "c", new Endpoint("10.1.0.3", 2377), "", false));
        for (String address : List.of("10.1.0.3", "10.2.0.2")) {
            assertThat(answeringAt(address).ask(both).getFirst().nodeAddress()).isEmpty();
        }
        // Now the manager itself names the second address.
        answeringAt("10.1.0.2").ask(both);
        assertThat(answeringAt("10.2.0.2").ask(both).getFirst().nodeAddress()).isEqualTo("10.2.0.2");
    }

    @Test
    void aSavedAddressOnAnInterfaceThatIsGoneIsSkipped() throws Exception {
        StateFolder.in(folder).save(HttpStatusProbe.FILE, json("""
                {"agents": {"10.1.0.2": ["fe80::1%gone0"]}}
                """));
        assertThat(answeringAt("10.1.0.2").ask(MANAGERS)).hasSize(1);
    }

    @Test
    void whatAnAgentTellsEverybodyIsAReport() {
        assertThat(answeringAt("10.1.0.2").ask(MANAGERS))
                .containsExactly(new AgentReport(
                        "b",
                        true,
                        SwarmState.HAS_LEADER,
                        0,
                        "m2",
                        "10.1.0.2",
                        "c1",
                        "c",
                        new StateVersion(1, 7),
                        true,
                        false,
                        null));
    }

    @Test
    void whoSitsAtNoManagersAddressHasNone() {
        assertThat(answeringAt("10.1.0.66").ask(MANAGERS))
                .singleElement()
                .satisfies(report -> assertThat(report.nodeAddress()).isEmpty());
    }

    @Test
    void theOtherAddressesOfAManagersAgentAreAskedTooAlsoAfterARestart() {
        answeringAt("10.1.0.2").ask(MANAGERS);
        answeringAt("10.1.0.2").ask(MANAGERS);
        assertThat(asked).containsExactly(InetAddress.ofLiteral("10.1.0.2"), InetAddress.ofLiteral("10.2.0.2"));
    }

    @Test
    void theAddressesOfARemovedManagerAreNotAskedAnyMore() {
        answeringAt("10.1.0.2").ask(MANAGERS);
        answeringAt("10.1.0.2").ask(List.of());
        assertThat(asked).isEmpty();
    }

    @Test
    void aStrangerSendsNobodyAnywhere() {
        answeringAt("10.1.0.66").ask(MANAGERS);
        answeringAt("10.1.0.66").ask(MANAGERS);
        assertThat(asked).containsExactly(InetAddress.ofLiteral("10.1.0.2"));
    }

    @Test
    void anAgentThatNeverAnsweredOnTheSwarmsNetworkIsAskedWhereItIntroducedItself() {
        InetAddress lan = InetAddress.ofLiteral("192.168.1.2");
        HttpStatusProbe.Source source = new HttpStatusProbe.Source() {
            @Override
            public ObjectNode ask(List<InetAddress> more) {
                asked.clear();
                asked.addAll(more);
                return json("{}");
            }

            @Override
            public List<InetAddress> addressesOf(String hostname) {
                return hostname.equals("b") ? List.of(lan) : List.of();
            }
        };
        new HttpStatusProbe(source, StateFolder.in(folder)).ask(MANAGERS);
        assertThat(asked).contains(lan);

        answeringAt("10.1.0.2").ask(MANAGERS);
        new HttpStatusProbe(source, StateFolder.in(folder)).ask(MANAGERS);
        assertThat(asked).as("once the manager has told its addresses").doesNotContain(lan);
    }
}

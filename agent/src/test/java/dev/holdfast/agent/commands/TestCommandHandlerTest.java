package dev.holdfast.agent.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.docker.EngineClient;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TestCommandHandlerTest {
    private static final EngineClient NO_ENGINE = new EngineClient(URI.create("unix:///none"));

    @Test
    void whatOtherHostsDidNotCheckIsListed() throws Exception {
        ObjectNode all = (ObjectNode) new ObjectMapper().readTree("""
                {"agents":[{},
                 {"status":{"node":"b","swarm":{}}},
                 {"status":{"node":"c","swarm":{"services":{"faults":[],"notChecked":["names"]}}}},
                 {"status":{"node":"e","swarm":{"services":{"faults":["web 2/3"],"notChecked":["names"]}}}},
                 {"status":{"node":"f","swarm":{"services":{"faults":["web, not known yet: why"]}}}},
                 {"status":{"node":"d","swarm":{"services":{"faults":[]}}}}]}""");
        ObjectNode answer = TestCommandHandler.run(() -> all, Optional.empty(), NO_ENGINE, null, null);
        assertThat(answer.path("checks")
                        .valueStream()
                        .filter(check -> !check.path("checked").asBoolean())
                        .map(check -> check.path("from").asText()))
                .containsExactly("b", "c, at its last check", "f, at its last check");
    }

    @Test
    void anAgentOnTheChannelChecksAgainAndAnotherTellsTheAgeOfItsCheck() throws Exception {
        Instant old = Instant.now().minusSeconds(400);
        String status = """
                {"agents":[{},
                 {"address":"10.0.0.2","status":{"node":"b","swarm":{"services":{"faults":%s,"checkedAt":"%s"}}}},
                 {"address":"10.0.0.3","status":{"node":"c","swarm":{"services":{"faults":[],"checkedAt":"%s"}}}}]}""";
        Deque<ObjectNode> answers = new ArrayDeque<>();
        for (String text : List.of(
                status.formatted("[]", old, old),
                status.formatted("[]", old, old),
                "{\"agents\":[{}, {\"address\":\"10.0.0.2\",\"error\":\"lost\"}]}",
                status.formatted("[1]", Instant.now(), old))) {
            answers.add((ObjectNode) new ObjectMapper().readTree(text));
        }

        ObjectNode answer = TestCommandHandler.run(answers::remove, Optional.empty(), NO_ENGINE, channelTo("b"), null);

        assertThat(answer.path("checks")
                        .valueStream()
                        .map(check -> check.path("from").asText() + ": " + check.path("good")))
                .contains("b: false", "c, ports checked 6 min ago: true");
    }

    @Test
    void aFrozenTaskOnAnyHostIsAFault() throws Exception {
        ObjectNode all = (ObjectNode) new ObjectMapper().readTree("""
                {"agents":[{}, {"status":{"node":"b","swarm":{},
                 "problems":[{"code":"task-frozen","text":"db is frozen"}, {"code":"clock-skew"}]}}]}""");
        ObjectNode answer = TestCommandHandler.run(() -> all, Optional.empty(), NO_ENGINE, null, null);
        assertThat(answer.path("checks")
                        .valueStream()
                        .filter(check -> !check.path("good").asBoolean()))
                .extracting(check -> check.path("from").asText())
                .containsExactly("this host", "b");
    }

    @Test
    void aNodeWithoutAnAgentIsNamed() throws Exception {
        List<SwarmNode> nodes = Stream.of("a", "b", "c")
                .map(id -> new SwarmNode(id, "host-" + id, "worker", "active", "ready", "10.0.0.1", 1, Set.of(), null))
                .toList();
        var seen = new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "a", "", List.of(), nodes, null, 0);
        ObjectNode all = (ObjectNode) new ObjectMapper().readTree("""
                {"agents":[{}, {"status":{"node":"b","swarm":{"nodeId":"b","services":{"faults":[]}}}}]}""");

        ObjectNode answer = TestCommandHandler.run(() -> all, Optional.of(seen), NO_ENGINE, channelTo(""), null);

        assertThat(answer.path("checks")
                        .valueStream()
                        .filter(check -> !check.path("checked").asBoolean()))
                .extracting(check -> check.path("from").asText())
                .containsExactly("host-c");
    }

    /** The leader notices that some seconds before it lists the node as down. */
    @Test
    void aManagerThatTheLeaderCannotReachIsNamed() throws Exception {
        Manager lost = new Manager("b", "host-b", null, "unreachable", false);
        var node = new SwarmNode("b", "host-b", "manager", "active", "ready", "10.0.0.2", 1, Set.of(), lost);
        var seen = new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "a", "", List.of(), List.of(node), null, 0);
        ObjectNode all = (ObjectNode) new ObjectMapper().readTree("""
                {"agents":[{}, {"status":{"node":"b","swarm":{"nodeId":"b","services":{"faults":[]}}}}]}""");

        ObjectNode answer = TestCommandHandler.run(() -> all, Optional.of(seen), NO_ENGINE, channelTo(""), null);

        assertThat(answer.path("checks")
                        .valueStream()
                        .filter(check -> !check.path("checked").asBoolean()))
                .extracting(check -> check.path("from").asText())
                .containsExactly("host-b");
    }

    private static Peers channelTo(String name) {
        return new Peers() {
            @Override
            public Hosts hosts() {
                return new Hosts(false, 2, List.of(), Set.of(), Map.of());
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration within) {
                return agent.equals(name) ? new PeerReply.Done("") : new PeerReply.NoAnswer("");
            }
        };
    }
}

package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TestCommandHandlerTest {
    @Test
    void whatOtherHostsDidNotCheckIsListed() throws Exception {
        ObjectNode all = (ObjectNode) new ObjectMapper().readTree("""
                {"agents":[{},
                 {"status":{"node":"b","swarm":{}}},
                 {"status":{"node":"c","swarm":{"services":{"faults":[],"notChecked":["names"]}}}},
                 {"status":{"node":"d","swarm":{"services":{"faults":[]}}}}]}""");
        ObjectNode answer = TestCommandHandler.run(all, Optional.empty(), URI.create("unix:///none"), null);
        assertThat(answer.path("checks")
                        .valueStream()
                        .filter(check -> !check.path("checked").asBoolean())
                        .map(check -> check.path("from").asText()))
                .containsExactly("b", "c, at its last check");
    }
}

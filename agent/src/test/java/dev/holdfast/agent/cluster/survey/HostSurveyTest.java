package dev.holdfast.agent.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which of the Swarm's nodes {@code holdfast init} treats as hosts of the new cluster. */
class HostSurveyTest {

    @Test
    void listsManagersFirstAndSkipsNodesThatAreDown() {
        List<SwarmNode> nodes = List.of(
                node("a-worker", NodeRole.WORKER, NodeState.READY),
                node("old-worker", NodeRole.WORKER, NodeState.DOWN),
                node("old-manager", NodeRole.MANAGER, NodeState.DOWN),
                node("h2", NodeRole.MANAGER, NodeState.UNKNOWN),
                node("h1", NodeRole.MANAGER, NodeState.READY));

        assertThat(HostSurvey.hostsAmong(nodes)).map(SwarmNode::name).containsExactly("h1", "h2", "a-worker");
    }

    private static SwarmNode node(String name, NodeRole role, NodeState state) {
        return new SwarmNode(
                name,
                Optional.of(name),
                role,
                Availability.ACTIVE,
                state,
                /* address= */ Optional.empty(),
                /* version= */ 1,
                /* labels= */ Set.of(),
                /* manager= */ Optional.empty(),
                SwarmNode.Traits.EMPTY);
    }
}

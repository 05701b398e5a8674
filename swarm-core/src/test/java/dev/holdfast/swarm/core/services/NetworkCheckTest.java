package dev.holdfast.swarm.core.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** This node is n1. The managers are n1 and n2, n3 is a worker, and n4 is down. */
class NetworkCheckTest {

    private static SwarmNode node(int number, String role, String state) {
        String id = "n" + number;
        Manager manager = role.equals("manager") ? new Manager(id, id, null, "reachable", number == 1) : null;
        return new SwarmNode(
                id, id, role, "active", state, "10.0.0." + number, 1, Set.of(), manager, SwarmNode.Traits.NONE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # peers, blocked, result
            1 2 3,   '',      ''
            1 3,     '',      OVERLAY n1
            1,       '',      OVERLAY n1
            1 2,     '',      OVERLAY n3
            1 3,     n2,      ''
            1 2 77,  '',      ''
            1 3 77,  '',      OVERLAY n1
            1 77,    '',      OVERLAY n1
            '',      '',      ''
            """)
    void onlyAMissingManagerIsASplitThatAManagerCanEnd(String peers, String blocked, String result) {
        List<SwarmNode> nodes = List.of(
                node(1, "manager", "ready"),
                node(2, "manager", "ready"),
                node(3, "worker", "ready"),
                node(4, "worker", "down"));
        SwarmSnapshot seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "n1",
                "10.0.0.1",
                List.of(),
                nodes,
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
        Set<String> addresses = Stream.of(peers.split(" ", -1))
                .filter(last -> !last.isEmpty())
                .map(last -> "10.0.0." + last)
                .collect(Collectors.toSet());
        assertThat(NetworkCheck.gossip(
                                seen,
                                new Overlay(addresses, Set.of()),
                                blocked.isEmpty() ? Set.of("n2", "n3") : Set.of("n3"))
                        .stream()
                        .map(check -> check.kind() + " " + check.nodeId())
                        .collect(Collectors.joining()))
                .isEqualTo(result);
    }
}

package dev.holdfast.swarm.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.plan.Action;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DownNodeReconnectorTest implements DownNodeReconnector.Connections {
    @TempDir
    Path folder;

    private final FakeClock clock = new FakeClock();
    private final List<String> resets = new ArrayList<>();
    private boolean connected;

    @Override
    public boolean existFrom(InetAddress host, int port) {
        return connected;
    }

    @Override
    public ApiReply<String> resetFrom(InetAddress host, int port) {
        resets.add(host.getHostAddress() + " to " + port);
        return new ApiReply.Ok<>("");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state, role,    in raft,     connected, answers, policy, seconds, resets
            down,    worker,  no,          true,      true,    GUARDED,     12,      1
            down,    manager, reachable,   true,      true,    GUARDED,     12,      1
            down,    worker,  no,          true,      true,    GUARDED,     10,      0
            down,    worker,  no,          true,      true,    GUARDED,   3600,      3
            down,    worker,  no,          true,      true,    OBSERVE,    100,      0
            down,    worker,  no,          false,     true,    GUARDED,    100,      0
            down,    worker,  no,          true,      false,   GUARDED,    100,      0
            down,    manager, no,          true,      true,    GUARDED,    100,      0
            down,    manager, unreachable, true,      true,    GUARDED,    100,      0
            down,    manager, leader,      true,      true,    GUARDED,    100,      0
            unknown, worker,  no,          true,      true,    GUARDED,    100,      0
            ready,   worker,  no,          true,      true,    GUARDED,    100,      0
            """)
    void onlyANodeThatStaysDownWhileItIsConnectedIsReset(
            String state,
            String role,
            String raft,
            boolean isConnected,
            boolean answers,
            HealMode policy,
            int seconds,
            int expected)
            throws IOException {
        connected = isConnected;
        Journal journal = new Journal(StateFolder.in(folder), clock);
        var reconnector = new DownNodeReconnector(this, _ -> answers, journal, () -> policy);
        List<SwarmNode> nodes = List.of(node(1, "ready", "manager", "reachable"), node(2, state, role, raft));
        for (int passed = 0; passed < seconds; passed += 2) {
            reconnector.run(new SwarmSnapshot(
                    SwarmState.HAS_LEADER, "", null, "n1", "", List.of(), nodes, null, clock.nanos()));
            clock.advance(Duration.ofSeconds(2));
        }
        assertThat(resets).hasSize(expected).allMatch("10.0.0.2 to 2371"::equals);
        assertThat(journal.countCalls(Action.RECONNECT, Duration.ofDays(1))).isEqualTo(expected);
    }

    @Test
    void theOldEntryOfAHostThatJoinedAgainCostsItNoConnection() {
        connected = true;
        var reconnector = new DownNodeReconnector(
                this, _ -> true, new Journal(StateFolder.in(folder), clock), () -> HealMode.GUARDED);
        List<SwarmNode> nodes = List.of(
                node(1, "ready", "manager", "leader"),
                node(2, "down", "worker", "no"),
                new SwarmNode("again", "n2", "worker", "active", "ready", "10.0.0.2", 1, Set.of(), null));
        for (int i = 0; i < 10; i++) {
            reconnector.run(new SwarmSnapshot(
                    SwarmState.HAS_LEADER, "", null, "n1", "", List.of(), nodes, null, clock.nanos()));
            clock.advance(DownNodeReconnector.CONFIRM_TIME);
        }
        assertThat(resets).isEmpty();
    }

    private static SwarmNode node(int number, String state, String role, String raft) {
        String id = "n" + number;
        Endpoint endpoint = new Endpoint("10.0.0." + number, 2370 + number);
        Manager manager = raft.equals("no")
                ? null
                : new Manager(id, id, endpoint, raft.replace("leader", "reachable"), raft.equals("leader"));
        return new SwarmNode(id, id, role, "active", state, endpoint.host(), 1, Set.of(), manager);
    }
}

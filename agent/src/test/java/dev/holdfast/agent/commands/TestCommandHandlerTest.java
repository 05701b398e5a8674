package dev.holdfast.agent.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.Reports;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.World;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TestCommandHandlerTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            # in the status,     whole, the output begins with
            DATA_LEFT_BEHIND,    false, FAULT db: why
            TWO_LEADERS,         false, FAULT db: why
            PORT_NOT_AT_VIP,     true,  ?     db: why
            NO_MANAGER_MAY_FAIL, true,  The services are whole.
            # It has just been checked again.
            SERVICE_UNREACHED,   true,  The services are whole.
            """)
    void anErrorOfTheStatusFailsTheTest(Code code, boolean whole, String text) {
        TestReport report = TestReport.of(
                true, TestCommandHandler.ofFindings(Stream.of(new Finding(code, "db", "why", List.of()))));
        assertThat(report.whole()).isEqualTo(whole);
        assertThat(report.text()).startsWith(text);
    }

    private static ClusterReport.Agent agent(String name, String services) {
        String json = "{'node':'%s','swarm':{'enabled':true,'state':'HAS_LEADER','nodeId':'%s','services':%s}}"
                .formatted(name, name, services);
        HostReport status = Reports.read(Reports.host(Reports.parse(json.replace('\'', '"'))), HostReport.class);
        return new ClusterReport.Agent(name, name, false, status, 0, "", null, null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # its services                                          | good  | checked
            null                                                    | true  | false
            {}                                                      | false | true
            {'faults':[]}                                           | true  | true
            {'faults':[],'notChecked':['names']}                    | true  | false
            {'faults':['web'],'failed':true,'notChecked':['names']} | false | true
            {'faults':['web'],'failed':false}                       | false | false
            """)
    void whatAnotherHostFound(String services, boolean good, boolean checked) {
        assertThat(TestCommandHandler.resultOf(agent("b", services), true))
                .returns(good, TestReport.Check::good)
                .returns(checked, TestReport.Check::checked);
    }

    @Test
    void anAgentThatChecksAgainIsWaitedForAndAnOldResultDoesNotPass() throws Exception {
        String old = "{'faults':[],'checkedAt':'2026-01-01T00:00:00Z'}";
        Deque<ClusterReport> answers = new ArrayDeque<>();
        for (ClusterReport.Agent b : List.of(
                agent("b", old),
                agent("b", old),
                ClusterReport.Agent.silent("b", "b", "lost", null, null),
                agent("b", "{'faults':['web'],'failed':true,'checkedAt':'2026-01-01T00:06:00Z'}"))) {
            answers.add(new ClusterReport(
                    List.of(agent("a", old), b, agent("c", old)), List.of(), List.of(), true, Instant.EPOCH));
        }
        TestReport report = TestCommandHandler.test(answers::remove, new TestCommandHandler.Loop() {
            @Override
            public World world() {
                var config =
                        new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of());
                return World.start(
                        new Moment(0, Instant.EPOCH), Settings.of(config, ManagersConfig.defaults()), Memory.EMPTY);
            }

            @Override
            @SuppressWarnings("unchecked")
            public <T> T ask(Question<T> question) {
                return (T)
                        (((Question.Ask) question).agent().equals("b")
                                ? new PeerReply.Done("")
                                : new PeerReply.NoAnswer(""));
            }
        });
        assertThat(report.text()).contains("FAULT b:", "?     c: not checked again");
    }

    /** The leader misses a manager some seconds before it lists the node as down. */
    @ParameterizedTest
    @CsvSource({"reachable, c", "unreachable, b c"})
    void aNodeWithoutAnAgentOrOutOfReachIsNamed(String reachability, String named) {
        Manager raft = new Manager("b", "b", null, reachability, false);
        List<SwarmNode> nodes = Stream.of("a", "b", "c")
                .map(id -> new SwarmNode(
                        id,
                        id,
                        "worker",
                        "active",
                        "ready",
                        "10.0.0.1",
                        1,
                        Set.of(),
                        id.equals("b") ? raft : null,
                        SwarmNode.Traits.NONE))
                .toList();
        var seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "a",
                "",
                List.of(),
                nodes,
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
        assertThat(TestCommandHandler.unchecked(seen, List.of(agent("b", "null"))))
                .extracting(TestReport.Check::from)
                .containsExactly(named.split(" "));
    }
}

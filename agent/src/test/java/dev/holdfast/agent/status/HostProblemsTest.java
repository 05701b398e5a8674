package dev.holdfast.agent.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.notify.HookCounters;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.managers.ManagersStatus;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an agent calls wrong with its own host; the engine's part is in the tests on hosts. */
class HostProblemsTest {
    private static AgentStatus status(
            AgentStatus.Configuration configuration,
            List<HookCounters.Totals.Failing> failing,
            boolean httpOpen,
            ManagersStatus.Task... tasks) {
        return status(configuration, failing, httpOpen, Optional.empty(), tasks);
    }

    private static AgentStatus status(
            AgentStatus.Configuration configuration,
            List<HookCounters.Totals.Failing> failing,
            boolean httpOpen,
            Optional<HealStatus> swarm,
            ManagersStatus.Task... tasks) {
        return new AgentStatus(
                "a",
                "1",
                configuration,
                List.of(),
                new EngineStatus(List.of(), Optional.empty()),
                Map.of(),
                List.of(),
                new HookCounters.Totals(Map.of(), Map.of(), Map.of(), failing),
                swarm,
                Optional.of(new ManagersStatus(ManagersConfig.MaintenanceMode.OFF, 0, List.of(tasks), Map.of())),
                PeersStatus.OFF,
                new AgentStatus.ProcessCounters(0, 0, 0, 0, 0, httpOpen, Map.of()),
                List.of());
    }

    @Test
    void whatTheAgentKnowsOfItsFileHooksAndPortIsToldTheWorstFirst() {
        ConfigWarning forces = new ConfigWarning(
                WarningReason.SCRIPT_FORCES_SWARM, new Position("h.conf", 7), "notify", "forces a Swarm");
        ConfigWarning note =
                new ConfigWarning(WarningReason.NOT_CARRIED_OVER, new Position("h.conf", 1), "router_id", "a label");

        assertThat(HostProblems.of(status(
                        new AgentStatus.Configuration(
                                "h.conf", List.of(note, forces), Optional.of("h.conf:3: priority = 300")),
                        List.of(new HookCounters.Totals.Failing("VI_1", "hook /x for MASTER failed: exit status 1")),
                        false)))
                .extracting(Problem::kind)
                .containsExactly(
                        Code.CONFIGURATION_REFUSED, Code.SCRIPT_FORCES_SWARM, Code.HOOK_FAILED, Code.HTTP_CLOSED);
    }

    @Test
    void nothingIsWrongWithAHostThatWorks() {
        assertThat(HostProblems.of(
                        status(new AgentStatus.Configuration("h.conf", List.of(), Optional.empty()), List.of(), true)))
                .isEmpty();
    }

    @Test
    void aTaskThatIsFrozenOrNotGuardedIsAProblem() {
        ManagersStatus.Task[] tasks = Stream.of("running", "not-guarded", "frozen")
                .map(state -> new ManagersStatus.Task(ManagersStatus.MaintenanceTask.ONCE, state, "", "db: why", null))
                .toArray(ManagersStatus.Task[]::new);
        assertThat(HostProblems.of(status(
                        new AgentStatus.Configuration("h.conf", List.of(), Optional.empty()), List.of(), true, tasks)))
                .extracting(problem -> problem.kind().label())
                .containsExactly("task-frozen", "task-not-guarded");
    }

    @ParameterizedTest
    @CsvSource({
        "ELECTING, , 0, swarm-no-leader",
        "STARTING, , 60, ''",
        "STARTING, , 121, swarm-no-leader",
        "DOCKER_DOWN, PERMISSION_DENIED, 0, docker-down",
        "DOCKER_DOWN, NOT_RUNNING, 600, ''"
    })
    void anEngineThatSaysNothingOfTheSwarmIsNotWell(
            SwarmState state, ConnectionFault fault, int seconds, String problem) {
        assertThat(problems(state, fault, seconds, null)).isEqualTo(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            web, not known yet: the leader has not heard h1 | services-unknown
            web 0/1                                         | services-not-whole
            """)
    void whatANewLeaderDoesNotKnowYetIsNoError(String text, String problem) {
        List<CheckResult> faults = Stream.of("db, not known yet: the leader has not heard h1", text)
                .map(each -> new CheckResult(
                        CheckResult.Kind.TASKS,
                        "",
                        "",
                        text.contains("not known yet") ? CheckResult.State.NOT_KNOWN_YET : CheckResult.State.FAILED,
                        text))
                .toList();
        assertThat(problems(SwarmState.HAS_LEADER, null, 0, new ServiceHealth(2, faults, List.of(), null)))
                .isEqualTo(problem);
    }

    @Test
    void aMasterWithoutDockerSaysThatNobodyHealsAndHowToMoveTheAddress() {
        List<Manager> managers = List.of(new Manager("a", "a", null, "reachable", true));
        assertThat(problems(SwarmState.DOCKER_DOWN, ConnectionFault.NOT_RUNNING, 0, null, true, managers))
                .singleElement()
                .asString()
                .contains("no other host heals", "Without track.swarm the address stays here", "holdfast handover");
        assertThat(problems(SwarmState.DOCKER_DOWN, ConnectionFault.NOT_RUNNING, 0, null, false, managers))
                .singleElement()
                .asString()
                .contains("Docker does not answer on a")
                .doesNotContain("heals", "handover");
    }

    private static String problems(SwarmState state, ConnectionFault fault, int seconds, ServiceHealth services) {
        return problems(state, fault, seconds, services, false, List.of()).stream()
                .map(found -> found.kind().label())
                .collect(Collectors.joining());
    }

    private static List<Problem> problems(
            SwarmState state,
            ConnectionFault fault,
            int seconds,
            ServiceHealth services,
            boolean master,
            List<Manager> managers) {
        HealStatus swarm = new HealStatus(
                state,
                "",
                fault,
                Instant.EPOCH,
                Instant.EPOCH.plusSeconds(seconds),
                HealMode.GUARDED,
                master,
                Plan.allWell(),
                null,
                0,
                Map.of(),
                Map.of(),
                "",
                "",
                managers,
                null,
                HealMode.GUARDED,
                null,
                null,
                StateVersion.NONE,
                null,
                services,
                Plan.allWell(),
                Map.of(),
                null,
                List.of(),
                null);
        var file = new AgentStatus.Configuration("h.conf", List.of(), Optional.empty());
        return HostProblems.of(status(file, List.of(), true, Optional.of(swarm)));
    }
}

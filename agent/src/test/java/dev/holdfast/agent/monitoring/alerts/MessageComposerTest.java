package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.SimulatedHistory;
import dev.holdfast.agent.monitoring.problems.ProblemTracker;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the wording of notifications on host "c". In the JSON fixtures, an agent without a status is unreachable. */
class MessageComposerTest {
    private static final Timestamp NOW = new Timestamp(0, Instant.EPOCH);

    private final SimulatedHistory history = new SimulatedHistory("c", () -> NOW);

    @Test
    void takesTitleFromNewestNotice() {
        history.recordNotice("The policy is now observe");
        history.recordNotice("The policy is now guarded");

        AlertMessage message = compose("""
                {"agents": [{"address": "this host", "status": {"node": "c"}}]}""");

        assertThat(message.title()).isEqualTo("The policy is now guarded");
    }

    static Stream<Arguments> plans() {
        String lost =
                "c cannot reach a and b.\nThe Swarm has no leader. Running containers are not affected, but Swarm cannot start or reschedule tasks.";
        String powerOn = "\nAction: Check that a and b are up and reachable, and that Holdfast is running there.";
        String manual = lost + policyIsManual("c") + powerOn + healNowOn("c");
        return Stream.of(
                Arguments.of("guarded", "wait", "recovery-delay", lost + powerOn),
                Arguments.of("manual", "wait", "recovery-delay", manual),
                Arguments.of("manual", "wait", "services-still-running", manual),
                Arguments.of("manual", "would-force", "quorum-lost", manual),
                Arguments.of("manual", "refuse", "no-witness", manual),
                Arguments.of(
                        "manual",
                        "refuse",
                        "data-at-risk",
                        lost + policyIsManual("c") + "\nc cannot recover the Swarm automatically. Reason: why."
                                + powerOn
                                + healNowOn("c")
                                + "\nAction: Bring the missing managers back if you can. Forcing a new cluster restarts Docker and its containers. If the other managers are really down, and you accept that a service may start without its data, force one:\nAction: sudo holdfast heal now   # on c"),
                Arguments.of(
                        "guarded",
                        "wait",
                        "planned-outage",
                        lost
                                + " Holdfast will wait up to 20 s more for the other managers, and then force a new cluster."
                                + powerOn
                                + "\nAction: Forcing a new cluster restarts Docker and its containers. If the other managers are really down and clients are getting errors, force one now:\nAction: sudo holdfast heal now   # on c"),
                Arguments.of(
                        "observe",
                        "wait",
                        "recovery-delay",
                        lost + " Holdfast will not recover it, because the policy is observe." + powerOn
                                + "\nAction: Forcing a new cluster restarts Docker and its containers. If the other managers are really down, enable automatic recovery with sudo holdfast set policy guarded, or force one just this once:\nAction: sudo holdfast heal now   # on c"),
                Arguments.of(
                        "guarded",
                        "refuse",
                        "data-at-risk",
                        lost + "\nc cannot recover the Swarm automatically. Reason: why." + powerOn
                                + "\nAction: Bring the missing managers back if you can. Forcing a new cluster restarts Docker and its containers. If the other managers are really down, and you accept that a service may start without its data, force one:\nAction: sudo holdfast heal now   # on c"));
    }

    @ParameterizedTest
    @MethodSource("plans")
    void describesRecoveryPlanForLostQuorum(String policy, String plan, String reason, String text) {
        AlertMessage message = composeForLostQuorum(policy, plan, reason);

        assertThat(message.text()).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            guarded | wait        | recovery-delay | The Swarm has no leader
            guarded | wait        | planned-outage | Holdfast will recover the Swarm
            guarded | refuse      | data-at-risk   | c cannot recover the Swarm automatically
            manual  | wait        | recovery-delay | Recovery is waiting for you to run heal now on c
            manual  | would-force | quorum-lost    | Recovery is waiting for you to run heal now on c
            observe | wait        | recovery-delay | Holdfast will not recover the lost quorum
            """)
    void saysInTheTitleWhetherALostQuorumNeedsAPerson(String policy, String plan, String reason, String title) {
        assertThat(composeForLostQuorum(policy, plan, reason).title()).isEqualTo(title + " (2 of 3 hosts are down)");
    }

    private AlertMessage composeForLostQuorum(String policy, String plan, String reason) {
        return compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c",
                    "problems": [{"code": "swarm-no-leader", "subject": "swarm"}],
                    "swarm": {"master": true, "state": "NO_LEADER", "policy": "%s", "plan": "%s", "reason": "%s",
                      "explanation": "why", "waitingUntil": "1970-01-01T00:00:19.5Z"}}},
                  {"address": "a", "node": "a"}, {"address": "b", "node": "b"}]}""".formatted(policy, plan, reason));
    }

    /** Of five managers, d and e survive. The MASTER, c, is a worker, and e has the newest Raft state. */
    @ParameterizedTest
    @CsvSource({"manual, manual, d", "guarded, manual, d", "manual, guarded, c", "guarded, guarded,"})
    void namesManagerWithNewestStateIfRecoveryWaitsForOperator(
            String workerPolicy, String managerPolicy, @Nullable String manualHost) {
        AlertMessage message = compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c",
                    "swarm": {"master": true, "state": "WORKER", "policy": "%1$s"}}},
                  {"address": "d", "node": "d", "status": {"node": "d",
                    "problems": [{"code": "swarm-no-leader", "subject": "swarm"}],
                    "swarm": {"state": "NO_LEADER", "policy": "%2$s", "stateVersion": {"epoch": 1}}}},
                  {"address": "e", "node": "e", "status": {"node": "e",
                    "swarm": {"state": "NO_LEADER", "policy": "%2$s", "stateVersion": {"epoch": 2}}}},
                  {"address": "a", "node": "a"}, {"address": "b", "node": "b"}]}""".formatted(workerPolicy, managerPolicy));

        assertThat(message.level()).isEqualTo(Event.Level.ERROR);
        assertThat(message.text())
                .isEqualTo(
                        "c cannot reach a and b.\nThe Swarm has no leader. Running containers are not affected, but Swarm cannot start or reschedule tasks."
                                + (manualHost == null ? "" : policyIsManual(manualHost))
                                + "\nAction: Check that a and b are up and reachable, and that Holdfast is running there."
                                + (manualHost == null ? "" : healNowOn("e")));
    }

    private static String policyIsManual(String host) {
        return " The tasks of the lost hosts are not replaced."
                + " Holdfast will not force a new cluster by itself, because the policy on " + host + " is manual.";
    }

    private static String healNowOn(String host) {
        return "\nAction: Forcing a new cluster restarts Docker and its containers. If the other managers are really down, and not just isolated by a network partition,"
                + " force one:\nAction: sudo holdfast heal now   # on " + host;
    }

    @Test
    void warnsAboutTasksOfLostLeaderDuringElection() {
        AlertMessage message = compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c", "swarm": {
                    "state": "ELECTING", "policy": "guarded",
                    "managers": [{"hostname": "a"}, {"hostname": "b"}, {"hostname": "c"}]}}},
                  {"address": "b", "status": {"node": "b", "swarm": {"state": "ELECTING"}}},
                  {"address": "a", "node": "a"}]}""");

        assertThat(message.text()).isEqualTo("""
                c cannot reach a.
                Any tasks that ran on a are unavailable until Swarm restarts them.
                Action: Check that a is up and reachable, and that Holdfast is running there.""");
    }

    @Test
    void advisesEndingMaintenanceOnLastHostAndPromisesNoRepair() {
        AlertMessage message = compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c", "maintenance": true, "swarm": {
                    "state": "NO_LEADER", "policy": "guarded",
                    "managers": [{"hostname": "a"}, {"hostname": "c"}]}}},
                  {"address": "a", "node": "a"}]}""");

        assertThat(message.text()).isEqualTo("""
                c cannot reach a.
                There are fewer hosts to fail over to until a can be reached again.
                Action: Run sudo holdfast maintenance off on one of the hosts to bring it back into service.
                Action: Check that a is up and reachable, and that Holdfast is running there.""");
    }

    private AlertMessage compose(String clusterJson) {
        ClusterReport report = Reports.cluster(Reports.parse(clusterJson), NOW.wall());
        ProblemTracker tracker = new ProblemTracker();
        tracker.update(report, NOW);
        Problems problems = tracker.update(report, NOW.plus(Duration.ofMinutes(2)));
        var composer = new MessageComposer(problems, history.alertHistory("alerts.url"), Optional.empty(), NOW.wall());
        AlertPolicy.Draft draft = problems.firing().isEmpty() ? composer.notice() : composer.problem(problems.firing());
        return draft.message().orElseThrow();
    }
}

package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.history.Description;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.SimulatedHistory;
import dev.holdfast.agent.monitoring.problems.ProblemTracker;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.swarm.core.time.Timestamp;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the wording of notifications on host "c". In the JSON fixtures, an agent without a status is unreachable. */
class MessageComposerTest {
    private static final Timestamp NOW = new Timestamp(0, Instant.EPOCH);

    private final SimulatedHistory history = new SimulatedHistory("c", () -> NOW);

    @Test
    void namesEachChangedSettingInTheTitleWithItsLatestValue() {
        history.recordNotice("1", Description.of("policy", "The policy is now observe"));
        history.recordNotice("2", Description.of("policy", "The policy is now guarded"));
        history.recordNotice("3", Description.of("witnesses", "The witnesses have changed"));

        AlertMessage message = compose("""
                {"agents": [{"address": "this host", "status": {"node": "c"}}]}""");

        assertThat(message.title()).isEqualTo("The policy is now guarded; The witnesses have changed");
    }

    @Test
    void describesThePlanForALostQuorum() throws IOException {
        StringBuilder texts = new StringBuilder();
        for (String situation : List.of(
                "guarded wait recovery-delay",
                "guarded wait planned-outage",
                "guarded force quorum-lost",
                "guarded refuse data-at-risk",
                "manual wait recovery-delay",
                "manual wait services-still-running",
                "manual would-force quorum-lost",
                "manual refuse no-witness",
                "manual refuse data-at-risk",
                "observe wait recovery-delay")) {
            String[] words = situation.split(" ", -1);
            AlertMessage message = composeForLostQuorum(words[0], words[1], words[2]);
            texts.append(situation + "\n" + message.titleAndText().indent(4));
        }

        new GoldenFile("incident-quorum-plans.txt").assertMatches(texts.toString());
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
        if (manualHost == null) {
            assertThat(message.text()).doesNotContain("heal now");
        } else {
            assertThat(message.text()).contains("the policy on " + manualHost, "heal now   # on e");
        }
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
                The Swarm has no quorum without a.
                Action: Run sudo holdfast maintenance off on one of the hosts to bring it back into service.
                Action: Check that a is up and reachable, and that Holdfast is running there.""");
    }

    private AlertMessage compose(String clusterJson) {
        ClusterReport report = Reports.cluster(Reports.parse(clusterJson), NOW.wall());
        ProblemTracker tracker = new ProblemTracker();
        tracker.update(report, List.of(), NOW);
        Problems problems = tracker.update(report, List.of(), NOW.plus(Duration.ofMinutes(2)));
        var composer = new MessageComposer(
                new News(problems, history.alertHistory("alerts.url")), Optional.empty(), NOW.wall());
        AlertPolicy.Draft draft = problems.firing().isEmpty() ? composer.notice() : composer.problem(problems.firing());
        return draft.message().orElseThrow();
    }
}

package dev.holdfast.agent.findings;

import static dev.holdfast.agent.findings.FindingCode.DATA_HOST_UNAVAILABLE;
import static dev.holdfast.agent.findings.FindingCode.DATA_LEFT_BEHIND;
import static dev.holdfast.agent.findings.FindingCode.DOCKER_DOWN;
import static dev.holdfast.agent.findings.FindingCode.FORCED_EXTERNALLY;
import static dev.holdfast.agent.findings.FindingCode.HOOK_FAILED;
import static dev.holdfast.agent.findings.FindingCode.HOST_UNREACHABLE;
import static dev.holdfast.agent.findings.FindingCode.INSTANCE_FAULT;
import static dev.holdfast.agent.findings.FindingCode.NODE_DOWN;
import static dev.holdfast.agent.findings.FindingCode.NODE_ON_HOLD;
import static dev.holdfast.agent.findings.FindingCode.NO_FAILOVER_TARGET;
import static dev.holdfast.agent.findings.FindingCode.NO_FAULT_TOLERANCE;
import static dev.holdfast.agent.findings.FindingCode.OVERLAY_BROKEN;
import static dev.holdfast.agent.findings.FindingCode.RECOVERY_BLOCKED;
import static dev.holdfast.agent.findings.FindingCode.REPAIR_BLOCKED;
import static dev.holdfast.agent.findings.FindingCode.SERVICE_DEGRADED;
import static dev.holdfast.agent.findings.FindingCode.SERVICE_UNREACHABLE;
import static dev.holdfast.agent.findings.FindingCode.SWARM_DIVERGED;
import static dev.holdfast.agent.findings.FindingCode.SWARM_NO_LEADER;
import static dev.holdfast.agent.findings.FindingCode.TEMPORARY_PIN;
import static dev.holdfast.agent.findings.FindingCode.TWO_LEADERS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how findings (problems in the status) are grouped under their root causes, and which remedies the grouped
 * effects keep.
 *
 * <p>{@code reportedBy("a", NODE_DOWN, "c")} reads: host a reports that node c is down. The key of a finding is {@code
 * code/subject}, followed by {@code @host} if each host's report is a separate problem. Reports with the same key
 * count once. HOST_UNREACHABLE is an unreachable agent, and SERVICE_DEGRADED a service that lacks tasks.
 */
class RootCausesTest {

    @ParameterizedTest
    @CsvSource({
        // cause, subject of the cause, effect, remedies that each effect keeps
        "NODE_DOWN, m2, DATA_HOST_UNAVAILABLE, 0",
        "TWO_LEADERS, swarm, DATA_HOST_UNAVAILABLE, 0",
        "SWARM_DIVERGED, swarm, NODE_DOWN, 0",
        "SWARM_DIVERGED, swarm, OVERLAY_BROKEN, 0",
        "OVERLAY_BROKEN, m1, REPAIR_BLOCKED, 1",
        "HOST_UNREACHABLE, m1, TEMPORARY_PIN, 0"
    })
    void keepsOnlyTheRemediesOfObstaclesAmongTheEffects(
            FindingCode cause, String subject, FindingCode effect, int expectedRemedies) {
        List<Finding> grouped = RootCauses.group(List.of(
                finding(effect, "db").failingOn(List.of(subject)),
                finding(effect, "web").failingOn(List.of(subject)),
                finding(cause, subject)));
        assertThat(grouped).extracting(Finding::code).containsExactly(cause);
        assertThat(grouped.getFirst().effects())
                .hasSize(2)
                .allMatch(finding -> finding.remedy().size() == expectedRemedies);
    }

    @ParameterizedTest
    @CsvSource({"SERVICE_DEGRADED", "JOB_FAILED", "DATA_HOST_UNAVAILABLE"})
    void groupsStartingServiceUnderFailureReportedByAnotherManager(FindingCode failure) {
        List<Finding> grouped = RootCauses.group(List.of(
                reportedBy("a", FindingCode.SERVICE_STARTING, "web"),
                reportedBy("a", FindingCode.SERVICE_STARTING, "db"),
                reportedBy("b", failure, "web")));
        assertThat(grouped).extracting(Finding::key).containsExactly(failure.label() + "/web", "service-starting/db");
    }

    @Test
    void listsServicesUnderTheNodeThatTheyDependOn() {
        List<Finding> grouped = RootCauses.group(List.of(
                finding(NODE_DOWN, "m2"),
                finding(NODE_DOWN, "m1"),
                finding(NODE_ON_HOLD, "m1"),
                finding(TEMPORARY_PIN, "cache").failingOn(List.of("m2")),
                finding(SERVICE_DEGRADED, "db"),
                finding(DATA_HOST_UNAVAILABLE, "db").failingOn(List.of("m2"))));
        assertThat(grouped)
                .map(root -> root.flatten().map(Finding::key).toList())
                .containsExactly(
                        List.of(
                                "node-down/m2",
                                "temporary-pin/cache",
                                "service-degraded/db",
                                "data-host-unavailable/db"),
                        List.of("node-down/m1", "node-on-hold/m1"));
    }

    @ParameterizedTest
    @CsvSource({
        "SUBNET_OVERLAP, SERVICE_UNREACHABLE",
        "TWO_MASTERS, VIP_CONFLICT",
        "TWO_MASTERS, ADVERTISEMENTS_REJECTED",
        "TWO_MASTERS, ADVERTISEMENTS_REWRITTEN"
    })
    void causeExplainsOnlyTheSubjectsThatItLists(FindingCode cause, FindingCode effect) {
        Finding root = finding(cause, "root").failingOn(List.of("related"));

        assertThat(RootCauses.group(List.of(root, finding(effect, "related")))).hasSize(1);
        assertThat(RootCauses.group(List.of(root, finding(effect, "other")))).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"VIP_NOT_SERVED, VIP_LABEL_MISPLACED", "INSTANCE_FAULT, NO_FAILOVER_TARGET"})
    void causeExplainsOnlyFindingsAboutTheSameVip(FindingCode cause, FindingCode effect) {
        Finding dependent = finding(effect, "dependent").failingOn(List.of("related"));

        assertThat(RootCauses.group(List.of(finding(cause, "related"), dependent)))
                .hasSize(1);
        assertThat(RootCauses.group(List.of(finding(cause, "other"), dependent)))
                .hasSize(2);
    }

    @Test
    void listsFailingServicesAfterOtherErrors() {
        List<Finding> grouped =
                RootCauses.group(List.of(finding(SERVICE_DEGRADED, "web"), finding(OVERLAY_BROKEN, "m1")));

        assertThat(grouped).extracting(Finding::code).containsExactly(OVERLAY_BROKEN, SERVICE_DEGRADED);
    }

    /** An expected root cause, with the number of effects that are grouped under it. */
    record Root(String key, int effects) {}

    static Stream<Arguments> failures() {
        return Stream.of(
                Arguments.of(
                        "a host is unreachable",
                        List.of(
                                finding(HOST_UNREACHABLE, "c"),
                                finding(NO_FAILOVER_TARGET, "vip"),
                                reportedBy("a", NODE_DOWN, "c"),
                                reportedBy("b", NODE_DOWN, "c"),
                                reportedBy("a", SERVICE_DEGRADED, "db"),
                                reportedBy("a", DATA_HOST_UNAVAILABLE, "db", "c"),
                                reportedBy("a", NO_FAULT_TOLERANCE, "swarm", "c")),
                        List.of(new Root("host-unreachable/c", /* effects= */ 5))),
                Arguments.of(
                        "Docker is down on one host",
                        List.of(
                                reportedBy("a", NODE_DOWN, "c"),
                                reportedBy("a", SERVICE_UNREACHABLE, "web", "c"),
                                reportedBy("b", NO_FAULT_TOLERANCE, "swarm", "c"),
                                reportedBy("c", INSTANCE_FAULT, "VI"),
                                reportedBy("c", DOCKER_DOWN, "c"),
                                finding(NO_FAILOVER_TARGET, "vip").failingOn(List.of("VI"))),
                        List.of(new Root("docker-down/c", /* effects= */ 5))),
                Arguments.of(
                        "the Swarm has no leader",
                        List.of(
                                finding(HOST_UNREACHABLE, "b"),
                                finding(HOST_UNREACHABLE, "c"),
                                finding(NO_FAILOVER_TARGET, "vip"),
                                reportedBy("a", SWARM_NO_LEADER, "swarm", "a", "b", "c"),
                                reportedBy("a", RECOVERY_BLOCKED, "x")),
                        List.of(new Root("host-unreachable/b", /* effects= */ 4))),
                Arguments.of(
                        "the Swarm has two leaders",
                        List.of(
                                finding(TWO_LEADERS, "swarm"),
                                reportedBy("a", NODE_DOWN, "b"),
                                reportedBy("a", NODE_DOWN, "c"),
                                reportedBy("b", NODE_DOWN, "a"),
                                reportedBy("a", SERVICE_DEGRADED, "web", "b"),
                                reportedBy("b", REPAIR_BLOCKED, "rejoin", "b"),
                                reportedBy("a", FORCED_EXTERNALLY, "a")),
                        List.of(new Root("two-leaders/swarm", /* effects= */ 6))),
                Arguments.of(
                        "an operator has forced a new cluster",
                        List.of(
                                reportedBy("a", FORCED_EXTERNALLY, "b"),
                                reportedBy("b", FORCED_EXTERNALLY, "b"),
                                reportedBy("a", SWARM_DIVERGED, "swarm"),
                                reportedBy("a", NO_FAULT_TOLERANCE, "swarm")),
                        List.of(new Root("swarm-diverged/swarm", /* effects= */ 2))),
                Arguments.of(
                        "a node fails after a manual forced recovery",
                        List.of(
                                reportedBy("a", FORCED_EXTERNALLY, "b"),
                                reportedBy("a", NODE_DOWN, "c"),
                                reportedBy("a", NO_FAULT_TOLERANCE, "swarm", "c")),
                        List.of(
                                new Root("node-down/c", /* effects= */ 1),
                                new Root("forced-externally/b", /* effects= */ 0))),
                Arguments.of(
                        "one host is isolated",
                        List.of(
                                reportedBy("a", NODE_DOWN, "c"),
                                reportedBy("c", SWARM_NO_LEADER, "c"),
                                reportedBy("a", NO_FAULT_TOLERANCE, "swarm", "c")),
                        List.of(new Root("swarm-no-leader/c", /* effects= */ 2))),
                Arguments.of(
                        "three hosts report the same problem",
                        List.of(
                                reportedBy("a", SERVICE_DEGRADED, "web"),
                                reportedBy("b", SERVICE_DEGRADED, "web"),
                                reportedBy("c", SERVICE_DEGRADED, "web")),
                        List.of(new Root("service-degraded/web", /* effects= */ 0))),
                Arguments.of(
                        "the same hook fails on two hosts",
                        List.of(reportedBy("a", HOOK_FAILED, "VI"), reportedBy("b", HOOK_FAILED, "VI")),
                        List.of(new Root("hook-failed/VI@a", /* effects= */ 1))),
                Arguments.of(
                        "two hosts fail independently",
                        List.of(
                                finding(HOST_UNREACHABLE, "b"),
                                reportedBy("c", DOCKER_DOWN, "c"),
                                reportedBy("a", NODE_DOWN, "c")),
                        List.of(
                                new Root("host-unreachable/b", /* effects= */ 0),
                                new Root("docker-down/c", /* effects= */ 1))),
                Arguments.of(
                        "an unreachable agent does not explain missing tasks",
                        List.of(finding(HOST_UNREACHABLE, "b"), reportedBy("a", SERVICE_DEGRADED, "web")),
                        List.of(
                                new Root("host-unreachable/b", /* effects= */ 0),
                                new Root("service-degraded/web", /* effects= */ 0))),
                Arguments.of(
                        "data left behind is always listed separately",
                        List.of(reportedBy("a", NODE_DOWN, "b"), reportedBy("a", DATA_LEFT_BEHIND, "db")),
                        List.of(
                                new Root("node-down/b", /* effects= */ 0),
                                new Root("data-left-behind/db", /* effects= */ 0))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("failures")
    void groupsEachFailureIntoOneEntry(String description, List<Finding> findings, List<Root> expected) {
        List<Finding> grouped = RootCauses.group(findings);
        assertThat(grouped)
                .map(root -> new Root(root.key(), root.effects().size()))
                .containsExactlyElementsOf(expected);
        assertThat(RootCauses.group(grouped)).as("grouping is idempotent").isEqualTo(grouped);
    }

    @Test
    void noteDoesNotHideAnErrorOfTheSameService() {
        Finding unreachable = Finding.of(FindingCode.SERVICE_UNREACHABLE, "web");
        Finding cause = finding(NODE_DOWN, "b")
                .withEffects(List.of(finding(SERVICE_DEGRADED, "web").asNote(), unreachable));

        assertThat(cause.withVisibleEffects()).map(Finding::key).contains(unreachable.key());
    }

    @Test
    void neverLosesFindingOrGroupsErrorUnderWarning() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            List<Finding> findings = Stream.of(FindingCode.values())
                    .filter(_ -> random.nextBoolean())
                    .map(code -> reportedBy("a", code, random.nextBoolean() ? Finding.SWARM : "a"))
                    .toList();
            List<Finding> grouped = RootCauses.group(findings);
            assertThat(grouped.stream().flatMap(Finding::flatten).map(Finding::key))
                    .containsExactlyInAnyOrderElementsOf(
                            findings.stream().map(Finding::key).toList());
            Stream<Finding> underWarnings = grouped.stream()
                    .filter(root -> root.severity() == FindingCode.Severity.WARNING)
                    .flatMap(Finding::flatten);
            assertThat(underWarnings).noneMatch(finding -> finding.severity() == FindingCode.Severity.ERROR);
        }
    }

    private static Finding finding(FindingCode code, String subject) {
        return Finding.of(code, subject);
    }

    private static Finding reportedBy(String host, FindingCode code, String subject, String... failsOn) {
        return finding(code, subject).asLocal(host).failingOn(List.of(failsOn));
    }
}

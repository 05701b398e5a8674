package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The title of a notification about problems, which is all that a phone's lock screen shows. It names whatever needs a
 * person most. If nothing does, it says that Holdfast is handling the problem.
 *
 * @param finding what the title is about, and whose runbook the notification links to
 */
record Headline(String text, Finding finding) {

    /** How much a finding needs a person, the most first. */
    private enum Urgency {
        DATA_IN_DANGER,
        RECOVERY_STOPPED,
        NEEDS_PERSON,
        ORDINARY,
        HANDLED
    }

    /** Chooses among the findings, of which there must be at least one. Of equally urgent ones, the first wins. */
    static Headline of(List<Finding> findings, ClusterReport report) {
        Optional<String> handled = findHandledTitle(report);
        Comparator<Finding> byUrgency = Comparator.comparing(finding -> urgencyOf(finding, handled.isPresent()));
        Finding first = findings.stream().min(byUrgency).orElseThrow();
        if (urgencyOf(first, handled.isPresent()) == Urgency.HANDLED) {
            return new Headline(handled.orElseThrow(), Finding.of(FindingCode.SWARM_NO_LEADER, Finding.SWARM));
        }
        return new Headline(first.blockedTitle().orElseGet(() -> report.headline(first)), first);
    }

    private static Optional<String> findHandledTitle(ClusterReport report) {
        if (RecoveryOutlook.findHostAboutToForce(report.presence()).isPresent()) {
            return Optional.of("Holdfast will recover the Swarm");
        }
        return report.findings()
                .flatMap(finding -> finding.handledTitle().stream())
                .findFirst();
    }

    private static Urgency urgencyOf(Finding finding, boolean isRecoveryAutomatic) {
        if (finding.isError() && finding.is(Trait.ENDANGERS_DATA)) {
            return Urgency.DATA_IN_DANGER;
        }
        if (finding.is(Trait.ENDS_RECOVERY) || finding.blockedTitle().isPresent()) {
            return Urgency.RECOVERY_STOPPED;
        }
        if (isRecoveryAutomatic && finding.is(Trait.HOST_INCIDENT)) {
            return Urgency.HANDLED;
        }
        return Problem.isCritical(finding) && finding.is(Trait.NEEDS_PERSON) ? Urgency.NEEDS_PERSON : Urgency.ORDINARY;
    }
}

package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state of the {@link ProblemTracker} after one report.
 *
 * @param all the problems that are open or have only just ended, errors and causes first
 * @param transitions what has started or ended with this report
 */
public record Problems(ClusterReport report, List<Problem> all, List<Transition> transitions) {

    /** Returns the problems that are firing, except those that are about to be resolved. */
    public List<Problem> firing() {
        return all.stream()
                .filter(problem -> problem.isFiring() && problem.goneSince().isEmpty())
                .toList();
    }

    /**
     * Returns the firing root causes and the notes (findings that cause no alert). Findings from other hosts are
     * omitted, because those hosts export them themselves. A service's outage is omitted too, because its
     * finding is also tracked as the service's general problem.
     */
    public List<Finding> forMetrics() {
        Stream<Finding> causes = all.stream()
                .filter(problem -> problem.isFiring() && !problem.isEffect() && !problem.outage())
                .map(Problem::finding);
        Stream<Finding> notes =
                report.findings().filter(finding -> finding.code().severity() == FindingCode.Severity.NOTE);
        return Stream.concat(causes, notes).filter(finding -> !finding.remote()).toList();
    }

    /** Returns whether nothing is about to change: no problem is pending or ending, and no recovery is running. */
    public boolean isStable() {
        return !report.has(FindingCode.RECOVERY_IN_PROGRESS)
                && all.stream()
                        .noneMatch(problem -> problem.stage() == Problem.Stage.PENDING
                                || problem.goneSince().isPresent());
    }

    public Optional<Problem> find(String id) {
        return all.stream().filter(problem -> problem.id().equals(id)).findFirst();
    }

    /** Returns whether the report would contain the finding if it were still true. */
    public boolean canMeasure(Finding finding) {
        return ProblemTracker.canMeasure(finding, report);
    }

    /**
     * Returns whether an untracked finding may only be missing from the report because some host is not responding.
     * This adds to {@link #canMeasure} for conflicts (two MASTERs or two leaders), because that host may be
     * one of the two.
     */
    public boolean mayBeHidden(Finding finding) {
        return ProblemTracker.mayBeHiddenByAnyHost(finding, report);
    }

    /** Returns the state as if there were no problem with that code. */
    public Problems without(FindingCode code) {
        return new Problems(
                report,
                all.stream().filter(problem -> problem.finding().code() != code).toList(),
                transitions);
    }
}

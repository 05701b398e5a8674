package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem.Sighting;
import dev.holdfast.agent.monitoring.problems.Problem.Stage;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The state of the {@link ProblemTracker} after one report. Immutable. */
public final class Problems {

    private final ClusterReport report;
    private final List<Problem> all;
    private final Map<String, Problem> byId;
    private final List<Transition> transitions;
    private final Inhibition inhibition;

    Problems(ClusterReport report, List<Problem> all, List<Transition> transitions, Inhibition inhibition) {
        this.report = report;
        this.all = all;
        this.byId = all.stream().collect(Collectors.toMap(Problem::id, problem -> problem));
        this.transitions = transitions;
        this.inhibition = inhibition;
    }

    public ClusterReport report() {
        return report;
    }

    /** Returns the problems in all stages, errors and causes first. */
    public List<Problem> all() {
        return all;
    }

    /** Returns what has started or stopped firing with this report. */
    public List<Transition> transitions() {
        return transitions;
    }

    public Optional<Problem> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Returns the firing problems that the report contains. */
    public List<Problem> firing() {
        return all.stream()
                .filter(problem -> problem.isFiring() && problem.isPresent())
                .toList();
    }

    /** Returns the {@link #firing} problems that need an alert of their own. */
    public List<Problem> uninhibited() {
        return firing().stream()
                .filter(problem -> !inhibition.mutes(problem) && !inhibition.mayStemFromIsolation(problem))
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

    /** Returns whether the problem will be resolved within about a minute, unless it comes back. */
    public boolean isEnding(Problem problem) {
        if (problem.sighting() == Sighting.UNKNOWN) {
            return new Measurability(report).isStarting(problem.finding().subject());
        }
        boolean isOnProbation = problem.stage() == Stage.CLEARED && problem.flapping();
        return problem.sighting() == Sighting.GONE && problem.stage() != Stage.RESOLVED && !isOnProbation;
    }

    /** Returns whether nothing is about to change: no problem is pending or ending, and no repair is running. */
    public boolean isStable() {
        return !isRepairing()
                && all.stream()
                        .noneMatch(problem -> problem.stage() == Stage.PENDING
                                || (problem.sighting() == Sighting.GONE && problem.stage() != Stage.RESOLVED));
    }

    /** Returns whether Holdfast is recovering the Swarm, or is merging its two sides after a partition. */
    public boolean isRepairing() {
        return new Measurability(report).isRepairing();
    }

    /** Returns whether this host has only just reconnected, so that it may not know what the others have sent. */
    public boolean isReconnecting() {
        return inhibition.isReconnecting();
    }

    /** Returns the state as if there were no problem with that code. */
    public Problems without(FindingCode code) {
        List<Problem> others =
                all.stream().filter(problem -> problem.finding().code() != code).toList();
        return new Problems(report, others, transitions, inhibition);
    }

    Timestamp at() {
        return inhibition.now();
    }

    Problems withoutTransitions() {
        return new Problems(report, all, List.of(), inhibition);
    }
}

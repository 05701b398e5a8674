package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.AlertHistory.MissedReturn;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Delays;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problem.Sighting;
import dev.holdfast.agent.monitoring.problems.Problem.Stage;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What one receiver has not been told: the difference between the tracker's {@link Problems} and the receiver's
 * {@link AlertHistory}. It has no memory and no clock.
 *
 * <p>Alerts are grouped by the code of their root cause. Failed hosts and Docker daemons, a lost quorum, its recovery
 * and a split-brain form one group, the <em>host incident</em>.
 */
record News(Problems problems, AlertHistory history) {

    static final String HOST_INCIDENT = FindingCode.HOST_UNREACHABLE.label();

    static String groupOf(Problem problem) {
        Finding cause = problem.cause();
        boolean isSplitBrain = cause.isAboutSwarm() && cause.is(Trait.ENDANGERS_DATA);
        return cause.is(Trait.HOST_INCIDENT) || cause.code().concernsQuorum() || isSplitBrain
                ? HOST_INCIDENT
                : cause.code().label();
    }

    static boolean isUrgent(Problem problem) {
        return Problem.isCritical(problem.finding())
                && (!problem.isEffect() || Transition.isLostQuorum(problem.finding()));
    }

    /** Returns the problems that need an alert, and have none. */
    List<Problem> unsent() {
        return problems.uninhibited().stream()
                .filter(problem -> !isAnnounced(problem))
                .toList();
    }

    boolean isAnnounced(Problem problem) {
        String id = problem.id();
        return history.open().stream().anyMatch(alert -> alert.id().equals(id));
    }

    /** Returns the alerts whose resolution is due. A host that returned before it could be reported is included. */
    List<Alert> resolved() {
        Stream<Alert> returned = missedReturns()
                .filter(missed -> missed.age().compareTo(Delays.RESOLVE) >= 0)
                .filter(missed -> problems.find(missed.event().key()).stream()
                        .allMatch(problem -> problem.stage() == Stage.RESOLVED))
                .map(this::toAlert);
        return Stream.concat(
                        findAlerts(problem -> problem.stage() == Stage.RESOLVED && !isSuperseded(problem)), returned)
                .toList();
    }

    /**
     * Returns the alerts of the host incident that have cleared. Each notification about that incident resolves them,
     * so that none is left over for the next one.
     */
    List<Alert> clearedInHostIncident() {
        Stream<Alert> cleared = findAlerts(problem -> problem.hasCleared() && !isSuperseded(problem))
                .filter(alert -> alert.group().equals(HOST_INCIDENT));
        return Stream.concat(cleared, missedReturns().map(this::toAlert)).toList();
    }

    /**
     * Returns the alerts that a worse one has replaced: their problem is gone, but their service is running without its
     * data. They are closed without an all-clear, so that the service's next outage raises an alert again.
     */
    List<Alert> superseded() {
        return findAlerts(problem -> problem.sighting() == Sighting.GONE && isSuperseded(problem))
                .toList();
    }

    /** Returns the data problem of a service that runs again, if no notification has closed the alert for its fault. */
    Optional<Finding> findServiceBackWithoutData() {
        return problems.all().stream()
                .filter(problem -> problem.stage() == Stage.RESOLVED && isAnnounced(problem))
                .filter(problem -> problem.finding().is(Trait.SERVICE_FAULT))
                .filter(problem -> Transition.isRunning(problem.finding().subject(), problems.report()))
                .flatMap(problem -> findDataProblem(problem).stream())
                .filter(Problem::isPresent)
                .map(Problem::finding)
                .findFirst();
    }

    /** Returns whether another resolution is about to become due. */
    boolean expectsResolution() {
        return findAlerts(problems::isEnding).findAny().isPresent()
                || missedReturns().anyMatch(missed -> missed.age().compareTo(Delays.RESOLVE) < 0);
    }

    /** Returns whether an error is known, but has no alert yet. A host that has just failed only seems slow at first. */
    boolean expectsError() {
        return problems.all().stream()
                .filter(problem -> problem.isPresent() && problem.stage() != Stage.MUTED)
                .filter(problem -> Problem.isCritical(problem.finding())
                        || problem.finding().code() == FindingCode.HOST_SLOW)
                .anyMatch(problem -> !isAnnounced(problem));
    }

    /** Returns whether more news of the group is about to follow. */
    boolean expectsMoreOf(String group) {
        if (group.equals(HOST_INCIDENT) && (problems.isRepairing() || isRecoveryUnrecorded())) {
            return true;
        }
        return problems.all().stream()
                .anyMatch(problem ->
                        problem.stage() == Stage.PENDING && groupOf(problem).equals(group));
    }

    /** Returns whether a recovery has not been announced, and the Swarm still works. */
    boolean hasRecovery() {
        return history.outcomes().stream().anyMatch(event -> event.kind() == Event.Kind.RECOVERED)
                && !problems.report().isLeaderless();
    }

    /** Returns whether clients may have noticed a failover that no notification about a host is going to mention. */
    boolean hasUnexplainedFailover() {
        boolean hostComesOrGoes = missedReturns().findAny().isPresent()
                || problems.all().stream()
                        .filter(Problem::isAboutHost)
                        .anyMatch(problem -> isAnnounced(problem)
                                || (problem.stage() != Stage.MUTED && problem.stage() != Stage.RESOLVED));
        return !hostComesOrGoes
                && history.failovers().stream()
                        .anyMatch(failover -> failover.age().compareTo(Delays.RESOLVE) >= 0);
    }

    /** An agent that has restarted with Docker reports its completed recovery some time before it records it. */
    private boolean isRecoveryUnrecorded() {
        return problems.report()
                .presence()
                .reports()
                .anyMatch(host -> RecoveryOutlook.findCompletedForce(host).stream()
                        .anyMatch(forcedAt -> !history.hasRecoverySince(host.node(), forcedAt)));
    }

    private Stream<Alert> findAlerts(Predicate<Problem> condition) {
        return history.open().stream()
                .filter(alert -> problems.find(alert.id()).filter(condition).isPresent());
    }

    /** Returns the missed returns that are still true. This host's own is not if it may be cut off again. */
    private Stream<MissedReturn> missedReturns() {
        Presence presence = problems.report().presence();
        return history.missedReturns().stream().filter(missed -> {
            Finding loss = Problem.findingOf(missed.event().key());
            boolean isOwn = loss.subject().equals(presence.self().name());
            return Transition.hasReturned(loss, presence) && !(isOwn && presence.isMinority());
        });
    }

    private Alert toAlert(MissedReturn missed) {
        String self = problems.report().presence().self().name();
        Event event = missed.event();
        return new Alert(event.key(), event.description().title(), HOST_INCIDENT, Optional.empty(), self);
    }

    private boolean isSuperseded(Problem problem) {
        return !problem.finding().is(Trait.ENDANGERS_DATA)
                && findDataProblem(problem).isPresent();
    }

    /** Returns the open problem with the data of the service that the given problem is about. */
    private Optional<Problem> findDataProblem(Problem problem) {
        Finding finding = problem.finding();
        if (finding.isAboutSwarm() || problem.isAboutHost()) {
            return Optional.empty();
        }
        return problems.all().stream()
                .filter(other -> other.finding().is(Trait.ENDANGERS_DATA) && !other.lastSeenGone())
                .filter(other -> other.finding().subject().equals(finding.subject()))
                .findFirst();
    }
}

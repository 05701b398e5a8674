package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Debounces the cluster's findings for {@link AlertPolicy}. As in Prometheus, a problem goes through stages:
 * <ol>
 * <li>It is <em>pending</em> from the first report that has it. While it is <em>silenced</em>, usually because
 * it is a mere effect of another problem, it stays pending, and its delay does not run.
 * <li>It <em>fires</em>, and so belongs in a message, once it has lasted for a delay that depends on its type.
 * <li>It is <em>absent</em> while the reports lack it. It keeps firing, so that flapping causes no messages.
 * <li>It is <em>resolved</em>, and forgotten, once it has been absent for {@link #RESOLVE_DELAY}.
 * </ol>
 *
 * <p>The cluster is <em>recovering</em> for two minutes after a host was lost or returned, or the Swarm was
 * repaired. Reports are five seconds apart, so the short delays end one second before a report. Not thread-safe.
 */
final class OpenProblems {
    /** How long a problem must be absent to be resolved. A shorter gap does not restart the firing delay either. */
    static final Duration RESOLVE_DELAY = Duration.ofSeconds(29);

    /** The firing delay for an unreachable host, which outlasts the restart of an agent. */
    private static final Duration HOST_DELAY = Duration.ofSeconds(9);

    /**
     * The firing delay for errors, which outlasts an election, a typical deployment, or Docker's first health check.
     */
    private static final Duration ERROR_DELAY = Duration.ofSeconds(39);

    /** The firing delay for warnings, and for errors while the cluster is recovering. */
    private static final Duration LONG_DELAY = Duration.ofMinutes(2);

    private static final Set<FindingCode> FOLLOW_DOCKER_RESTART = Set.of(
            FindingCode.DOCKER_DOWN,
            FindingCode.SWARM_NO_LEADER,
            FindingCode.NODE_DOWN,
            FindingCode.NETWORK_BROKEN,
            FindingCode.SERVICES_DEGRADED,
            FindingCode.SERVICE_UNREACHED,
            FindingCode.WAITS_FOR_HOST);

    private final Map<Integer, Problem> problems = new LinkedHashMap<>();
    private final Set<Integer> idsInLatestReport = new HashSet<>();

    /** The debounce state of one finding. */
    private static final class Problem {
        private Timestamp since;
        private Finding finding;
        private boolean silenced;
        private boolean firing;
        private @Nullable Timestamp absentSince;

        Problem(Finding finding, Timestamp since) {
            this.finding = finding;
            this.since = since;
        }

        boolean isAbsent() {
            return absentSince != null;
        }

        boolean isResolved(Timestamp now) {
            return absentSince != null && absentSince.hasReachedAge(RESOLVE_DELAY, now);
        }
    }

    /** Returns an id that ignores who found the problem: the same fault on several hosts is one problem. */
    static int id(Finding finding) {
        return id(finding.code(), finding.subject());
    }

    static int id(FindingCode code, String subject) {
        return DeliveryReceipt.id(code.label() + "/" + subject);
    }

    void clear() {
        problems.clear();
    }

    /** Advances all problems with the cluster's latest report. */
    void update(ClusterView cluster, AlertHistory history, Timestamp now) {
        List<String> reportedHosts = firingHosts();
        trackReportedProblems(cluster, history, now);
        trackAbsentProblems(cluster.lostHosts(), now);
        if (cluster.isRepaired(history) && !cluster.hasFinding(FindingCode.SERVICES_UNKNOWN)) {
            fireMissingServices(now);
        }
        if (!reportedHosts.containsAll(firingHosts())) {
            // The message about a lost host names the services that already wait for it, so none follows for them.
            problems.values().stream()
                    .filter(problem -> problem.finding.code() == FindingCode.WAITS_FOR_HOST
                            && !problem.silenced
                            && !problem.isAbsent())
                    .forEach(problem -> problem.firing = true);
        }
    }

    private List<String> firingHosts() {
        return firing().stream()
                .filter(finding -> finding.code() == FindingCode.HOST_UNREACHABLE)
                .map(Finding::subject)
                .toList();
    }

    private void trackReportedProblems(ClusterView cluster, AlertHistory history, Timestamp now) {
        idsInLatestReport.clear();
        List<String> lostHosts = cluster.lostHosts();
        for (Finding cause : cluster.report().problems()) {
            for (Finding finding : cause.flatten().toList()) {
                // A message that gets delivered need not report that deliveries fail.
                if (finding.code() == FindingCode.ALERTS_FAILING || idsInLatestReport.contains(id(finding))) {
                    continue;
                }
                idsInLatestReport.add(id(finding));
                Problem problem = problems.computeIfAbsent(id(finding), _ -> new Problem(finding, now));
                problem.finding = finding;
                problem.absentSince = null;
                problem.silenced = isExpected(finding, cluster) || isSilenced(finding, cause, lostHosts, history);
                if (problem.silenced) {
                    // An effect outlasts its cause by some seconds, and must not fire then.
                    problem.since = now;
                }
                // After a restart, a problem in the last message fires at once. Otherwise it would look resolved.
                boolean alreadySent = history.lastReceipt().problems().contains(id(finding));
                boolean delayElapsed = problem.since.hasReachedAge(firingDelay(finding, cluster, history), now);
                if (alreadySent || (delayElapsed && !problem.silenced)) {
                    problem.firing = true;
                }
            }
        }
    }

    private void trackAbsentProblems(List<String> lostHosts, Timestamp now) {
        problems.forEach((id, problem) -> {
            // While hosts are lost, a warning may be missing only because no host can detect it, so keep it open.
            boolean undetectable = problem.firing && !problem.finding.isError() && !lostHosts.isEmpty();
            if (!idsInLatestReport.contains(id) && !undetectable && !problem.isAbsent()) {
                problem.absentSince = now;
            }
        });
        problems.values().removeIf(problem -> problem.isResolved(now));
    }

    /** Fires all services that a repair has not restored together, so that they share one early message. */
    private void fireMissingServices(Timestamp now) {
        List<Problem> missing = problems.values().stream()
                .filter(problem -> isMissingService(problem.finding) && !problem.silenced && !problem.isAbsent())
                .toList();
        boolean allOutlastedDelay = missing.stream().allMatch(problem -> problem.since.hasReachedAge(ERROR_DELAY, now));
        if (allOutlastedDelay) {
            missing.forEach(problem -> problem.firing = true);
        }
    }

    /** Returns whether a particular service lacks tasks, or waits for the lost host that has its data. */
    static boolean isMissingService(Finding finding) {
        return finding.code() == FindingCode.WAITS_FOR_HOST
                || (finding.code() == FindingCode.SERVICES_DEGRADED
                        && !finding.subject().equals(Finding.SWARM));
    }

    /**
     * Returns whether a finding must not fire. An unreachable host always fires. A root cause fires too, unless it
     * is a warning just after the loss of a host. An effect fires only if it adds an error to its cause.
     *
     * @param cause the root cause of the finding, which may be the finding itself
     */
    private static boolean isSilenced(Finding finding, Finding cause, List<String> lostHosts, AlertHistory history) {
        if (finding.code() == FindingCode.HOST_UNREACHABLE) {
            return false;
        }
        // A refused repair needs an operator, even if it follows from the loss of a host.
        boolean needsOperator = finding.code() == FindingCode.REPAIR_REFUSED
                && (cause.code() == FindingCode.HOST_UNREACHABLE || cause.code() == FindingCode.NODE_DOWN);
        boolean isRootCause = id(finding) == id(cause);
        if (isRootCause || needsOperator) {
            return !finding.isError() && !lostHosts.isEmpty() && history.recovering();
        }
        return !addsErrorToCause(finding, cause, lostHosts);
    }

    /** While a host reboots, services on other hosts may fail too, because they need one that waits for it. */
    private static boolean isExpected(Finding finding, ClusterView cluster) {
        return !finding.isProblem() || (finding.code().isServiceFault() && cluster.hasPlannedAbsence());
    }

    /** Returns whether an effect is an error that means an outage for clients, or that concerns a further subject. */
    private static boolean addsErrorToCause(Finding finding, Finding cause, List<String> lostHosts) {
        boolean subjectIsCovered = finding.subject().equals(cause.subject())
                || lostHosts.contains(finding.subject())
                || cause.effects().stream()
                        .anyMatch(other ->
                                other.code().isOutage() && other.subject().equals(finding.subject()));
        return finding.isError() && (finding.code().isOutage() || !subjectIsCovered);
    }

    private static Duration firingDelay(Finding finding, ClusterView cluster, AlertHistory history) {
        if (finding.code() == FindingCode.HOST_UNREACHABLE) {
            return HOST_DELAY;
        }
        boolean quorumStaysLost = finding.code() == FindingCode.SWARM_NO_LEADER
                && cluster.isHealWithheld()
                && !cluster.lostHosts().isEmpty();
        boolean followsDockerRestart =
                FOLLOW_DOCKER_RESTART.contains(finding.code()) && cluster.hasDockerChangedWithin(LONG_DELAY);
        // A service waits for a living host if that was drained, which may come before its maintenance.
        boolean mayBeDrained = finding.code() == FindingCode.WAITS_FOR_HOST
                && cluster.lostHosts().isEmpty();
        boolean mayBeTransient = (history.recovering() || mayBeDrained || followsDockerRestart) && !quorumStaysLost;
        return finding.isError() && !mayBeTransient ? ERROR_DELAY : LONG_DELAY;
    }

    /** Returns the problems that a message would list, errors first. */
    List<Finding> firing() {
        return problems.values().stream()
                .filter(problem -> problem.firing)
                .map(problem -> problem.finding)
                .sorted(Comparator.comparing(Finding::severity)
                        .thenComparing(Finding::code)
                        .thenComparing(Finding::subject))
                .limit(DeliveryReceipt.MAX_IDS)
                .toList();
    }

    boolean isInLatestReport(Finding finding) {
        return idsInLatestReport.contains(id(finding));
    }

    /** Returns whether the problem is in the latest report, or is assumed to persist while hosts are lost. */
    boolean isOngoing(Finding finding) {
        Problem problem = problems.get(id(finding));
        return problem != null && !problem.isAbsent();
    }

    /** Returns whether no problem is about to fire or to be resolved. */
    boolean isSettled() {
        return problems.values().stream().allMatch(problem -> problem.firing ? !problem.isAbsent() : problem.silenced);
    }
}

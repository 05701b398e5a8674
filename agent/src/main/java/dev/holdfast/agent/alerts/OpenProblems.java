package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.history.Receipt;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Debounces the cluster's findings. A problem fires once it has lasted for its hold, and is resolved once it has been absent for
 * {@link #RESOLVE}. A cause silences the effects that add nothing to it. Pure.
 */
final class OpenProblems {
    /** How long a problem must be absent. Shorter gaps neither resolve it nor restart its hold. */
    static final Duration RESOLVE = Duration.ofSeconds(29);

    /** Longer than the restart of an agent. */
    private static final Duration HOST_HOLD = Duration.ofSeconds(9);

    /** Longer than an election, a usual deployment, or Docker's first health check. */
    private static final Duration ERROR_HOLD = Duration.ofSeconds(39);

    /** Applies to warnings, and to errors while the cluster recovers. */
    private static final Duration LONG_HOLD = Duration.ofMinutes(2);

    private final Map<Integer, Problem> problems = new LinkedHashMap<>();
    private final Set<Integer> reported = new HashSet<>();

    private static final class Problem {
        private final Moment since;
        private Finding finding;
        private boolean silenced;
        private boolean firing;
        private @Nullable Moment absentSince;

        Problem(Finding finding, Moment since) {
            this.finding = finding;
            this.since = since;
        }
    }

    /** Returns an id that ignores who found the problem: the same fault on several hosts is one problem. */
    static int id(Finding found) {
        return id(found.code(), found.subject());
    }

    static int id(Code code, String subject) {
        return Receipt.id(code.label() + "/" + subject);
    }

    void clear() {
        problems.clear();
    }

    void update(ClusterState cluster, AlertHistory history, Moment now) {
        reported.clear();
        List<String> lost = cluster.lostHosts();
        for (Finding cause : cluster.report().problems()) {
            for (Finding found : cause.withItsEffects().toList()) {
                // A message that arrives has no need to say that messages fail.
                if (found.code() == Code.ALERTS_FAILING || !reported.add(id(found))) {
                    continue;
                }
                Problem problem = problems.computeIfAbsent(id(found), _ -> new Problem(found, now));
                problem.finding = found;
                problem.absentSince = null;
                problem.silenced = isSilenced(found, cause, lost, history);
                problem.firing |= history.last().problems().contains(id(found))
                        || (!problem.silenced && !problem.since.isWithin(hold(found, cluster, history), now));
            }
        }
        problems.forEach((id, problem) -> {
            // While hosts are lost, their warnings and those that only a leader sees are unknown, not resolved.
            boolean unknown = problem.firing && !isError(problem.finding) && !lost.isEmpty();
            if (!reported.contains(id) && !unknown && problem.absentSince == null) {
                problem.absentSince = now;
            }
        });
        problems.values()
                .removeIf(problem -> problem.absentSince != null && !problem.absentSince.isWithin(RESOLVE, now));
        if (cluster.isRepaired(history) && !cluster.has(Code.SERVICES_UNKNOWN)) {
            fireMissingServices(now);
        }
    }

    /** The services that a repair has not brought back share one message, which does not wait for the long hold. */
    private void fireMissingServices(Moment now) {
        List<Problem> missing = problems.values().stream()
                .filter(problem ->
                        isMissingService(problem.finding) && !problem.silenced && problem.absentSince == null)
                .toList();
        if (missing.stream().noneMatch(problem -> problem.since.isWithin(ERROR_HOLD, now))) {
            missing.forEach(problem -> problem.firing = true);
        }
    }

    static boolean isMissingService(Finding found) {
        return found.code() == Code.WAITS_FOR_HOST
                || (found.code() == Code.SERVICES_NOT_WHOLE && !found.subject().equals(Finding.SWARM));
    }

    /** An effect is news only if clients lose something else by it. After the loss of a host, warnings wait for the recovery. */
    private static boolean isSilenced(Finding found, Finding cause, List<String> lost, AlertHistory history) {
        if (found.code() == Code.HOST_SILENT) {
            return false;
        }
        // A refused repair needs a person, even if it follows from the loss of a host.
        boolean needsPerson = found.code() == Code.REPAIR_REFUSED
                && (cause.code() == Code.HOST_SILENT || cause.code() == Code.NODE_DOWN);
        if (id(found) == id(cause) || needsPerson) {
            return !isError(found) && !lost.isEmpty() && history.recovering();
        }
        boolean subjectIsCovered = found.subject().equals(cause.subject())
                || lost.contains(found.subject())
                || cause.effects().stream()
                        .anyMatch(other ->
                                other.code().isOutage() && other.subject().equals(found.subject()));
        return !isError(found) || (subjectIsCovered && !found.code().isOutage());
    }

    private static Duration hold(Finding found, ClusterState cluster, AlertHistory history) {
        if (found.code() == Code.HOST_SILENT) {
            return HOST_HOLD;
        }
        boolean mayPass = history.recovering()
                && !(found.code() == Code.SWARM_NO_LEADER
                        && cluster.isHealWithheld()
                        && !cluster.lostHosts().isEmpty());
        return isError(found) && !mayPass ? ERROR_HOLD : LONG_HOLD;
    }

    static boolean isError(Finding found) {
        return found.severity() == Code.Severity.ERROR;
    }

    /** Returns the problems that a message would list, errors first. */
    List<Finding> firing() {
        return problems.values().stream()
                .filter(problem -> problem.firing)
                .map(problem -> problem.finding)
                .sorted(Comparator.comparing(Finding::severity)
                        .thenComparing(Finding::code)
                        .thenComparing(Finding::subject))
                .limit(Receipt.MAX_IDS)
                .toList();
    }

    /** Returns whether the latest report had this problem. */
    boolean isReported(Finding found) {
        return reported.contains(id(found));
    }

    /** Returns whether nothing suggests that this problem has ended. */
    boolean isOpen(Finding found) {
        Problem problem = problems.get(id(found));
        return problem != null && problem.absentSince == null;
    }

    /** Returns whether no problem is about to fire or to be resolved. */
    boolean isSettled() {
        return problems.values().stream()
                .allMatch(problem -> problem.absentSince == null && (problem.firing || problem.silenced));
    }
}

package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem.Stage;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when a problem starts and ends. It takes each {@link ClusterReport} and the time, and moves every
 * {@link Problem} through its {@link Stage}s. It does no I/O and is not thread-safe.
 *
 * <p>Reports are usually five seconds apart. The short delays are one second less than a multiple of five, so that
 * jitter cannot postpone a transition by a whole report.
 *
 * <p>A <em>finding</em> is what a single report says, and a <em>problem</em> follows that finding across reports. A
 * finding can be a root <em>cause</em>, or an <em>effect</em> that is nested under its cause. A <em>note</em> is
 * a finding that is shown but causes no alert. A <em>temporary note</em> is an error or warning that is expected for
 * now, for example while a host reboots. It starts no alert, but unlike other notes it does not end one either.
 *
 * <p>A service can have two problems at once: a <em>general</em> problem for any of its faults, and an <em>outage</em>
 * while it is completely down. Both have the same {@link Problem#key() key}, but each has its own
 * {@link Problem#id() ID}. The outage's ID is the key with a prefix, and for every other problem the ID is the key.
 */
public final class ProblemTracker {

    /**
     * The minimum time between two steps. The status page polls every second, which must not turn brief glitches into
     * alerts that fire only while the page is open.
     */
    private static final Duration MIN_STEP = Duration.ofSeconds(4);

    /**
     * How long a host must be unreachable before its problem fires. The delay is long enough for an agent to restart
     * without causing an alert.
     */
    private static final Duration HOST_DELAY = Duration.ofSeconds(14);

    /**
     * How long an error must last before it fires. This is longer than an election, a typical deployment, or the wait
     * for Docker's first health check.
     */
    private static final Duration ERROR_DELAY = Duration.ofSeconds(39);

    /** Long enough for Swarm to replace a task with the default restart delay, even on a busy host. */
    private static final Duration SHORT_DELAY = Duration.ofSeconds(14);

    /**
     * How long a Swarm with too few running managers may be without a leader. Otherwise {@link #ERROR_DELAY} applies,
     * which leaves time for an election.
     */
    private static final Duration QUORUM_DELAY = Duration.ofSeconds(24);

    /** How long a lost quorum must have been reported in any case. A Swarm's only manager reports one as it starts. */
    private static final Duration QUORUM_CONFIRMATION = Duration.ofSeconds(9);

    /** The delay for warnings, and for errors that concern a host whose state has changed within this time. */
    private static final Duration LONG_DELAY = Duration.ofMinutes(2);

    /**
     * How long a problem must be gone before it is resolved. A shorter gap also leaves a pending problem's delay
     * running.
     */
    private static final Duration RESOLVE_DELAY = Duration.ofSeconds(29);

    /**
     * How long a problem stays in {@link Problems} after it has gone, in case it returns. Its alert stays open
     * meanwhile.
     */
    private static final Duration PROBATION = Duration.ofSeconds(59);

    /** Replaces {@link #PROBATION} after a relapse, so that a flapping fault counts as one incident. */
    private static final Duration LONG_PROBATION = Duration.ofMinutes(5);

    /** Bounds the memory, because other hosts choose the subjects of their findings. */
    private static final int MAX_PROBLEMS = 2_000;

    /** The tracked problems, by ID. */
    private final Map<String, Problem> problems = new LinkedHashMap<>();

    /** The finding with which each firing problem began, by key, so that it ends under the same name. */
    private final Map<String, Finding> firstFindings = new HashMap<>();

    /** The problems from the agent's previous run that this run has neither seen again nor confirmed to be gone. */
    private final Set<String> resumedIds = new HashSet<>();

    /** For each problem, the hosts that were responding when it was last reported. */
    private final Map<String, Set<String>> respondingHosts = new HashMap<>();

    private final HostChanges hostChanges = new HostChanges(LONG_DELAY);

    private Optional<Timestamp> startedAt = Optional.empty();
    private Optional<Timestamp> steppedAt = Optional.empty();

    /** When a report last showed a leader, or a recovery that restarts the leader on purpose. */
    private Optional<Timestamp> leaderSeenAt = Optional.empty();

    /** Whether the quorum has been lost for too long to be planned work. */
    private boolean quorumOverdue;

    /** Resumes the problems that were firing before a restart, so that they neither start again nor end unnoticed. */
    public void resume(List<Finding> open, Timestamp now) {
        for (Finding finding : open) {
            Problem problem = new Problem(
                    finding,
                    finding,
                    Stage.FIRING,
                    now,
                    /* present= */ false,
                    Optional.empty(),
                    /* relapse= */ false,
                    /* continuous= */ false,
                    /* outage= */ false);
            problems.put(problem.id(), problem);
            firstFindings.put(problem.id(), finding);
            resumedIds.add(problem.id());
            if (finding.is(Trait.SERVICE_FAULT)) {
                // The history does not record whether the service had an outage, so assume that it did. If it did not,
                // this extra problem ends without a transition.
                problems.put(Problem.id(finding, /* outage= */ true), problem.asOutage());
            }
        }
    }

    /** Advances all problems with the latest report. */
    public Problems update(ClusterReport report, Timestamp now) {
        boolean isDue =
                steppedAt.filter(time -> time.isYoungerThan(MIN_STEP, now)).isEmpty();
        List<Transition> transitions = isDue ? step(report, now) : List.of();
        List<Problem> current = problems.values().stream()
                .filter(problem -> !problem.isGoneFor(problem.relapse() ? LONG_PROBATION : PROBATION, now))
                .sorted(Comparator.comparing(problem -> problem.finding().severity()))
                .toList();
        return new Problems(report, current, transitions);
    }

    /**
     * Advances the reported problems and then those that are no longer reported, and returns which of them have started
     * or stopped firing. Until it is replaced near the end, {@link #problems} holds the result of the previous step.
     */
    private List<Transition> step(ClusterReport report, Timestamp now) {
        steppedAt = Optional.of(now);
        startedAt = startedAt.or(() -> steppedAt);
        Presence presence = report.presence();
        hostChanges.update(report, now);
        trackQuorum(report, now);
        Map<String, Problem> reported = new LinkedHashMap<>();
        for (Finding cause : report.problems()) {
            // If several findings map to the same problem, the first one wins, so list the visible ones first.
            Stream.concat(cause.withVisibleEffects(), cause.effects().stream())
                    // A finding that has become a note ends its problem, unless it is only a temporary note.
                    .filter(finding -> finding.isProblem() || finding.temporary())
                    .flatMap(finding -> observe(finding, cause, presence, now))
                    .forEach(problem -> reported.putIfAbsent(problem.id(), problem));
        }
        Set<String> responding = presence.reports().map(HostReport::node).collect(Collectors.toSet());
        reported.keySet().forEach(id -> respondingHosts.put(id, responding));
        problems.forEach((id, problem) -> reported.computeIfAbsent(id, _ -> advanceAbsent(problem, report, now)));
        List<Transition> transitions = reported.values().stream()
                .filter(problem -> problem.isFiring() != wasFiring(problem.id()))
                // An outage is only reported separately if it makes an open problem worse.
                .filter(problem -> !problem.outage() || (problem.isFiring() && wasFiring(problem.key())))
                .map(problem -> describe(problem, report, now))
                .toList();
        problems.clear();
        reported.values().stream()
                .filter(problem -> !isForgotten(problem, now))
                .limit(MAX_PROBLEMS)
                .forEach(problem -> problems.put(problem.id(), problem));
        transitions.forEach(
                transition -> firstFindings.putIfAbsent(transition.problem().key(), transition.finding()));
        // The problems have just been replaced, so here wasFiring() tells whether a problem is firing now.
        firstFindings.keySet().removeIf(key -> !wasFiring(key));
        respondingHosts.keySet().retainAll(problems.keySet());
        resumedIds.retainAll(problems.values().stream()
                .filter(problem -> !problem.present() && problem.goneSince().isEmpty())
                .map(Problem::id)
                .collect(Collectors.toSet()));
        return transitions;
    }

    /**
     * Times a lost quorum from the last sight of a leader, because Docker needs up to half a minute to report the loss.
     * Until there has been a leader, as after a power failure, only the usual delays apply.
     */
    private void trackQuorum(ClusterReport report, Timestamp now) {
        Presence presence = report.presence();
        if (presence.hasLeader() || report.has(FindingCode.RECOVERY_IN_PROGRESS)) {
            leaderSeenAt = Optional.of(now);
        }
        Duration delay = presence.isMajorityMissing() ? QUORUM_DELAY : ERROR_DELAY;
        boolean confirmed = problems.values().stream()
                .anyMatch(problem -> Transition.isLostQuorum(problem.finding())
                        && problem.since().hasReachedAge(QUORUM_CONFIRMATION, now));
        quorumOverdue = confirmed
                && report.findings().anyMatch(Transition::isLostQuorum)
                && leaderSeenAt.filter(time -> time.hasReachedAge(delay, now)).isPresent();
    }

    /**
     * Returns whether the problem is firing in {@link #problems}, which for most of a step is the previous state.
     * Passing a key as the ID selects the general problem.
     */
    private boolean wasFiring(String id) {
        return problems.containsKey(id) && problems.get(id).isFiring();
    }

    /** Advances the problems for a reported finding: its general problem and, if it is one, the service's outage. */
    private Stream<Problem> observe(Finding finding, Finding cause, Presence presence, Timestamp now) {
        Problem general = observe(finding, cause, /* outage= */ false, presence, now);
        if (!finding.outage()) {
            return Stream.of(general);
        }
        Problem outage = observe(finding, cause, /* outage= */ true, presence, now);
        // If the general problem starts firing now, the outage does too, so that one notification covers both.
        boolean startsNow = general.isFiring() && !wasFiring(general.id());
        return Stream.of(general, startsNow ? outage.inStage(Stage.FIRING) : outage);
    }

    /**
     * Returns the new state of one problem whose finding is in the report. It fires once it has outlasted its delay.
     */
    private Problem observe(Finding finding, Finding cause, boolean outage, Presence presence, Timestamp now) {
        Optional<Problem> before = Optional.ofNullable(problems.get(Problem.id(finding, outage)));
        // A new problem is treated like one that has been muted so far, because neither has started its delay.
        Stage stage = before.map(Problem::stage).orElse(Stage.MUTED);
        boolean relapse =
                stage == Stage.RESOLVED || before.filter(Problem::relapse).isPresent();
        // The problem of a lost host is backdated to the host's last response.
        Optional<Timestamp> lostAt = Optional.of(finding.subject())
                .filter(_ -> finding.code() == FindingCode.HOST_UNREACHABLE)
                .flatMap(presence::findLossOf)
                .map(time -> now.minus(time.until(presence.now())));
        // An effect outlasts its cause by a few seconds, so its delay only starts once it is no longer muted.
        Timestamp since = before.filter(_ -> stage == Stage.PENDING || stage == Stage.FIRING)
                .map(Problem::since)
                .orElse(now);
        Timestamp began = Timestamp.earlier(since, lostAt.orElse(now));
        // While its finding is a temporary note, a firing problem is kept as if it could not be measured: it is absent,
        // but not known to be gone, so it cannot be resolved.
        if (stage == Stage.FIRING && !finding.isProblem()) {
            return before.orElseThrow().absent(Optional.empty());
        }
        // The history only shows how long a host was unreachable if that host was never seen in between. A problem that
        // was resumed after a restart of the agent counts as continuous.
        boolean continuous = before.filter(_ -> stage == Stage.PENDING || stage == Stage.FIRING)
                .map(last -> resumedIds.contains(last.id())
                        || (last.continuous() && last.goneSince().isEmpty()))
                .orElse(true);
        Problem problem = new Problem(
                finding, cause, stage, began, /* present= */ true, Optional.empty(), relapse, continuous, outage);
        if (problem.isFiring()) {
            return problem;
        }
        if (isMuted(problem, presence)) {
            return problem.inStage(Stage.MUTED);
        }
        Duration delay = lostAt.isPresent() ? HOST_DELAY : delayOf(problem, presence, now);
        return problem.inStage(began.hasReachedAge(delay, now) ? Stage.FIRING : Stage.PENDING);
    }

    /**
     * Returns whether the problem must not fire. An effect only fires if it adds information to its cause, and is
     * either an error or a blocked repair.
     */
    private static boolean isMuted(Problem problem, Presence presence) {
        Finding finding = problem.finding();
        if (!finding.isProblem()) {
            return true;
        }
        if (presence.isIsolated()) {
            // From an isolated host everything looks broken, so it only reports the isolation itself.
            return finding.code() != FindingCode.HOST_UNREACHABLE;
        }
        return problem.isEffect()
                && !(finding.alertsUnderCause() && problem.cause().leavesVisible(finding));
    }

    /** Returns how long the problem must last before it fires. */
    private Duration delayOf(Problem problem, Presence presence, Timestamp now) {
        Finding finding = problem.finding();
        if (quorumOverdue && finding.code().concernsQuorum()) {
            return Duration.ZERO;
        }
        boolean causeFires = problem.isEffect()
                && wasFiring(Problem.key(problem.cause().code(), problem.cause().subject()));
        Duration usual = finding.isError() && !hostChanges.mayExplain(finding, now) ? ERROR_DELAY : LONG_DELAY;
        return switch (finding.code().definition().delay()) {
            case USUAL -> usual;
            case NONE -> Duration.ZERO;
            case SHORT -> SHORT_DELAY;
            case LONG -> LONG_DELAY;
            case NONE_WITHOUT_MAJORITY ->
                causeFires && (presence.isMajorityMissing() || presence.areAllManagersDown()) ? Duration.ZERO : usual;
            case LONG_WITHOUT_CAUSE -> causeFires ? Duration.ZERO : LONG_DELAY;
        };
    }

    /** Advances a problem whose finding is missing from the report. */
    private Problem advanceAbsent(Problem problem, ClusterReport report, Timestamp now) {
        if (problem.isFiring() && (!canMeasure(problem.finding(), report) || mayBeHidden(problem, report))) {
            // The problem is not reported, but not known to be gone either, so it keeps firing without a goneSince.
            return problem.absent(Optional.empty());
        }
        Problem gone = problem.absent(problem.goneSince().or(() -> Optional.of(now)));
        return gone.isFiring() && gone.isGoneFor(RESOLVE_DELAY, now) ? gone.inStage(Stage.RESOLVED) : gone;
    }

    /** Returns whether the problem has been gone for long enough to be dropped from the tracker. */
    private boolean isForgotten(Problem problem, Timestamp now) {
        // Remember a host that was briefly unreachable, in case it is flapping. That does not apply if it was only
        // missing from the first report, because this agent had not connected to it yet.
        Duration hostProbation = startedAt.equals(Optional.of(problem.since())) ? Duration.ZERO : PROBATION;
        return switch (problem.stage()) {
            case MUTED -> !problem.present();
            case PENDING ->
                problem.isGoneFor(
                        problem.finding().code() == FindingCode.HOST_UNREACHABLE ? hostProbation : RESOLVE_DELAY, now);
            case FIRING -> false;
            case RESOLVED -> problem.isGoneFor(LONG_PROBATION, now);
        };
    }

    /**
     * Returns whether the problem may only have disappeared because a host stopped responding at the same time.
     * Warnings and comparisons between hosts can depend on any host's report. A host that was already lost does not
     * matter.
     */
    private boolean mayBeHidden(Problem problem, ClusterReport report) {
        Finding finding = problem.finding();
        if (problem.goneSince().isPresent()) {
            return false;
        }
        Set<String> sources = respondingHosts.get(problem.id());
        if (sources == null) {
            return mayBeHiddenByAnyHost(finding, report);
        }
        boolean dependsOnAllHosts =
                finding.isError() ? finding.is(Trait.CONFLICT) : finding.code().scope() != FindingCode.Scope.HOST;
        return dependsOnAllHosts && sources.stream().anyMatch(host -> isSilent(host, report));
    }

    /**
     * Like {@link #mayBeHidden}, but for a problem that this run has never seen. It is unknown which hosts were
     * involved, so any missing report may be hiding it.
     */
    static boolean mayBeHiddenByAnyHost(Finding finding, ClusterReport report) {
        return finding.is(Trait.CONFLICT) && report.presence().lacksReports();
    }

    /** Returns whether the report would contain the finding if it were still true. */
    static boolean canMeasure(Finding finding, ClusterReport report) {
        Presence presence = report.presence();
        String subject = finding.subject();
        boolean reporterResponds =
                finding.host().filter(host -> isSilent(host, report)).isEmpty();
        // A recovery stops all tasks, and suppresses the resulting findings, so their absence proves nothing.
        boolean swarmIsKnown =
                !report.isLeaderless() && !report.lacksServiceList() && !report.has(FindingCode.RECOVERY_IN_PROGRESS);
        boolean isChecked = finding.is(Trait.ABOUT_NODE)
                ? !has(FindingCode.CHECK_PENDING, subject, report)
                        && !has(FindingCode.CHECK_PENDING, Finding.SWARM, report)
                : !has(FindingCode.SERVICE_STARTING, subject, report);
        return !presence.isIsolated()
                && switch (finding.code().definition().evidence()) {
                    case ANY_REPORT -> true;
                    case REPORTER -> reporterResponds;
                    case SWARM -> reporterResponds && swarmIsKnown && isChecked;
                    case ANY_MANAGER -> (reporterResponds || presence.hasLeader()) && swarmIsKnown && isChecked;
                    case LEADER -> !report.isLeaderless();
                    case DOCKER ->
                        reporterResponds && (presence.hasLeader() || !report.has(FindingCode.RECOVERY_IN_PROGRESS));
                    // After an hour, RESTART_PENDING replaces the finding, although Docker has still not been
                    // restarted.
                    case DOCKER_RESTART ->
                        reporterResponds && swarmIsKnown && !has(FindingCode.RESTART_PENDING, subject, report);
                    case HOST_RETURN -> !isReturnUnconfirmed(subject, report);
                };
    }

    private static boolean isSilent(String host, ClusterReport report) {
        return report.agents().stream()
                .anyMatch(agent -> !agent.isResponding() && agent.name().equals(host));
    }

    /**
     * Returns whether the host has delivered no report, but does not count as lost yet. That is the case while it
     * reboots, and in the first seconds after a failure, when its last heartbeat is so recent that it only seems slow.
     */
    private static boolean isReturnUnconfirmed(String host, ClusterReport report) {
        return report.agents().stream()
                .filter(agent -> agent.isMember() && agent.name().equals(host))
                .anyMatch(agent -> agent.isUnreachableBecause(UnreachableReason.SLOW, UnreachableReason.EXPECTED_BACK));
    }

    private static boolean has(FindingCode code, String subject, ClusterReport report) {
        return report.findings()
                .anyMatch(finding -> finding.code() == code && finding.subject().equals(subject));
    }

    private Transition describe(Problem problem, ClusterReport report, Timestamp now) {
        Finding finding = problem.finding();
        if (problem.isFiring()) {
            return new Transition(problem, finding, /* returned= */ false, now.since(problem.since()));
        }
        return new Transition(
                problem,
                Transition.confirmEnd(finding, report).orElse(firstFindings.getOrDefault(problem.key(), finding)),
                Transition.hasReturned(finding, report.presence()),
                now.since(problem.goneSince().orElse(now)));
    }
}

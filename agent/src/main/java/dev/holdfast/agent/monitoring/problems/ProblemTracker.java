package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem.Stage;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a problem starts and ends. It takes each {@link ClusterReport}, the open alerts of all hosts and the
 * time, and moves every {@link Problem} through its {@link Stage}s. It does no I/O and is not thread-safe.
 *
 * <p>A problem that is firing or has an open alert only ends on evidence, and is never forgotten before that.
 */
public final class ProblemTracker {

    /** Bounds the memory, because other hosts choose the subjects of their findings. */
    private static final int MAX_PROBLEMS = 2_000;

    /** The problems by ID, in the order of the latest report, followed by those that it lacks. */
    private final Map<String, LifeCycle> tracked = new LinkedHashMap<>();

    private final HostChanges hostChanges = new HostChanges(Delays.LONG);
    private @Nullable Problems latest;
    private @Nullable Timestamp startedAt;

    /** When a report last showed a leader, or a recovery that restarts the leader on purpose. */
    private @Nullable Timestamp leaderSeenAt;

    private Optional<Timestamp> reconnectedAt = Optional.empty();

    /** When this agent last found that it had not been running for a while, for example in a paused virtual machine. */
    private @Nullable Timestamp resumedAt;

    /** Resumes the problems that were firing before a restart, so that they neither start again nor end unnoticed. */
    public void resume(List<Finding> open, Timestamp now) {
        for (Finding finding : open) {
            resume(Problem.id(finding, /* outage= */ false), finding, now);
            if (finding.is(Trait.SERVICE_FAULT)) {
                // The history does not record whether the service had an outage, so assume that it did. If it did not,
                // this extra problem ends without a transition.
                resume(Problem.id(finding, /* outage= */ true), finding, now);
            }
        }
    }

    private void resume(String id, Finding finding, Timestamp now) {
        tracked.put(id, new LifeCycle(id, finding, Stage.FIRING, now));
    }

    /**
     * Advances all problems with the latest report. A report that follows the previous one too soon is ignored, because
     * the status page polls every second, and must not turn glitches into alerts that fire only while it is open.
     */
    public Problems update(ClusterReport report, List<OpenAlert> alerts, Timestamp now) {
        if (latest != null && latest.at().isYoungerThan(Delays.ONE_POLL, now)) {
            return latest.withoutTransitions();
        }
        if (startedAt == null) {
            startedAt = now;
        }
        followCluster(report, now);
        latest = new Step(report, alerts, now).run();
        return latest;
    }

    private void followCluster(ClusterReport report, Timestamp now) {
        Presence presence = report.presence();
        hostChanges.update(report, now);
        if (presence.hasLeader() || report.has(FindingCode.RECOVERY_IN_PROGRESS)) {
            leaderSeenAt = now;
        }
        if (latest != null && hasMissedLoss(latest.report().presence(), presence)) {
            resumedAt = now;
        }
        if (latest != null && latest.report().presence().isMinority()) {
            List<String> lostBefore = latest.report().lost();
            if (presence.reports().map(HostReport::node).anyMatch(lostBefore::contains)) {
                reconnectedAt = Optional.of(now);
            }
        }
    }

    /** Returns whether a host that responded in the previous report has been silent for longer than a poll takes. */
    private static boolean hasMissedLoss(Presence previous, Presence presence) {
        return previous.reports()
                .flatMap(host -> presence.findLossOf(host.node()).stream())
                .anyMatch(lostAt -> lostAt.plus(Delays.SHORT).isBefore(presence.now()));
    }

    /** The work on one report. */
    private final class Step {
        private final ClusterReport report;
        private final Presence presence;
        private final Measurability measurability;
        private final Inhibition inhibition;
        private final List<OpenAlert> alerts;
        private final Timestamp now;
        private final Set<String> responding;
        private final Set<String> firedBefore;
        private final boolean quorumOverdue;

        /** The problems that this step has advanced so far. */
        private final Map<String, LifeCycle> advanced = new LinkedHashMap<>();

        /** The IDs of the problems whose finding is expected for now, for example while a host reboots. */
        private final Set<String> masked = new HashSet<>();

        Step(ClusterReport report, List<OpenAlert> alerts, Timestamp now) {
            this.report = report;
            this.presence = report.presence();
            this.measurability = new Measurability(report);
            this.inhibition = new Inhibition(presence.isIsolated(), reconnectedAt, now);
            this.alerts = alerts;
            this.now = now;
            this.responding = presence.reports().map(HostReport::node).collect(Collectors.toSet());
            this.firedBefore =
                    snapshots().filter(Problem::isFiring).map(Problem::id).collect(Collectors.toSet());
            this.quorumOverdue = isQuorumOverdue();
        }

        Problems run() {
            for (OpenAlert alert : alerts) {
                tracked.putIfAbsent(alert.id(), new LifeCycle(alert.id(), alert.finding(), Stage.INHERITED, now));
            }
            for (Finding cause : report.problems()) {
                // If several findings map to the same problem, the first one wins, so list the visible ones first.
                Stream.concat(cause.withVisibleEffects(), cause.effects().stream())
                        .forEach(finding -> observe(finding, cause));
            }
            tracked.forEach((id, problem) -> {
                if (!advanced.containsKey(id) && advanceAbsent(id, problem)) {
                    advanced.put(id, problem);
                }
            });
            tracked.clear();
            advanced.entrySet().stream()
                    .limit(MAX_PROBLEMS)
                    .forEach(entry -> tracked.put(entry.getKey(), entry.getValue()));

            List<Problem> all = snapshots()
                    .sorted(Comparator.comparing(problem -> problem.finding().severity()))
                    .toList();
            return new Problems(report, all, findTransitions(), inhibition);
        }

        private Stream<Problem> snapshots() {
            return tracked.values().stream().map(LifeCycle::snapshot);
        }

        /** Advances the problems of a reported finding: its general problem and, if it is one, the service's outage. */
        private void observe(Finding finding, Finding cause) {
            if (!finding.isProblem() && !finding.temporary()) {
                return;
            }
            observe(finding, cause, /* outage= */ false);
            if (finding.outage()) {
                observe(finding, cause, /* outage= */ true);
            }
        }

        private void observe(Finding finding, Finding cause, boolean outage) {
            String id = Problem.id(finding, outage);
            if (advanced.containsKey(id) || masked.contains(id)) {
                return;
            }
            if (!finding.isProblem()) {
                masked.add(id);
                return;
            }
            LifeCycle lifeCycle = tracked.getOrDefault(id, new LifeCycle(id, finding, Stage.MUTED, now));
            advanced.put(id, lifeCycle);
            Optional<Timestamp> lostAt = findLoss(finding);
            lifeCycle.see(finding, cause, responding, lostAt.orElse(now), now);

            Problem problem = lifeCycle.snapshot();
            if (problem.isFiring()) {
                return;
            }
            if (outage && hasJustFired(problem.key())) {
                // One notification covers both the outage and the service's general problem.
                lifeCycle.fire();
            } else if (inhibition.mutes(problem)) {
                lifeCycle.mute();
            } else if (problem.since().hasReachedAge(lostAt.isPresent() ? Delays.SHORT : delayOf(problem), now)) {
                lifeCycle.fire();
            }
        }

        private boolean hasJustFired(String id) {
            LifeCycle lifeCycle = advanced.get(id);
            return lifeCycle != null && lifeCycle.snapshot().isFiring() && !firedBefore.contains(id);
        }

        /**
         * Returns when the host last responded, if the finding is about one that is down. The time during which this
         * agent was not listening does not count.
         */
        private Optional<Timestamp> findLoss(Finding finding) {
            if (finding.code() != FindingCode.HOST_UNREACHABLE) {
                return Optional.empty();
            }
            return presence.findLossOf(finding.subject())
                    .map(time -> Timestamp.earlier(now, now.minus(time.until(presence.now()))))
                    .map(time -> resumedAt == null ? time : Timestamp.later(time, resumedAt));
        }

        /** Returns how long the problem must last before it fires. */
        private Duration delayOf(Problem problem) {
            Finding finding = problem.finding();
            if (quorumOverdue && finding.code().concernsQuorum()) {
                return Duration.ZERO;
            }
            boolean causeFires =
                    problem.isEffect() && firedBefore.contains(Problem.id(problem.cause(), /* outage= */ false));
            Duration usual = finding.isError() && !hostChanges.mayExplain(finding, now) ? Delays.USUAL : Delays.LONG;
            return switch (finding.code().definition().delay()) {
                case USUAL -> usual;
                case NONE -> Duration.ZERO;
                case SHORT -> Delays.SHORT;
                case LONG -> Delays.LONG;
                case NONE_WITHOUT_MAJORITY ->
                    causeFires && (presence.isMajorityMissing() || presence.areAllManagersDown())
                            ? Duration.ZERO
                            : usual;
                case LONG_WITHOUT_CAUSE -> causeFires ? Duration.ZERO : Delays.LONG;
            };
        }

        /**
         * Returns whether the quorum has been lost for too long to be an election or planned work. The time counts from
         * the last sight of a leader, because Docker needs up to half a minute to report the loss. The loss must also
         * have been reported for a while, because a Swarm's only manager reports one as it starts.
         */
        private boolean isQuorumOverdue() {
            if (leaderSeenAt == null || leaderSeenAt.isYoungerThan(Delays.USUAL, now)) {
                return false;
            }
            return report.findings().anyMatch(Transition::isLostQuorum)
                    && snapshots()
                            .filter(problem -> problem.isFiring() || problem.stage() == Stage.PENDING)
                            .anyMatch(problem -> Transition.isLostQuorum(problem.finding())
                                    && problem.since().hasReachedAge(Delays.SHORT, now));
        }

        /** Advances a problem whose finding is missing from the report, and returns whether to keep following it. */
        private boolean advanceAbsent(String id, LifeCycle lifeCycle) {
            Problem problem = lifeCycle.snapshot();
            List<OpenAlert> open =
                    alerts.stream().filter(alert -> alert.id().equals(id)).toList();
            if (open.isEmpty() && !problem.isFiring()) {
                lifeCycle.confirmGone(now);
                return !lifeCycle.isGoneFor(memoryOf(problem), now);
            }

            lifeCycle.inherit();
            boolean isHidden = masked.contains(id)
                    || !measurability.canMeasure(problem.finding())
                    || (!problem.lastSeenGone() && measurability.mayBeHidden(problem.finding(), lifeCycle.sources()));
            // This host may end what it has seen itself, but an alert also needs the view in which it was raised.
            boolean isDisputed = !problem.isFiring()
                    && open.stream()
                            .anyMatch(alert -> !measurability.canMeasure(alert.finding())
                                    || measurability.isPartitionedFrom(alert.sender()));
            if (isHidden || isDisputed) {
                lifeCycle.loseSight();
            } else {
                lifeCycle.confirmGone(now);
            }
            return true;
        }

        /** Returns how long a problem that is gone, and that nobody waits for, is remembered in case it comes back. */
        private Duration memoryOf(Problem problem) {
            if (problem.stage() == Stage.MUTED) {
                return Duration.ZERO;
            }
            if (problem.stage() != Stage.PENDING) {
                return Delays.FLAP;
            }
            // A host that is missing from the first report is not flapping: this agent had not connected to it yet.
            if (masked.contains(problem.id())
                    || (problem.isAboutHost() && problem.since().equals(startedAt))) {
                return Duration.ZERO;
            }
            return problem.isAboutHost() ? Delays.RESOLVE : Delays.CLEAR;
        }

        private List<Transition> findTransitions() {
            List<Transition> transitions = new ArrayList<>();
            for (LifeCycle lifeCycle : tracked.values()) {
                Problem problem = lifeCycle.snapshot();
                boolean hasChanged = problem.isFiring() != firedBefore.contains(problem.id());
                // An outage is only reported separately if it makes a firing problem worse.
                boolean isWorse = problem.isFiring() && firedBefore.contains(problem.key());
                if (hasChanged && (!problem.outage() || isWorse)) {
                    transitions.add(describe(problem, lifeCycle));
                }
            }
            return transitions;
        }

        private Transition describe(Problem problem, LifeCycle lifeCycle) {
            Finding finding = problem.finding();
            Duration age = lifeCycle.ageOfChange(now);
            if (problem.isFiring()) {
                return new Transition(problem, finding, /* returned= */ false, /* continuous= */ true, age);
            }
            return new Transition(
                    problem,
                    Transition.confirmEnd(finding, report).orElse(lifeCycle.firstFinding()),
                    Transition.hasReturned(finding, presence),
                    lifeCycle.isContinuous(),
                    age);
        }
    }
}

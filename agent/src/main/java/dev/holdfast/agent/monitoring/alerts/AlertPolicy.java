package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.swarm.core.time.Timestamp;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when this host sends a notification to one receiver. As in Prometheus Alertmanager, each alert fires and
 * resolves on its own, and related alerts are grouped so that one outage does not become a flood. Nothing is queued: a
 * retry sends the state at the time of the retry.
 *
 * <p>Every host runs this policy so that any host can take over. The hosts learn which alerts are open from the
 * replicated {@link DeliveryReceipt}s, and {@link #evaluate} compares those with the tracker's {@link Problems}:
 *
 * <ul>
 *   <li>An error with a new cause, a lost quorum, and a notice (a one-off announcement), are sent at once.
 *   <li>A warning, a new effect of a known cause, and a completed recovery wait until no other problem of their group
 *       is pending, so that one notification can cover them all.
 *   <li>An alert is resolved once its problem has been confirmed gone for a minute. It only waits for the alerts of its
 *       group that are about to be resolved too.
 *   <li>Good news waits until every error that is already known has been announced, or has ended.
 * </ul>
 *
 * <p>Alerts are grouped by the code of their root cause. Lost hosts, a lost quorum and its recovery form one group.
 *
 * <p>{@link Notifier} delivers the draft, and then calls {@link #onDelivered} or {@link #onFailure}. This class does no
 * I/O and is not thread-safe.
 *
 * <p>The <em>tracker</em> in this class is the {@code ProblemTracker}, and a <em>poll</em> is one collection of all
 * hosts' status reports. Polls are five seconds apart. The short delays are one second less than a multiple of five, so
 * that jitter cannot postpone a notification by a whole poll.
 */
final class AlertPolicy {
    /** The group of the alerts about lost hosts, a lost quorum and its recovery. */
    private static final String HOST_GROUP = FindingCode.HOST_UNREACHABLE.label();

    /** Problems that fire within this time share a notification. */
    private static final Duration GROUP_WAIT = Duration.ofSeconds(4);

    /** The minimum time between a notification and a later one about a warning or an effect. */
    private static final Duration GROUP_INTERVAL = Duration.ofSeconds(89);

    /** How long a problem must be gone before its alert is resolved. The tracker waits longer after a relapse. */
    private static final Duration RESOLVE_WAIT = Duration.ofSeconds(59);

    /**
     * How long an alert about losing most managers may wait for the decision on a forced recovery, so that one
     * notification covers both. It still goes out within a minute of the loss.
     */
    private static final Duration DECISION_WAIT = Duration.ofSeconds(34);

    /** How long Docker may need to reconnect once the network is back. */
    private static final Duration REJOIN_TIME = Duration.ofMinutes(2);

    /** How long hosts need to reconnect and exchange their receipts once the network is back. */
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(14);

    private static final Duration RETRY_DELAY = Duration.ofSeconds(29);

    /** While delivery fails on all hosts, they take turns at retrying, each for this long. */
    private static final Duration TURN_LENGTH = Duration.ofMinutes(1);

    /** The longest time for which pending problems can delay a notification about their group. */
    private static final Duration MAX_SETTLE_TIME = Duration.ofMinutes(3);

    private final String receiver;

    /** Returns the address on which this host serves the runbooks. */
    private final Supplier<InetSocketAddress> httpAddress;

    /** The hosts that did not respond in the latest poll. */
    private List<String> lostHosts = List.of();

    /** Whether at least half of the hosts were lost in the latest poll, so that this host may be the isolated one. */
    private boolean inMinority;

    /** No notification is sent before this time, which follows a start, a reconnect or a failed delivery. */
    private Timestamp quietUntil;

    /** When this host last reconnected to a lost host after it had been in the minority. */
    private Optional<Timestamp> reconnectedAt = Optional.empty();

    /** When the oldest unsent error or notice began to wait. */
    private Optional<Timestamp> urgentSince = Optional.empty();

    /** For each group, when its oldest unsent warning, effect or recovery began to wait. */
    private final Map<String, Timestamp> waitingSince = new HashMap<>();

    /** For each open alert, by ID, when this host first confirmed that its problem was gone. */
    private final Map<String, Timestamp> goneSince = new HashMap<>();

    /** When the good news that is due began to wait for an error to be announced. */
    private Optional<Timestamp> goodNewsSince = Optional.empty();

    private boolean idle;

    /**
     * A notification, and the receipt to record once it is delivered. The message is empty if the draft only renews a
     * receipt.
     */
    record Draft(Optional<AlertMessage> message, DeliveryReceipt receipt) {}

    AlertPolicy(String receiver, Supplier<InetSocketAddress> httpAddress, Timestamp now) {
        this.receiver = receiver;
        this.httpAddress = httpAddress;
        this.quietUntil = now.plus(RECONNECT_TIME);
    }

    /** Updates the policy with the latest state, and returns what this host should send and record now, if anything. */
    Optional<Draft> evaluate(Problems state, AlertHistory history, Timestamp now) {
        // Ignore the problem that deliveries fail, because it is over as soon as a notification gets through.
        Problems problems = state.without(FindingCode.ALERTS_FAILING);
        Presence presence = problems.report().presence();
        trackHosts(presence, now);
        // First update what is waiting to be sent, and for how long. Every host does this, not only the sender.
        List<Problem> unsent = findUnsent(problems, history, now);
        List<Alert> gone = trackGone(problems, history, now);
        boolean urgent = unsent.stream().anyMatch(AlertPolicy::isUrgent)
                || history.notices().stream().anyMatch(notice -> !isRecovery(notice));
        urgentSince = urgent ? Optional.of(urgentSince.orElse(now)) : Optional.empty();
        List<String> waitingGroups = Stream.concat(
                        history.notices().stream()
                                .filter(AlertPolicy::isRecovery)
                                .map(_ -> HOST_GROUP),
                        unsent.stream().map(AlertPolicy::groupOf))
                .distinct()
                .toList();
        track(waitingSince, waitingGroups, now);
        idle = !urgent
                && waitingGroups.isEmpty()
                && gone.isEmpty()
                && history.failovers().isEmpty()
                && problems.isStable();
        goodNewsSince = goodNewsSince.filter(_ -> hasUnannouncedError(problems, history));
        if (now.isBefore(quietUntil) || !isSender(presence, history)) {
            return Optional.empty();
        }

        // Then return the first of the five notifications below that is due.
        MessageComposer composer = new MessageComposer(problems, history, findHttpOrigin(presence), now.wall());
        boolean recoveryStopped =
                unsent.stream().anyMatch(problem -> problem.finding().is(Trait.ENDS_RECOVERY));
        Duration wait = awaitsRecoveryDecision(presence) && !recoveryStopped ? DECISION_WAIT : GROUP_WAIT;
        // 1. New errors and notices.
        if (urgentSince.filter(since -> since.hasReachedAge(wait, now)).isPresent()) {
            List<Problem> errors = causedByErrors(unsent);
            return Optional.of(errors.isEmpty() ? composer.notice() : composer.problem(errors));
        }
        // The remaining notifications depend on which alerts have ended, and which groups have waited long enough.
        List<Alert> ended = gone.stream()
                .filter(alert -> problems.find(alert.id()).isEmpty() && hasBeenGoneLongEnough(alert, now))
                .toList();
        boolean groupIntervalElapsed = history.clockMillis() - history.lastSentMillis() >= GROUP_INTERVAL.toMillis();
        boolean hasRecovered = history.notices().stream().anyMatch(AlertPolicy::isRecovery);
        // Notifications about other groups delay a group by one interval at most, however many of them are sent.
        List<String> dueGroups = waitingGroups.stream()
                .filter(group -> groupIntervalElapsed || hasLasted(waitingSince, group, GROUP_INTERVAL, now))
                .filter(group -> hasLasted(waitingSince, group, MAX_SETTLE_TIME, now)
                        || (hasLasted(waitingSince, group, wait, now) && isSettled(group, problems)))
                .toList();
        // 2. A completed recovery, with the new problems and the ended alerts of its group.
        List<Problem> remaining = unsent.stream()
                .filter(problem -> groupOf(problem).equals(HOST_GROUP))
                .toList();
        if (hasRecovered
                && dueGroups.contains(HOST_GROUP)
                && !shouldWaitForMoreResolutions(HOST_GROUP, gone, now)
                && (!remaining.isEmpty() || mayBringGoodNews(problems, history, now))) {
            return Optional.of(composer.recovery(
                    remaining,
                    ended.stream()
                            .filter(alert -> alert.group().equals(HOST_GROUP))
                            .toList()));
        }
        // 3. Warnings and effects. Those that belong to an unannounced recovery are left for its notification.
        List<Problem> due = unsent.stream()
                .filter(problem -> dueGroups.contains(groupOf(problem)))
                .filter(problem -> !(hasRecovered && groupOf(problem).equals(HOST_GROUP)))
                .toList();
        if (!due.isEmpty()) {
            List<Problem> errors = causedByErrors(due);
            return Optional.of(composer.problem(errors.isEmpty() ? due : errors));
        }
        // 4. Resolved alerts, except those that the notification about a recovery is going to list.
        boolean awaitsRecovery = hasRecovered || problems.report().has(FindingCode.RECOVERY_IN_PROGRESS);
        List<Alert> resolved = ended.stream()
                .filter(alert -> !shouldWaitForMoreResolutions(alert.group(), gone, now)
                        && !(awaitsRecovery && alert.group().equals(HOST_GROUP)))
                .toList();
        if (!resolved.isEmpty() && mayBringGoodNews(problems, history, now)) {
            return Optional.of(composer.resolved(resolved));
        }
        // 5. A failover whose cause ended too quickly to raise an alert.
        if (groupIntervalElapsed
                && hasUnexplainedFailover(problems, history, gone)
                && mayBringGoodNews(problems, history, now)) {
            return Optional.of(composer.briefFailover());
        }
        // Nothing is due. Only renew the receipts that the event log is about to evict.
        return history.expiring().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Draft(Optional.empty(), new DeliveryReceipt(history.expiring(), List.of(), List.of())));
    }

    /**
     * Returns whether a notification without bad news, which is due, may be sent. Its wait starts with the first call,
     * and is limited, because an error that comes and goes may never fire.
     */
    private boolean mayBringGoodNews(Problems problems, AlertHistory history, Timestamp now) {
        if (!hasUnannouncedError(problems, history)) {
            return true;
        }
        goodNewsSince = Optional.of(goodNewsSince.orElse(now));
        return goodNewsSince.get().hasReachedAge(MAX_SETTLE_TIME, now);
    }

    /** A host that has just failed only seems slow at first, because its last heartbeat is still recent. */
    private static boolean hasUnannouncedError(Problems problems, AlertHistory history) {
        return problems.all().stream()
                .filter(problem ->
                        problem.present() && (problem.isFiring() || problem.stage() == Problem.Stage.PENDING))
                .filter(problem -> problem.finding().needsCriticalAlert()
                        || problem.finding().code() == FindingCode.HOST_SLOW)
                .anyMatch(problem ->
                        history.open().stream().noneMatch(alert -> alert.id().equals(problem.id())));
    }

    /**
     * Returns the URL of this host's HTTP server, without a path, unless only this host can reach it. The URL avoids the
     * VIP, which may be what has failed.
     */
    private Optional<String> findHttpOrigin(Presence presence) {
        InetSocketAddress listen = httpAddress.get();
        if (listen.getAddress().isLoopbackAddress()) {
            return Optional.empty();
        }
        return (listen.getAddress().isAnyLocalAddress()
                        ? presence.findOwnAddress()
                        : Optional.of(listen.getHostString()))
                .map(host -> "http://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + listen.getPort());
    }

    /**
     * Returns the problems whose root cause is an error. A critical alert leaves out unrelated warnings, which get a
     * notification of their own.
     */
    private static List<Problem> causedByErrors(List<Problem> problems) {
        return problems.stream()
                .filter(problem -> problem.cause().needsCriticalAlert())
                .toList();
    }

    /** Returns the problems that are firing, but have no open alert yet. */
    private List<Problem> findUnsent(Problems problems, AlertHistory history, Timestamp now) {
        Set<String> openIds = history.open().stream().map(Alert::id).collect(Collectors.toSet());
        return problems.firing().stream()
                .filter(problem ->
                        problem.present() && !openIds.contains(problem.id()) && !mayStemFromIsolation(problem, now))
                // A warning may have got its cause after it fired, and would be sent with the remedy of that cause.
                .filter(problem -> !problem.isEffect() || problem.finding().alertsUnderCause())
                .toList();
    }

    /**
     * Returns the open alerts whose problem is gone at the moment. This host may never have seen that problem, because
     * another host sent the alert. A host that returned before its alert could be sent is included.
     */
    private List<Alert> trackGone(Problems problems, AlertHistory history, Timestamp now) {
        Presence presence = problems.report().presence();
        // This host's own return is outdated if it may be cut off from the others again.
        String ownLoss =
                Problem.key(FindingCode.HOST_UNREACHABLE, presence.self().name());
        Stream<Alert> missed = history.missedReturns().stream()
                .filter(event -> !(inMinority && event.key().equals(ownLoss)))
                .map(event -> new Alert(
                        event.key(),
                        event.description().title(),
                        HOST_GROUP,
                        Optional.empty(),
                        presence.self().name()));
        // If the tracker knows the problem, it decides. Otherwise the problem is gone if the current reports would show
        // it, unless a missing report may be hiding it and it has not been confirmed gone before.
        List<Alert> gone = Stream.concat(history.open().stream(), missed)
                .filter(alert -> problems.find(alert.id())
                        .map(problem -> problem.goneSince().isPresent())
                        .orElseGet(() -> problems.canMeasure(alert.toFinding())
                                && (goneSince.containsKey(alert.id()) || !problems.mayBeHidden(alert.toFinding()))))
                .filter(alert -> !isPartitionedFrom(alert.sender(), presence))
                .toList();
        track(goneSince, gone.stream().map(Alert::id).toList(), now);
        // Prefer the tracker's time, which may be earlier, for example for a host that returned before it was reported.
        gone.forEach(alert -> problems.find(alert.id())
                .flatMap(Problem::goneSince)
                .ifPresent(time -> goneSince.put(alert.id(), time)));
        return gone;
    }

    /** Makes {@code since} contain exactly the current keys, each with the time at which it first appeared. */
    private static void track(Map<String, Timestamp> since, List<String> current, Timestamp now) {
        since.keySet().retainAll(Set.copyOf(current));
        current.forEach(key -> since.putIfAbsent(key, now));
    }

    /**
     * Returns whether another host is running, but the connection between it and this host is broken. Both then act as
     * the sender, and see different problems. If each resolved the other's alerts, they would contradict each other
     * forever.
     */
    private static boolean isPartitionedFrom(String host, Presence presence) {
        // If the host has delivered a report, check whether it says that it cannot connect to this host. If it has not,
        // check whether any host still receives its heartbeats.
        Optional<String> self = Optional.of(presence.self().name());
        return presence.reports()
                .filter(report -> report.node().equals(host))
                .findFirst()
                .map(report -> report.peers().agents().stream()
                        .anyMatch(peer -> peer.name().equals(self) && peer.member() && !peer.connected()))
                .orElseGet(() -> presence.reports()
                        .flatMap(report -> report.peers().agents().stream())
                        .anyMatch(peer -> peer.name().equals(Optional.of(host)) && peer.isReporting()));
    }

    private boolean hasBeenGoneLongEnough(Alert alert, Timestamp now) {
        return hasLasted(goneSince, alert.id(), RESOLVE_WAIT, now);
    }

    /**
     * Returns whether a notification should wait because another alert of the group will be resolved within
     * {@link #RESOLVE_WAIT}. The wait ends once one of the group's problems has been gone for {@link #MAX_SETTLE_TIME}.
     */
    private boolean shouldWaitForMoreResolutions(String group, List<Alert> gone, Timestamp now) {
        boolean hasWaitedEnough = gone.stream()
                .filter(alert -> alert.group().equals(group))
                .anyMatch(alert -> hasLasted(goneSince, alert.id(), MAX_SETTLE_TIME, now));
        return !hasWaitedEnough
                && gone.stream().anyMatch(alert -> alert.group().equals(group) && !hasBeenGoneLongEnough(alert, now));
    }

    /**
     * Returns whether no problem of the group is about to fire and, for {@link #HOST_GROUP}, no recovery is running.
     */
    private static boolean isSettled(String group, Problems problems) {
        return !(group.equals(HOST_GROUP) && problems.report().has(FindingCode.RECOVERY_IN_PROGRESS))
                && problems.all().stream()
                        .noneMatch(problem -> problem.stage() == Problem.Stage.PENDING
                                && groupOf(problem).equals(group));
    }

    /** Returns whether clients may have noticed a failover that no notification about a host is going to mention. */
    private static boolean hasUnexplainedFailover(Problems problems, AlertHistory history, List<Alert> gone) {
        // A notification about a host lists the failovers. One is still to come unless all losses are resolved.
        boolean hostComesOrGoes = gone.stream().anyMatch(alert -> alert.group().equals(HOST_GROUP))
                || problems.all().stream()
                        .filter(problem -> problem.finding().code() == FindingCode.HOST_UNREACHABLE)
                        .anyMatch(problem -> problem.stage() == Problem.Stage.PENDING
                                || problem.goneSince().isPresent()
                                || problem.isFiring());
        return !hostComesOrGoes
                && history.failovers().stream()
                        .anyMatch(failover -> failover.age().compareTo(RESOLVE_WAIT) >= 0);
    }

    static String groupOf(Problem problem) {
        FindingCode cause = problem.cause().code();
        return cause.is(Trait.HOST_INCIDENT) ? HOST_GROUP : cause.label();
    }

    private static boolean isUrgent(Problem problem) {
        return problem.finding().needsCriticalAlert()
                && (!problem.isEffect() || Transition.isLostQuorum(problem.finding()));
    }

    static boolean isRecovery(Event notice) {
        return notice.kind() == Event.Kind.RECOVERED;
    }

    /** Returns whether the quorum may be lost, and it is not known yet whether Holdfast will force a new cluster. */
    private static boolean awaitsRecoveryDecision(Presence presence) {
        boolean hasDecided = presence.findResponsibleManager()
                .flatMap(ClusterReport.Agent::swarm)
                .filter(swarm -> !swarm.isUndecided())
                .isPresent();
        return !presence.down().isEmpty()
                && presence.isMajorityMissing()
                && !hasDecided
                && presence.findHostAwaitingOperator().isEmpty();
    }

    /**
     * Returns whether the problem may be a side effect of this host's own isolation: it began before the host
     * reconnected, and Docker has not had time to reconnect yet.
     */
    private boolean mayStemFromIsolation(Problem problem, Timestamp now) {
        return problem.finding().code() != FindingCode.HOST_UNREACHABLE
                && reconnectedAt
                        .filter(time -> problem.since().isBefore(time) && time.isYoungerThan(REJOIN_TIME, now))
                        .isPresent();
    }

    /** Notices when this host reconnects after being in the minority, and then starts a quiet period. */
    private void trackHosts(Presence presence, Timestamp now) {
        if (inMinority && presence.reports().map(HostReport::node).anyMatch(lostHosts::contains)) {
            reconnectedAt = Optional.of(now);
            quietUntil = now.plus(RECONNECT_TIME);
        }
        lostHosts = presence.lost().stream().map(ClusterReport.Agent::name).toList();
        inMinority = presence.isMinority();
    }

    /**
     * Returns whether this host is the sender: the first host by name that has this receiver and no delivery
     * failure. If all have a failure, they take turns. All hosts compute the same result from the same reports.
     */
    private boolean isSender(Presence presence, AlertHistory history) {
        List<HostReport> candidates = presence.reports()
                .sorted(Comparator.comparing(HostReport::node))
                .filter(host -> statusOf(host).receivers().contains(receiver))
                .toList();
        if (candidates.isEmpty()) {
            return false;
        }
        int turn = Math.floorMod(history.clockMillis() / TURN_LENGTH.toMillis(), candidates.size());
        HostReport sender = candidates.stream()
                .filter(host -> !statusOf(host).failing().containsKey(receiver))
                .findFirst()
                .orElse(candidates.get(turn));
        return sender.node().equals(presence.self().name());
    }

    private static AlertStatus statusOf(HostReport host) {
        return host.alerts().orElse(AlertStatus.OFF);
    }

    private static boolean hasLasted(Map<String, Timestamp> since, String key, Duration time, Timestamp now) {
        return since.containsKey(key) && since.get(key).hasReachedAge(time, now);
    }

    /** Returns whether the current state has been sent and is not about to change. */
    boolean isIdle() {
        return idle;
    }

    /**
     * Returns whether the caller must test the connection to the receiver, and call {@link #onFailure} if that
     * fails.
     *
     * <p>When an unplugged host is plugged in again, it reaches the receiver some seconds before its peers, and
     * would report them as lost. Each failed test renews the quiet period, which then outlasts those seconds.
     */
    boolean needsProbe() {
        return inMinority && !isIdle();
    }

    void onDelivered(Draft draft) {
        if (draft.message().isPresent()) {
            urgentSince = Optional.empty();
            goodNewsSince = Optional.empty();
        }
        draft.receipt().firing().forEach(alert -> waitingSince.remove(alert.group()));
    }

    void onFailure(Timestamp now) {
        quietUntil = now.plus(RETRY_DELAY);
    }
}

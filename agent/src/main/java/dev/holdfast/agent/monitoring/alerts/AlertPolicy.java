package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when this host sends a message to one alert receiver. As in Prometheus Alertmanager, a message
 * describes the current state, so nothing is queued: a retry sends the state at the time of the retry.
 *
 * <p>Every host runs this policy so that any host can take over. The hosts learn what was last sent from a
 * replicated {@link DeliveryReceipt}. {@link #evaluate} compares the tracker's {@link Problems} with it:
 * <ul>
 *   <li>An error with a new cause, and a notice (a one-off announcement), are sent at once.
 *   <li>New effects, warnings and a repair wait until the problems have settled, so that they share a message.
 *   <li>The all-clear waits until nothing is pending, and everything has been measured.
 *   <li>If only some errors are over, a receipt without a message records that, so that a relapse is news again.
 * </ul>
 *
 * <p>{@link Notifier} delivers the draft, and then calls {@link #onDelivered} or {@link #onFailure}. This class
 * does no I/O and is not thread-safe. Polls are five seconds apart, so the short delays end one second before a
 * poll.
 */
final class AlertPolicy {
    /** Problems that fire within this time share a message. */
    private static final Duration GROUP_WAIT = Duration.ofSeconds(4);

    /** The least time between a message and a later one that is not urgent. */
    private static final Duration GROUP_INTERVAL = Duration.ofSeconds(89);

    /** How long the loss of a majority may wait for the healer's decision, so that one message tells both. */
    private static final Duration DECISION_WAIT = Duration.ofSeconds(64);

    /** How long Docker may need to reconnect once the network is back. */
    private static final Duration REJOIN_TIME = Duration.ofMinutes(2);

    /** How long hosts need to reconnect and exchange their receipts once the network is back. */
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(14);

    /** Grace period after a start, in which open problems are detected again. */
    private static final Duration START_GRACE = Duration.ofSeconds(59);

    private static final Duration RETRY_DELAY = Duration.ofSeconds(29);

    /** While delivery fails on all hosts, they take turns of this length. */
    private static final Duration TURN_LENGTH = Duration.ofMinutes(1);

    /** The longest time for which unsettled problems can delay a message about other ones. */
    private static final Duration MAX_SETTLE_TIME = Duration.ofMinutes(3);

    private final String receiver;
    private final Timestamp started;

    /** The hosts that did not respond in the latest poll. */
    private List<String> lostHosts = List.of();

    /** Whether at least half of the hosts were lost in the latest poll, so that this host may be the isolated one. */
    private boolean inMinority;

    /** No message is sent before this time, which follows a start, a reconnect or a failed delivery. */
    private Timestamp quietUntil;

    /** When this host, having been in the minority, last heard a lost host again. */
    private Optional<Timestamp> reconnectedAt = Optional.empty();

    /** Since when a new cause or a notice has been waiting to be sent. */
    private Optional<Timestamp> urgentSince = Optional.empty();

    /** Since when anything new has been waiting to be sent. */
    private Optional<Timestamp> newsSince = Optional.empty();

    /**
     * This host's last receipt, while its problems are unchanged. If two hosts see different problems and each compared
     * its view with the other's receipt, they would send corrections in turn forever. Therefore this receipt takes
     * precedence over the latest one.
     */
    private Optional<DeliveryReceipt> ownReceipt = Optional.empty();

    /** The ids of the problems that fired in the latest poll. */
    private Set<Integer> firingIds = Set.of();

    private boolean idle;

    /** A message, and the receipt to record once it is delivered. */
    record Draft(Optional<AlertMessage> message, DeliveryReceipt receipt) {}

    AlertPolicy(String receiver, Timestamp now) {
        this.receiver = receiver;
        this.started = now;
        this.quietUntil = now.plus(RECONNECT_TIME);
    }

    /** Updates the policy with the latest state, and returns what this host should send and record now, if anything. */
    Optional<Draft> evaluate(Problems state, AlertHistory history, Timestamp now) {
        // A message that gets delivered need not report that deliveries fail.
        Problems problems = state.without(FindingCode.ALERTS_FAILING);
        Presence presence = problems.report().presence();
        trackHosts(presence, now);
        List<Problem> firing =
                problems.firing().stream().limit(DeliveryReceipt.MAX_IDS).toList();
        ownReceipt = ownReceipt.filter(_ -> firingIds.equals(ids(firing)) && !wasReportedDown(presence, history));
        firingIds = ids(firing);
        DeliveryReceipt last = ownReceipt.orElse(history.lastReceipt());
        Set<Integer> told = last.problems();
        List<Problem> fresh = firing.stream()
                .filter(problem ->
                        problem.present() && !told.contains(id(problem)) && !mayStemFromIsolation(problem, now))
                .toList();
        boolean hasUrgentNotice = history.notices().stream().anyMatch(notice -> notice.kind() != Event.Kind.FORCED);
        boolean urgent = hasUrgentNotice
                || fresh.stream().anyMatch(problem -> problem.finding().isError() && !problem.isEffect());
        boolean hasNews = !fresh.isEmpty() || !history.notices().isEmpty();
        urgentSince = urgent ? Optional.of(urgentSince.orElse(now)) : Optional.empty();
        newsSince = hasNews ? Optional.of(newsSince.orElse(now)) : Optional.empty();
        Set<Integer> stillOpen =
                told.stream().filter(ids(problems.all())::contains).collect(Collectors.toSet());
        boolean hasErrors = problems.hasErrors();
        boolean hasEnded = !stillOpen.equals(told) || (last.hasErrors() && !hasErrors) || history.hasUntoldOutage();
        idle = !hasNews && !hasEnded && problems.isStable();
        if (now.isBefore(quietUntil) || !isSender(presence, history)) {
            return Optional.empty();
        }

        // A problem message only mentions a running repair, whose end deserves a message of its own.
        AlertHistory due = !fresh.isEmpty() && problems.report().has(FindingCode.RECOVERY_IN_PROGRESS)
                ? history.withoutForces()
                : history;
        MessageComposer composer = new MessageComposer(problems.report(), due, firing, now.wall());
        boolean mayFollowUp = history.clockMillis() - history.lastSentMillis() >= GROUP_INTERVAL.toMillis();
        boolean mayEnd = hasEnded && started.hasReachedAge(START_GRACE, now);
        // A new warning or a repair waits for an all-clear that is near, which tells it.
        boolean allClearIsNext = hasEnded && !hasErrors && !hasUrgentNotice;
        if (mayEnd && mayFollowUp && allClearIsNext && problems.isAllClear()) {
            return draft(Optional.of(composer.allClear()), firingIds.stream(), due, /* hasErrors= */ false);
        }
        Duration wait = awaitsHealer(presence) ? DECISION_WAIT : GROUP_WAIT;
        boolean settled = problems.isSettled() && mayFollowUp && !allClearIsNext;
        if (hasLasted(urgentSince, wait, now) || hasLasted(newsSince, settled ? wait : MAX_SETTLE_TIME, now)) {
            // What was told stays in the receipt, so that its end is told too.
            Stream<Integer> listed = Stream.concat(firingIds.stream(), told.stream());
            return draft(
                    Optional.of(fresh.isEmpty() ? composer.notice() : composer.problem(fresh)),
                    listed,
                    due,
                    hasErrors || last.hasErrors());
        }
        boolean partlyOver = mayEnd && hasErrors && !hasNews && !stillOpen.equals(told);
        return partlyOver ? draft(Optional.empty(), stillOpen.stream(), history, hasErrors) : Optional.empty();
    }

    private static Optional<Draft> draft(
            Optional<AlertMessage> message, Stream<Integer> ids, AlertHistory history, boolean hasErrors) {
        Set<Integer> problems = ids.distinct().limit(DeliveryReceipt.MAX_IDS).collect(Collectors.toSet());
        Set<Integer> notices = history.notices().stream()
                .map(Event::key)
                .map(DeliveryReceipt::id)
                .collect(Collectors.toSet());
        return Optional.of(new Draft(message, new DeliveryReceipt(problems, notices, hasErrors)));
    }

    /** Returns whether the quorum may be lost, and Docker or the healer has yet to say what follows. */
    private static boolean awaitsHealer(Presence presence) {
        boolean hasDecided = presence.findHealer()
                .flatMap(ClusterReport.Agent::swarm)
                .filter(swarm -> !swarm.isUndecided())
                .isPresent();
        return !presence.down().isEmpty()
                && presence.missesMajority()
                && !hasDecided
                && presence.findHostAwaitingOperator().isEmpty();
    }

    /** Returns whether the problem began while this host may have been the isolated one, and may be about to end. */
    private boolean mayStemFromIsolation(Problem problem, Timestamp now) {
        return problem.finding().code() != FindingCode.HOST_UNREACHABLE
                && reconnectedAt
                        .filter(time -> problem.since().isBefore(time) && time.isYoungerThan(REJOIN_TIME, now))
                        .isPresent();
    }

    /**
     * Returns whether this host must correct the latest message, which reported it as down. That happens when this
     * host returns from a suspend, with its own problems unchanged.
     *
     * <p>The message must also list every host that this host cannot reach. Otherwise two hosts that cannot reach
     * each other would correct each other forever.
     */
    private boolean wasReportedDown(Presence presence, AlertHistory history) {
        return Stream.concat(Stream.of(presence.self().name()), lostHosts.stream())
                .allMatch(host -> history.lastReceipt()
                        .problems()
                        .contains(DeliveryReceipt.id(Problem.key(FindingCode.HOST_UNREACHABLE, host))));
    }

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

    private static Set<Integer> ids(List<Problem> problems) {
        return problems.stream().map(AlertPolicy::id).collect(Collectors.toSet());
    }

    private static int id(Problem problem) {
        return DeliveryReceipt.id(problem.id());
    }

    private static boolean hasLasted(Optional<Timestamp> since, Duration time, Timestamp now) {
        return since.isPresent() && since.get().hasReachedAge(time, now);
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
        ownReceipt = Optional.of(draft.receipt());
        urgentSince = Optional.empty();
        newsSince = Optional.empty();
    }

    void onFailure(Timestamp now) {
        quietUntil = now.plus(RETRY_DELAY);
    }
}

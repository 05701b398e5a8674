package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.problems.Delays;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.swarm.core.time.Timestamp;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Batches the {@link News} for one receiver into notifications, and elects the host that sends them. Nothing is queued:
 * each notification, also a retry, is composed from the latest state.
 *
 * <p>Each batch waits for what is about to join it, for up to {@link Delays#MAX_WAIT}. Every host runs this
 * policy, so that any host can take over. This class does no I/O and is not thread-safe.
 */
final class AlertPolicy {

    // The batches other than the groups of alerts.
    private static final String URGENT = "(urgent)";
    private static final String GOOD_NEWS = "(good news)";

    private final String receiver;

    /** Returns the address on which this host serves the runbooks. */
    private final Supplier<InetSocketAddress> httpAddress;

    /** For each batch that has news, when its oldest news began to wait. */
    private final Map<String, Timestamp> waitingSince = new HashMap<>();

    /** No notification is sent before this time, which follows a start or a failed delivery. */
    private Timestamp quietUntil;

    private boolean idle;
    private boolean inMinority;

    /**
     * A notification, and the receipt to record once it is delivered. The message is empty if the draft only renews a
     * receipt.
     */
    record Draft(Optional<AlertMessage> message, DeliveryReceipt receipt) {}

    AlertPolicy(String receiver, Supplier<InetSocketAddress> httpAddress, Timestamp now) {
        this.receiver = receiver;
        this.httpAddress = httpAddress;
        this.quietUntil = now.plus(Delays.SHORT);
    }

    /** Updates the policy with the latest state, and returns what this host should send and record now, if anything. */
    Optional<Draft> evaluate(Problems state, AlertHistory history, Timestamp now) {
        // Ignore the problem that deliveries fail, because it is over as soon as a notification gets through.
        Problems problems = state.without(FindingCode.ALERTS_FAILING);
        Presence presence = problems.report().presence();
        News news = new News(problems, history);

        Set<String> batches = findBatches(news);
        waitingSince.keySet().retainAll(batches);
        batches.forEach(batch -> waitingSince.putIfAbsent(batch, now));
        idle = batches.isEmpty() && history.failovers().isEmpty() && !news.expectsResolution() && problems.isStable();
        inMinority = presence.isMinority();
        if (now.isBefore(quietUntil) || problems.isReconnecting() || !isSender(presence, history)) {
            return Optional.empty();
        }

        Optional<Draft> due = composeDue(news, new MessageComposer(news, findHttpOrigin(presence), now.wall()), now);
        if (due.isPresent() || history.expiring().isEmpty()) {
            return due;
        }
        return Optional.of(new Draft(Optional.empty(), new DeliveryReceipt(history.expiring(), List.of(), List.of())));
    }

    private static Set<String> findBatches(News news) {
        Set<String> batches = new HashSet<>();
        for (Problem problem : news.unsent()) {
            batches.add(News.groupOf(problem));
            if (News.isUrgent(problem)) {
                batches.add(URGENT);
            }
        }
        if (!news.history().notices().isEmpty()) {
            batches.add(URGENT);
        }
        if (news.hasRecovery()) {
            batches.add(News.HOST_INCIDENT);
        }
        if (!news.resolved().isEmpty()
                || news.hasUnexplainedFailover()
                || news.findServiceBackWithoutData().isPresent()) {
            batches.add(GOOD_NEWS);
        }
        return batches;
    }

    /** Returns the most urgent notification that is due. */
    private Optional<Draft> composeDue(News news, MessageComposer composer, Timestamp now) {
        List<Problem> unsent = news.unsent();
        // One notification covers both the loss of most managers and what Holdfast is going to do about it.
        boolean awaitsDecision = RecoveryOutlook.isUndecided(
                        news.problems().report().presence())
                && unsent.stream().noneMatch(problem -> problem.finding().is(Trait.ENDS_RECOVERY));
        Duration wait = awaitsDecision ? Delays.USUAL : Delays.ONE_POLL;
        if (hasWaited(URGENT, wait, now)) {
            List<Problem> errors = causedByErrors(unsent);
            return Optional.of(errors.isEmpty() ? composer.notice() : composer.problem(errors));
        }

        List<Problem> due = new ArrayList<>();
        List<Problem> ofHosts = new ArrayList<>();
        for (Problem problem : unsent) {
            String group = News.groupOf(problem);
            if (news.hasRecovery() && group.equals(News.HOST_INCIDENT)) {
                ofHosts.add(problem);
            } else if (isDue(group, wait, news, now)) {
                due.add(problem);
            }
        }
        if (news.hasRecovery() && isDue(News.HOST_INCIDENT, wait, news, now)) {
            boolean expectsMore = news.expectsResolution() || (ofHosts.isEmpty() && news.expectsError());
            if (!expectsMore || hasWaited(News.HOST_INCIDENT, Delays.MAX_WAIT, now)) {
                return Optional.of(composer.recovery(ofHosts));
            }
        }
        if (!due.isEmpty()) {
            List<Problem> errors = causedByErrors(due);
            return Optional.of(composer.problem(errors.isEmpty() ? due : errors));
        }
        return composeGoodNews(news, composer, now);
    }

    /** Good news follows the errors that are already known, so that it never suggests that all is well. */
    private Optional<Draft> composeGoodNews(News news, MessageComposer composer, Timestamp now) {
        boolean expectsMore = news.expectsResolution() || news.expectsError();
        if (!hasWaited(GOOD_NEWS, expectsMore ? Delays.MAX_WAIT : Duration.ZERO, now)) {
            return Optional.empty();
        }
        // The notification about a recovery is going to resolve the alerts of its incident.
        boolean awaitsRecovery = news.hasRecovery() || news.problems().isRepairing();
        List<Alert> resolved = news.resolved().stream()
                .filter(alert -> !(awaitsRecovery && alert.group().equals(News.HOST_INCIDENT)))
                .toList();
        if (!resolved.isEmpty()) {
            return Optional.of(composer.resolved(resolved));
        }
        if (news.hasUnexplainedFailover() && hasIntervalElapsed(news.history())) {
            return Optional.of(composer.briefFailover());
        }
        return news.findServiceBackWithoutData().map(composer::backWithoutData);
    }

    /** Notifications about other groups delay a group by one interval at most, however many of them are sent. */
    private boolean isDue(String group, Duration wait, News news, Timestamp now) {
        if (!hasIntervalElapsed(news.history()) && !hasWaited(group, Delays.GROUP_INTERVAL, now)) {
            return false;
        }
        return hasWaited(group, news.expectsMoreOf(group) ? Delays.MAX_WAIT : wait, now);
    }

    private static boolean hasIntervalElapsed(AlertHistory history) {
        return history.clockMillis() - history.lastSentMillis() >= Delays.GROUP_INTERVAL.toMillis();
    }

    private boolean hasWaited(String batch, Duration time, Timestamp now) {
        Timestamp since = waitingSince.get(batch);
        return since != null && since.hasReachedAge(time, now);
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
                .filter(problem -> Problem.isCritical(problem.cause()))
                .toList();
    }

    /**
     * Returns whether this host is the sender: the first host by name that has this receiver and no delivery
     * failure. If all have a failure, they take turns of a minute. All hosts compute the same result from the same reports.
     */
    private boolean isSender(Presence presence, AlertHistory history) {
        List<HostReport> candidates = presence.reports()
                .sorted(Comparator.comparing(HostReport::node))
                .filter(host -> statusOf(host).receivers().contains(receiver))
                .toList();
        if (candidates.isEmpty()) {
            return false;
        }
        int turn = Math.floorMod(history.clockMillis() / Delays.RESOLVE.toMillis(), candidates.size());
        HostReport sender = candidates.stream()
                .filter(host -> !statusOf(host).failing().containsKey(receiver))
                .findFirst()
                .orElse(candidates.get(turn));
        return sender.node().equals(presence.self().name());
    }

    private static AlertStatus statusOf(HostReport host) {
        return host.alerts().orElse(AlertStatus.OFF);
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
            waitingSince.remove(URGENT);
            waitingSince.remove(GOOD_NEWS);
        }
        draft.receipt().firing().forEach(alert -> waitingSince.remove(alert.group()));
    }

    void onFailure(Timestamp now) {
        quietUntil = now.plus(Delays.CLEAR);
    }
}

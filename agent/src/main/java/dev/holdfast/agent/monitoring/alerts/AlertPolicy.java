package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this host sends a message to one alert receiver. As in Prometheus Alertmanager, a message
 * describes the current state, so nothing is queued: a retry sends the state at the time of the retry.
 *
 * <p>Every host runs this policy so that any host can take over. The hosts learn what was last sent from a
 * replicated {@link DeliveryReceipt}. On each poll of the cluster, {@link #evaluate} takes these steps:
 * <ol>
 * <li>Debounce the findings with {@link OpenProblems}. A problem <em>fires</em> once it has lasted long enough.
 * <li>Compare the firing problems with the last message. A new error or a notice (a one-off announcement) is
 * <em>urgent</em>. Any other change waits until the problems have <em>settled</em>, that is, until none is about
 * to fire or to be resolved.
 * <li>Return a draft if a message is due, no quiet period is running, and this host is the elected sender.
 * </ol>
 *
 * <p>{@link Notifier} delivers the draft, and then calls {@link #onDelivered} or {@link #onFailure}. This class
 * does no I/O and is not thread-safe. Polls are five seconds apart, so the short delays end one second before a
 * poll.
 */
final class AlertPolicy {
    /** Problems that fire within this time share a message. */
    private static final Duration GROUP_WAIT = Duration.ofSeconds(4);

    /** How long hosts need to reconnect and exchange their receipts once the network is back. */
    private static final Duration RECONNECT_TIME = Duration.ofSeconds(14);

    /** Grace period after a start, in which other hosts may still be booting and open problems are detected again. */
    private static final Duration START_GRACE = Duration.ofSeconds(44);

    private static final Duration RETRY_DELAY = Duration.ofSeconds(29);

    /** While delivery fails on all hosts, they take turns of this length. */
    private static final Duration TURN_LENGTH = Duration.ofMinutes(1);

    /** The longest time for which flapping problems can delay a message. */
    private static final Duration MAX_SETTLE_TIME = Duration.ofMinutes(5);

    private final String receiver;
    private final Timestamp started;
    private final OpenProblems problems = new OpenProblems();
    private final Set<String> hostsSeenSinceStart = new HashSet<>();

    /** The hosts that did not respond in the latest poll. */
    private List<String> lostHosts = List.of();

    /** Whether at least half of the hosts were lost in the latest poll, so that this host may be the isolated one. */
    private boolean inMinority;

    /** No message is sent before this time, which follows a start, a reconnect or a failed delivery. */
    private Timestamp quietUntil;

    /** The problems do not count as settled before this time, because they are still being detected anew. */
    private Timestamp settledAfter;

    /** Since when a new error or a notice (a one-off announcement) has been waiting to be sent. */
    private Optional<Timestamp> urgentSince = Optional.empty();

    /** Since when the state has differed in any way from the last message. */
    private Optional<Timestamp> changedSince = Optional.empty();

    /**
     * The ids of the problems in this host's last message; null once the problems have changed. If two hosts see
     * different problems and each compared its view with the other's receipt, they would send corrections in turn
     * forever. Therefore these ids take precedence over the latest receipt.
     */
    private @Nullable Set<Integer> idsSentByThisHost;

    /** A message, and the receipt to record once it is delivered. */
    record Draft(AlertMessage message, DeliveryReceipt receipt) {}

    AlertPolicy(String receiver, Timestamp now) {
        this.receiver = receiver;
        this.started = now;
        this.quietUntil = now.plus(RECONNECT_TIME);
        this.settledAfter = now.plus(START_GRACE);
    }

    /** Updates the policy with the latest state, and returns the message that this host should send now, if any. */
    Optional<Draft> evaluate(ClusterView cluster, AlertHistory history, Timestamp now) {
        trackHosts(cluster, now);
        problems.update(cluster, history, now);
        List<Finding> firing = problems.firing();
        Set<Integer> firingIds = ids(firing);
        if (!firingIds.equals(idsSentByThisHost) || wasReportedDown(cluster, history)) {
            idsSentByThisHost = null;
        }
        Set<Integer> idsKnownToReceiver =
                idsSentByThisHost == null ? history.lastReceipt().problems() : idsSentByThisHost;
        List<Finding> ongoing = firing.stream().filter(problems::isOngoing).toList();
        List<Finding> ongoingErrors = ongoing.stream().filter(Finding::isError).toList();

        boolean hasNewError = !idsKnownToReceiver.containsAll(ids(ongoingErrors));
        boolean urgent = hasNewError || !history.notices().isEmpty();
        // A failover can be over before any problem fires. Clients noticed it, so it still gets a message.
        boolean briefOutageEnded = history.unreportedOutage() && lostHosts.isEmpty();
        boolean changed = !firingIds.equals(idsKnownToReceiver) || briefOutageEnded;
        urgentSince = urgent ? Optional.of(urgentSince.orElse(now)) : Optional.empty();
        changedSince = changed ? Optional.of(changedSince.orElse(now)) : Optional.empty();

        if (!isDue(firing, history, now) || isInQuietPeriod(now) || !isSender(cluster, history)) {
            return Optional.empty();
        }

        boolean onlyNotices = urgent && idsKnownToReceiver.containsAll(ids(ongoing));
        DeliveryReceipt receipt =
                onlyNotices ? noticeReceipt(idsKnownToReceiver, history) : problemReceipt(ongoing, history);
        List<Finding> listed =
                ongoing.stream().filter(problems::isInLatestReport).toList();
        AlertMessage message = new MessageComposer(cluster, history, listed, now.wall()).compose();
        return Optional.of(new Draft(message, receipt));
    }

    private static DeliveryReceipt problemReceipt(List<Finding> ongoing, AlertHistory history) {
        boolean hasErrors = ongoing.stream().anyMatch(Finding::isError);
        return new DeliveryReceipt(ids(ongoing), noticeIds(history), hasErrors);
    }

    /**
     * Returns the receipt for a message with only notices. It repeats the problems of the previous message, so that a
     * problem that has just ended still gets its resolution later.
     */
    private static DeliveryReceipt noticeReceipt(Set<Integer> idsKnownToReceiver, AlertHistory history) {
        return new DeliveryReceipt(
                idsKnownToReceiver, noticeIds(history), history.lastReceipt().hasErrors());
    }

    private static Set<Integer> noticeIds(AlertHistory history) {
        return history.notices().stream()
                .map(notice -> DeliveryReceipt.id(notice.key()))
                .collect(Collectors.toSet());
    }

    private boolean isDue(List<Finding> firing, AlertHistory history, Timestamp now) {
        // Errors tend to clear one by one while the cluster recovers. Waiting avoids a message for each of them.
        boolean errorsMayClear = history.recovering() && firing.stream().anyMatch(Finding::isError);
        boolean settled = problems.isSettled() && !now.isBefore(settledAfter) && !errorsMayClear;
        return hasLasted(urgentSince, GROUP_WAIT, now)
                || hasLasted(changedSince, settled ? GROUP_WAIT : MAX_SETTLE_TIME, now);
    }

    private boolean isInQuietPeriod(Timestamp now) {
        boolean peersMayBeBooting =
                started.isYoungerThan(START_GRACE, now) && !hostsSeenSinceStart.containsAll(lostHosts);
        return peersMayBeBooting || now.isBefore(quietUntil);
    }

    /**
     * Returns whether this host must correct the latest message, which reported it as down. That happens when this
     * host returns from a suspend, with its own problems unchanged.
     *
     * <p>The message must also list every host that this host cannot reach. Otherwise two hosts that cannot reach
     * each other would correct each other forever.
     */
    private boolean wasReportedDown(ClusterView cluster, AlertHistory history) {
        return Stream.concat(Stream.of(cluster.self()), lostHosts.stream())
                .allMatch(host ->
                        history.lastReceipt().problems().contains(OpenProblems.id(FindingCode.HOST_UNREACHABLE, host)));
    }

    private void trackHosts(ClusterView cluster, Timestamp now) {
        List<String> lostNow = cluster.lostHosts();
        boolean aHostIsBack = !lostNow.containsAll(lostHosts);
        if (inMinority && aHostIsBack) {
            // This host may have been the isolated one, so discard what it observed meanwhile.
            problems.clear();
            quietUntil = now.plus(RECONNECT_TIME);
            settledAfter = now.plus(OpenProblems.RESOLVE_DELAY);
        }
        lostHosts = lostNow;
        inMinority = cluster.isMinority();
        cluster.respondingHosts().forEach(host -> hostsSeenSinceStart.add(host.node()));
    }

    /**
     * Returns whether this host is the sender: the first host by name that has this receiver and no delivery
     * failure. If all have a failure, they take turns. All hosts compute the same result from the same reports.
     */
    private boolean isSender(ClusterView cluster, AlertHistory history) {
        List<HostReport> candidates = cluster.respondingHosts().stream()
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
        return sender.node().equals(cluster.self());
    }

    private static AlertStatus statusOf(HostReport host) {
        return host.alerts().orElse(AlertStatus.OFF);
    }

    private static Set<Integer> ids(List<Finding> findings) {
        return findings.stream().map(OpenProblems::id).collect(Collectors.toSet());
    }

    private static boolean hasLasted(Optional<Timestamp> since, Duration time, Timestamp now) {
        return since.isPresent() && since.get().hasReachedAge(time, now);
    }

    /** Returns whether the current state has been sent and is not about to change. */
    boolean isIdle() {
        return urgentSince.isEmpty() && changedSince.isEmpty() && problems.isSettled();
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
        idsSentByThisHost = draft.receipt().problems();
        urgentSince = Optional.empty();
        changedSince = Optional.empty();
    }

    void onFailure(Timestamp now) {
        quietUntil = now.plus(RETRY_DELAY);
    }
}

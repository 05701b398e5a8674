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
 * describes the current state, and is sent when the open problems have settled and differ from the last message.
 *
 * <p>Every host runs this policy so that any host can take over, but only one of them sends. Nothing is queued:
 * a retry sends the state at the time of the retry. This class does no I/O; {@link Notifier} delivers the
 * messages.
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
    private List<String> lostHosts = List.of();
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
     * The ids of the problems in this host's last message, for as long as they are unchanged. They are not sent
     * again merely because a host with a different view has sent a message since.
     */
    private @Nullable Set<Integer> lastSentIds;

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
        if (!firingIds.equals(lastSentIds) || wasReportedDown(cluster, history)) {
            lastSentIds = null;
        }
        Set<Integer> notifiedIds = lastSentIds == null ? history.lastReceipt().problems() : lastSentIds;
        List<Finding> open = firing.stream().filter(problems::isOpen).toList();
        // A notice or a new error is sent promptly. Any other change waits until the state has settled.
        List<Finding> openErrors = open.stream().filter(OpenProblems::isError).toList();
        boolean urgent = !history.notices().isEmpty() || !notifiedIds.containsAll(ids(openErrors));
        boolean changed = !firingIds.equals(notifiedIds) || (history.unreportedOutage() && lostHosts.isEmpty());
        urgentSince = urgent ? Optional.of(urgentSince.orElse(now)) : Optional.empty();
        changedSince = changed ? Optional.of(changedSince.orElse(now)) : Optional.empty();

        if (!isDue(firing, history, now) || isInQuietPeriod(now) || !isSender(cluster, history)) {
            return Optional.empty();
        }

        Set<Integer> notices = history.notices().stream()
                .map(notice -> DeliveryReceipt.id(notice.key()))
                .collect(Collectors.toSet());
        // A message with only notices resolves nothing, so the end of an incident still gets its own message.
        boolean onlyNotices = urgent && notifiedIds.containsAll(ids(open));
        DeliveryReceipt receipt;
        if (onlyNotices) {
            receipt = new DeliveryReceipt(
                    notifiedIds, notices, history.lastReceipt().hasErrors());
        } else {
            receipt = new DeliveryReceipt(ids(open), notices, !openErrors.isEmpty());
        }
        List<Finding> listed = open.stream().filter(problems::isReported).toList();
        return Optional.of(new Draft(new MessageComposer(cluster, history, listed, now.wall()).compose(), receipt));
    }

    private boolean isDue(List<Finding> firing, AlertHistory history, Timestamp now) {
        boolean errorsMayClear = history.recovering() && firing.stream().anyMatch(OpenProblems::isError);
        boolean settled = problems.isSettled() && !now.isBefore(settledAfter) && !errorsMayClear;
        return hasLasted(urgentSince, GROUP_WAIT, now)
                || hasLasted(changedSince, settled ? GROUP_WAIT : MAX_SETTLE_TIME, now);
    }

    private boolean isInQuietPeriod(Timestamp now) {
        boolean peersMayBeBooting = started.isWithin(START_GRACE, now) && !hostsSeenSinceStart.containsAll(lostHosts);
        return peersMayBeBooting || now.isBefore(quietUntil);
    }

    /**
     * Returns whether the latest message reported as down both this host and every host that this host cannot reach.
     * Without the second condition, two hosts that cannot reach each other would correct each other forever.
     */
    private boolean wasReportedDown(ClusterView cluster, AlertHistory history) {
        return Stream.concat(Stream.of(cluster.self()), lostHosts.stream())
                .allMatch(host ->
                        history.lastReceipt().problems().contains(OpenProblems.id(FindingCode.HOST_SILENT, host)));
    }

    private void trackHosts(ClusterView cluster, Timestamp now) {
        List<String> lostNow = cluster.lostHosts();
        if (inMinority && !lostNow.containsAll(lostHosts)) {
            // A host is back. This host may have been the isolated one, so discard what it observed meanwhile.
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
     * failure.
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
        return since.isPresent() && !since.get().isWithin(time, now);
    }

    /** Returns whether the current state has been sent and is not about to change. */
    boolean isIdle() {
        return urgentSince.isEmpty() && changedSince.isEmpty() && problems.isSettled();
    }

    /**
     * Returns whether the caller must probe the receiver, and call {@link #onFailure} if it is unreachable. After a
     * partition, a host reaches the receiver sooner than its peers. Without the retry delay it would then report the
     * peers as lost.
     */
    boolean needsProbe() {
        return inMinority && !isIdle();
    }

    void onDelivered(Draft draft) {
        lastSentIds = draft.receipt().problems();
        urgentSince = Optional.empty();
        changedSince = Optional.empty();
    }

    void onFailure(Timestamp now) {
        quietUntil = now.plus(RETRY_DELAY);
    }
}

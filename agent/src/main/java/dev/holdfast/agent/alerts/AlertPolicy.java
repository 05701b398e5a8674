package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.history.Receipt;
import dev.holdfast.agent.status.AlertStatus;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this host sends a summary to one receiver: when the open problems differ from what the receiver was last told, and
 * have settled. Every host runs it, so that any can take over, but only the elected one sends. Nothing is queued, so a retry sends
 * the summary of its own time. Pure.
 */
final class AlertPolicy {
    /** Problems that fire within this time share a message. */
    private static final Duration GROUP_WAIT = Duration.ofSeconds(4);

    /** How long hosts need to reconnect and exchange their receipts once the network is back. */
    private static final Duration RECONNECT = Duration.ofSeconds(14);

    /** Grace period after a start, in which hosts that boot are not missed yet and open problems are found again. */
    private static final Duration START_GRACE = Duration.ofSeconds(44);

    private static final Duration RETRY = Duration.ofSeconds(29);

    /** While delivery fails on all hosts, they take turns of this length. */
    private static final Duration TURN = Duration.ofMinutes(1);

    /** Problems that come and go delay a message for this long at most. */
    private static final Duration MAX_SETTLING = Duration.ofMinutes(5);

    private final String receiver;
    private final Moment started;
    private final OpenProblems problems = new OpenProblems();
    private final Set<String> heard = new HashSet<>();
    private List<String> lost = List.of();
    private boolean minority;
    private Moment quietUntil;
    private Moment settledAfter;
    private @Nullable Moment newsSince;
    private @Nullable Moment changedSince;

    /** What this host has sent and still sees. It is not repeated when a host with another view has spoken since. */
    private @Nullable Set<Integer> sent;

    /** A message, and the receipt to record once it is delivered. */
    record Draft(Message message, Receipt receipt) {}

    AlertPolicy(String receiver, Moment now) {
        this.receiver = receiver;
        this.started = now;
        this.quietUntil = now.plus(RECONNECT);
        this.settledAfter = now.plus(START_GRACE);
    }

    /** Takes the latest state, and returns the message that this host should send now. */
    Optional<Draft> next(ClusterState cluster, AlertHistory history, Moment now) {
        trackHosts(cluster, now);
        problems.update(cluster, history, now);
        List<Finding> firing = problems.firing();
        Set<Integer> ids = ids(firing);
        if (!ids.equals(sent) || wasReportedDown(cluster, history)) {
            sent = null;
        }
        Set<Integer> told = sent == null ? history.last().problems() : sent;
        List<Finding> present = firing.stream().filter(problems::isOpen).toList();
        // A notice or a new error is sent promptly. Any other change waits until the state has settled.
        boolean news = !history.notices().isEmpty()
                || !told.containsAll(
                        ids(present.stream().filter(OpenProblems::isError).toList()));
        boolean changed = !ids.equals(told) || (history.unreportedOutage() && lost.isEmpty());
        newsSince = news ? Objects.requireNonNullElse(newsSince, now) : null;
        changedSince = changed ? Objects.requireNonNullElse(changedSince, now) : null;

        boolean settled = problems.isSettled()
                && !now.isBefore(settledAfter)
                && !(history.recovering() && firing.stream().anyMatch(OpenProblems::isError));
        boolean due = hasLasted(newsSince, GROUP_WAIT, now)
                || hasLasted(changedSince, settled ? GROUP_WAIT : MAX_SETTLING, now);
        boolean booting = started.isWithin(START_GRACE, now) && !heard.containsAll(lost);
        if (!due || booting || now.isBefore(quietUntil) || !isSender(cluster, history)) {
            return Optional.empty();
        }

        Set<Integer> notices = history.notices().stream()
                .map(notice -> Receipt.id(notice.key()))
                .collect(Collectors.toSet());
        // A bare notice resolves nothing, so the end of an incident still gets its own message.
        Receipt receipt = news && told.containsAll(ids(present))
                ? new Receipt(told, notices, history.last().urgent())
                : new Receipt(ids(present), notices, present.stream().anyMatch(OpenProblems::isError));
        List<Finding> listed = present.stream().filter(problems::isReported).toList();
        return Optional.of(new Draft(new Summary(cluster, history, listed, now.wall()).message(), receipt));
    }

    /**
     * Returns whether the latest message called this host down, as well as all that it misses. Without the second condition, two hosts
     * that miss each other would correct each other for ever.
     */
    private boolean wasReportedDown(ClusterState cluster, AlertHistory history) {
        return Stream.concat(Stream.of(cluster.self()), lost.stream())
                .allMatch(host -> history.last().problems().contains(OpenProblems.id(Code.HOST_SILENT, host)));
    }

    private void trackHosts(ClusterState cluster, Moment now) {
        List<String> lostNow = cluster.lostHosts();
        if (minority && !lostNow.containsAll(lost)) {
            // This host may have been the one that was away, so what it saw meanwhile counts for nothing.
            problems.clear();
            quietUntil = now.plus(RECONNECT);
            settledAfter = now.plus(OpenProblems.RESOLVE);
        }
        lost = lostNow;
        minority = cluster.isMinority();
        cluster.answering().forEach(host -> heard.add(host.node()));
    }

    /** The sender is the first host by name that has this receiver and has not failed to reach it. */
    private boolean isSender(ClusterState cluster, AlertHistory history) {
        List<HostReport> able = cluster.answering().stream()
                .filter(host -> statusOf(host).receivers().contains(receiver))
                .toList();
        if (able.isEmpty()) {
            return false;
        }
        return able.stream()
                .filter(host -> !statusOf(host).failing().containsKey(receiver))
                .findFirst()
                .orElseGet(() -> able.get(Math.floorMod(history.clockMillis() / TURN.toMillis(), able.size())))
                .node()
                .equals(cluster.self());
    }

    private static AlertStatus statusOf(HostReport host) {
        return Objects.requireNonNullElse(host.alerts(), AlertStatus.OFF);
    }

    private static Set<Integer> ids(List<Finding> findings) {
        return findings.stream().map(OpenProblems::id).collect(Collectors.toSet());
    }

    private static boolean hasLasted(@Nullable Moment since, Duration time, Moment now) {
        return since != null && !since.isWithin(time, now);
    }

    /** Returns whether the receiver knows the current state, and that state is not about to change. */
    boolean isIdle() {
        return newsSince == null && changedSince == null && problems.isSettled();
    }

    /**
     * Returns whether the caller must check that the receiver is reachable, and report a failure. A host that was cut off reaches its
     * receiver again sooner than its peers, and would otherwise announce their loss just after the repair.
     */
    boolean needsProbe() {
        return minority && !isIdle();
    }

    void onDelivered(Draft draft) {
        sent = draft.receipt().problems();
        newsSince = null;
        changedSince = null;
    }

    void onFailure(Moment now) {
        quietUntil = now.plus(RETRY);
    }
}

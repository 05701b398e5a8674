package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.AlertsConfig.Receiver;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends alerts to one receiver (a webhook or a command). For each cluster update, a background job:
 * <ol>
 * <li>asks the {@link AlertPolicy} whether this host should send a message;
 * <li>if this host may be cut off, <em>probes</em> the receiver by opening a connection, and postpones all
 * messages if that fails;
 * <li>delivers the message, and records a receipt in the replicated history, so that no host repeats it.
 * </ol>
 *
 * <p>Only one host of the cluster sends: the first by name whose {@link #status} shows no failure. Recording a
 * failure here therefore passes the role to the next host.
 *
 * <p>Thread-safe. The lock is never held during a probe or a delivery.
 */
final class Notifier {
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final HistoryRecorder history;
    private final Scheduler.Job job;

    /** The newest update that the job has not taken yet. Older updates are dropped. */
    private final AtomicReference<@Nullable ClusterView> pendingUpdate = new AtomicReference<>();

    private volatile Optional<? extends Receiver> receiver = Optional.empty();
    private volatile boolean idle = true;

    /** Used only by the job. Null while no receiver is configured. */
    private @Nullable AlertPolicy policy;

    // The remaining fields are guarded by this.

    /** Why the latest delivery to the current receiver failed; null if it did not. */
    private @Nullable DeliveryFailure deliveryFailure;

    /** When a delivery last failed, on the logical clock that the hosts' histories share. */
    private long failedAtMillis;

    /** Why the probe for the latest update failed; null if it passed or was not needed. */
    private @Nullable DeliveryFailure probeFailure;

    private long deliveredCount;
    private long failedCount;

    Notifier(String name, HistoryRecorder history, Scheduler scheduler) {
        this.history = history;
        this.job = scheduler.every(name, () -> Scheduler.UNTIL_WOKEN, this::run);
    }

    /** Sets or removes the receiver. A change clears the recorded delivery failure. */
    synchronized void setReceiver(Optional<? extends Receiver> newReceiver) {
        if (!newReceiver.equals(receiver)) {
            receiver = newReceiver;
            deliveryFailure = null;
        }
    }

    /** Hands the cluster's latest state to the job. Never blocks. */
    void update(ClusterView cluster) {
        pendingUpdate.set(cluster);
        job.wake();
    }

    private void run() throws InterruptedException {
        ClusterView cluster = pendingUpdate.getAndSet(null);
        if (cluster == null) {
            return;
        }
        Optional<? extends Receiver> target = receiver;
        if (target.isEmpty()) {
            policy = null;
            idle = true;
            return;
        }
        if (policy == null) {
            policy = new AlertPolicy(configKey(target.get()), now());
        }
        sendIfDue(policy, target.get(), cluster);
    }

    private void sendIfDue(AlertPolicy activePolicy, Receiver target, ClusterView cluster) throws InterruptedException {
        AlertHistory alertHistory = history.alertHistory(configKey(target));
        Optional<AlertPolicy.Draft> draft = activePolicy.evaluate(cluster, alertHistory, now());
        idle = activePolicy.isIdle();
        Optional<DeliveryFailure> failedProbe =
                activePolicy.needsProbe() ? AlertSender.probe(target, TIMEOUT) : Optional.empty();
        updateFailures(alertHistory.lastSentMillis(), failedProbe);
        if (failedProbe.isPresent()) {
            activePolicy.onFailure(now());
        } else if (draft.isPresent()) {
            Optional<DeliveryFailure> failure = deliver(target, draft.get().message());
            if (failure.isEmpty()) {
                activePolicy.onDelivered(draft.get());
                history.recordDelivery(configKey(target), draft.get().receipt());
            } else {
                activePolicy.onFailure(now());
            }
        }
    }

    /**
     * Stores the probe's result. Clears a delivery failure once any host has delivered a later message, so that this
     * host can be the sender again.
     */
    private synchronized void updateFailures(long lastSentByAnyHostMillis, Optional<DeliveryFailure> failedProbe) {
        probeFailure = failedProbe.orElse(null);
        if (lastSentByAnyHostMillis > failedAtMillis) {
            deliveryFailure = null;
        }
    }

    /** Makes one delivery attempt on the calling thread and counts it. Returns the failure, or empty on success. */
    Optional<DeliveryFailure> deliver(Receiver target, AlertMessage message) throws InterruptedException {
        Optional<DeliveryFailure> failure = AlertSender.send(target, message, TIMEOUT);
        synchronized (this) {
            if (failure.isEmpty()) {
                deliveredCount++;
                LOG.info("Message sent by {}: {}", target, message.title());
            } else {
                failedCount++;
                failedAtMillis = history.alertHistory(configKey(target)).clockMillis();
            }
            // A replaced webhook gets one last message, whose result says nothing about the current receiver.
            if (receiver.equals(Optional.of(target))) {
                deliveryFailure = failure.orElse(null);
            }
        }
        return failure;
    }

    Optional<? extends Receiver> receiver() {
        return receiver;
    }

    /** Returns whether, as of the latest update, no message is pending or likely to become due. */
    boolean isIdle() {
        return idle;
    }

    /** Returns the counters and the current failure, which the other hosts read in order to elect the sender. */
    synchronized AlertStatus status() {
        List<String> keys = receiver.map(Notifier::configKey).stream().toList();
        DeliveryFailure failure = probeFailure != null ? probeFailure : deliveryFailure;
        Map<String, String> failing = Map.of();
        if (failure != null && !keys.isEmpty()) {
            failing = Map.of(keys.getFirst(), failure.toString());
        }
        return new AlertStatus(keys, deliveredCount, failedCount, failing);
    }

    /** Returns the key, such as {@code alerts.url}, that identifies the receiver on all hosts. */
    private static String configKey(Receiver target) {
        return target.toString();
    }

    private static Timestamp now() {
        return HealClock.system().timestamp();
    }
}

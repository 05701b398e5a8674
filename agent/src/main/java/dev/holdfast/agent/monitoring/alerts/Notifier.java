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
 * Sends alerts to one receiver (a webhook or a command). A background job feeds each cluster update to the
 * {@link AlertPolicy}, delivers the resulting message, and records a receipt in the history. Successes and
 * failures are counted for the status.
 */
final class Notifier {
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final HistoryRecorder history;
    private final Scheduler.Job job;
    private final AtomicReference<@Nullable ClusterView> pendingUpdate = new AtomicReference<>();
    private volatile Optional<? extends Receiver> receiver = Optional.empty();
    private volatile boolean idle = true;
    private @Nullable AlertPolicy policy;
    private long failedAtMillis;
    private Map<String, String> failureByReceiver = Map.of();
    private @Nullable DeliveryFailure probeFailure;
    private long delivered;
    private long failed;

    Notifier(String name, HistoryRecorder history, Scheduler scheduler) {
        this.history = history;
        this.job = scheduler.every(name, () -> Scheduler.UNTIL_WOKEN, this::run);
    }

    /** Sets or removes the receiver. A change clears the recorded delivery failure. */
    synchronized void setReceiver(Optional<? extends Receiver> newReceiver) {
        if (!newReceiver.equals(receiver)) {
            receiver = newReceiver;
            failureByReceiver = Map.of();
        }
    }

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
            policy = new AlertPolicy(target.get().toString(), now());
        }
        sendIfDue(policy, target.get(), cluster);
    }

    private void sendIfDue(AlertPolicy activePolicy, Receiver target, ClusterView cluster) throws InterruptedException {
        AlertHistory alertHistory = history.alertHistory(target.toString());
        Optional<AlertPolicy.Draft> draft = activePolicy.evaluate(cluster, alertHistory, now());
        idle = activePolicy.isIdle();
        Optional<DeliveryFailure> probeResult =
                activePolicy.needsProbe() ? AlertSender.probe(target, TIMEOUT) : Optional.empty();
        updateFailures(alertHistory.lastSentMillis(), probeResult);
        if (probeResult.isPresent()) {
            activePolicy.onFailure(now());
        } else if (draft.isPresent()) {
            Optional<DeliveryFailure> failure = deliver(target, draft.get().message());
            if (failure.isEmpty()) {
                activePolicy.onDelivered(draft.get());
                history.recordDelivery(target.toString(), draft.get().receipt());
            } else {
                activePolicy.onFailure(now());
            }
        }
    }

    /**
     * Stores the probe's result. Clears a delivery failure once any host has delivered a later message, so that this
     * host can be the sender again.
     */
    private synchronized void updateFailures(long sentMillis, Optional<DeliveryFailure> probeResult) {
        probeFailure = probeResult.orElse(null);
        if (sentMillis > failedAtMillis) {
            failureByReceiver = Map.of();
        }
    }

    /** Makes one delivery attempt on the calling thread and counts it. Returns the failure, or empty on success. */
    Optional<DeliveryFailure> deliver(Receiver target, AlertMessage message) throws InterruptedException {
        Optional<DeliveryFailure> failure = AlertSender.send(target, message, TIMEOUT);
        synchronized (this) {
            if (failure.isEmpty()) {
                delivered++;
                LOG.info("Message sent by {}: {}", target, message.title());
            } else {
                failed++;
                failedAtMillis = history.alertHistory(target.toString()).clockMillis();
            }
            if (receiver.equals(Optional.of(target))) {
                failureByReceiver = failure.map(cause -> Map.of(target.toString(), cause.toString()))
                        .orElse(Map.of());
            }
        }
        return failure;
    }

    Optional<? extends Receiver> receiver() {
        return receiver;
    }

    boolean isIdle() {
        return idle;
    }

    synchronized AlertStatus status() {
        List<String> keys = receiver.map(Object::toString).stream().toList();
        Map<String, String> failing = failureByReceiver;
        if (probeFailure != null && !keys.isEmpty()) {
            failing = Map.of(keys.getFirst(), probeFailure.toString());
        }
        return new AlertStatus(keys, delivered, failed, failing);
    }

    private static Timestamp now() {
        return HealClock.system().timestamp();
    }
}

package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.AlertsConfig.Receiver;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.host.HealClock;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends alerts to one receiver (a webhook or a command). For each cluster update, a background job:
 *
 * <ol>
 *   <li>asks the {@link AlertPolicy} whether this host should send a notification;
 *   <li>if this host may be isolated, <em>probes</em> the receiver by opening a connection, and postpones all
 *       notifications if that fails;
 *   <li>delivers the notification, and records a receipt in the replicated history, so that no host repeats it.
 * </ol>
 *
 * <p>Only one host of the cluster sends: the first by name whose {@link #status} shows no failure. Recording a failure
 * here therefore passes the role to the next host.
 *
 * <p>Any thread may call the methods. Only {@link #deliver} waits for the receiver.
 */
final class Notifier {
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final HistoryRecorder history;
    private final Supplier<InetSocketAddress> httpAddress;
    private final Scheduler.Job job;
    private final DeliveryState state = new DeliveryState();

    /** The newest update that the job has not taken yet. Older updates are dropped. */
    private final AtomicReference<@Nullable Problems> pendingUpdate = new AtomicReference<>();

    private volatile boolean idle = true;

    /** Used only by the job. Null while no receiver is configured. */
    private @Nullable AlertPolicy policy;

    Notifier(String name, HistoryRecorder history, Supplier<InetSocketAddress> httpAddress, Scheduler scheduler) {
        this.history = history;
        this.httpAddress = httpAddress;
        this.job = scheduler.every(name, () -> Scheduler.UNTIL_WOKEN, this::run);
    }

    /** Sets or removes the receiver. A change clears the recorded delivery failure. */
    void setReceiver(Optional<? extends Receiver> receiver) {
        state.setReceiver(receiver);
    }

    /** Hands the cluster's latest state to the job. Never blocks. */
    void update(Problems problems) {
        pendingUpdate.set(problems);
        job.wake();
    }

    private void run() throws InterruptedException {
        Problems problems = pendingUpdate.getAndSet(null);
        if (problems == null) {
            return;
        }
        Optional<? extends Receiver> target = state.receiver();
        if (target.isEmpty()) {
            policy = null;
            idle = true;
            return;
        }
        if (policy == null) {
            policy = new AlertPolicy(target.get().configKey(), httpAddress, now());
        }
        sendIfDue(policy, target.get(), problems);
    }

    private void sendIfDue(AlertPolicy activePolicy, Receiver target, Problems problems) throws InterruptedException {
        AlertHistory alertHistory = history.alertHistory(target.configKey());
        Optional<AlertPolicy.Draft> draft = activePolicy.evaluate(problems, alertHistory, now());
        idle = activePolicy.isIdle();

        Optional<DeliveryFailure> probeFailure = Optional.empty();
        if (activePolicy.needsProbe()) {
            probeFailure = AlertSender.probe(target, TIMEOUT);
        }
        state.updateFailures(probeFailure, alertHistory.lastSentMillis());
        if (probeFailure.isPresent()) {
            activePolicy.onFailure(now());
            return;
        }
        // A probe can take several seconds, in which the cluster may have changed.
        Problems newer = pendingUpdate.getAndSet(null);
        if (newer != null) {
            draft = activePolicy.evaluate(newer, history.alertHistory(target.configKey()), now());
            idle = activePolicy.isIdle();
        }
        if (draft.isEmpty()) {
            return;
        }

        // A draft without a message only renews receipts that the event log is about to evict.
        Optional<AlertMessage> message = draft.get().message();
        if (message.isPresent() && state.isBackingOff(now())) {
            return;
        }
        if (message.isPresent() && deliver(target, message.get()).isPresent()) {
            activePolicy.onFailure(now());
            return;
        }
        activePolicy.onDelivered(draft.get());
        history.recordDelivery(target.configKey(), draft.get().receipt());
    }

    /** Makes one delivery attempt on the calling thread and counts it. Returns the failure, or empty on success. */
    Optional<DeliveryFailure> deliver(Receiver target, AlertMessage message) throws InterruptedException {
        Optional<DeliveryFailure> failure = AlertSender.send(target, message, TIMEOUT);
        if (failure.isPresent()) {
            long nowMillis = history.alertHistory(target.configKey()).clockMillis();
            state.recordFailure(target, failure.get(), nowMillis, now());
        } else {
            state.recordSuccess(target);
            LOG.info("Sent a notification to {}: {}", target.configKey(), message.title());
        }
        return failure;
    }

    Optional<? extends Receiver> receiver() {
        return state.receiver();
    }

    /** Returns whether, as of the latest update, no notification is pending or likely to become due. */
    boolean isIdle() {
        return idle;
    }

    /** Returns the counters and the current failure, which the other hosts read in order to elect the sender. */
    AlertStatus status() {
        return state.status();
    }

    private static Timestamp now() {
        return HealClock.system().timestamp();
    }
}

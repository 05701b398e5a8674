package dev.holdfast.agent.alerts;

import dev.holdfast.agent.config.AlertsConfig.Receiver;
import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.history.Recorder;
import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.agent.status.AlertStatus;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the {@link AlertPolicy} of one receiver, and counts the results. */
final class Notifier {
    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Recorder history;
    private final Scheduler.Job job;
    private final AtomicReference<@Nullable ClusterState> latest = new AtomicReference<>();
    private volatile Optional<? extends Receiver> receiver = Optional.empty();
    private volatile boolean idle = true;
    private @Nullable AlertPolicy policy;
    private long failedAtMillis;
    private Map<String, String> failing = Map.of();
    private @Nullable Failure probeFailure;
    private long delivered;
    private long failed;

    Notifier(String name, Recorder history, Scheduler scheduler) {
        this.history = history;
        this.job = scheduler.every(name, () -> Scheduler.UNTIL_WOKEN, this::run);
    }

    synchronized void apply(Optional<? extends Receiver> next) {
        if (!next.equals(receiver)) {
            receiver = next;
            failing = Map.of();
        }
    }

    void update(ClusterState cluster) {
        latest.set(cluster);
        job.wake();
    }

    private void run() throws InterruptedException {
        ClusterState cluster = latest.getAndSet(null);
        if (cluster == null) {
            return;
        }
        Receiver to = receiver.orElse(null);
        if (to == null) {
            policy = null;
            idle = true;
            return;
        }
        if (policy == null) {
            policy = new AlertPolicy(to.toString(), now());
        }
        step(policy, to, cluster);
    }

    private void step(AlertPolicy rules, Receiver to, ClusterState cluster) throws InterruptedException {
        AlertHistory past = history.alertHistory(to.toString());
        AlertPolicy.Draft draft = rules.next(cluster, past, now()).orElse(null);
        idle = rules.isIdle();
        Optional<Failure> unreachable = rules.needsProbe() ? Delivery.probe(to, TIMEOUT) : Optional.empty();
        updateFailures(past.lastSentMillis(), unreachable);
        if (unreachable.isPresent()) {
            rules.onFailure(now());
        } else if (draft != null) {
            if (deliver(to, draft.message()).isEmpty()) {
                rules.onDelivered(draft);
                history.delivered(to.toString(), draft.receipt());
            } else {
                rules.onFailure(now());
            }
        }
    }

    /** A failed delivery is over once another host has got a message through. This host then tries the next one again. */
    private synchronized void updateFailures(long sentMillis, Optional<Failure> unreachable) {
        probeFailure = unreachable.orElse(null);
        if (sentMillis > failedAtMillis) {
            failing = Map.of();
        }
    }

    /** Makes one attempt on the calling thread, and counts it. */
    Optional<Failure> deliver(Receiver to, Message message) throws InterruptedException {
        Optional<Failure> failure = Delivery.attempt(to, message, TIMEOUT);
        synchronized (this) {
            if (failure.isEmpty()) {
                delivered++;
                LOG.info("Message sent by {}: {}", to, message.title());
            } else {
                failed++;
                failedAtMillis = history.alertHistory(to.toString()).clockMillis();
            }
            if (receiver.equals(Optional.of(to))) {
                failing = failure.map(why -> Map.of(to.toString(), why.toString()))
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
        return new AlertStatus(
                keys,
                delivered,
                failed,
                probeFailure == null || keys.isEmpty() ? failing : Map.of(keys.getFirst(), probeFailure.toString()));
    }

    private static Moment now() {
        return HealClock.system().moment();
    }
}

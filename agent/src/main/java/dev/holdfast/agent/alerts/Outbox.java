package dev.holdfast.agent.alerts;

import dev.holdfast.agent.config.AlertsConfig.Receiver;
import dev.holdfast.agent.status.AlertStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The messages for one receiver, delivered in order. It has a thread only while some wait. */
final class Outbox {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    /** The pause doubles after each failure. A message that has waited for {@code maxAge} is dropped. */
    record Limits(int capacity, Duration timeout, Duration firstPause, Duration maxPause, Duration maxAge) {
        /** The receiver may run in the Swarm itself, so a message must outlast a heal. */
        static final Limits USUAL = new Limits(
                100, Duration.ofSeconds(15), Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofMinutes(30));
    }

    private record Waiting(Message message, long sinceNanos) {}

    private record Attempt(Receiver receiver, Waiting waiting) {}

    private final Limits limits;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private final Semaphore retryNow = new Semaphore(0);
    private Optional<? extends Receiver> receiver = Optional.empty();
    private Map<String, String> failing = Map.of();
    private @Nullable Thread sender;
    private long delivered;
    private long failed;
    private long dropped;

    Outbox(Limits limits) {
        this.limits = limits;
    }

    /** What waits goes to the new receiver, so a corrected URL loses nothing. */
    synchronized void apply(Optional<? extends Receiver> next) {
        if (!next.equals(receiver)) {
            receiver = next;
            failing = Map.of();
            retryNow.release();
        }
        while (next.isEmpty() && !queue.isEmpty()) {
            dropOldest("stopped");
        }
    }

    synchronized void add(Message message) {
        if (receiver.isEmpty()) {
            return;
        }
        if (queue.size() == limits.capacity()) {
            dropOldest("queue-full");
        }
        queue.add(new Waiting(message, System.nanoTime()));
        if (sender == null) {
            sender = Thread.ofVirtual().name("alerts").start(this::drain);
        }
    }

    private void drain() {
        long pause = limits.firstPause().toNanos();
        try {
            for (Attempt next = next(); next != null; next = next()) {
                if (settle(next, deliver(next.receiver(), next.waiting().message()))) {
                    pause = limits.firstPause().toNanos();
                } else if (!retryNow.tryAcquire(pause, TimeUnit.NANOSECONDS)) {
                    pause = Math.min(2 * pause, limits.maxPause().toNanos());
                }
            }
        } catch (InterruptedException e) {
            // The agent stops.
        }
    }

    private synchronized @Nullable Attempt next() {
        retryNow.drainPermits();
        while (!queue.isEmpty()
                && System.nanoTime() - queue.getFirst().sinceNanos()
                        > limits.maxAge().toNanos()) {
            dropOldest("too-old");
        }
        if (queue.isEmpty()) {
            sender = null;
            return null;
        }
        return new Attempt(receiver.orElseThrow(), queue.getFirst());
    }

    /** {@return whether the message needs no further attempt} */
    private synchronized boolean settle(Attempt attempt, Optional<Failure> failure) {
        if (failure.isEmpty()) {
            queue.remove(attempt.waiting());
            return true;
        }
        boolean hopeless = failure.get().reason() == Failure.Reason.REJECTED
                && attempt.waiting().equals(queue.peek());
        if (hopeless) {
            dropOldest(Failure.Reason.REJECTED.label());
        }
        return hopeless;
    }

    /** Makes one attempt on the calling thread, and counts it. */
    Optional<Failure> deliver(Receiver to, Message message) throws InterruptedException {
        Optional<Failure> failure = Delivery.attempt(to, message, limits.timeout());
        synchronized (this) {
            if (failure.isEmpty()) {
                delivered++;
                retryNow.release();
            } else {
                failed++;
            }
            if (receiver.equals(Optional.of(to))) {
                failing = failure.map(why -> Map.of(to.toString(), why.toString()))
                        .orElse(Map.of());
            }
        }
        return failure;
    }

    private void dropOldest(String reason) {
        dropped++;
        LOG.warn(
                "A message was not delivered: {} [{}]",
                queue.removeFirst().message().text(),
                reason);
    }

    synchronized Optional<? extends Receiver> receiver() {
        return receiver;
    }

    synchronized AlertStatus status() {
        return new AlertStatus(receiver.isPresent(), delivered, failed, dropped, failing);
    }

    /** Gives what waits a last chance. */
    void close(Duration limit) throws InterruptedException {
        Thread last;
        synchronized (this) {
            last = sender;
        }
        if (last != null) {
            retryNow.release();
            last.join(limit);
            last.interrupt();
        }
        apply(Optional.empty());
    }
}

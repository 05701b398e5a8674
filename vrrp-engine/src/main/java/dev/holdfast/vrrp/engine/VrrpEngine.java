package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.RealTimeScheduling;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the virtual routers of this host on one event loop. Thread-safe. Methods that return a future do not block; their work runs on the loop. A
 * future fails with an {@link EngineException} or an {@link IllegalArgumentException} with a message for the operator.
 */
public class VrrpEngine implements AutoCloseable {

    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final EngineLoop loop;
    private final InstanceManager manager;
    private @Nullable CompletableFuture<Void> stopping;

    /**
     * Opens the sockets that every instance shares.
     *
     * @param listener receives transitions, rejected packets and errors, on the event loop
     * @throws EngineException if this is not Linux, or the process lacks CAP_NET_ADMIN or CAP_NET_RAW
     */
    public VrrpEngine(EngineListener listener) {
        this(listener, work -> new Thread(work, "vrrp"));
    }

    /** Lets the caller create the loop's thread, because sockets belong to that thread's network namespace. */
    VrrpEngine(EngineListener listener, ThreadFactory threads) {
        this.loop = new EngineLoop(threads);
        try {
            this.manager = loop.call(() -> InstanceManager.open(loop, listener)).join();
        } catch (CompletionException e) {
            loop.shutdown().join();
            throw e.getCause() instanceof EngineException known
                    ? known
                    : new EngineException("cannot start VRRP: " + e.getCause(), e);
        }
    }

    /**
     * Applies a configuration: the first call starts the instances, a later one is a reload. Unchanged instances are
     * not interrupted; changed ones keep their state and the addresses that stay; removed ones resign and release.
     * Another interface, family or virtual router id makes it another virtual router: the old one is removed and the
     * new one starts. Another name does not.
     *
     * @param spec all instances and sync groups of this host
     * @param tracked names of the instances that have trackers. A new one, unless it is the owner, does not preempt until {@link #track} allows it
     * @return completes when it is done; fails with {@link IllegalArgumentException}, and nothing changed, for a bad
     *     spec
     */
    public CompletableFuture<Void> apply(EngineSpec spec, Set<String> tracked) {
        return run(() -> manager.apply(spec, tracked));
    }

    /**
     * Sets the result of an instance's trackers: its effective priority, and faults that force it into FAULT. Applies
     * until the next call. An unknown instance is ignored, because a reload may have removed it meanwhile.
     *
     * @param instance the instance's name
     * @param outcome the trackers' result
     */
    public CompletableFuture<Void> track(String instance, EffectivePriority outcome) {
        return run(() -> manager.track(instance, outcome));
    }

    /**
     * Turns real-time scheduling (SCHED_RR, lowest priority) on or off for the event loop and the garbage collector. With
     * it, advertisements and failovers don't wait for a CPU on a busy host. It is off at first.
     *
     * @return completes, not on the loop, with why the kernel refused, as text; empty if it did not. The engine runs in
     *     either case
     */
    public CompletableFuture<Optional<String>> realTime(boolean wanted) {
        return loop.call(() -> manager.realTime(wanted))
                .thenApplyAsync(refused -> refused.isPresent() ? refused : RealTimeScheduling.setCollector(wanted));
    }

    /**
     * Limits the announcements of all instances, so that many failovers don't flood the segment. Excess frames are delayed. The default is
     * {@link AnnounceRateLimiter#DEFAULT_PER_SECOND}.
     *
     * @param framesPerSecond {@link AnnounceRateLimiter#MIN_PER_SECOND}..{@link AnnounceRateLimiter#MAX_PER_SECOND}; a gratuitous ARP is two
     */
    public CompletableFuture<Void> limitAnnouncements(int framesPerSecond) {
        return run(() -> manager.limitAnnouncements(framesPerSecond));
    }

    /** Every instance as it is now, in the order of the configuration. */
    public CompletableFuture<List<InstanceStatus>> status() {
        return loop.call(manager::status);
    }

    /** The status of the engine as a whole. */
    public CompletableFuture<EngineStatus> engineStatus() {
        return loop.call(manager::engineStatus);
    }

    /** Refused datagrams that belong to no instance (unknown virtual router id, broken header), by interface. */
    public CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface() {
        return loop.call(manager::rejectedByInterface);
    }

    /**
     * Lets another host take over, without a moment in which nobody answers for the addresses: the MASTER resigns and
     * holds them until its successor has announced them. Afterwards it obeys any MASTER until that one is gone or
     * resigns, or until the next {@link #apply}. If nobody follows, it stays MASTER.
     *
     * @param instance the name of an instance, which hands over with its sync group; empty: every MASTER
     * @return completes when it is over, which takes two to three times the longest Skew_Time at most; fails with
     *     {@link IllegalArgumentException} for an unknown instance
     */
    public CompletableFuture<List<HandoverResult>> handOver(Optional<String> instance) {
        return handovers(() -> manager.handOver(instance));
    }

    /** Lets an instance and its sync group preempt again after {@link #handOver}. An unknown name is ignored. */
    public CompletableFuture<Void> resumePreemption(String instance) {
        return run(() -> manager.resumePreemption(instance));
    }

    /**
     * Lets each MASTER hand over, then calls {@link #stop}.
     *
     * @param limit the timeout for all handovers; the engine then stops anyway
     */
    public CompletableFuture<Void> leave(Duration limit) {
        return handovers(manager::leave)
                .completeOnTimeout(List.of(), limit.toNanos(), TimeUnit.NANOSECONDS)
                .handle((_, _) -> null)
                .thenCompose(_ -> stop());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Both futures are waited for: the outer one gives the inner one.
    private CompletableFuture<List<HandoverResult>> handovers(
            Callable<CompletableFuture<List<HandoverResult>>> command) {
        return loop.call(command).thenCompose(results -> results);
    }

    /** At once: every MASTER resigns with priority 0, all addresses are released, all sockets closed. Later calls do nothing. */
    public synchronized CompletableFuture<Void> stop() {
        if (stopping == null) {
            CompletableFuture<Void> released = run(manager::stop);
            // Also end the thread after a failure, and complete only when it has ended.
            stopping = released.exceptionally(_ -> null)
                    .thenCompose(_ -> loop.shutdown())
                    .thenCompose(_ -> released);
        }
        return stopping;
    }

    /** Calls {@link #stop()} and waits for it. */
    @Override
    public void close() {
        try {
            stop().get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException | ExecutionException e) {
            throw new EngineException("the engine did not stop cleanly: " + e, e);
        }
    }

    /** Runs work on the loop, which stalls until the work returns. */
    CompletableFuture<Void> run(Runnable work) {
        return loop.call(() -> {
            work.run();
            return null;
        });
    }
}

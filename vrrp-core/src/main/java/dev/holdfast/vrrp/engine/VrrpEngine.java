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
 * Runs this host's virtual routers on one event loop. This class is thread-safe. Methods that return a future do not
 * block, because their work runs on the loop. Such a future can fail with an {@link EngineException} or an {@link
 * IllegalArgumentException}, whose message is meant for the operator.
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

    /** Lets a test create the loop's thread, because sockets belong to the network namespace of that thread. */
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
     * Applies a configuration. The first call starts the instances, and later calls reload them. Unchanged instances
     * are not interrupted, changed ones keep their state, and removed ones resign and release their VIPs. An instance
     * is identified by its interface, address family and virtual router ID, so it can be renamed without a restart.
     *
     * @param spec all instances and sync groups of this host
     * @param tracked the names of the instances that have trackers. Unless it is the address owner, such an instance
     *     does not preempt until the first call to {@link #track}
     * @return a future that fails with {@link IllegalArgumentException} if the spec is invalid, in which case nothing
     *     has changed
     */
    public CompletableFuture<Void> apply(EngineSpec spec, Set<String> tracked) {
        return run(() -> manager.apply(spec, tracked));
    }

    /**
     * Sets the result of an instance's trackers, which determines its effective priority and can put it into FAULT. An
     * unknown instance is ignored, because a reload may have just removed it.
     */
    public CompletableFuture<Void> track(String instance, EffectivePriority outcome) {
        return run(() -> manager.track(instance, outcome));
    }

    /**
     * Turns real-time scheduling on or off for the event loop and the garbage collector, so that advertisements do not
     * wait for a CPU on a busy host. It is initially off.
     *
     * @return an error message if the change was not permitted, in which case the engine runs with normal scheduling
     */
    public CompletableFuture<Optional<String>> realTime(boolean wanted) {
        return loop.call(() -> manager.realTime(wanted))
                .thenApplyAsync(refused -> refused.isPresent() ? refused : RealTimeScheduling.setCollector(wanted));
    }

    /**
     * Limits the rate of announcements across all instances, so that many simultaneous failovers do not flood the
     * network. Excess frames are delayed. The default is {@link AnnounceRateLimiter#DEFAULT_PER_SECOND}.
     *
     * @param framesPerSecond from {@link AnnounceRateLimiter#MIN_PER_SECOND} to {@link
     *     AnnounceRateLimiter#MAX_PER_SECOND}. A gratuitous ARP consists of two frames
     */
    public CompletableFuture<Void> limitAnnouncements(int framesPerSecond) {
        return run(() -> manager.limitAnnouncements(framesPerSecond));
    }

    /** Returns the current status of every instance, in the order of the configuration. */
    public CompletableFuture<List<InstanceStatus>> status() {
        return loop.call(manager::status);
    }

    /** Returns the status of the sync groups and the startup delay. */
    public CompletableFuture<EngineStatus> engineStatus() {
        return loop.call(manager::engineStatus);
    }

    /** Returns, for each interface, the counts of rejected packets that could not be attributed to an instance. */
    public CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface() {
        return loop.call(manager::rejectedByInterface);
    }

    /**
     * Hands VIPs over to another host without interrupting them: the MASTER resigns, and keeps the VIPs until its
     * successor has announced them. It then does not preempt until the new MASTER fails or resigns, or until {@link
     * #resumePreemption} or {@link #apply} is called. If no other host takes over, it remains MASTER.
     *
     * @param instance the instance to hand over along with its sync group, or empty for all that are MASTER
     * @return the results, after at most about three times the longest Skew_Time. The future fails with {@link
     *     IllegalArgumentException} if the instance is unknown
     */
    public CompletableFuture<List<HandoverResult>> handOver(Optional<String> instance) {
        return handovers(() -> manager.handOver(instance));
    }

    /** Lets an instance and its sync group preempt again after {@link #handOver}. An unknown name is ignored. */
    public CompletableFuture<Void> resumePreemption(String instance) {
        return run(() -> manager.resumePreemption(instance));
    }

    /**
     * Hands over all VIPs, and then calls {@link #stop}.
     *
     * @param limit how long to wait for the handovers before stopping anyway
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

    /**
     * Stops immediately: every MASTER resigns, all VIPs are released, and all sockets are closed. This is idempotent.
     */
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

    /** Runs a task on the event loop. */
    CompletableFuture<Void> run(Runnable work) {
        return loop.call(() -> {
            work.run();
            return null;
        });
    }
}

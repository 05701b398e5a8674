package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.vrrp.engine.VrrpEngine;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The operations of {@link VrrpEngine} that the agent uses; see that class for details. This interface lets
 * tests replace the engine, which needs raw sockets.
 */
public interface VrrpEngineApi {
    /** The agent counts as unhealthy if the engine does not report its status in this time. */
    Duration STATUS_TIMEOUT = Duration.ofSeconds(1);
    /** Turns real-time scheduling on or off. The result holds the error if the kernel refuses. */
    CompletableFuture<Optional<String>> realTime(boolean enabled);

    /**
     * Applies a configuration.
     *
     * @param tracked the names of the instances that have health checks; if such an instance is new, it does not
     *     preempt a MASTER until {@link #track} allows it
     */
    CompletableFuture<Void> apply(EngineSpec spec, Set<String> tracked);

    /** Sets an instance's effective priority and faults, as computed from its trackers. */
    CompletableFuture<Void> track(String instance, EffectivePriority priority);

    /** Returns the status of each instance. */
    CompletableFuture<List<InstanceStatus>> status();

    /** Returns the status of the engine as a whole. */
    CompletableFuture<EngineStatus> engineStatus();

    /** Returns the counts of rejected packets that belong to no instance. */
    CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface();

    /** Hands the MASTER role over to another host, for one instance or, if empty, for all. */
    CompletableFuture<List<HandoverResult>> handOver(Optional<String> instance);

    /** Lets an instance preempt again after {@link #handOver}. */
    CompletableFuture<Void> resumePreemption(String instance);

    /** Hands over all VIPs, and then stops. */
    CompletableFuture<Void> leave(Duration timeout);

    /** Releases all VIPs and stops immediately. */
    CompletableFuture<Void> stop();

    /** Returns the status of each instance, or empty if the event loop fails or does not respond in time. */
    default Optional<List<InstanceStatus>> tryStatus() {
        try {
            return Optional.of(await(status(), STATUS_TIMEOUT));
        } catch (EngineException e) {
            return Optional.empty();
        }
    }

    /** Returns whether the event loop responds. */
    default boolean isResponsive() {
        return tryStatus().isPresent();
    }

    /**
     * Waits for a request to the engine.
     *
     * @throws IllegalArgumentException if the engine refuses the request as invalid
     * @throws EngineException if it fails or takes too long
     */
    static <T extends @Nullable Object> T await(CompletableFuture<T> future, Duration timeout) {
        try {
            return future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw switch (e.getCause()) {
                case EngineException cause -> cause;
                case IllegalArgumentException cause -> cause;
                case null, default -> new EngineException("the VRRP engine failed: " + e.getCause(), e);
            };
        } catch (TimeoutException e) {
            throw new EngineException("the VRRP engine did not respond within " + timeout.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EngineException("interrupted while waiting for the VRRP engine", e);
        }
    }

    /** Opens the real engine. */
    static VrrpEngineApi open(EngineListener listener) {
        final class RealEngine extends VrrpEngine implements VrrpEngineApi {
            RealEngine() {
                super(listener);
            }
        }
        return new RealEngine();
    }
}

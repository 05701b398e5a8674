package dev.holdfast.agent.vrrp;

import dev.holdfast.vrrp.engine.VrrpEngine;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.HandOverResult;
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

/** What the agent needs of {@link VrrpEngine}. It is an interface, so that tests can run without a kernel. */
public interface VrrpEngineApi {
    CompletableFuture<Optional<String>> realTime(boolean wanted);

    CompletableFuture<Void> apply(EngineSpec spec, Set<String> tracked);

    CompletableFuture<Void> track(String instance, EffectivePriority now);

    CompletableFuture<List<InstanceStatus>> status();

    CompletableFuture<EngineStatus> engineStatus();

    CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface();

    CompletableFuture<List<HandOverResult>> handOver(Optional<String> instance);

    CompletableFuture<Void> standForElection(String instance);

    void rehearse(int takeOvers);

    CompletableFuture<Void> leave(Duration timeout);

    CompletableFuture<Void> stop();

    /**
     * Waits for a request to the engine.
     *
     * @throws IllegalArgumentException if the engine refuses the request as invalid
     * @throws EngineException if it fails or takes too long
     */
    static <T extends @Nullable Object> T await(CompletableFuture<T> done, Duration timeout) {
        try {
            return done.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw switch (e.getCause()) {
                case EngineException known -> known;
                case IllegalArgumentException known -> known;
                case null, default -> new EngineException("the engine failed: " + e.getCause(), e);
            };
        } catch (TimeoutException e) {
            throw new EngineException("the engine did not answer within " + timeout.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EngineException("interrupted while waiting for the engine", e);
        }
    }

    /** Opens the real engine. */
    static VrrpEngineApi open(EngineListener listener) {
        VrrpEngine engine = new VrrpEngine(listener);
        return new VrrpEngineApi() {
            @Override
            public CompletableFuture<Optional<String>> realTime(boolean wanted) {
                return engine.realTime(wanted);
            }

            @Override
            public CompletableFuture<Void> apply(EngineSpec spec, Set<String> tracked) {
                return engine.apply(spec, tracked);
            }

            @Override
            public CompletableFuture<Void> track(String instance, EffectivePriority now) {
                return engine.track(instance, now);
            }

            @Override
            public CompletableFuture<List<InstanceStatus>> status() {
                return engine.status();
            }

            @Override
            public CompletableFuture<EngineStatus> engineStatus() {
                return engine.engineStatus();
            }

            @Override
            public CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface() {
                return engine.rejectedByInterface();
            }

            @Override
            public CompletableFuture<List<HandOverResult>> handOver(Optional<String> instance) {
                return engine.handOver(instance);
            }

            @Override
            public CompletableFuture<Void> standForElection(String instance) {
                return engine.standForElection(instance);
            }

            @Override
            public void rehearse(int takeOvers) {
                engine.rehearse(takeOvers);
            }

            @Override
            public CompletableFuture<Void> leave(Duration timeout) {
                return engine.leave(timeout);
            }

            @Override
            public CompletableFuture<Void> stop() {
                return engine.stop();
            }
        };
    }
}

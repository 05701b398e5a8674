package dev.holdfast.agent;

import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.ClockDifference;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An in-memory VRRP engine for tests of the agent. New instances start as BACKUP, and change state only when the
 * test calls {@link #enter}. Tests set and inspect the package-private fields directly.
 */
final class FakeVrrpEngine implements VrrpEngineApi {
    private static final Instant LAST_TRANSITION = Instant.parse("2026-01-02T03:04:05.678Z");

    /** The end of the startup delay that the engine reports. */
    volatile Optional<Instant> startsAt = Optional.empty();
    /** If true, status requests never complete, as with a blocked event loop. */
    volatile boolean hung;
    /** The exception with which {@link #apply} fails, if any. */
    volatile Optional<RuntimeException> applyFailure = Optional.empty();
    /** The results that {@link #handOver} returns. */
    volatile List<HandoverResult> handoverResults = List.of();

    // These fields record the agent's calls.
    final Map<String, EffectivePriority> trackedPriorities = new ConcurrentHashMap<>();
    volatile boolean stopped;
    volatile boolean realTime;

    private final EngineListener listener;
    private final Map<RouterId, VrrpState> states = new ConcurrentHashMap<>();
    private final Map<String, VrrpState> groupStates = new ConcurrentHashMap<>();
    private volatile List<InstanceSpec> specs = List.of();
    private volatile List<GroupSpec> groups = List.of();

    FakeVrrpEngine(EngineListener listener) {
        this.listener = listener;
    }

    List<InstanceSpec> specs() {
        return specs;
    }

    /** Moves the named instance to a new state and notifies the listener. */
    void enter(String name, VrrpState to, TransitionReason reason) {
        InstanceSpec spec = specs.stream()
                .filter(candidate -> candidate.name().equals(name))
                .findFirst()
                .orElseThrow();
        enter(spec, to, reason);
    }

    void enterGroupState(String group, VrrpState to) {
        VrrpState from = Objects.requireNonNullElse(groupStates.put(group, to), VrrpState.INIT);
        listener.groupChanged(group, from, to);
    }

    @Override
    public CompletableFuture<EngineStatus> engineStatus() {
        return CompletableFuture.completedFuture(new EngineStatus(
                groups.stream()
                        .map(group -> new GroupStatus(
                                group.name(),
                                group.members(),
                                groupStates.getOrDefault(group.name(), VrrpState.INIT),
                                LAST_TRANSITION))
                        .toList(),
                startsAt));
    }

    private void enter(InstanceSpec spec, VrrpState to, TransitionReason reason) {
        VrrpState from = states.getOrDefault(spec.id(), VrrpState.INIT);
        states.put(spec.id(), to);
        listener.stateChanged(spec, from, to, reason, "");
    }

    @Override
    public CompletableFuture<Optional<String>> realTime(boolean enabled) {
        realTime = enabled;
        return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public CompletableFuture<Void> apply(EngineSpec engineSpec, Set<String> trackedInstances) {
        List<InstanceSpec> newSpecs = engineSpec.instances();
        if (applyFailure.isPresent()) {
            return CompletableFuture.failedFuture(applyFailure.get());
        }
        List<InstanceSpec> oldSpecs = specs;
        oldSpecs.stream()
                .filter(old -> newSpecs.stream().noneMatch(next -> next.id().equals(old.id())))
                .forEach(removed -> enter(removed, VrrpState.INIT, TransitionReason.STOPPED));
        specs = List.copyOf(newSpecs);
        groups = engineSpec.groups();
        newSpecs.stream()
                .filter(next -> oldSpecs.stream().noneMatch(old -> old.id().equals(next.id())))
                .forEach(added -> enter(added, VrrpState.BACKUP, TransitionReason.STARTED));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> track(String instance, EffectivePriority priority) {
        trackedPriorities.put(instance, priority);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<List<InstanceStatus>> status() {
        if (hung) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.completedFuture(
                specs.stream().map(this::status).toList());
    }

    /** Returns a status that always includes rejected advertisements, a VIP conflict and a clock difference. */
    private InstanceStatus status(InstanceSpec spec) {
        VrrpState state = states.getOrDefault(spec.id(), VrrpState.INIT);
        return new InstanceStatus(
                spec,
                state,
                LAST_TRANSITION,
                TransitionReason.STARTED,
                spec.priority(),
                /* masterAddress= */ Optional.empty(),
                /* masterPriority= */ 0,
                /* heldAddresses= */ List.of(),
                /* faults= */ List.of(),
                /* advertisementsSent= */ 7,
                /* advertisementsReceived= */ 8,
                /* resignationsSent= */ 0,
                /* resignationsReceived= */ 0,
                Map.of(RejectReason.AUTH_DATA, 3L),
                /* rejectedSenders= */ List.of(),
                List.of(new VipConflict(spec.addresses().getFirst().address(), "02:00:00:00:00:07", Instant.EPOCH)),
                /* conflictsFound= */ 1,
                Optional.of(new ClockDifference(IpAddress.parse("10.0.0.61"), -3600)),
                /* rival= */ Optional.empty(),
                /* lastSigner= */ Optional.empty(),
                /* transitions= */ Map.of(state, 1L));
    }

    @Override
    public CompletableFuture<Map<String, Map<RejectReason, Long>>> rejectedByInterface() {
        return CompletableFuture.completedFuture(Map.of("eth0", Map.of(RejectReason.UNKNOWN_VRID, 2L)));
    }

    @Override
    public CompletableFuture<List<HandoverResult>> handOver(Optional<String> instance) {
        if (instance.isPresent() && specs.stream().noneMatch(spec -> spec.name().equals(instance.get()))) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("there is no instance " + instance.get()));
        }
        return CompletableFuture.completedFuture(handoverResults.stream()
                .filter(result -> instance.isEmpty() || result.instance().equals(instance.get()))
                .toList());
    }

    @Override
    public CompletableFuture<Void> resumePreemption(String instance) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> leave(Duration limit) {
        return stop();
    }

    @Override
    public CompletableFuture<Void> stop() {
        specs.forEach(spec -> enter(spec, VrrpState.INIT, TransitionReason.STOPPED));
        stopped = true;
        return CompletableFuture.completedFuture(null);
    }
}

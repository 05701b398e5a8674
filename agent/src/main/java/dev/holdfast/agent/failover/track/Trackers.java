package dev.holdfast.agent.failover.track;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.policy.EffectivePriority.TrackerState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the trackers (health checks) and computes the effective VRRP priority of each instance from their
 * results. A tracker runs only once even if several instances use it. A tracker without a result has no effect.
 *
 * <p>A host that has just started must not take the address from a healthy host before it knows its own health.
 * So an instance does not preempt until all its trackers have a result, or {@link #FIRST_RESULTS_TIMEOUT} has
 * passed.
 */
public final class Trackers implements AutoCloseable {
    /** The wait for trackers at shutdown. It is short, because it delays the hand-over of the addresses. */
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(500);

    /** Longer than a manager needs to rejoin its Swarm. A tracker with no result by then may never have one. */
    private static final Duration FIRST_RESULTS_TIMEOUT = Duration.ofMinutes(2);

    private final BiConsumer<String, EffectivePriority> listener;
    private final InterfaceProbe.LinkStates interfaces = new InterfaceProbe.LinkStates();
    private final LatestSwarmSnapshot swarm;

    private final CheckListener checkListener;

    private final Map<String, EffectivePriority> published = new ConcurrentHashMap<>();
    private Map<Probe, TrackerThread> running = Map.of();
    private List<InstanceConfig> instances = List.of();
    /** New instances that still wait for the first result of a tracker. */
    private final Set<String> awaitingFirstResults = new HashSet<>();

    private Map<TrackerId, Probe> configured = Map.of();
    private Map<String, AddressTracking.Fitness> fitness = Map.of();
    private boolean maintenance;
    private boolean closed;

    /** Identifies a tracker independently of its settings. */
    private record TrackerId(TrackerKind kind, String name) {
        static TrackerId of(Probe probe) {
            return new TrackerId(probe.kind(), probe.name());
        }
    }

    /**
     * Starts with no trackers.
     *
     * @param listener receives an instance's name and effective priority on each change. Called under a lock to keep the
     *     order, so it must return at once
     * @param swarm the latest Swarm snapshot
     */
    public Trackers(BiConsumer<String, EffectivePriority> listener, LatestSwarmSnapshot swarm, CheckListener checkListener) {

        this.listener = listener;
        this.swarm = swarm;
        this.checkListener = checkListener;
    }

    /** Records the new state of a network interface. Never blocks for long; may be called on the event loop. */
    public void linkChanged(String name, LinkState state) {
        interfaces.update(name, state);
    }

    /** Records how well this host would serve at each instance's addresses, compared with the other hosts. */
    public synchronized void setFitness(Map<String, AddressTracking.Fitness> byInstance) {
        fitness = Map.copyOf(byInstance);
        publish();
    }

    /** Adds a fault to every instance, or removes it. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        publish();
    }

    /** Starts and stops trackers to match the configuration. Unchanged trackers keep running and keep their state. */
    public synchronized void apply(VrrpConfig config) {
        if (closed) {
            return;
        }
        Set<String> previousNames = instances.stream().map(InstanceConfig::name).collect(Collectors.toSet());
        configured = config.trackers().stream().map(Probe::of).collect(Collectors.toMap(TrackerId::of, probe -> probe));
        instances = config.effectiveInstances();
        instances.stream()
                .map(InstanceConfig::name)
                .filter(name -> !previousNames.contains(name))
                .forEach(this::startFirstResultsTimer);
        Map<Probe, TrackerThread> obsolete = new HashMap<>(running);
        Map<TrackerId, TrackerStatus> previousStatuses = statusById(obsolete.values());
        Map<Probe, TrackerThread> updated = new HashMap<>();
        List<TrackerThread> created = new ArrayList<>();
        instances.stream().flatMap(this::probes).distinct().forEach(probe -> {
            TrackerThread tracker = obsolete.remove(probe);
            if (tracker == null) {
                tracker = new TrackerThread(
                        probe, Optional.ofNullable(previousStatuses.get(TrackerId.of(probe))), this::publish,
                        checkListener);
                created.add(tracker);
            }
            updated.put(probe, tracker);
        });
        running = updated;
        obsolete.values().forEach(TrackerThread::close);
        published
                .keySet()
                .retainAll(instances.stream().map(InstanceConfig::name).toList());
        // Publish every priority, because an instance that the reload has recreated has lost its own.
        publish(/* includeUnchanged= */ true);
        created.forEach(TrackerThread::start);
    }

    /** Returns the effective priority of an instance, or the base priority if the instance is unknown. Never blocks. */
    public EffectivePriority effectivePriority(String instance, int base) {
        return published.getOrDefault(instance, new EffectivePriority(base, List.of()));
    }

    /**
     * Returns the effect of each tracker on an instance, sorted by kind (scripts first), then in configuration order.
     */
    public synchronized List<TrackerEffect> effectsOn(String instance) {
        return instances.stream()
                .filter(candidate -> candidate.name().equals(instance))
                .flatMap(found -> Stream.concat(effectsOn(found), servicePenalty(found).stream()))
                .toList();
    }

    private Stream<TrackerEffect> effectsOn(InstanceConfig instance) {
        return Arrays.stream(TrackerKind.values())
                .flatMap(kind -> instance.track().of(kind).stream()
                        .map(tracked -> TrackerEffect.of(
                                tracked, tracker(probe(instance, kind, tracked)).status())));
    }

    /** Returns a synthetic tracker with the maximum penalty if another host would serve the instance's addresses better. */
    private Optional<TrackerEffect> servicePenalty(InstanceConfig instance) {
        if (fitness.get(instance.name()) != AddressTracking.Fitness.OUTDONE) {
            return Optional.empty();
        }
        TrackerStatus status =
                new TrackerStatus("services", TrackerKind.SWARM, RiseFall.State.DOWN, 0, Optional.of("another host serves better"));
        int penalty = -TrackerState.MAX_WEIGHT;
        return Optional.of(new TrackerEffect(status, penalty, penalty, /* fault= */ false));
    }

    /** Returns the status of every running tracker. */
    public synchronized List<TrackerStatus> statuses() {
        return List.copyOf(statusById(running.values()).values());
    }

    /**
     * Indexes the statuses. Swarm trackers with different settings share an id, and a DOWN status then takes
     * precedence.
     */
    private static Map<TrackerId, TrackerStatus> statusById(Collection<TrackerThread> trackers) {
        return trackers.stream()
                .collect(Collectors.toMap(
                        tracker -> TrackerId.of(tracker.probe()),
                        TrackerThread::status,
                        (one, other) -> one.state() == RiseFall.State.DOWN ? one : other));
    }

    /** Stops all trackers and waits briefly for their scripts to end. */
    @Override
    public void close() {
        List<TrackerThread> stopped;
        synchronized (this) {
            closed = true;
            stopped = List.copyOf(running.values());
            stopped.forEach(TrackerThread::close);
            running = Map.of();
            instances = List.of();
        }
        // Wait outside the lock, because a tracker may need it.
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        stopped.forEach(tracker -> tracker.awaitTermination(deadline - System.nanoTime()));
    }

    private void publish() {
        publish(false);
    }

    private synchronized void publish(boolean includeUnchanged) {
        for (InstanceConfig instance : instances) {
            EffectivePriority priority = effectivePriority(instance);
            if (!priority.equals(published.put(instance.name(), priority)) || includeUnchanged) {
                listener.accept(instance.name(), priority);
            }
        }
    }

    private EffectivePriority effectivePriority(InstanceConfig instance) {
        List<TrackerState> states = new ArrayList<>();
        if (maintenance) {
            states.add(failedTracker("maintenance", 0));
        }
        boolean allHaveRun = true;
        boolean mustNotPreempt =
                fitness.getOrDefault(instance.name(), AddressTracking.Fitness.FIT) != AddressTracking.Fitness.FIT;
        servicePenalty(instance)
                .ifPresent(effect -> states.add(failedTracker(effect.tracker().name(), effect.weight())));
        for (TrackerKind kind : TrackerKind.values()) {
            for (TrackerReference tracked : instance.track().of(kind)) {
                TrackerStatus status = tracker(probe(instance, kind, tracked)).status();
                mustNotPreempt |= kind == TrackerKind.SWARM && status.value() == SwarmProbe.IN_DOUBT;
                if (status.state() == RiseFall.State.UNKNOWN) {
                    // A tracker that has run without a usable result, such as an unreadable file, is not waited for.
                    allHaveRun &= status.detail().isPresent();
                } else {
                    states.add(TrackerEffect.state(tracked, status));
                }
            }
        }
        EffectivePriority computed = EffectivePriority.of(instance.spec().priority(), states);
        if (allHaveRun) {
            awaitingFirstResults.remove(instance.name());
        }
        return new EffectivePriority(
                computed.priority(),
                computed.faults(),
                mustNotPreempt || awaitingFirstResults.contains(instance.name()));
    }

    /** Returns the state of a tracker that is down. A weight of 0 puts the instance into FAULT. */
    private static TrackerState failedTracker(String name, int weight) {
        return new TrackerState(name, weight, false, false);
    }

    private void startFirstResultsTimer(String instance) {
        awaitingFirstResults.add(instance);
        Thread.ofVirtual().name("first-results").start(() -> {
            LockSupport.parkNanos(FIRST_RESULTS_TIMEOUT.toNanos());
            synchronized (this) {
                if (awaitingFirstResults.remove(instance)) {
                    publish();
                }
            }
        });
    }

    private Stream<Probe> probes(InstanceConfig instance) {
        return Arrays.stream(TrackerKind.values())
                .flatMap(kind -> instance.track().of(kind).stream().map(tracked -> probe(instance, kind, tracked)));
    }

    private Probe probe(InstanceConfig instance, TrackerKind kind, TrackerReference tracked) {
        if (kind == TrackerKind.SWARM) {
            Set<InetAddress> vips = instances.stream()
                    .flatMap(other -> other.spec().addresses().stream())
                    .map(vip -> vip.address().toInetAddress())
                    .collect(Collectors.toSet());
            return new SwarmProbe(tracked.name(), instance.track().swarm().orElseThrow(), vips, swarm);
        }
        if (kind == TrackerKind.INTERFACE) {
            return new InterfaceProbe(tracked.name(), interfaces);
        }
        Probe probe = configured.get(new TrackerId(kind, tracked.name()));
        if (probe == null) {
            throw new IllegalArgumentException("there is no " + kind.label() + " " + tracked.name());
        }
        return probe;
    }

    private TrackerThread tracker(Probe probe) {
        TrackerThread tracker = running.get(probe);
        if (tracker == null) {
            throw new IllegalStateException("no tracker runs for " + probe.name());
        }
        return tracker;
    }
}

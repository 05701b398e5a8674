package dev.holdfast.agent.failover.track;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.EffectivePriority.TrackerState;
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
 * Runs the trackers (health checks) and computes the effective VRRP priority of each instance from their results. A
 * tracker runs only once even if several instances use it. A tracker without a result has no effect.
 *
 * <p>A host that has just started must not take the VIP from a healthy host before it knows its own health. So an
 * instance does not preempt until each of its trackers has a result, or until {@link #FIRST_RESULTS_TIMEOUT} has passed.
 *
 * <p>A {@link Probe} defines what a tracker checks, and a {@link TrackerReference} gives its weight for one instance.
 *
 * <p>Each tracker has its own {@link TrackerThread}, which calls {@link #publish()} when its result changes. That
 * recomputes all priorities and passes the changed ones to the listener. Two other inputs act like failed trackers:
 * maintenance mode causes a fault, and another host that is better able to serve the VIP ({@link #setFitness}) lowers
 * the priority. All of this runs under this object's lock, which guards the mutable fields.
 */
public final class Trackers implements AutoCloseable {
    /** The wait for trackers at shutdown. It is short, because it delays the handover of the VIPs. */
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(500);

    /**
     * How long a new instance waits for the first results of its trackers. This is longer than a manager needs to
     * rejoin its Swarm, so a tracker that has no result by then may never have one.
     */
    private static final Duration FIRST_RESULTS_TIMEOUT = Duration.ofMinutes(2);

    private final InterfaceProbe.LinkStates interfaces = new InterfaceProbe.LinkStates();
    private final LatestSwarmSnapshot swarm;

    private final CheckListener checkListener;

    /** The priorities that the listener received last, by instance. The map is also read without the lock. */
    private final Map<String, EffectivePriority> publishedPriorities = new ConcurrentHashMap<>();

    /** The trackers in use. Probes with the same settings are equal, so a newly built probe finds its tracker. */
    private Map<Probe, TrackerThread> trackersByProbe = Map.of();

    private List<InstanceConfig> instances = List.of();
    /** New instances that still wait for the first result of a tracker. */
    private final Set<String> awaitingFirstResults = new HashSet<>();

    /** The script and check probes that the configuration defines, whether used or not. */
    private Map<TrackerId, Probe> configuredProbes = Map.of();

    /**
     * How well this host's containers can serve each instance's VIPs, by instance name. Any value but {@code FIT} keeps
     * the instance from preempting, and {@code OUTDONE} (another host would do better) also lowers its priority.
     */
    private Map<String, AddressTracking.Fitness> fitness = Map.of();

    private BiConsumer<String, EffectivePriority> listener = (_, _) -> {};
    private boolean maintenance;

    /** The instances that an operator is handing over to this host, once for each request. */
    private final List<String> steppingForward = new ArrayList<>();

    private boolean closed;

    /** A tracker's current status, with the reference that gives its weight for one instance. */
    private record Reading(TrackerReference reference, TrackerStatus status) {
        boolean hasResult() {
            return status.state() != RiseFall.State.UNKNOWN;
        }
    }

    /** Identifies a tracker independently of its settings. */
    private record TrackerId(TrackerKind kind, String name) {
        static TrackerId of(Probe probe) {
            return new TrackerId(probe.kind(), probe.name());
        }
    }

    /** Starts with no trackers. */
    public Trackers(LatestSwarmSnapshot swarm, CheckListener checkListener) {
        this.swarm = swarm;
        this.checkListener = checkListener;
    }

    /**
     * Sets the listener that receives an instance's name and effective priority on each change. It is called under a
     * lock to keep the order, so it must return at once.
     */
    public synchronized void onPriorityChange(BiConsumer<String, EffectivePriority> next) {
        listener = next;
    }

    /** Records the new state of a network interface. Never blocks for long; may be called on the event loop. */
    public void linkChanged(String name, LinkState state) {
        interfaces.update(name, state);
    }

    /** Records how well this host would serve each instance's VIPs, compared with the other hosts. */
    public synchronized void setFitness(Map<String, AddressTracking.Fitness> byInstance) {
        fitness = Map.copyOf(byInstance);
        publish();
    }

    /** Enters maintenance mode, which puts every instance into FAULT, or leaves it. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        publish();
    }

    /** Gives the instances the highest priority for a while, so that this host wins the elections in that time. */
    public synchronized void stepForward(Collection<String> names, Duration duration) {
        steppingForward.addAll(names);
        publish();
        Thread.ofVirtual().name("step-forward").start(() -> {
            LockSupport.parkNanos(duration.toNanos());
            synchronized (this) {
                names.forEach(steppingForward::remove);
                publish();
            }
        });
    }

    /** Starts and stops trackers to match the configuration. Unchanged trackers keep running and keep their state. */
    public synchronized void apply(VrrpConfig config) {
        if (closed) {
            return;
        }
        Set<String> previousNames = instances.stream().map(InstanceConfig::name).collect(Collectors.toSet());
        configuredProbes =
                config.trackers().stream().map(Probe::of).collect(Collectors.toMap(TrackerId::of, probe -> probe));
        instances = config.effectiveInstances();
        for (InstanceConfig instance : instances) {
            if (!previousNames.contains(instance.name())) {
                startFirstResultsTimer(instance.name());
            }
        }
        List<TrackerThread> created = replaceTrackers();
        publishedPriorities
                .keySet()
                .retainAll(instances.stream().map(InstanceConfig::name).toList());
        // Publish the unchanged priorities too. If the reload has recreated an instance, the new one has not received
        // its effective priority yet.
        publish(/* includeUnchanged= */ true);
        created.forEach(TrackerThread::start);
    }

    /**
     * Keeps the unchanged trackers, stops the obsolete ones, and returns the new ones without starting them. A tracker
     * whose settings have changed inherits the status of its predecessor.
     */
    private List<TrackerThread> replaceTrackers() {
        Map<Probe, TrackerThread> obsolete = new HashMap<>(trackersByProbe);
        Map<TrackerId, TrackerStatus> previousStatuses = statusById(obsolete.values());
        Map<Probe, TrackerThread> updated = new HashMap<>();
        List<TrackerThread> created = new ArrayList<>();
        List<Probe> probesInUse =
                instances.stream().flatMap(this::probes).distinct().toList();
        for (Probe probe : probesInUse) {
            TrackerThread tracker = obsolete.remove(probe);
            if (tracker == null) {
                Optional<TrackerStatus> inherited = Optional.ofNullable(previousStatuses.get(TrackerId.of(probe)));
                tracker = new TrackerThread(probe, inherited, this::publish, checkListener);
                created.add(tracker);
            }
            updated.put(probe, tracker);
        }
        trackersByProbe = updated;
        obsolete.values().forEach(TrackerThread::close);
        return created;
    }

    /** Returns the effective priority of an instance, or the base priority if the instance is unknown. Never blocks. */
    public EffectivePriority effectivePriority(String instance, int base) {
        return publishedPriorities.getOrDefault(instance, new EffectivePriority(base, List.of()));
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
        return readTrackers(instance).stream().map(reading -> TrackerEffect.of(reading.reference(), reading.status()));
    }

    private List<Reading> readTrackers(InstanceConfig instance) {
        List<Reading> readings = new ArrayList<>();
        for (TrackerKind kind : TrackerKind.values()) {
            for (TrackerReference reference : instance.track().of(kind)) {
                TrackerThread tracker = tracker(probe(instance, kind, reference));
                readings.add(new Reading(reference, tracker.status()));
            }
        }
        return readings;
    }

    /** Returns whether another host would serve the instance's VIPs better. */
    public synchronized boolean isOutdone(String instance) {
        return fitness.get(instance) == AddressTracking.Fitness.OUTDONE;
    }

    /** Returns a synthetic tracker with the maximum penalty if another host would serve the instance's VIPs better. */
    private Optional<TrackerEffect> servicePenalty(InstanceConfig instance) {
        if (!isOutdone(instance.name())) {
            return Optional.empty();
        }
        TrackerStatus status = new TrackerStatus(
                "services",
                TrackerKind.SWARM,
                RiseFall.State.DOWN,
                /* forbidsPreemption= */ false,
                Optional.of("another host is better able to serve the VIP"));
        int penalty = -TrackerState.MAX_WEIGHT;
        return Optional.of(new TrackerEffect(status, penalty, penalty, /* fault= */ false));
    }

    /** Returns the status of every running tracker. */
    public synchronized List<TrackerStatus> statuses() {
        return List.copyOf(statusById(trackersByProbe.values()).values());
    }

    /**
     * Indexes the statuses. Swarm trackers with different settings share an ID, and a DOWN status then takes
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
            stopped = List.copyOf(trackersByProbe.values());
            stopped.forEach(TrackerThread::close);
            trackersByProbe = Map.of();
            instances = List.of();
        }
        // Wait outside the lock, because a tracker may need it.
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        stopped.forEach(tracker -> tracker.awaitTermination(deadline - System.nanoTime()));
    }

    private void publish() {
        publish(/* includeUnchanged= */ false);
    }

    private synchronized void publish(boolean includeUnchanged) {
        for (InstanceConfig instance : instances) {
            // Read each status once, because the trackers' threads change them at any time.
            List<Reading> readings = readTrackers(instance);
            if (readings.stream().allMatch(Reading::hasResult)) {
                awaitingFirstResults.remove(instance.name());
            }
            EffectivePriority priority = computePriority(instance, readings);
            EffectivePriority previous = publishedPriorities.put(instance.name(), priority);
            if (includeUnchanged || !priority.equals(previous)) {
                listener.accept(instance.name(), priority);
            }
        }
    }

    private EffectivePriority computePriority(InstanceConfig instance, List<Reading> readings) {
        List<TrackerState> states = new ArrayList<>();
        if (maintenance) {
            states.add(failedTracker("maintenance", /* weight= */ 0));
        }
        servicePenalty(instance)
                .ifPresent(effect -> states.add(failedTracker(effect.tracker().name(), effect.weight())));
        for (Reading reading : readings) {
            if (reading.hasResult()) {
                states.add(TrackerEffect.state(reading.reference(), reading.status()));
            }
        }
        if (steppingForward.contains(instance.name())) {
            states.add(new TrackerState("handover", TrackerState.MAX_WEIGHT, /* reverse= */ false, /* up= */ true));
        }
        EffectivePriority computed = EffectivePriority.of(instance.spec().priority(), states);

        boolean isFit =
                fitness.getOrDefault(instance.name(), AddressTracking.Fitness.FIT) == AddressTracking.Fitness.FIT;
        boolean mustNotPreempt = !isFit
                || readings.stream().anyMatch(reading -> reading.status().forbidsPreemption())
                || awaitingFirstResults.contains(instance.name());
        return new EffectivePriority(computed.priority(), computed.faults(), mustNotPreempt);
    }

    /** Returns the state of a tracker that is down. A weight of 0 puts the instance into FAULT. */
    private static TrackerState failedTracker(String name, int weight) {
        return new TrackerState(name, weight, /* reverse= */ false, /* up= */ false);
    }

    /** Keeps a new instance from preempting until its trackers all have a result, or until the timeout has passed. */
    private void startFirstResultsTimer(String instance) {
        awaitingFirstResults.add(instance);
        Thread.ofVirtual().name("first-results").start(() -> {
            LockSupport.parkNanos(FIRST_RESULTS_TIMEOUT.toNanos());
            synchronized (this) {
                boolean wasWaiting = awaitingFirstResults.remove(instance);
                if (wasWaiting) {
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
        Probe probe = configuredProbes.get(new TrackerId(kind, tracked.name()));
        if (probe == null) {
            throw new IllegalArgumentException("there is no " + kind.label() + " " + tracked.name());
        }
        return probe;
    }

    private TrackerThread tracker(Probe probe) {
        TrackerThread tracker = trackersByProbe.get(probe);
        if (tracker == null) {
            throw new IllegalStateException("no tracker runs for " + probe.name());
        }
        return tracker;
    }
}

package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Moment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The results of probing the other managers since the leader was lost. The conditions for forcing a new cluster
 * use it to distinguish managers that are really down from managers that are flapping or hidden by the network.
 *
 * <p>A <em>detour</em> is a route to a manager that does not use the Swarm's network interface.
 *
 * @param managers the history of each manager that is being probed
 * @param proven the detours that worked while the Swarm had a leader
 * @param cut when a {@link OneWayCut} was last detected
 * @param heardDeafRouter whether this run of the agent detected that partition, rather than loading it from disk
 */
public record Sightings(
        Map<Endpoint, Sighting> managers,
        Set<Route> proven,
        @Nullable Moment cut,
        boolean heardDeafRouter) {
    static final Sightings NONE = new Sightings(Map.of(), Set.of(), null, false);

    /** Longer than the gap from a lost packet, shorter than any real outage. */
    static final Duration MIN_OUTAGE = Duration.ofSeconds(5);

    /** The route to a manager. Interface and source address are absent if the kernel has no route. */
    public record Route(
            Endpoint manager,
            String interfaceName,
            @Nullable InetAddress source) {}

    /**
     * The result of probing one manager.
     *
     * @param direct the result of this host's own connection attempt
     * @param reachedBy the other agents that reached the manager (indirect probes, as in the SWIM protocol)
     * @param detour the route to the manager, if it does not use the Swarm's interface
     */
    public record Probe(
            Reach direct, List<String> reachedBy, @Nullable Route detour) {
        /** Returns whether this host or another agent reached the manager. */
        public boolean answers() {
            return direct == Reach.ANSWERS || !reachedBy.isEmpty();
        }
    }

    /**
     * The probe history of one manager.
     *
     * @param probed when the manager was last probed
     * @param answered when the manager was last reached
     * @param silentSince since when all probes have failed
     * @param back when the manager was reached again after a real outage
     * @param hidden when a firewall or a route last seemed to hide the manager
     * @param reporter the peer that last reached the manager; absent if this agent reached it directly
     */
    public record Sighting(
            @Nullable Moment probed,
            @Nullable Moment answered,
            @Nullable Moment silentSince,
            @Nullable Moment back,
            @Nullable Moment hidden,
            String reporter) {
        private static final Sighting NEVER = new Sighting(null, null, null, null, null, "");

        public boolean answeredWithin(Duration duration, Moment now) {
            return answered != null && answered.isWithin(duration, now);
        }

        private Sighting after(Probe probe, boolean overUnprovenDetour, Moment at) {
            if (probe.answers()) {
                return new Sighting(
                        at,
                        at,
                        null,
                        silentSince == null || silentSince.isWithin(MIN_OUTAGE, at) ? back : at,
                        null,
                        probe.direct() == Reach.ANSWERS ? "" : probe.reachedBy().getFirst());
            }
            // During a long gap between probes, for example while this host was suspended, the manager may have been
            // up.
            boolean outageContinues =
                    silentSince != null && probed != null && probed.isFresh(SwarmSnapshot.MAX_AGE, at);
            return new Sighting(
                    at,
                    answered,
                    outageContinues ? silentSince : at,
                    back,
                    overUnprovenDetour || probe.direct() == Reach.HIDDEN ? at : hidden,
                    reporter);
        }
    }

    Sightings after(Observation observation, World world) {
        if (observation instanceof Observation.Planned round && !managers.isEmpty()) {
            Map<Endpoint, Sighting> next = new HashMap<>(managers);
            next.keySet()
                    .removeIf(manager -> SuspectedLoss.hasUndoubtedLeader(world)
                            || !round.needed().contains(new Question.Probe(manager).key()));
            return new Sightings(Collections.unmodifiableMap(next), proven, cut, heardDeafRouter);
        }
        if (observation instanceof Observation.Answered<?> completed) {
            if (completed.question() instanceof Question.Probe(Endpoint manager)
                    && completed.value() instanceof Probe probe) {
                return withProbe(manager, probe, completed.asked(), world);
            }
            if (completed.value() instanceof OneWayCut.Deaf routers && routers.any()) {
                return new Sightings(
                        managers,
                        proven,
                        completed.asked(),
                        heardDeafRouter || !routers.heard().isEmpty());
            }
        }
        return this;
    }

    private Sightings withProbe(Endpoint manager, Probe probe, Moment at, World world) {
        Route detour = probe.detour();
        if (SuspectedLoss.hasUndoubtedLeader(world)) {
            if (detour == null || probe.direct() != Reach.ANSWERS) {
                return this;
            }
            Set<Route> detours =
                    Stream.concat(proven.stream(), Stream.of(detour)).collect(Collectors.toUnmodifiableSet());
            return new Sightings(managers, detours, cut, heardDeafRouter);
        }
        // Only the Swarm's interface is known to work. A failed probe over an untested bridge or VPN proves nothing.
        boolean overUnprovenDetour = detour != null && !proven.contains(detour);
        Map<Endpoint, Sighting> next = new HashMap<>(managers);
        next.put(manager, managers.getOrDefault(manager, Sighting.NEVER).after(probe, overUnprovenDetour, at));
        return new Sightings(Collections.unmodifiableMap(next), proven, cut, heardDeafRouter);
    }
}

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
 * Which manager answered when, since this host began to probe them without a leader.
 *
 * @param proven the detours that worked while there was a leader
 * @param cut when a {@link OneWayCut} was last found
 * @param heardDeafRouter whether this run of the agent has found one itself
 */
public record Sightings(
        Map<Endpoint, Sighting> managers,
        Set<Route> proven,
        @Nullable Moment cut,
        boolean heardDeafRouter) {
    static final Sightings NONE = new Sightings(Map.of(), Set.of(), null, false);

    /** Longer than the gap from a lost packet, shorter than any real outage. */
    static final Duration MIN_OUTAGE = Duration.ofSeconds(5);

    /** A way to a manager; {@code source} is null if there is none. */
    public record Route(
            Endpoint manager,
            String interfaceName,
            @Nullable InetAddress source) {}

    /**
     * One probe.
     *
     * @param reachedBy the other agents that reach the manager, as in the SWIM protocol
     * @param detour null if the route uses the Swarm's interface
     */
    public record Probe(
            Reach direct, List<String> reachedBy, @Nullable Route detour) {
        /** {@return whether this host or another agent has reached it} */
        public boolean answers() {
            return direct == Reach.ANSWERS || !reachedBy.isEmpty();
        }
    }

    /**
     * The probes of one manager. A time is null if that has not happened.
     *
     * @param back when it answered again after a silence too long for a lost packet
     * @param hidden when a firewall or a route last seemed to hide it
     * @param reporter the agent that got the last answer; empty if this one did
     */
    public record Sighting(
            @Nullable Moment probed,
            @Nullable Moment answered,
            @Nullable Moment silentSince,
            @Nullable Moment back,
            @Nullable Moment hidden,
            String reporter) {
        private static final Sighting NEVER = new Sighting(null, null, null, null, null, "");

        public boolean answeredWithin(Duration time, Moment now) {
            return answered != null && answered.isWithin(time, now);
        }

        private Sighting after(Probe probe, boolean unproven, Moment at) {
            if (probe.answers()) {
                return new Sighting(
                        at,
                        at,
                        null,
                        silentSince == null || silentSince.isWithin(MIN_OUTAGE, at) ? back : at,
                        null,
                        probe.direct() == Reach.ANSWERS ? "" : probe.reachedBy().getFirst());
            }
            // In a gap between two probes, as when this host was paused, the manager may have been there.
            boolean continues = silentSince != null && probed != null && probed.isFresh(SwarmSnapshot.MAX_AGE, at);
            return new Sighting(
                    at,
                    answered,
                    continues ? silentSince : at,
                    back,
                    unproven || probe.direct() == Reach.HIDDEN ? at : hidden,
                    reporter);
        }
    }

    Sightings after(Observation seen, World world) {
        if (seen instanceof Observation.Planned planned && !managers.isEmpty()) {
            Map<Endpoint, Sighting> next = new HashMap<>(managers);
            next.keySet()
                    .removeIf(manager -> SuspectedLoss.hasUndoubtedLeader(world)
                            || !planned.needed().contains(new Question.Probe(manager).key()));
            return new Sightings(Collections.unmodifiableMap(next), proven, cut, heardDeafRouter);
        }
        if (seen instanceof Observation.Answered<?> answer) {
            if (answer.question() instanceof Question.Probe(Endpoint manager)
                    && answer.value() instanceof Probe probe) {
                return probed(manager, probe, answer.asked(), world);
            }
            if (answer.value() instanceof OneWayCut.Deaf deaf && deaf.any()) {
                return new Sightings(
                        managers,
                        proven,
                        answer.asked(),
                        heardDeafRouter || !deaf.heard().isEmpty());
            }
        }
        return this;
    }

    private Sightings probed(Endpoint manager, Probe probe, Moment at, World world) {
        Route detour = probe.detour();
        if (SuspectedLoss.hasUndoubtedLeader(world)) {
            return detour == null || probe.direct() != Reach.ANSWERS
                    ? this
                    : new Sightings(
                            managers,
                            Stream.concat(proven.stream(), Stream.of(detour)).collect(Collectors.toUnmodifiableSet()),
                            cut,
                            heardDeafRouter);
        }
        // A witness proves only that the Swarm's interface works. Silence over a bridge or a VPN proves nothing.
        boolean unproven = detour != null && !proven.contains(detour);
        Map<Endpoint, Sighting> next = new HashMap<>(managers);
        next.put(manager, managers.getOrDefault(manager, Sighting.NEVER).after(probe, unproven, at));
        return new Sightings(Collections.unmodifiableMap(next), proven, cut, heardDeafRouter);
    }
}

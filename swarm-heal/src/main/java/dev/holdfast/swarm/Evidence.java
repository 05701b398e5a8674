package dev.holdfast.swarm;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The results of probing managers and witnesses.
 *
 * @param gatheredNanos when the latest probes were started, on the healer's clock
 * @param sightings each probed manager, with the time it last answered
 * @param hidden managers whose port is silent while their host answers, see {@link ManagerProbe.Outcome#HIDDEN}
 * @param witnesses the answer of every witness
 */
public record Evidence(
        long gatheredNanos,
        Map<Endpoint, Sighting> sightings,
        Set<Endpoint> hidden,
        List<WitnessProbe.Answer> witnesses) {

    /**
     * The probes of one manager.
     *
     * @param everAnswered whether it answered at all since this node began to ask
     * @param lastAnsweredNanos meaningless unless {@code everAnswered}
     * @param backNanos since when it answers again, if it was silent before for longer than a lost packet explains;
     *     else null
     * @param reporter the agent that reported the last answer; empty if this host has reached it
     */
    public record Sighting(
            boolean everAnswered,
            long lastAnsweredNanos,
            @Nullable Long backNanos,
            String reporter) {

        /** It never answered. */
        public static final Sighting NEVER = new Sighting(false, 0, null, "");

        /** {@return whether it answered within the last {@code windowNanos}} */
        public boolean within(long nowNanos, long windowNanos) {
            return everAnswered && nowNanos - lastAnsweredNanos < windowNanos;
        }
    }

    public Evidence {
        sightings = Map.copyOf(sightings);
        hidden = Set.copyOf(hidden);
        witnesses = List.copyOf(witnesses);
    }
}

package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How this host's addresses follow services. Each round derives it from the one before.
 *
 * @param self this agent's name
 * @param routers as the agent last told them
 * @param containers the last that the engine listed
 * @param ports the last known ports that should answer on every node; null if nobody has told
 * @param standings by address
 */
public record Following(
        String self,
        List<Serving.Router> routers,
        List<Claimant> containers,
        @Nullable List<Integer> ports,
        Map<String, Standing> standings,
        Serving report) {
    static final Following NONE = new Following("", List.of(), List.of(), null, Map.of(), Serving.NONE);

    /** What an instance tracks, from good to bad. */
    public enum Fitness {
        FIT,
        /** The others have not seen its ports answer yet. It does not preempt. */
        UNPROVEN,
        /** Another host would do better. It has the lowest priority. */
        OUTDONE,
        /** No container runs. It is in FAULT. */
        UNFIT
    }

    /**
     * This host's standing for one address.
     *
     * @param why for people only
     * @param handOver when it last decided to hand the address over
     * @param owner the {@linkplain Serving.Claim#party party} that has the address, and when it was last seen
     */
    public record Standing(
            Fitness fitness,
            String why,
            @Nullable Moment handOver,
            @Nullable Timed<String> owner,
            Lag lag) {}

    /**
     * This host's ports against those of the others, over time.
     *
     * @param since since when {@code latest} has been so
     * @param proven whether they were level at any time since the instance started, or left FAULT
     * @param missing the ports for which it counts as behind
     */
    public record Lag(Comparison latest, Moment since, boolean proven, List<Integer> missing) {}

    /** One look at the ports. */
    public enum Comparison {
        UNKNOWN,
        BEHIND,
        LEVEL
    }

    Following after(Observation seen) {
        return switch (seen) {
            case Observation.Routers told ->
                new Following(told.self(), told.routers(), containers, ports, standings, report);
            case Observation.Followed(Following next) ->
                new Following(self, routers, next.containers, next.ports, next.standings, next.report);
            default -> this;
        };
    }
}

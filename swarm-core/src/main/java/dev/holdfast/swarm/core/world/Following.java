package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How well this host can serve each of its virtual IP addresses, judged by its containers and published ports.
 * {@code AddressPolicy} derives each value from the previous one in every reconciliation round. The agent turns
 * it into VRRP priorities, so that an address moves to a host where its service works.
 *
 * @param self this agent's name
 * @param routers this host's VRRP routers
 * @param containers the local containers that claim an address, as Docker last listed them
 * @param ports the published ports that should accept connections on every node, if known
 * @param standings the assessment of this host for each address
 * @param report the part of this state that is sent to the other agents
 */
public record Following(
        String self,
        List<Serving.Router> routers,
        List<Claimant> containers,
        @Nullable List<Integer> ports,
        Map<String, Standing> standings,
        Serving report) {
    static final Following NONE = new Following("", List.of(), List.of(), null, Map.of(), Serving.NONE);

    /** How suitable this host is to hold an address, from best to worst. */
    public enum Fitness {
        /** This host can serve the address. */
        FIT,
        /** No peer has reached this host's ports yet, so its router does not preempt. */
        UNPROVEN,
        /** Another host would serve the address better, so this router has the lowest priority. */
        OUTDONE,
        /** No local container serves the address, so the router is in the FAULT state. */
        UNFIT
    }

    /**
     * The assessment of this host for one address.
     *
     * @param why the reason for the fitness, for display only
     * @param handOver when this host last decided to hand the address over
     * @param owner the {@linkplain Serving.Claim#party claimant} that owns the address, and when it was last
     *     observed
     */
    public record Standing(
            Fitness fitness,
            String why,
            @Nullable Moment handOver,
            @Nullable Timed<String> owner,
            Lag lag) {}

    /**
     * How this host's published ports compare with the same ports on the other hosts.
     *
     * @param latest the result of the latest comparison
     * @param since since when that result has been the same
     * @param proven whether the result has been {@code LEVEL} at any time since the router started or left FAULT
     * @param missing the ports that count as failed on this host
     */
    public record Lag(Comparison latest, Moment since, boolean proven, List<Integer> missing) {}

    /** The result of comparing this host's reachable ports with those of the other hosts. */
    public enum Comparison {
        UNKNOWN,
        /** A port is reachable on another host, but not on this one. */
        BEHIND,
        /** This host is no worse than the others. */
        LEVEL
    }

    Following after(Observation observation) {
        return switch (observation) {
            case Observation.Routers changed ->
                new Following(changed.self(), changed.routers(), containers, ports, standings, report);
            case Observation.Followed(Following next) ->
                new Following(self, routers, next.containers, next.ports, next.standings, next.report);
            default -> this;
        };
    }
}

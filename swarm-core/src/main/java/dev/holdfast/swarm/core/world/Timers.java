package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The part of the {@link World} that is accumulated from observations and lost when the agent restarts. Most of
 * it measures how long a condition has held. Its counterpart on disk is {@link Memory}.
 *
 * @param started when the agent started
 * @param waiting how long the Swarm has been without a leader
 * @param sightings the results of probing the other managers
 * @param order the phase of a running {@code holdfast heal now}
 * @param wishes the actions that the rules propose, and since when without interruption
 * @param refusals the reasons why rules refuse to act, and since when
 * @param following how well this host can serve its virtual addresses
 * @param signs when nodes and services were last known to be alive
 * @param nodes how long each node has had its health and membership
 * @param calm how long the nodes and services have been unchanged
 * @param partition whether this manager may be on the wrong side of a network partition
 */
public record Timers(
        Moment started,
        Waiting waiting,
        Sightings sightings,
        Order order,
        List<Timed<Plan.Act>> wishes,
        Map<Reason, Moment> refusals,
        Following following,
        SignsOfLife signs,
        NodeTimers nodes,
        Calm calm,
        Partition partition) {

    static Timers start(Moment now, Memory persistentState) {
        return new Timers(
                now,
                Waiting.initial(now),
                Sightings.NONE,
                Order.NONE,
                List.of(),
                Map.of(),
                Following.NONE,
                SignsOfLife.NONE,
                NodeTimers.start(now),
                Calm.start(now),
                Partition.start(persistentState.partition(), now));
    }

    /** Returns since when a rule has been proposing the action, or {@code now} if the proposal is new. */
    public Moment wantedSince(Plan.Act act, Moment now) {
        return wishes.stream()
                .filter(pending -> pending.value().sameAs(act))
                .map(Timed::since)
                .findFirst()
                .orElse(now);
    }

    /** Returns the state after an observation. The query results in {@code world} already include it. */
    Timers after(Observation observation, World world) {
        return new Timers(
                started,
                waiting.after(observation, world),
                sightings.after(observation, world),
                order.after(observation),
                observation instanceof Observation.Planned round ? updatePendingActions(round, world.now()) : wishes,
                observation instanceof Observation.Planned round ? updateRefusals(round, world.now()) : refusals,
                following.after(observation),
                signs.after(observation, world),
                nodes.after(observation),
                calm.after(observation, world),
                partition.after(observation, world));
    }

    private List<Timed<Plan.Act>> updatePendingActions(Observation.Planned round, Moment now) {
        if (round.wishes().isEmpty()) {
            return List.of();
        }
        return round.wishes().stream()
                .map(act -> new Timed<>(act, now, now, wantedSince(act, now)))
                .toList();
    }

    private Map<Reason, Moment> updateRefusals(Observation.Planned round, Moment now) {
        if (round.refusals().equals(refusals.keySet())) {
            return refusals;
        }
        return round.refusals().stream()
                .collect(Collectors.toMap(reason -> reason, reason -> refusals.getOrDefault(reason, now)));
    }
}

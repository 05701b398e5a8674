package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * For how long things have been as they are. All of it starts anew with the agent.
 *
 * @param wishes what the rules want, and since when without a break
 * @param refusals why rules do nothing about a fault, and since when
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

    static Timers start(Moment now, Memory memory) {
        return new Timers(
                now,
                Waiting.start(now),
                Sightings.NONE,
                Order.NONE,
                List.of(),
                Map.of(),
                Following.NONE,
                SignsOfLife.NONE,
                NodeTimers.start(now),
                Calm.start(now),
                Partition.start(memory.partition(), now));
    }

    /** {@return since when a rule has wanted this; {@code now} if it is new} */
    public Moment wantedSince(Plan.Act act, Moment now) {
        return wishes.stream()
                .filter(wish -> wish.value().sameAs(act))
                .map(Timed::since)
                .findFirst()
                .orElse(now);
    }

    /** @param world has the observation already */
    Timers after(Observation seen, World world) {
        return new Timers(
                started,
                waiting.after(seen, world),
                sightings.after(seen, world),
                order.after(seen),
                seen instanceof Observation.Planned planned ? wished(planned, world.now()) : wishes,
                seen instanceof Observation.Planned planned ? refused(planned, world.now()) : refusals,
                following.after(seen),
                signs.after(seen, world),
                nodes.after(seen),
                calm.after(seen, world),
                partition.after(seen, world));
    }

    private List<Timed<Plan.Act>> wished(Observation.Planned planned, Moment now) {
        return planned.wishes().isEmpty()
                ? List.of()
                : planned.wishes().stream()
                        .map(act -> new Timed<>(act, now, now, wantedSince(act, now)))
                        .toList();
    }

    private Map<Reason, Moment> refused(Observation.Planned planned, Moment now) {
        return planned.refusals().equals(refusals.keySet())
                ? refusals
                : planned.refusals().stream()
                        .collect(Collectors.toMap(reason -> reason, reason -> refusals.getOrDefault(reason, now)));
    }
}

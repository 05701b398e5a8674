package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Starts the containers that this agent's restart of the engine has left stopped. For {@code unless-stopped}
 * the engine takes any signal from {@code docker kill} for a stop by hand, also the HUP of a reload.
 */
final class StartContainer implements Rule {

    /** A later stop is not put down to the restart. */
    private static final Duration RETURN_WITHIN = Duration.ofMinutes(3);

    private static final Duration EVERY = Duration.ofSeconds(2);

    @Override
    public Plan decide(World world) {
        Map<String, Instant> awaited = awaited(world);
        if (awaited.isEmpty()) {
            return Plan.allWell();
        }
        List<StandaloneContainer> all = world.value(new Question.Standalone()).orElse(null);
        // One that still runs is on the old engine: the command may return before that has stopped.
        Plan plan = all == null ? new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now()) : Plan.allWell();
        List<Plan.Act> wishes = new ArrayList<>();
        for (StandaloneContainer each : all == null ? List.<StandaloneContainer>of() : all) {
            if (each.startedAt().equals(awaited.get(each.id()))) {
                if (each.running()) {
                    plan = new Plan.Wait(Reason.STALE_EVIDENCE, each.name(), world.now());
                } else {
                    wishes.add(
                            new Plan.Act(new Call.StartContainer(each.id()), Reason.STOPPED_BY_RESTART, each.name()));
                }
            }
        }
        return wishes.isEmpty() ? plan : Rule.firstWithinLimit(wishes, world);
    }

    @Override
    public List<Need> needs(World world) {
        return awaited(world).isEmpty()
                ? List.of()
                : List.of(new Need(
                        new Question.Standalone(), decide(world) instanceof Plan.Nothing ? RETURN_WITHIN : EVERY));
    }

    private static Map<String, Instant> awaited(World world) {
        History.Entry restart = world.history().last(Action.RESTART_ENGINE).orElse(null);
        Timed<Engine.Reading> poll = world.engine().poll();
        if (restart == null
                || poll == null
                || !restart.ended().isWithin(RETURN_WITHIN, world.now())
                // If the engine has not stopped, whoever stops a container now means it.
                || (restart.result() == Result.FAILURE && !restart.begun().isBefore(poll.since()))
                || !(restart.call() instanceof Call.RestartEngine call)) {
            return Map.of();
        }
        Map<String, Instant> awaited = new HashMap<>(call.containers());
        world.history().after(restart).of(Action.START_CONTAINER).stream()
                .filter(start -> start.result() == Result.SUCCESS)
                .forEach(start -> awaited.remove(start.call().subject()));
        return Map.copyOf(awaited);
    }
}

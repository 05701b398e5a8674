package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Starts the services that healing has stopped and Swarm does not start again; see {@link StoppedTasks}. */
final class StartService implements Rule {

    private static final int MAX_TRIES = 3;
    private static final Duration SOON = Duration.ofSeconds(5);
    private static final Duration SELDOM = Duration.ofMinutes(1);

    @Override
    public Plan decide(World world) {
        Workload all = world.workload().orElse(null);
        Map<SwarmTask, History.Entry> left = all == null ? Map.of() : StoppedTasks.left(world, all.tasks());
        if (all == null || left.isEmpty()) {
            return Plan.allWell();
        }
        if (Recovery.isUnderWay(world)) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the heal has not ended", world.now());
        }
        var tasksOf = SwarmTask.byService(all.tasks());
        return all.services().stream()
                .filter(service -> tasksOf.apply(service).stream()
                        .map(left::get)
                        .anyMatch(stop -> stop != null && isOwed(service, stop, world)))
                .filter(service -> StoppedTasks.mayStart(service, tasksOf.apply(service), left.keySet()))
                .map(service ->
                        new Plan.Act(new Call.StartService(service.id()), Reason.STOPPED_BY_FORCE, service.name()))
                // One that the gate refuses must not hold up the others.
                .min(Comparator.comparing(
                        act -> world.isOverLimit(act.call()) || DataCheck.of(act, world) instanceof Plan.Refuse))
                .map(Plan.class::cast)
                .orElse(Plan.allWell());
    }

    @Override
    public List<Need> needs(World world) {
        return world.hasLeader()
                ? List.of(new Need(
                        new Question.Services(),
                        world.history().hasChangedSince(world.now().minus(SELDOM)) ? SOON : SELDOM))
                : List.of();
    }

    /** A start that has worked shows in the tasks only after a moment. */
    private static boolean isOwed(SwarmService service, History.Entry stop, World world) {
        List<History.Entry> tries = world.history().after(stop).of(Action.START_SERVICE).stream()
                .filter(entry -> entry.call().subject().equals(service.id()))
                .toList();
        return tries.isEmpty()
                || (tries.stream()
                                        .filter(entry -> entry.result() != Result.UNKNOWN)
                                        .count()
                                < MAX_TRIES
                        && !service.changing()
                        && !tries.getLast().ended().isWithin(SOON.multipliedBy(2), world.now()));
    }
}

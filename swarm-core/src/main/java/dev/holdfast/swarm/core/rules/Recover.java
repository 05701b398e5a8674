package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.DaemonRestart;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Carries out a {@link Recovery} up to the restart of Docker. The later steps have their own rules, because other hosts need them too. */
final class Recover implements Rule {
    /** A restart kills a task after 10 s, whatever its stop grace period is. So the tasks get this long to end before it. */
    private static final Duration TASKS_END_WITHIN = Duration.ofSeconds(30);

    private static final Duration URGENT = Duration.ofMillis(500);
    private static final Duration IDLE = Duration.ofSeconds(30);

    @Override
    public Plan decide(World world) {
        return Recovery.of(world).map(recovery -> next(recovery, world)).orElseGet(Plan::allWell);
    }

    private static Plan next(Recovery recovery, World world) {
        if (!world.hasLeader() && !recovery.isStuck()) {
            return Plan.allWell();
        }
        if (world.value(new Question.DaemonStatus()).isEmpty()) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        return switch (recovery.phase()) {
            case DRAIN -> drain(recovery.nodesToDrain(), StoppedTasks.here(world), Reason.RECOVERING);
            case SNAPSHOT -> new Plan.Act(new Call.Snapshot(), Reason.RECOVERING, "");
            case RESTART -> restart(recovery, world);
            case AWAIT_RESTART -> new Plan.Wait(Reason.RECOVERING, "until Docker has restarted", world.now());
            case ACTIVATE, DONE ->
                recovery.needsRestart() ? recovery.restartObstacle().orElseThrow() : RejoinGossip.drainOnRequest(world);
        };
    }

    static Plan drain(List<SwarmNode> nodes, Set<String> tasks, Reason reason) {
        return new Plan.Act(
                new Call.Drain(nodes.stream().map(SwarmNode::id).toList(), tasks),
                reason,
                Excerpt.join(", ", nodes.stream().map(SwarmNode::name).toList()));
    }

    private static Plan restart(Recovery recovery, World world) {
        Moment until = recovery.lastProgress().plus(TASKS_END_WITHIN);
        if (recovery.isDrained() && !world.containers().isEmpty() && world.now().isBefore(until)) {
            return new Plan.Wait(Reason.OLD_TASKS_RUN, "", until);
        }
        return DaemonRestart.plan(world, Reason.RECOVERING);
    }

    @Override
    public List<Need> needs(World world) {
        Recovery recovery = Recovery.of(world).orElse(null);
        if (recovery == null) {
            return List.of();
        }
        Duration every = Recovery.isUnderWay(world) ? URGENT : IDLE;
        List<Need> needs = new ArrayList<>(RejoinGossip.needsOfHealer(world));
        needs.add(new Need(new Question.Poll(), every));
        needs.add(new Need(new Question.DaemonStatus(), every));
        if (recovery.phase() == Recovery.Phase.RESTART) {
            needs.addAll(DaemonRestart.needs(every));
        }
        return List.copyOf(needs);
    }
}

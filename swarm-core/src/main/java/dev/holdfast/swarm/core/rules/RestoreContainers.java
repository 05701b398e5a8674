package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Returns the standalone containers to the state that they had before this agent restarted Docker. The daemon tries only once to start a
 * container, often before its overlay network exists. And it starts a stopped one with the restart policy {@code always}, which may take
 * the port or the volume of the service that has replaced it.
 */
final class RestoreContainers implements Rule {
    /** A later change is not attributed to the restart. */
    private static final Duration WINDOW = Duration.ofMinutes(3);

    private static final Duration EVERY = Duration.ofSeconds(3);

    @Override
    public Plan decide(World world) {
        Map<String, StandaloneContainer> before = beforeRestart(world);
        List<Plan.Act> wishes = new ArrayList<>();
        for (StandaloneContainer now : world.value(new Question.Standalone()).orElse(List.of())) {
            StandaloneContainer then = before.get(now.id());
            if (then == null || then.running() == now.running()) {
                continue;
            }
            if (now.running()) {
                wishes.addFirst(new Plan.Act(new Call.StopContainer(now.id()), Reason.CHANGED_BY_RESTART, now.name()));
            } else if (now.startedAt().equals(then.startedAt()) && !Recovery.isUnderWay(world)) {
                // A start can block for 20 s, so the node is activated first.
                wishes.addLast(new Plan.Act(new Call.StartContainer(now.id()), Reason.CHANGED_BY_RESTART, now.name()));
            }
        }
        return Rule.firstWithinLimit(wishes, world);
    }

    @Override
    public List<Need> needs(World world) {
        return beforeRestart(world).isEmpty() ? List.of() : List.of(new Need(new Question.Standalone(), EVERY));
    }

    /** {@return the containers of the recent restarts that this agent has not restored yet, by id} */
    private static Map<String, StandaloneContainer> beforeRestart(World world) {
        Map<String, StandaloneContainer> before = new HashMap<>();
        for (History.Entry entry : world.history().entries()) {
            if (entry.call() instanceof Call.RestartEngine restart && mayHaveRestarted(entry, world)) {
                restart.containers().forEach(each -> before.putIfAbsent(each.id(), each));
            } else if (entry.result() == Result.SUCCESS && entry.act().reason() == Reason.CHANGED_BY_RESTART) {
                before.remove(entry.act().subject());
            }
        }
        return before;
    }

    /** If the command failed and the daemon kept running, whoever changes a container now means it. */
    private static boolean mayHaveRestarted(History.Entry restart, World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        return restart.wasMade()
                && poll != null
                && restart.ended().isWithin(WINDOW, world.now())
                && (restart.result() != Result.FAILURE || restart.begun().isBefore(poll.since()));
    }
}

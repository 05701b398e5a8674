package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Plans a restart of this host's Docker daemon. */
public final class DaemonRestart {
    private DaemonRestart() {}

    /** {@return the facts that {@link #plan} reads} */
    public static List<Need> needs(Duration every) {
        return List.of(
                new Need(new Question.DaemonStatus(), every),
                new Need(new Question.Containers(), every),
                new Need(new Question.Standalone(), every));
    }

    /** {@return why the daemon can't be restarted, or would not work afterwards; empty if nothing is known against it} */
    static Optional<Plan> obstacle(World world) {
        return obstacleText(world).map(text -> new Plan.Refuse(Reason.CANNOT_RESTART, text));
    }

    private static Optional<String> obstacleText(World world) {
        if (world.settings().heal().restartEngine().isEmpty()) {
            return Optional.of("swarm.heal.restart-engine names no command");
        }
        ClusterFacts cluster = world.cluster();
        if (cluster != null && cluster.autolock()) {
            return Optional.of("it would start locked");
        }
        return world.value(new Question.DaemonStatus()).map(Daemon::startError);
    }

    /** {@return the restart, with the standalone containers whose state must be restored afterwards} */
    public static Plan plan(World world, Reason reason) {
        List<StandaloneContainer> containers =
                world.value(new Question.Standalone()).orElse(null);
        if (containers == null || world.value(new Question.DaemonStatus()).isEmpty()) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        List<StandaloneContainer> affected = containers.stream()
                .filter(each -> each.running() || each.startsWithDaemon())
                .toList();
        return obstacle(world)
                .orElseGet(() -> new Plan.Act(new Call.RestartEngine(StoppedTasks.here(world), affected), reason, ""));
    }
}

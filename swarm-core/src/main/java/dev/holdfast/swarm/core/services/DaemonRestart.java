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

/**
 * Plans a restart of this host's Docker daemon for the rules that repair its overlay networking. The restart is
 * refused if no restart command is configured or the daemon would not work afterwards.
 */
public final class DaemonRestart {
    private DaemonRestart() {}

    /** Returns the queries whose results {@link #plan} needs. */
    public static List<Need> needs(Duration interval) {
        return List.of(
                new Need(new Question.DaemonStatus(), interval),
                new Need(new Question.Containers(), interval),
                new Need(new Question.Standalone(), interval));
    }

    /** Returns a refusal if the daemon cannot be restarted or would not work afterwards. */
    static Optional<Plan> obstacle(World world) {
        return describeBlocker(world).map(text -> new Plan.Refuse(Reason.CANNOT_RESTART, text));
    }

    private static Optional<String> describeBlocker(World world) {
        if (world.settings().heal().restartEngine().isEmpty()) {
            return Optional.of("swarm.heal.restart-engine names no command");
        }
        ClusterFacts cluster = world.cluster();
        if (cluster != null && cluster.autolock()) {
            return Optional.of("it would start locked");
        }
        return world.value(new Question.DaemonStatus()).map(Daemon::startError);
    }

    /**
     * Returns the restart action, or the reason to wait or refuse. The action records the standalone containers, so
     * that their state can be restored afterwards.
     */
    public static Plan plan(World world, Reason reason) {
        List<StandaloneContainer> containers =
                world.value(new Question.Standalone()).orElse(null);
        if (containers == null || world.value(new Question.DaemonStatus()).isEmpty()) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        List<StandaloneContainer> affected = containers.stream()
                .filter(container -> container.running() || container.startsWithDaemon())
                .toList();
        return obstacle(world)
                .orElseGet(() -> new Plan.Act(new Call.RestartEngine(StoppedTasks.here(world), affected), reason, ""));
    }
}

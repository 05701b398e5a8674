package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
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
    public static List<PollRequest> pollRequests(Duration interval) {
        return List.of(
                new PollRequest(new Query.InspectDaemon(), interval),
                new PollRequest(new Query.ListTaskContainers(), interval),
                new PollRequest(new Query.ListStandaloneContainers(), interval));
    }

    /** Returns a refusal if the daemon cannot be restarted or would not work afterwards. */
    static Optional<Plan> findBlocker(World world) {
        return describeBlocker(world).map(text -> new Plan.Refuse(Reason.CANNOT_RESTART, text));
    }

    private static Optional<String> describeBlocker(World world) {
        if (world.config().heal().restartCommand().isEmpty()) {
            return Optional.of("swarm.heal.restart-engine names no command");
        }
        if (world.cluster().filter(ClusterFacts::autolock).isPresent()) {
            return Optional.of("it would start locked");
        }
        return world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::startError);
    }

    /**
     * Returns the restart action, or the reason to wait or refuse. The action records the standalone containers, so
     * that their state can be restored afterwards.
     */
    public static Plan plan(World world, Reason reason) {
        List<StandaloneContainer> containers =
                world.successfulResult(new Query.ListStandaloneContainers()).orElse(null);
        DaemonInfo daemon = world.successfulResult(new Query.InspectDaemon()).orElse(null);
        if (containers == null || daemon == null) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        List<StandaloneContainer> affected = containers.stream()
                .filter(container -> container.running() || container.startsWithDaemon())
                .toList();
        Operation restart = new Operation.RestartDocker(StoppedTasks.localTaskIds(world), affected, daemon.runId());
        return findBlocker(world).orElse(new Plan.Act(restart, reason));
    }
}

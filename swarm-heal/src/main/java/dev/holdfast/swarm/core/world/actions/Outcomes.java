package dev.holdfast.swarm.core.world.actions;

import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines from Docker's state whether an operation took effect, if the agent stopped before it learned the result.
 * The inferred result replaces {@link Result#UNKNOWN} in the {@link ActionHistory}, where all rules read it.
 *
 * <p>The result stays unknown if there is no evidence either way. It is also left unknown for operations that can
 * safely be repeated, such as adding a pin.
 */
public final class Outcomes {
    /** Time for the daemon to stop. A restart command may return before the daemon has stopped. */
    public static final Duration DAEMON_STOP_TIMEOUT = Duration.ofSeconds(20);

    /** For this long after an operation, Docker's state is attributed to it. */
    public static final Duration MAX_AGE = Duration.ofHours(1);

    private Outcomes() {}

    /** Returns whether a recent operation of this kind has an unknown result. */
    public static boolean isUnknown(Action action, World world) {
        return world.history()
                .lastExecuted(action)
                .filter(entry -> entry.result() == Result.UNKNOWN && isRecent(entry, world))
                .isPresent();
    }

    /** Returns the history, corrected with every result that can be inferred from the latest query results. */
    public static ActionHistory settle(World world) {
        ActionHistory history = world.history();
        for (ActionHistory.Entry entry : world.history().entries()) {
            boolean mayNeedCorrection = entry.wasExecuted() && !entry.succeeded() && isRecent(entry, world);
            Result result = mayNeedCorrection ? findResult(entry, world) : entry.result();
            if (result != entry.result()) {
                history = history.with(entry.end(result, "inferred from Docker's state", entry.endedAt()));
            }
        }
        return history;
    }

    private static boolean isRecent(ActionHistory.Entry entry, World world) {
        return entry.endedAt().isYoungerThan(MAX_AGE, world.now());
    }

    private static Result findResult(ActionHistory.Entry entry, World world) {
        boolean unknown = entry.result() == Result.UNKNOWN;
        return switch (entry.operation()) {
            case Operation.Force force when world.hasLeader() -> inferForceResult(entry, force, world);
            case Operation.RestartDocker restart when unknown -> inferRestartResult(restart, world);
            case Operation.Drain drain
            when unknown && world.hasLeader() ->
                successIf(nodes(drain.nodeIds(), world).allMatch(SwarmNode::isDrainedByHoldfast));
            case Operation.Pause pause
            when unknown && world.hasLeader() ->
                successIf(nodes(pause.nodeIds(), world).allMatch(SwarmNode::isCordoned));
            case Operation.Activate(String id)
            when unknown && world.hasLeader() ->
                successIf(world.node(id).filter(SwarmNode::isCordoned).isEmpty());
            default -> entry.result();
        };
    }

    /**
     * Infers the result of a forced recovery, which leaves this node as the only manager. Docker may complete it after
     * the call has failed or timed out, so this evidence also overrides a recorded failure.
     */
    private static Result inferForceResult(ActionHistory.Entry entry, Operation.Force force, World world) {
        boolean forcedAgain = world.history().after(entry).entries().stream()
                .anyMatch(later -> later.action() == Action.FORCE && later.result() != Result.CANCELED);
        if (forcedAgain || !force.nodeId().equals(world.nodeId())) {
            return entry.result();
        }
        // Demoting the other managers also leaves a single manager. After a forced recovery, however, they still have
        // the manager role.
        boolean demoted =
                world.nodes().stream().filter(SwarmNode::isManagerByRole).count() == 1;
        // Being the only manager settles an unknown result. It overrides a known one only if demotions do not explain
        // it.
        if (world.docker().isSoleManager() && (entry.result() == Result.UNKNOWN || !demoted)) {
            return Result.SUCCESS;
        }
        if (entry.result() != Result.UNKNOWN) {
            return entry.result();
        }
        // The other managers may have rejoined by now, but a forced recovery leaves another trace: the gossip restarts
        // under a new name. That can also happen when another host's forced recovery evicts this node, so a new name
        // counts only if this node is the leader.
        boolean leads = world.docker().snapshot().orElseThrow().selfIsLeader();
        return world.successfulResult(new Query.InspectOverlay())
                .flatMap(overlay -> world.persistentState().loadBalancerGossip().hasRestarted(overlay, entry))
                .filter(restarted -> leads || !restarted)
                .map(Outcomes::successIf)
                .orElse(Result.UNKNOWN);
    }

    /** Infers the result of a restart of Docker from the daemon's run id, which changes with every start. */
    private static Result inferRestartResult(Operation.RestartDocker restart, World world) {
        Optional<String> runId =
                world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::runId);
        if (runId.isEmpty() || restart.daemonRunId().isEmpty()) {
            return Result.UNKNOWN;
        }
        // If the restart command ran at all, it did so before this agent started, so the timeout counts from then.
        Timestamp askedAt = world.queryResults()
                .get(new Query.InspectDaemon())
                .orElseThrow()
                .requestedAt();
        boolean mayStillStop = world.transientState().startedAt().isYoungerThan(DAEMON_STOP_TIMEOUT, askedAt);
        boolean restarted = !runId.equals(restart.daemonRunId());
        return mayStillStop && !restarted ? Result.UNKNOWN : successIf(restarted);
    }

    private static Stream<SwarmNode> nodes(Collection<String> ids, World world) {
        return world.nodes().stream().filter(node -> ids.contains(node.id()));
    }

    private static Result successIf(boolean happened) {
        return happened ? Result.SUCCESS : Result.INCOMPLETE;
    }
}

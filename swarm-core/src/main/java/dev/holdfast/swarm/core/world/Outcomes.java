package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Settles from Docker's state whether an operation has happened, if the agent stopped before it learned the result. The
 * answer replaces {@link Result#UNKNOWN} in the {@link ActionHistory}, where all rules read it. Without evidence the
 * result stays unknown. So does that of an operation which its rule can safely repeat, such as a pin.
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

    /** Returns the history with every result that the latest query results settle. */
    static ActionHistory settle(World world) {
        ActionHistory history = world.history();
        for (ActionHistory.Entry entry : world.history().entries()) {
            boolean isOpen = entry.wasExecuted() && !entry.succeeded() && isRecent(entry, world);
            Result result = isOpen ? findResult(entry, world) : entry.result();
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
            case Operation.Force force when world.hasLeader() -> ofForce(entry, force, world);
            case Operation.RestartDocker restart when unknown -> ofRestart(restart, world);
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

    /** A force leaves this node as the only manager. Docker may finish one late, so that overrules any result. */
    private static Result ofForce(ActionHistory.Entry entry, Operation.Force force, World world) {
        boolean forcedAgain = world.history().after(entry).entries().stream()
                .anyMatch(later -> later.action() == Action.FORCE && later.result() != Result.CANCELLED);
        if (forcedAgain || !force.nodeId().equals(world.nodeId())) {
            return entry.result();
        }
        // Unlike a demotion, a force leaves the others their role.
        boolean demoted =
                world.nodes().stream().filter(SwarmNode::isManagerByRole).count() == 1;
        if (world.docker().isSoleManager() && (entry.result() == Result.UNKNOWN || !demoted)) {
            return Result.SUCCESS;
        }
        if (entry.result() != Result.UNKNOWN) {
            return entry.result();
        }
        // The others may have rejoined by now. But a force also restarts the gossip, under a new name. So can the
        // eviction by another host's force, after which that host leads.
        boolean leads = world.docker().snapshot().orElseThrow().selfIsLeader();
        return world.successfulResult(new Query.InspectOverlay())
                .flatMap(overlay -> world.persistentState().loadBalancerGossip().hasRestarted(overlay, entry))
                .filter(restarted -> leads || !restarted)
                .map(Outcomes::successIf)
                .orElse(Result.UNKNOWN);
    }

    private static Result ofRestart(Operation.RestartDocker restart, World world) {
        Optional<String> runId =
                world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::runId);
        if (runId.isEmpty() || restart.daemonRunId().isEmpty()) {
            return Result.UNKNOWN;
        }
        // If the command ran at all, it began before this agent started.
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

package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Performs the first steps of the {@link Recovery} that follows {@code docker swarm init --force-new-cluster} (a
 * force), which leaves the overlay networks broken: drain the nodes, write a Raft snapshot and restart Docker.
 * After the restart, the rule drains other nodes that need a restart too ({@link DrainRequests}).
 *
 * <p>The later steps have their own rules ({@link ActivateNodeRule}, {@link StartServiceRule},
 * {@link UnpinRule}), because other hosts need them too.
 */
public final class RecoverRule implements Rule {
    /**
     * How long drained tasks get to stop before the restart. The restart itself kills a task after 10 s, whatever
     * its stop grace period is.
     */
    private static final Duration TASK_STOP_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);

    @Override
    public Plan decide(World world) {
        return Recovery.of(world)
                .map(recovery -> planNextStep(recovery, world))
                .orElseGet(
                        () -> Recovery.isInDoubt(world) ? new Plan.Refuse(Reason.RESULT_UNKNOWN) : Plan.nothingToDo());
    }

    private static Plan planNextStep(Recovery recovery, World world) {
        // The steps need a leader. The exception is a stuck daemon: the force has stopped its Swarm node without
        // starting a new one, so it gets no leader until it restarts.
        if (!world.hasLeader() && !recovery.isStuck()) {
            return Plan.nothingToDo();
        }
        // The phase depends on whether the daemon has already restarted, which this query reveals.
        if (world.successfulResult(new Query.InspectDaemon()).isEmpty()) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        return switch (recovery.phase()) {
            case DRAIN -> planDrain(recovery.nodesToDrain(), StoppedTasks.localTaskIds(world), Reason.RECOVERING);
            case PAUSE ->
                new Plan.Act(
                        new Operation.Pause(recovery.nodesToPause().stream()
                                .map(SwarmNode::id)
                                .toList()),
                        Reason.OLD_TASKS_RUN);
            case SNAPSHOT -> new Plan.Act(new Operation.Snapshot(), Reason.RECOVERING);
            case RESTART -> {
                Plan restart = planRestart(recovery, world);
                yield wouldRestartCostQuorum(world) ? planRequestedDrainOr(restart, world) : restart;
            }
            case AWAIT_RESTART -> new Plan.Wait(Reason.RECOVERING, "until Docker has restarted", world.now());
            case ACTIVATE, DONE -> {
                if (recovery.needsRestart()) {
                    // The recovery skips a needed restart only if something blocks it.
                    yield planRequestedDrainOr(recovery.findRestartBlocker().orElseThrow(), world);
                }
                yield DrainRequests.planDrain(world);
            }
        };
    }

    /** Returns whether other managers are back and need this node's vote, in which case the gate refuses a restart. */
    private static boolean wouldRestartCostQuorum(World world) {
        return world.managers().size() > 1
                && Quorum.ofReachable(world.managers()).spareVotes() < 1;
    }

    /** Serves the other nodes first, because they would otherwise wait for a restart that may never happen. */
    private static Plan planRequestedDrainOr(Plan blockedRestart, World world) {
        return DrainRequests.planDrain(world) instanceof Plan.Act drain ? drain : blockedRestart;
    }

    /** Returns a drain that records the tasks it stops, so that their services can be started again afterwards. */
    static Plan planDrain(List<SwarmNode> nodes, Set<String> stoppedTaskIds, Reason reason) {
        return new Plan.Act(
                new Operation.Drain(nodes.stream().map(SwarmNode::id).toList(), stoppedTaskIds),
                reason,
                Excerpt.join(", ", nodes.stream().map(SwarmNode::name).toList()));
    }

    private static Plan planRestart(Recovery recovery, World world) {
        Timestamp stopDeadline = recovery.lastProgress().plus(TASK_STOP_TIMEOUT);
        boolean tasksAreStopping = recovery.isDrained() && !world.containers().isEmpty();
        if (tasksAreStopping && world.now().isBefore(stopDeadline)) {
            return new Plan.Wait(Reason.OLD_TASKS_RUN, stopDeadline);
        }
        return DaemonRestart.plan(world, Reason.RECOVERING);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        Recovery recovery = Recovery.of(world).orElse(null);
        if (recovery == null) {
            return List.of();
        }
        Duration interval = Recovery.isInProgress(world) ? FAST_POLL_INTERVAL : IDLE_POLL_INTERVAL;
        List<PollRequest> requests = new ArrayList<>(DrainRequests.pollRequests(world));
        requests.add(new PollRequest(new Query.PollDocker(), interval));
        requests.add(new PollRequest(new Query.InspectDaemon(), interval));
        if (recovery.phase() == Recovery.Phase.RESTART) {
            requests.addAll(DaemonRestart.pollRequests(interval));
        }
        return List.copyOf(requests);
    }
}

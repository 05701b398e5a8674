package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a Raft snapshot and restarts Docker after a forced recovery, once {@link HoldRule} has drained and paused the
 * nodes. The restart is needed because {@code --force-new-cluster} leaves the overlay networks broken. See
 * {@link Recovery} for the whole sequence.
 *
 * <p>The later steps have their own rules ({@link HoldRule}, {@link StartServiceRule}, {@link UnpinRule}), because
 * other hosts need them too.
 *
 * <p>This rule also restarts Docker if the local Swarm manager hangs during shutdown, which can happen to any manager
 * that a forced recovery stops or removes from Raft. Such a node can neither run new tasks nor leave the Swarm.
 */
public final class RecoverRule implements Rule {

    @Override
    public Plan decide(World world) {
        if (mayRestartStuckManager(world)) {
            return restartDocker(world, Reason.DOCKER_STUCK, RequiredPolicy.AT_LEAST_MANUAL);
        }
        Recovery recovery = Recovery.of(world).orElse(null);
        if (recovery == null) {
            return Recovery.isInDoubt(world) ? new Plan.Refuse(Reason.RESULT_UNKNOWN) : Plan.nothingToDo();
        }
        // The steps need a leader. The exception is a stuck daemon: the forced recovery has stopped its Swarm node
        // without starting a new one, so it gets no leader until it restarts.
        if (!world.hasLeader() && !recovery.hasLeftNodeStopped()) {
            return Plan.nothingToDo();
        }
        // The phase depends on whether the daemon has already restarted.
        if (!recovery.hasInspectedDaemon()) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        return switch (recovery.phase()) {
            case CHECK, FORCE -> throw new IllegalStateException("a recovery exists only after the forced recovery");
            case HOLD -> new Plan.Wait(Reason.RECOVERING, "waiting for the nodes to be drained or paused", world.now());
            case SNAPSHOT -> new Plan.Act(new Operation.Snapshot(), Reason.RECOVERING, RequiredPolicy.ANY);
            case RESTART -> planRestart(recovery, world);
            // If a restart is still needed in these phases, something has blocked it, so report the blocker.
            case ACTIVATE, DONE ->
                recovery.needsRestart() ? recovery.findRestartBlocker().orElseThrow() : Plan.nothingToDo();
        };
    }

    /** Returns the restart, after a limited wait for the tasks of this drained node to stop and to be replaced. */
    private static Plan planRestart(Recovery recovery, World world) {
        if (recovery.isRestartUnderWay()) {
            return new Plan.Wait(Reason.RECOVERING, "waiting for Docker to restart", world.now());
        }
        // The restart would end a "holdfast heal now" that runs in the agent's container, so the command exits first.
        Timestamp commandExit = recovery.forceEntry().endedAt().plus(Timing.COMMAND_EXIT);
        if (recovery.forceEntry().act().reason() == Reason.OPERATOR_REQUEST
                && (world.now().isBefore(commandExit)
                        || world.transientState().operatorRequest() == OperatorRequest.HEAL)) {
            return new Plan.Wait(Reason.RECOVERING, "waiting for holdfast heal now to report the result", commandExit);
        }
        Timestamp stopDeadline = recovery.lastProgress().plus(Timing.TASK_STOP);
        boolean tasksAreStopping = recovery.isDrained() && (!world.containers().isEmpty() || wouldLosePorts(world));
        if (tasksAreStopping && world.now().isBefore(stopDeadline)) {
            return new Plan.Wait(Reason.OLD_TASKS_RUNNING, stopDeadline);
        }
        return restartDocker(world, Reason.RECOVERING, RequiredPolicy.ANY);
    }

    /**
     * Returns whether restarting Docker now could leave a task without its host-mode ports. After a drain, Swarm
     * replaces a task only once its restart delay has passed. If Docker restarts before that, the replacement is
     * created while the leader starts up, and gets no ports unless it is attached to a network ({@code allocateTasks}
     * in SwarmKit).
     */
    private static boolean wouldLosePorts(World world) {
        return world.workload().stream()
                .anyMatch(workload -> workload.services().stream()
                        .filter(service -> service.ports().stream().anyMatch(port -> !port.ingress()))
                        .map(workload::tasksOf)
                        .flatMap(List::stream)
                        .filter(task -> task.nodeId().equals(world.nodeId()))
                        .anyMatch(task -> task.isWanted() && !task.onOverlay()));
    }

    private static boolean mayRestartStuckManager(World world) {
        return world.docker().isManagerStuck() && Recovery.mayRestart(Timing.STEP, world);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (mayRestartStuckManager(world)) {
            return restartPollRequests(Timing.POLL_NORMAL);
        }
        Recovery recovery = Recovery.of(world).orElse(null);
        if (recovery == null) {
            return List.of();
        }
        Duration interval = Recovery.isInProgress(world) ? Timing.POLL_URGENT : Timing.POLL_SLOW;
        List<PollRequest> requests = new ArrayList<>();
        requests.add(new PollRequest(new Query.PollDocker(), interval));
        requests.add(new PollRequest(new Query.InspectDaemon(), interval));
        if (recovery.phase() == Recovery.Phase.RESTART && !recovery.isRestartUnderWay()) {
            requests.addAll(restartPollRequests(interval));
        }
        return List.copyOf(requests);
    }

    /**
     * Returns the restart action, or the reason to wait or refuse. The action records the standalone containers, so
     * that their state can be restored afterwards.
     */
    static Plan restartDocker(World world, Reason reason, RequiredPolicy requiredPolicy) {
        List<StandaloneContainer> containers =
                world.successfulResult(new Query.ListStandaloneContainers()).orElse(null);
        DaemonInfo daemon = world.successfulResult(new Query.InspectDaemon()).orElse(null);
        if (containers == null || daemon == null) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        List<StandaloneContainer> affected = containers.stream()
                .filter(container -> container.shouldRun() || container.startsWithDaemon())
                .toList();
        Operation restart = new Operation.RestartDocker(StoppedTasks.localTaskIds(world), affected, daemon.runId());
        return Recovery.checkRestartable(world).orElse(new Plan.Act(restart, reason, requiredPolicy));
    }

    /** Returns the queries whose results {@link #restartDocker} needs. */
    static List<PollRequest> restartPollRequests(Duration interval) {
        return List.of(
                new PollRequest(new Query.InspectDaemon(), interval),
                new PollRequest(new Query.ListTaskContainers(), interval),
                new PollRequest(new Query.ListStandaloneContainers(), interval));
    }
}

package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Outcomes;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the cleanup after this agent has run {@code docker swarm init --force-new-cluster} (a force). The steps
 * are the {@link Phase}s, and the rules perform them.
 *
 * <p>A force always requires a restart of Docker. A forced daemon no longer announces its load balancers,
 * sometimes loses its overlay network, and would force again by itself if its manager failed. If the restart is
 * impossible, it is left to the operator, and only the lost nodes are drained.
 *
 * <p>The phase is not stored. It is derived from the journal and from Docker's state, so the sequence resumes
 * after a crash of the agent. {@link Outcomes} settles what an interrupted step has done.
 *
 * @param forceEntry the journal entry of the force
 * @param force the operation of that entry
 * @param steps the journal entries since the force
 */
public record Recovery(World world, ActionHistory.Entry forceEntry, Operation.Force force, ActionHistory steps) {
    /** Time after which unfinished steps are left to the operator. */
    public static final Duration MAX_DURATION = Outcomes.MAX_AGE;
    /** A node that goes down within this time after the force counts as lost, and is drained too. */
    private static final Duration NODE_LOSS_WINDOW = Duration.ofMinutes(5);
    /** Time without progress after which other rules stop waiting for the recovery. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(90);

    private static final int MAX_ATTEMPTS = 3;
    private static final Set<Action> STEP_ACTIONS =
            Set.of(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_DOCKER, Action.ACTIVATE);

    /** The steps of a recovery, in their normal order. */
    public enum Phase {
        /**
         * Drain this node and the lost nodes. Then no task starts only to be stopped again by the restart, and the
         * restarted leader replaces the lost tasks at once instead of waiting 30 s for their nodes.
         */
        DRAIN,
        /**
         * Pause the surviving nodes with data. Swarm gives up a node that takes 30 s to find a new leader, and when it
         * appears after all, starts the new tasks beside the old ones. A drain would come too late during the restart.
         */
        PAUSE,
        /** Write a Raft snapshot, which saves an election after the restart. */
        SNAPSHOT,
        /** Run the command that restarts Docker. */
        RESTART,
        /** The restart command has run, but the new daemon has not been observed yet. */
        AWAIT_RESTART,
        /** End the drain of this node. The recovery does not wait for the lost nodes, which may stay away for good. */
        ACTIVATE,
        DONE
    }

    /**
     * Returns the recovery from this node's last force. Returns empty if the force is too old, if it is not known
     * to have changed the node, or if the node has left the Swarm since.
     */
    public static Optional<Recovery> of(World world) {
        return afterLastForce(world).filter(recovery -> recovery.forceEntry.succeeded() || recovery.isStuck());
    }

    /** Returns whether Docker may need a restart, after a force of which its state does not tell whether it happened. */
    public static boolean isInDoubt(World world) {
        return Outcomes.isUnknown(Action.FORCE, world)
                && world.result(new Query.InspectOverlay()).isPresent()
                && afterLastForce(world).filter(Recovery::needsRestart).isPresent();
    }

    private static Optional<Recovery> afterLastForce(World world) {
        ActionHistory.Entry entry = world.history().lastExecuted(Action.FORCE).orElse(null);
        if (entry == null || entry.endedAt().hasReachedAge(MAX_DURATION, world.now())) {
            return Optional.empty();
        }
        ActionHistory steps = world.history().after(entry);
        Recovery recovery = new Recovery(world, entry, (Operation.Force) entry.operation(), steps);
        return steps.lastExecuted(Action.LEAVE).isEmpty() ? Optional.of(recovery) : Optional.empty();
    }

    /** Returns whether a recovery is making progress, so that a further step may stop or start this host's tasks. */
    public static boolean isInProgress(World world) {
        return of(world)
                .filter(recovery -> recovery.lastProgress().isYoungerThan(STALL_TIMEOUT, world.now())
                        && recovery.phase() != Phase.DONE)
                .isPresent();
    }

    /**
     * Returns whether this host should keep its VIPs although Docker is unhealthy: the outage is caused by its own
     * force or recovery, and no other agent has a leader.
     */
    public static boolean shouldKeepVip(World world) {
        boolean forcing = world.history()
                .running()
                .filter(running -> running.action() == Action.FORCE)
                .isPresent();
        return !world.hasLeader()
                && (forcing || isInProgress(world))
                && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream().noneMatch(AgentReport::seesLeader);
    }

    /** Returns whether the force stopped the Swarm node without starting a new one, which only a restart repairs. */
    public boolean isStuck() {
        return world.docker().snapshot().filter(SwarmSnapshot::isStuck).isPresent();
    }

    /** Returns the step that is due now. */
    public Phase phase() {
        if (!nodesToDrain().isEmpty()) {
            return Phase.DRAIN;
        }
        if (!nodesToPause().isEmpty()) {
            return Phase.PAUSE;
        }
        if (needsSnapshot()) {
            return Phase.SNAPSHOT;
        }
        if (isRestartUnderWay()) {
            return Phase.AWAIT_RESTART;
        }
        if (isRestartNeededAndPossible()) {
            return Phase.RESTART;
        }
        return isDrained() ? Phase.ACTIVATE : Phase.DONE;
    }

    /** Returns whether Holdfast has drained this node. */
    public boolean isDrained() {
        return world.self().filter(SwarmNode::isDrainedByHoldfast).isPresent();
    }

    /** Returns the nodes to drain now. This node comes first, or Swarm would move the others' tasks to it. */
    public List<SwarmNode> nodesToDrain() {
        return world.nodes().stream()
                .filter(node -> node.isActive() && !node.isDrainedByHoldfast())
                .filter(this::needsDrain)
                .filter(node -> !wasDone(Action.DRAIN, node))
                .sorted(Comparator.comparing(node -> !isSelf(node)))
                .toList();
    }

    private boolean needsDrain(SwarmNode node) {
        if (isSelf(node)) {
            return isRestartNeededAndPossible() && world.docker().isSoleManager();
        }
        return isLost(node);
    }

    private boolean isSelf(SwarmNode node) {
        return world.isOwnNode(node.id());
    }

    /** Returns whether the node was unreachable at the force and has not returned, or went down soon afterwards. */
    private boolean isLost(SwarmNode node) {
        boolean justForced = forceEntry.endedAt().isYoungerThan(NODE_LOSS_WINDOW, world.now());
        if (force.lostNodes().contains(node.id())) {
            boolean isFirstDrain = steps.executed(Action.DRAIN).stream().noneMatch(ActionHistory.Entry::succeeded);
            return !node.isReady() && (justForced || isFirstDrain);
        }
        return node.state() == NodeState.DOWN && justForced;
    }

    /** Returns the nodes to pause now: those that Swarm may still give up while a task writes to their data. */
    public List<SwarmNode> nodesToPause() {
        List<TaskMap.Service> services = world.persistentState().taskMap().services();
        return world.nodes().stream()
                .filter(node -> world.docker().isSoleManager() && (node.isUnknown() || isRestartNeededAndPossible()))
                .filter(node -> node.isActive() && !node.isCordoned() && !isSelf(node))
                .filter(node -> !wasDone(Action.DRAIN, node) && !wasDone(Action.PAUSE, node))
                .filter(node -> services.stream()
                        .anyMatch(service -> service.spec().localData()
                                && service.runningOn().contains(node.id())))
                .toList();
    }

    /** Each node is drained or paused only once, so that an operator can activate it again. */
    private boolean wasDone(Action action, SwarmNode node) {
        return steps.executed(action).stream()
                .anyMatch(step -> step.succeeded() && step.operation().nodeIds().contains(node.id()));
    }

    /**
     * Returns whether a snapshot is due. The step temporarily changes the Swarm's snapshot interval, so an
     * interrupted attempt is repeated to restore the interval, even if no restart follows.
     */
    private boolean needsSnapshot() {
        List<ActionHistory.Entry> attempts = steps.executed(Action.SNAPSHOT);
        if (attempts.isEmpty()) {
            return world.docker().isSoleManager() && isRestartNeededAndPossible();
        }
        long failures = attempts.stream().filter(ActionHistory.Entry::failed).count();
        return world.hasLeader() && !attempts.getLast().succeeded() && failures < MAX_ATTEMPTS;
    }

    private boolean isRestartUnderWay() {
        boolean commandJustRan = steps.lastExecuted(Action.RESTART_DOCKER)
                .filter(restart -> restart.succeeded()
                        && restart.endedAt().isYoungerThan(Outcomes.DAEMON_STOP_TIMEOUT, world.now()))
                .isPresent();
        return (commandJustRan || isRestartUnknown()) && force.daemonRunId().isPresent() && !hasDaemonRestarted();
    }

    private boolean isRestartUnknown() {
        return steps.lastExecuted(Action.RESTART_DOCKER).isPresent()
                && Outcomes.isUnknown(Action.RESTART_DOCKER, world);
    }

    private boolean isRestartNeededAndPossible() {
        return needsRestart() && findRestartBlocker().isEmpty();
    }

    /** Returns whether the daemon process that was forced still has to be restarted. */
    public boolean needsRestart() {
        return !hasDaemonRestarted()
                && steps.executed(Action.RESTART_DOCKER).stream().noneMatch(ActionHistory.Entry::succeeded);
    }

    private boolean hasDaemonRestarted() {
        return force.daemonRunId().isPresent()
                && world.successfulResult(new Query.InspectDaemon())
                        .filter(daemon -> !daemon.runId().equals(force.daemonRunId()))
                        .isPresent();
    }

    /** Returns a refusal if the restart is impossible or has failed too often, and so is left to the operator. */
    public Optional<Plan> findRestartBlocker() {
        List<ActionHistory.Entry> failed = steps.executed(Action.RESTART_DOCKER).stream()
                .filter(ActionHistory.Entry::failed)
                .toList();
        if (failed.size() >= MAX_ATTEMPTS) {
            return Optional.of(
                    new Plan.Refuse(Reason.CANNOT_RESTART, failed.getLast().message()));
        }
        return isRestartUnknown()
                ? Optional.of(new Plan.Refuse(Reason.RESULT_UNKNOWN))
                : DaemonRestart.findBlocker(world);
    }

    /** Returns when the latest step ended, or when the force ended if there is no step yet. */
    public Timestamp lastProgress() {
        return steps.entries().reversed().stream()
                .filter(step -> step.wasExecuted() && STEP_ACTIONS.contains(step.action()))
                .findFirst()
                .orElse(forceEntry)
                .endedAt();
    }
}

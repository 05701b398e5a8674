package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The fixed sequence after this agent's force: pin, drain, snapshot, restart Docker, activate, restart what stayed stopped, unpin.
 * The phase follows from the journal and from Docker's state, so a new agent resumes it after a crash.
 *
 * <p>The restart is always needed. A forced daemon no longer announces its load balancers, sometimes loses its overlay network, and would
 * force again by itself if its manager failed. The drain makes the restart cheap: no task starts only to be stopped again, and the
 * restarted leader replaces the lost tasks at once instead of waiting 30 s for their nodes.
 *
 * @param entry the force's journal entry
 * @param steps the calls since the force
 */
public record Recovery(World world, History.Entry entry, Call.Force force, History steps) {
    /** A step that is still open after this time is left to the operator. */
    public static final Duration MAX_DURATION = Duration.ofHours(1);
    /** A node that goes down within this time may do so because of the force. */
    private static final Duration NODES_REGISTER_WITHIN = Duration.ofMinutes(5);
    /** A restart command may return before the daemon has stopped. */
    private static final Duration DAEMON_STOPS_WITHIN = Duration.ofSeconds(20);
    /** Other rules stop waiting for a sequence that makes no progress for this long. */
    private static final Duration STALLED_AFTER = Duration.ofSeconds(90);

    private static final int MAX_TRIES = 3;
    private static final Set<Action> STEPS =
            Set.of(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_ENGINE, Action.ACTIVATE);

    /** The next step. Pins are no phase, because the gate makes them before any step that stops tasks. */
    public enum Phase {
        DRAIN,
        SNAPSHOT,
        RESTART,
        AWAIT_RESTART,
        /** This node is still drained. Lost nodes do not count, because they may stay away for good. */
        ACTIVATE,
        DONE
    }

    /** {@return the recovery from this node's last force; empty if that is old, had no effect, or the node has left since} */
    public static Optional<Recovery> of(World world) {
        return world.history()
                .last(Action.FORCE)
                .filter(entry -> entry.ended().isWithin(MAX_DURATION, world.now()))
                .map(entry -> new Recovery(
                        world, entry, (Call.Force) entry.call(), world.history().after(entry)))
                .filter(recovery -> recovery.hadEffect()
                        && recovery.steps.last(Action.LEAVE).isEmpty());
    }

    /** {@return whether a further step is about to stop or start this host's tasks} */
    public static boolean isUnderWay(World world) {
        return of(world)
                .filter(recovery ->
                        recovery.lastProgress().isWithin(STALLED_AFTER, world.now()) && recovery.phase() != Phase.DONE)
                .isPresent();
    }

    /** {@return whether Docker is away only for this host's own heal, and no other manager could serve meanwhile} */
    public static boolean keepsAddress(World world) {
        boolean forcing = world.history()
                .running()
                .filter(call -> call.action() == Action.FORCE)
                .isPresent();
        return !world.hasLeader()
                && (forcing || isUnderWay(world))
                && world.agents(Hosts.PRESENT).stream().noneMatch(AgentReport::seesLeader);
    }

    /** A force can report an error although it has worked. */
    private boolean hadEffect() {
        return entry.result() == Result.SUCCESS
                || world.engine().leadsAlone()
                || isStuck()
                || steps.last(Action.DRAIN).isPresent()
                || hasWorkedUnseen();
    }

    /** The other managers may be back before an agent that crashed during its force. A force leaves this node the leader, and ends its tasks. */
    private boolean hasWorkedUnseen() {
        return entry.result() == Result.UNKNOWN
                && world.engine()
                        .withLeader()
                        .filter(SwarmSnapshot::selfIsLeader)
                        .isPresent()
                && world.value(new Question.Containers()).isPresent()
                && Collections.disjoint(force.tasks(), StoppedTasks.here(world));
    }

    /** {@return whether the force has stopped the node without starting a new one} Only a restart ends that. */
    public boolean isStuck() {
        SwarmSnapshot seen = world.engine().snapshot();
        return seen != null && seen.isStuck();
    }

    public Phase phase() {
        if (!nodesToDrain().isEmpty()) {
            return Phase.DRAIN;
        }
        if (needsSnapshot()) {
            return Phase.SNAPSHOT;
        }
        if (awaitsRestart()) {
            return Phase.AWAIT_RESTART;
        }
        if (willRestart()) {
            return Phase.RESTART;
        }
        return isDrained() ? Phase.ACTIVATE : Phase.DONE;
    }

    /** {@return whether Holdfast has drained this node} */
    public boolean isDrained() {
        return world.node(world.nodeId()).filter(SwarmNode::isDrainedByHoldfast).isPresent();
    }

    /** {@return the nodes to drain now} This node comes first, or it would be given the tasks of the others. */
    public List<SwarmNode> nodesToDrain() {
        return world.nodes().stream()
                .filter(node -> node.isActive() && !node.isDrainedByHoldfast())
                .filter(node -> isSelf(node) ? willRestart() && world.engine().leadsAlone() : isLost(node))
                .filter(node -> !wasDrained(node))
                .sorted(Comparator.comparing(node -> !isSelf(node)))
                .toList();
    }

    private boolean isSelf(SwarmNode node) {
        return node.id().equals(world.nodeId());
    }

    private boolean isLost(SwarmNode node) {
        if (force.lostNodes().contains(node.id())) {
            return !node.isReady();
        }
        return node.state().equals("down") && entry.ended().isWithin(NODES_REGISTER_WITHIN, world.now());
    }

    /** Each node is drained once, so that an operator who activates it has the last word. */
    private boolean wasDrained(SwarmNode node) {
        return steps.entries().stream()
                .filter(step -> step.result() == Result.SUCCESS)
                .anyMatch(step -> step.call().equals(new Call.Activate(node.id()))
                        || (step.call() instanceof Call.Drain drain
                                && drain.nodeIds().contains(node.id())));
    }

    /** An interrupted snapshot is repeated even if no restart follows, because that restores the snapshot interval. */
    private boolean needsSnapshot() {
        List<History.Entry> tries = steps.of(Action.SNAPSHOT);
        if (tries.isEmpty()) {
            return world.engine().leadsAlone() && willRestart();
        }
        return world.hasLeader()
                && tries.getLast().result() != Result.SUCCESS
                && tries.stream().filter(one -> one.result() == Result.FAILURE).count() < MAX_TRIES;
    }

    private boolean awaitsRestart() {
        return !force.daemonRunId().isEmpty()
                && !runsAnotherDaemon()
                && steps.last(Action.RESTART_ENGINE)
                        .filter(restart -> restart.result() != Result.FAILURE
                                && restart.ended().isWithin(DAEMON_STOPS_WITHIN, world.now()))
                        .isPresent();
    }

    private boolean willRestart() {
        return needsRestart() && restartObstacle().isEmpty();
    }

    /** {@return whether the forced daemon still runs} Without a run id, an interrupted restart counts as done. */
    public boolean needsRestart() {
        return !runsAnotherDaemon()
                && steps.of(Action.RESTART_ENGINE).stream()
                        .noneMatch(restart -> restart.result() == Result.SUCCESS
                                || (restart.result() == Result.UNKNOWN
                                        && force.daemonRunId().isEmpty()));
    }

    private boolean runsAnotherDaemon() {
        return !force.daemonRunId().isEmpty()
                && world.value(new Question.DaemonStatus())
                        .filter(daemon -> !daemon.runId().equals(force.daemonRunId()))
                        .isPresent();
    }

    /** {@return why the restart is left to the operator; empty if it is not} */
    public Optional<Plan> restartObstacle() {
        List<History.Entry> failed = steps.of(Action.RESTART_ENGINE).stream()
                .filter(one -> one.result() == Result.FAILURE)
                .toList();
        return failed.size() < MAX_TRIES
                ? DaemonRestart.obstacle(world)
                : Optional.of(
                        new Plan.Refuse(Reason.CANNOT_RESTART, failed.getLast().answer()));
    }

    /** {@return when the force or its latest step ended} */
    public Moment lastProgress() {
        return steps.entries().reversed().stream()
                .filter(step -> step.wasMade() && STEPS.contains(step.action()))
                .findFirst()
                .orElse(entry)
                .ended();
    }
}

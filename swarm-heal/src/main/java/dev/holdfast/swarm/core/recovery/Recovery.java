package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks the repairs that follow a forced recovery on this host. The steps are the {@link Phase}s, and the rules in
 * this package perform them.
 *
 * <p>Docker must always be restarted after {@code --force-new-cluster}, for three reasons. The daemon no longer
 * announces its load balancers to the other nodes ({@code addDriverInfoToCluster} in Moby). It sometimes loses its
 * overlay networks altogether. And it keeps the flag, so that it would force another new cluster by itself if its
 * manager failed ({@code nodeRunner.handleNodeExit} in Moby). If Holdfast cannot restart Docker, it leaves the restart
 * to the operator, and only drains the lost nodes.
 *
 * <p>The phase is not stored. It is derived from Docker's state and from the <em>journal</em>, the agent's log of its
 * own actions on disk ({@link ActionHistory}), so the sequence resumes after a crash of the agent. {@link Outcomes}
 * determines whether an interrupted step took effect.
 *
 * <p>The rules in this package read the journal only through this class. Its static methods therefore also answer
 * questions about steps that any host can take, such as restarting Docker.
 *
 * @param forceEntry the journal entry of the forced recovery
 * @param force the operation of that entry
 * @param steps the journal entries since {@code forceEntry}
 */
public record Recovery(World world, ActionHistory.Entry forceEntry, Operation.Force force, ActionHistory steps) {

    static final int MAX_ATTEMPTS = 3;
    static final Set<Action> STEP_ACTIONS =
            Set.of(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_DOCKER, Action.ACTIVATE);

    /** The steps of a quorum recovery, in their normal order. A {@link Recovery} exists once the first two are over. */
    public enum Phase implements LabeledEnum {
        /** Wait until the conditions for a forced recovery are met. */
        CHECK,
        /** Force a new cluster. */
        FORCE,
        /** Wait until {@link HoldRule} has applied the {@link RecoveryHold}s. */
        HOLD,
        /**
         * Write a Raft snapshot. With a recent snapshot, the restarted manager becomes leader at once, instead of
         * waiting 10 to 20 s for an election timeout ({@code campaignWhenAble} in SwarmKit).
         */
        SNAPSHOT,
        /** Restart Docker, and wait until the new daemon has been observed. */
        RESTART,
        /**
         * Wait until {@link HoldRule} has ended the drain of this node. The recovery does not wait for the lost nodes,
         * which may stay away permanently.
         */
        ACTIVATE,
        DONE;

        public boolean isAfter(Phase other) {
            return compareTo(other) > 0;
        }
    }

    /**
     * Returns the recovery that follows this node's last forced recovery. Returns empty if that is too old, if it is
     * not known to have taken effect, or if the node has left the Swarm since. A failed attempt still counts if it has
     * left Docker {@linkplain #hasLeftNodeStopped stuck}, because Docker then needs the restart too.
     */
    public static Optional<Recovery> of(World world) {
        return afterLastForce(world)
                .filter(Recovery::isOpen)
                .filter(recovery -> recovery.forceEntry.succeeded() || recovery.hasLeftNodeStopped());
    }

    /**
     * Returns whether a forced recovery was interrupted, and Docker's state does not reveal whether it took effect.
     * Docker may then need a restart, but Holdfast cannot be sure.
     */
    static boolean isInDoubt(World world) {
        return Outcomes.isUnknown(Action.FORCE, world)
                && world.result(new Query.InspectOverlay()).isPresent()
                && afterLastForce(world)
                        .filter(last -> last.isOpen() && last.needsRestart())
                        .isPresent();
    }

    /** Returns the state since this host's last forced recovery, regardless of its age and its result. */
    static Optional<Recovery> afterLastForce(World world) {
        ActionHistory history = world.history();
        return history.lastExecuted(Action.FORCE)
                .map(entry -> new Recovery(world, entry, (Operation.Force) entry.operation(), history.after(entry)));
    }

    /** Returns whether steps may still follow: the forced recovery is recent, and this node has not left since. */
    private boolean isOpen() {
        return isYoungerThan(Outcomes.MAX_AGE) && !mayHaveLeft();
    }

    /** An attempt to leave counts until its rejoin has ended with the node still under its old ID. */
    private boolean mayHaveLeft() {
        return steps.lastExecuted(Action.LEAVE)
                .filter(leave ->
                        steps.after(leave).lastExecuted(Action.END_REJOIN).isEmpty()
                                || !force.nodeId().equals(world.nodeId()))
                .isPresent();
    }

    boolean isYoungerThan(Duration age) {
        return forceEntry.endedAt().isYoungerThan(age, world.now());
    }

    boolean hasTried(Action action) {
        return steps.lastExecuted(action).isPresent();
    }

    /** Returns whether a recovery is making progress, so that a further step may stop or start this host's tasks. */
    public static boolean isInProgress(World world) {
        return of(world)
                .filter(recovery -> recovery.lastProgress().isYoungerThan(Timing.STEP, world.now())
                        && recovery.phase() != Phase.DONE)
                .isPresent();
    }

    /**
     * Returns whether this host should keep its VIPs although Docker is unhealthy. That is the case if its own forced
     * recovery, or a repair that follows it, is causing the outage, and no other agent sees a leader.
     */
    public static boolean shouldKeepVip(World world) {

        return !world.hasLeader()
                && isHealing(world)
                && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream().noneMatch(Heartbeat::seesLeader);
    }

    /** Returns whether this host is forcing a new cluster, or is performing the repairs that follow. */
    public static boolean isHealing(World world) {
        return isInProgress(world) || isRunning(Action.FORCE, world);
    }

    /**
     * Returns whether this host is forcing a new cluster, or has yet to lead it again after the restart of Docker. A
     * recovery that has stopped making progress does not count.
     */
    public static boolean isBeforeStableLeader(World world) {
        return isRunning(Action.FORCE, world)
                || afterLastForce(world)
                        .filter(last -> last.forceEntry.mayHaveSucceeded()
                                && last.isOpen()
                                && last.lastProgress().isYoungerThan(Timing.STEP, world.now())
                                && (last.willRestartSoon() || !world.hasLeader()))
                        .isPresent();
    }

    static boolean isRunning(Action action, World world) {
        return world.history().running(action).isPresent();
    }

    /** Returns whether the daemon has been inspected. Only then is it known whether Docker has already restarted. */
    boolean hasInspectedDaemon() {
        return world.successfulResult(new Query.InspectDaemon()).isPresent();
    }

    /**
     * Returns whether the forced recovery stopped the Swarm node without starting a new one, which only a restart
     * repairs.
     */
    boolean hasLeftNodeStopped() {
        return world.docker().snapshot().filter(SwarmSnapshot::isStuck).isPresent();
    }

    /** Returns the step that is due now. */
    public Phase phase() {
        if (world.nodes().stream().anyMatch(node -> needsDrain(node) || needsPause(node))) {
            return Phase.HOLD;
        }
        if (needsSnapshot()) {
            return Phase.SNAPSHOT;
        }
        if (isRestartUnderWay() || isRestartNeededAndPossible()) {
            return Phase.RESTART;
        }
        return isDrained() && !hasActivatedOwnNode() ? Phase.ACTIVATE : Phase.DONE;
    }

    /** Returns whether the work of a phase that is over was left undone. */
    boolean hasSkipped(Phase phase) {
        return switch (phase) {
            case HOLD -> done(Action.DRAIN).isEmpty() && done(Action.PAUSE).isEmpty();
            case SNAPSHOT -> done(Action.SNAPSHOT).isEmpty();
            case RESTART -> needsRestart();
            default -> false;
        };
    }

    /** Returns whether this host has ended its own drain, so that any later drain is not part of the recovery. */
    private boolean hasActivatedOwnNode() {
        return done(Action.ACTIVATE).stream()
                .anyMatch(step -> world.isOwnNode(step.act().subject()));
    }

    /**
     * Returns whether this host is about to restart Docker. The result is false if other managers have returned and
     * need this node's vote for their quorum, because the quorum check of the
     * {@linkplain dev.holdfast.swarm.core.gate.Gate gate} then refuses the restart.
     */
    boolean willRestartSoon() {
        boolean wouldCostQuorum = world.managers().size() > 1
                && Quorum.ofReachable(world.managers()).spareVotes() < 1;
        return isRestartUnderWay() || (isRestartNeededAndPossible() && !wouldCostQuorum);
    }

    /** Returns whether Holdfast has drained this node. */
    boolean isDrained() {
        return world.self().filter(SwarmNode::isDrainedByHoldfast).isPresent();
    }

    /**
     * Returns whether the node still has to be drained. That applies to this node before Docker restarts, and to the
     * nodes that were lost at the time of the forced recovery.
     */
    boolean needsDrain(SwarmNode node) {
        if (!node.isActive() || node.isDrainedByHoldfast() || wasDone(Action.DRAIN, node)) {
            return false;
        }
        if (world.isOwnNode(node.id())) {
            return isRestartNeededAndPossible() && world.docker().isSoleManager();
        }
        // Lost nodes are drained only soon after the forced recovery, unless no drain has succeeded yet.
        return isAway(node)
                && (isYoungerThan(Timing.AFTERMATH) || done(Action.DRAIN).isEmpty());
    }

    /** Returns whether the node was lost at the time of the forced recovery, and has not returned. */
    boolean isAway(SwarmNode node) {
        return force.lostNodes().contains(node.id()) && !node.isReady();
    }

    /** Returns whether another node has yet to be paused, because Swarm may mark it {@code Down} during the restart. */
    boolean needsPause(SwarmNode node) {
        return !world.isOwnNode(node.id())
                && node.acceptsTasks()
                && !wasDone(Action.DRAIN, node)
                && !wasDone(Action.PAUSE, node)
                && world.docker().isSoleManager()
                && isRestartNeededAndPossible()
                && Writers.of(world).existOn(node);
    }

    /**
     * Returns whether this recovery has already applied the action to the node. Each node is drained or paused only
     * once, so that an operator can activate it again.
     */
    boolean wasDone(Action action, SwarmNode node) {
        return done(action).stream().anyMatch(step -> step.operation().nodeIds().contains(node.id()));
    }

    /** Returns the steps of the given kind that have succeeded since the forced recovery. */
    private List<ActionHistory.Entry> done(Action action) {
        return steps.executed(action).stream()
                .filter(ActionHistory.Entry::succeeded)
                .toList();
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

    /**
     * Returns whether the restart command has just run, or may have run, but the old daemon is still there. That can
     * only be determined if the run ID of the old daemon is known.
     */
    boolean isRestartUnderWay() {
        boolean commandJustRan = done(Action.RESTART_DOCKER).stream()
                .anyMatch(restart -> restart.endedAt().isYoungerThan(Outcomes.DAEMON_STOP_TIMEOUT, world.now()));
        return (commandJustRan || isRestartUnknown()) && force.daemonRunId().isPresent() && !hasDaemonRestarted();
    }

    /** Returns whether the agent was interrupted while it restarted Docker, so that the result is unknown. */
    private boolean isRestartUnknown() {
        return hasTried(Action.RESTART_DOCKER) && Outcomes.isUnknown(Action.RESTART_DOCKER, world);
    }

    private boolean isRestartNeededAndPossible() {
        return needsRestart() && findRestartBlocker().isEmpty();
    }

    /** Returns whether the daemon process that forced the new cluster still has to be restarted. */
    boolean needsRestart() {
        return !hasDaemonRestarted() && done(Action.RESTART_DOCKER).isEmpty();
    }

    private boolean hasDaemonRestarted() {
        return force.daemonRunId().isPresent()
                && world.successfulResult(new Query.InspectDaemon())
                        .filter(daemon -> !daemon.runId().equals(force.daemonRunId()))
                        .isPresent();
    }

    /** Returns a refusal if the restart is impossible or has failed too often, and so is left to the operator. */
    Optional<Plan> findRestartBlocker() {
        List<ActionHistory.Entry> failed = steps.executed(Action.RESTART_DOCKER).stream()
                .filter(ActionHistory.Entry::failed)
                .toList();
        if (failed.size() >= MAX_ATTEMPTS) {
            return Optional.of(
                    new Plan.Refuse(Reason.CANNOT_RESTART, failed.getLast().message()));
        }
        return isRestartUnknown() ? Optional.of(new Plan.Refuse(Reason.RESULT_UNKNOWN)) : checkRestartable(world);
    }

    /** Returns when the latest step ended, or when the forced recovery ended if there is no step yet. */
    public Timestamp lastProgress() {
        return steps.entries().reversed().stream()
                .filter(step -> step.wasExecuted() && STEP_ACTIONS.contains(step.action()))
                .findFirst()
                .orElse(forceEntry)
                .endedAt();
    }

    /**
     * Returns the pins that were planned before the forced recovery and have not been added yet. The watchdog's
     * pins are not in the journal, so the plan is obsolete once the agent has restarted Docker, which waits for the
     * pins, or has begun to unpin services.
     */
    List<ServicePin> outstandingPins() {
        boolean isObsolete =
                hasTried(Action.UNPIN) || !done(Action.RESTART_DOCKER).isEmpty();
        List<ServicePin> pins = new ArrayList<>(isObsolete ? List.of() : force.pins());
        done(Action.PIN).stream()
                .flatMap(step -> step.operation().pins().stream())
                .forEach(added -> pins.removeIf(pin -> pin.serviceId().equals(added.serviceId())));
        return pins;
    }

    /**
     * Returns the ids of the services that this host has pinned and not unpinned since. That includes the pins that
     * were planned for a forced recovery, because a separate watchdog process may have added them.
     */
    static Set<String> pinnedServices(World world) {
        Set<String> ids = new HashSet<>();
        for (ActionHistory.Entry entry : world.history().entries()) {
            if (entry.wasExecuted() && entry.action() != Action.UNPIN) {
                entry.operation().pins().forEach(pin -> ids.add(pin.serviceId()));
            } else if (entry.succeeded()) {
                // Only an UNPIN gets here. A pin counts once it was attempted, but its removal only if that succeeded.
                entry.operation().pins().forEach(pin -> ids.remove(pin.serviceId()));
            }
        }
        return ids;
    }

    /** Returns this host's attempts that have ended within the given time, oldest first. */
    static Stream<ActionHistory.Entry> attemptsWithin(Duration age, World world) {
        return world.history().entries().stream()
                .filter(entry -> entry.wasExecuted() && entry.endedAt().isYoungerThan(age, world.now()));
    }

    /**
     * Returns how often this host has drained the node for a restart of Docker. The count starts at this host's recent
     * forced recovery if there is one, and otherwise covers the last hour.
     */
    static long countDrainsForRestart(SwarmNode node, World world) {
        return of(world)
                .map(recovery -> recovery.steps().executed(Action.DRAIN).stream())
                .orElseGet(() -> attemptsWithin(Outcomes.MAX_AGE, world).filter(step -> step.action() == Action.DRAIN))
                .filter(step -> step.succeeded()
                        && step.act().reason() == Reason.RESTART_NEEDED
                        && step.operation().nodeIds().contains(node.id()))
                .count();
    }

    /** Maps each task id in the journal to the latest action that was going to stop the task. */
    static Map<String, ActionHistory.Entry> stopsByTaskId(World world) {
        Map<String, ActionHistory.Entry> entriesByTaskId = new HashMap<>();
        attemptsWithin(Timing.RETENTION, world)
                .forEach(entry -> entry.operation().tasks().forEach(id -> entriesByTaskId.put(id, entry)));
        return entriesByTaskId;
    }

    /** Returns whether to start the service now, either for the first time since {@code stop}, or as a retry. */
    static boolean isStartDue(SwarmService service, ActionHistory.Entry stop, World world) {
        List<ActionHistory.Entry> attempts = world.history().after(stop).executed(Action.START_SERVICE).stream()
                .filter(entry -> entry.operation().subject().equals(service.id()))
                .toList();
        boolean mayRetry =
                attempts.stream().filter(ActionHistory.Entry::wasAnswered).count() < MAX_ATTEMPTS
                        && !service.updating();
        return attempts.isEmpty()
                || (mayRetry && attempts.getLast().endedAt().hasReachedAge(Timing.TASK_LIST_LAG, world.now()));
    }

    /** Returns the state that the containers had before a recent restart, by id. Restored containers are left out. */
    static Map<String, StandaloneContainer> containersBeforeRestart(World world) {
        Map<String, StandaloneContainer> before = new HashMap<>();
        for (ActionHistory.Entry entry :
                attemptsWithin(Timing.SIDE_EFFECTS, world).toList()) {
            // Even a failed restart command may have stopped the daemon, which shows as a change of Docker's state. If
            // the daemon kept running, any change to a container was intentional and must not be undone.
            boolean disturbed = entry.failed()
                    && world.docker().lastPoll().stream()
                            .anyMatch(poll -> entry.startedAt().isBefore(poll.unchangedSince()));
            if (entry.operation() instanceof Operation.RestartDocker restart
                    && (entry.mayHaveSucceeded() || disturbed)) {
                // After several restarts, the state before the first one counts.
                restart.containers().forEach(container -> before.putIfAbsent(container.id(), container));
            } else if (entry.succeeded() && entry.act().reason() == Reason.CHANGED_BY_RESTART) {
                // The container has been restored. Its id is the action's subject.
                before.remove(entry.act().subject());
            }
        }
        return before;
    }

    /**
     * Returns whether another restart of Docker is allowed. That requires that all restarts within the given time are
     * known not to have worked, and that fewer than {@link #MAX_ATTEMPTS} of them have failed.
     */
    static boolean mayRestart(Duration age, World world) {
        return restartsWithin(age, world).noneMatch(ActionHistory.Entry::mayHaveSucceeded)
                && restartsWithin(age, world)
                                .filter(ActionHistory.Entry::failed)
                                .count()
                        < MAX_ATTEMPTS;
    }

    static Stream<ActionHistory.Entry> restartsWithin(Duration age, World world) {
        return attemptsWithin(age, world).filter(entry -> entry.action() == Action.RESTART_DOCKER);
    }

    /** Returns a refusal if the daemon cannot be restarted or would not work afterwards. */
    static Optional<Plan> checkRestartable(World world) {
        return checkDockerWouldStart(world)
                .or(() -> findReasonForManualRestart(world).map(text -> new Plan.Refuse(Reason.CANNOT_RESTART, text)));
    }

    /** Returns a refusal if the daemon would not start again, in which case the operator must not restart it either. */
    public static Optional<Plan> checkDockerWouldStart(World world) {
        return world.successfulResult(new Query.InspectDaemon())
                .map(DaemonInfo::startErrors)
                .filter(errors -> !errors.isEmpty())
                .map(errors -> new Plan.Refuse(Reason.DOCKER_WOULD_NOT_START, String.join("; ", errors)));
    }

    /** Returns why Holdfast would not restart Docker. */
    public static Optional<String> findRestartObstacle(World world) {
        return checkDockerWouldStart(world).map(Plan::explanation).or(() -> findReasonForManualRestart(world));
    }

    private static Optional<String> findReasonForManualRestart(World world) {
        Optional<String> obstacle =
                world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::restartObstacle);
        if (world.config().heal().restartCommand().isEmpty()) {
            obstacle = Optional.of("no command is set in swarm.heal.restart-docker");
        } else if (world.cluster().filter(ClusterFacts::autolock).isPresent()) {
            obstacle = Optional.of("autolock is enabled, so the Swarm would be locked after the restart");
        }
        return obstacle;
    }
}

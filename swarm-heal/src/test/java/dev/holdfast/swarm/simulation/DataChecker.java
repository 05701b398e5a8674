package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks two invariants of the simulation: no agent causes a task to start on a host without its data, and no
 * two tasks write to the same volume. Agents prevent the first with pins (placement constraints), and the second
 * by pausing or draining nodes.
 *
 * <p>Swarm also moves tasks on its own, which the {@link LostHostChecker} covers. This class holds an agent
 * responsible for a task from an operation that endangers the task until the task runs again.
 * A forced recovery endangers all tasks; other operations endanger the tasks that they
 * stop. The <em>recovering manager</em> of a {@link RaftBranch} is the host that created the branch by forcing a new
 * cluster.
 *
 * <p>For a replica of a stateful service, the callbacks arrive in this order:
 *
 * <ol>
 *   <li>{@link #onForce} or {@link #onTasksStopped} marks the replica as endangered, and records where its data is.
 *   <li>If the task survives, {@link #onTaskRunning} clears the mark.
 *   <li>Otherwise {@link #onTaskStarted} clears the mark, and checks where the replacement has started.
 * </ol>
 */
final class DataChecker {

    /** Identifies one replica of a service across its successive tasks. */
    private record Slot(int service, int number) {
        Slot(RaftStore.Task task) {
            this(task.service(), task.slot());
        }
    }

    /**
     * A replica within one Raft group. After a forced recovery, the old and the new group schedule it independently.
     */
    private record BranchSlot(RaftBranch branch, Slot slot) {}

    /** How long after a forced recovery the first replacement tasks start: Swarm's restart delay plus a margin. */
    private static final long FIRST_TASK_START_MILLIS = 8000;

    /** How long the recovering manager must have been able to act before a missing pin counts as its fault. */
    private static final int SECONDS_TO_PIN = 3;

    /** How long an agent must have been able to act before a missing drain or pause counts as its fault. */
    private static final int SECONDS_TO_DRAIN = 15;

    final LostHostChecker lostHosts;

    private final Simulation simulation;

    private record Start(RaftBranch branch, SimulatedHost host, long at) {
        /** Returns whether the leader was lost too soon afterward for an agent to list the task. */
        boolean wasUnseen() {
            return branch.leader == null && branch.lastQuorumAt - at < ForceChecker.TASK_MOVE_DETECTION_MILLIS;
        }
    }

    /** The last start of each replica, on any branch. */
    private final Map<Slot, Start> lastStarts = new HashMap<>();

    /** The host with the data of each replica that an agent's operation has endangered. */
    private final Map<BranchSlot, SimulatedHost> endangered = new HashMap<>();

    /** The host with the original data of each replica that has moved. An agent may move the replica back there. */
    private final Map<Slot, SimulatedHost> originalHosts = new HashMap<>();

    /** For how many consecutive seconds each branch's recovering manager has had a leader and been able to pin. */
    private final Map<RaftBranch, Integer> secondsAbleToPin = new HashMap<>();

    /** For how many consecutive seconds each branch's recovering manager has had a leader and been able to drain. */
    private final Map<RaftBranch, Integer> secondsAbleToDrain = new HashMap<>();

    /** The branches whose recovering manager was unable to act at some point. */
    private final Set<RaftBranch> recoveringManagerWasUnavailable = new HashSet<>();

    /**
     * The IDs of the tasks that the old leader had assigned to a node, but not yet started, before a forced recovery.
     */
    private final Set<String> assignedBeforeForce = new HashSet<>();

    /** The IDs of the tasks that the old leader had already replaced before a forced recovery. */
    private final Set<String> replacedBeforeForce = new HashSet<>();

    /** A task as one Raft group lists it. */
    private record BranchTask(RaftBranch branch, String id) {}

    /** For each task on a node that is Down, for how many consecutive seconds an agent could have paused the node. */
    private final Map<BranchTask, Integer> secondsAbleToPause = new HashMap<>();

    DataChecker(Simulation simulation) {
        this.simulation = simulation;
        this.lostHosts = new LostHostChecker(simulation);
    }

    /** Records whether each recovering manager is able to act. Called once per simulated second. */
    void tick() {
        lostHosts.tick();
        for (RaftBranch branch : simulation.raft.branches) {
            trackTasksOnDownNodes(branch);
            if (branch.forcedDaemon.isEmpty()) {
                continue;
            }
            SimulatedDocker recovering = branch.forcedDaemon.get();
            boolean hasLeader = recovering.hasLeader() && recovering.branch == branch;
            if (!hasLeader || !recovering.host.canAct()) {
                recoveringManagerWasUnavailable.add(branch);
            }
            updateStreak(secondsAbleToPin, branch, hasLeader && recovering.host.canPin(), SECONDS_TO_PIN);
            updateStreak(secondsAbleToDrain, branch, hasLeader && recovering.host.canAct(), SECONDS_TO_DRAIN);
        }
    }

    private void trackTasksOnDownNodes(RaftBranch branch) {
        for (RaftStore.Task task : branch.store.tasks()) {
            if (task.isRunning()
                    && branch.store
                            .findNodeOf(task)
                            .filter(RaftStore.Node::isDown)
                            .isPresent()) {
                boolean able = simulation.daemons.stream()
                        .anyMatch(docker -> docker.branch == branch
                                && simulation.raft.canCommit(docker)
                                && docker.host.canAct()
                                && !docker.host.has(Fault.Kind.OBSERVE));
                updateStreak(secondsAbleToPause, new BranchTask(branch, task.id()), able, SECONDS_TO_DRAIN);
            }
        }
    }

    /**
     * Extends or resets a streak of seconds, which starts at 0. A streak that has reached the threshold is never reset,
     * because an agent that has once had enough time is not excused by a later outage.
     */
    private static <K> void updateStreak(Map<K, Integer> seconds, K key, boolean able, int threshold) {
        Integer streak = seconds.get(key);
        boolean continues = streak != null && (able || streak >= threshold);
        seconds.put(key, continues ? streak + 1 : 0);
    }

    /** Ends the agents' responsibility for the host's tasks, which the operator is moving on purpose. */
    void onOperatorDrain(SimulatedHost host) {
        endangered.values().removeIf(dataHost -> dataHost == host);
    }

    /** Marks the stateful replicas as endangered, unless an operator forced the new cluster. */
    void onForce(SimulatedDocker docker, boolean byAgent) {
        RaftBranch branch = docker.branch;
        for (RaftStore.Task task : branch.store.tasks()) {
            if (byAgent && task.hasRun()) {
                branch.store.findNodeOf(task).ifPresent(node -> markEndangered(branch, task, node.host()));
            } else if (task.node().isPresent()) {
                assignedBeforeForce.add(task.id());
            }
            if (!branch.store.isDesired(task)) {
                replacedBeforeForce.add(task.id());
            }
        }
    }

    /** Records that an agent's operation stops the tasks of this daemon. */
    void onTasksStopped(SimulatedDocker docker) {
        docker.containers.stream()
                .filter(docker.branch.store::isDesired)
                .forEach(task -> markEndangered(docker.branch, task, docker.host));
    }

    private void markEndangered(RaftBranch branch, RaftStore.Task task, SimulatedHost dataHost) {
        if (simulation.scenario.services().get(task.service()).hasData()) {
            endangered.put(new BranchSlot(branch, new Slot(task)), dataHost);
        }
    }

    void onTaskRunning(RaftBranch branch, RaftStore.Task task) {
        if (!endangered.isEmpty()) {
            endangered.remove(new BranchSlot(branch, new Slot(task)));
        }
    }

    /** Checks both invariants for a task that has just started on the host. */
    void onTaskStarted(RaftBranch branch, RaftStore.Task task, SimulatedHost host) {
        Slot slot = new Slot(task);
        SimulatedHost dataHost = endangered.remove(new BranchSlot(branch, slot));
        Start previous = lastStarts.put(slot, new Start(branch, host, simulation.time.now()));
        boolean endangeredByAgent = dataHost != null;
        checkSingleWriter(branch, task, host, endangeredByAgent);
        lostHosts.onTaskStarted(branch, task, host, endangeredByAgent);

        // A replica that has already run on this host has left data here, so returning to the host is harmless.
        boolean findsItsData =
                dataHost == host || (previous != null && previous.host() == host) || originalHosts.get(slot) == host;
        if (endangeredByAgent && !findsItsData) {
            originalHosts.putIfAbsent(slot, dataHost);
            boolean hadTimeToPin = secondsAbleToPin.getOrDefault(branch, 0) >= SECONDS_TO_PIN;
            // If another replica has moved, that move was checked separately. The service has had data on two hosts
            // since then, and no pin can cover both.
            boolean otherReplicaMoved = originalHosts.keySet().stream()
                    .anyMatch(other -> other.service() == slot.service() && !other.equals(slot));
            boolean undoesUnseenMove = previous != null
                    && previous.wasUnseen()
                    && Bits.contains(
                            simulation.scenario.services().get(task.service()).hosts(), host.id);
            simulation.report(new Violation(
                    Violation.Kind.STARTED_WITHOUT_DATA,
                    "s%d starts on %s, and its data is on %s".formatted(task.service(), host, dataHost),
                    Exemption.firstOf(
                            findExemption(branch, hadTimeToPin),
                            Exemption.DEPLOY_BEATS_PIN.when(lostHosts.wasJustUnpinnedByDeploy(task)),
                            Exemption.REPLICAS_WITH_DATA.when(otherReplicaMoved),
                            Exemption.DATA_MOVING.when(undoesUnseenMove),
                            Exemption.DATA_MOVING.when(!hadTimeToPin && assignedBeforeForce.contains(task.id())))));
        }
    }

    /** Reports any older container of the same replica that still runs on the host, and so shares the volume. */
    private void checkSingleWriter(
            RaftBranch branch, RaftStore.Task task, SimulatedHost host, boolean endangeredByAgent) {
        boolean hadTimeToDrain = secondsAbleToDrain.getOrDefault(branch, 0) >= SECONDS_TO_DRAIN;
        boolean justForced = simulation.time.now() - branch.createdAt < SECONDS_TO_PIN * 1000L;
        for (RaftStore.Task old : host.docker.containers) {
            if (!old.equals(task)
                    && old.sharesSlotWith(task)
                    && simulation.scenario.services().get(task.service()).hasData()) {
                simulation.report(new Violation(
                        Violation.Kind.TWO_WRITERS,
                        "s%d runs twice on %s".formatted(task.service(), host),
                        Exemption.firstOf(
                                Exemption.STARTED_BY_OTHER_BRANCH.when(
                                        isHiddenFromRecoveringManager(old, branch, host)),
                                Exemption.SWARM_OVERLAPS.when(!endangeredByAgent
                                        && !hasLongBeenOutdated(old)
                                        && secondsAbleToPause.getOrDefault(new BranchTask(branch, old.id()), 0)
                                                < SECONDS_TO_DRAIN),
                                findExemption(branch, hadTimeToDrain),
                                Exemption.DATA_MOVING.when(justForced && replacedBeforeForce.contains(old.id())))));
            }
        }
    }

    /** Returns whether an update skipped the task early enough for the agent that ended the pause to notice that. */
    private boolean hasLongBeenOutdated(RaftStore.Task task) {
        long now = simulation.time.now();
        return now - simulation.scheduler.outdatedSince.getOrDefault(task.id(), now) >= SECONDS_TO_PIN * 1000L;
    }

    /**
     * Returns whether another branch started the task, on a node that the recovering manager could not query or did not
     * drain.
     */
    private boolean isHiddenFromRecoveringManager(RaftStore.Task task, RaftBranch branch, SimulatedHost host) {
        if (branch.forcedDaemon.isEmpty()) {
            return false;
        }
        boolean startedByThisBranch =
                branch.store.tasks().stream().anyMatch(known -> known.id().equals(task.id()) && known.hasRun());
        SimulatedHost recovering = branch.forcedDaemon.get().host;
        boolean watched = recovering.reachesAgentOf(host)
                && simulation.operationChecker.hasDrained(
                        recovering, task.node().orElseThrow());
        return !startedByThisBranch && !watched;
    }

    /** Returns the reason, if any, why the recovering manager could not pin or drain before Swarm started the task. */
    private Optional<Exemption> findExemption(RaftBranch branch, boolean hadTime) {
        if (branch.forcedDaemon.isEmpty()) {
            return Optional.empty();
        }
        SimulatedHost recovering = branch.forcedDaemon.get().host;
        boolean justForced = simulation.time.now() - branch.createdAt < FIRST_TASK_START_MILLIS;
        return Exemption.firstOf(
                Exemption.PINS_TOO_SLOW.when(justForced && recovering.has(Fault.Kind.SLOW_DOCKER)),
                Exemption.CALLS_REFUSED.when(!hadTime && recovering.has(Fault.Kind.CHANGES_REJECTED)),
                Exemption.RECOVERING_MANAGER_UNAVAILABLE.when(
                        !hadTime && recoveringManagerWasUnavailable.contains(branch)));
    }
}

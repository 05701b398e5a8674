package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Simulates Swarm's task scheduling. The leader replaces a task that has ended or whose node is down or drained.
 * It assigns the replacement at once, ignoring volumes, and starts it after the restart delay. A constraint that
 * is added during the delay still takes effect, and a drain skips the delay. The replacement also waits for the
 * old task to end, unless the old node is down or the leader has changed. Times are simulated milliseconds.
 *
 * <p>Each {@link RaftBranch} (Raft group) with a leader schedules independently. A task advances by at most one step
 * per second: it is pending, is assigned to a node, runs, is no longer desired, and is shut down. The leader learns
 * the state of a container only while the node has a session, that is a connection to the leader.
 */
final class SimulatedScheduler {
    private static final long RESTART_DELAY = 5000;
    private static final long OLD_TASK_TIMEOUT = 60_000;
    private final Simulation simulation;

    /** When a task was last started or replaced. */
    long lastMoveAt = Simulation.LONG_AGO;

    /** When a task with a local volume was last started or replaced. */
    long lastDataMoveAt = Simulation.LONG_AGO;

    /** The Raft branch whose leader stopped each task, by task ID. */
    final Map<String, RaftBranch> stoppedBy = new HashMap<>();

    /** When an update skipped each task because its node was paused, by task ID. */
    final Map<String, Long> outdatedSince = new HashMap<>();

    SimulatedScheduler(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Starts the scenario's services on their hosts, and returns the store with those services and tasks added. */
    RaftStore deploy(RaftStore initial) {
        RaftStore store = initial;
        for (Scenario.Service spec : simulation.scenario.services()) {
            int number = store.services().size();
            List<SimulatedHost> hosts =
                    Bits.stream(spec.hosts()).mapToObj(simulation::host).toList();
            List<String> constraints =
                    spec.isConstrained() ? List.of("node.hostname==" + hosts.getFirst().name) : List.of();
            store = store.with(RaftStore.Service.of(number, spec), constraints, Map.of());
            for (SimulatedHost host : hosts) {
                Instant started = host.wallClock().minus(Duration.ofDays(5));
                int slot = hosts.indexOf(host) + 1;
                RaftStore.Task task = RaftStore.Task.pending(
                                simulation.newId("t"), number, slot, started, /* startsAt= */ 0)
                        .assignedTo(host.docker.nodeId())
                        .withState(TaskState.RUNNING, started);
                store = store.with(task);
                host.docker.containers.add(task);
            }
        }
        return store;
    }

    /** Runs one second of scheduling on a branch that has a leader. */
    void tick(RaftBranch branch) {
        for (SimulatedDocker docker : simulation.daemons) {
            if (docker.hasSession && docker.branch == branch) {
                stopUndesiredContainers(branch, docker);
            }
        }
        for (RaftStore.Task task : branch.store.tasks()) {
            if (task.desired() || task.isRunning()) {
                reconcileTask(branch, task);
            }
        }
    }

    private void stopUndesiredContainers(RaftBranch branch, SimulatedDocker docker) {
        for (RaftStore.Task task : docker.containers) {
            if (!branch.store.isDesired(task)) {
                stoppedBy.putIfAbsent(task.id(), branch);
                docker.stop(task);
            }
        }
    }

    private void reconcileTask(RaftBranch branch, RaftStore.Task task) {
        RaftStore.Service service = branch.store.services().get(task.service());
        Optional<RaftStore.Node> node = branch.store.findNodeOf(task);
        boolean nodeHasSession = node.isPresent() && SimulatedRaft.hasSession(branch, node.get());
        if (!task.desired()) {
            if (nodeHasSession) {
                confirmShutdown(branch, task, node.get().host());
            }
        } else if (task.node().isEmpty()) {
            assignNode(branch, task, service);
        } else if (node.isEmpty() || !canKeepTask(node.get(), service)) {
            replace(branch, task);
        } else if (task.isRunning() && failsConstraints(node.get(), service)) {
            replaceWithoutWaiting(
                    branch, task.withState(TaskState.REJECTED, branch.leader.host.wallClock()), RESTART_DELAY);
        } else if (outdatedSince.containsKey(task.id()) && !node.get().isPaused()) {
            replaceWithoutWaiting(branch, task, /* delay= */ 0);
        } else if (nodeHasSession && task.isRunning()) {
            reconcileRunningTask(branch, task, service, node.get().host());
        } else if (nodeHasSession) {
            startIfDue(branch, task, service, node.get().host());
        }
    }

    private static boolean canKeepTask(RaftStore.Node node, RaftStore.Service service) {
        return !node.isDown() && !node.isDrained() && service.allows(node);
    }

    private static boolean failsConstraints(RaftStore.Node node, RaftStore.Service service) {
        return service.spec().isConstrained() && node.host().has(Fault.Kind.EVICTION);
    }

    private static void confirmShutdown(RaftBranch branch, RaftStore.Task task, SimulatedHost host) {
        if (host.docker.containers.stream()
                .noneMatch(container -> container.id().equals(task.id()))) {
            branch.store = branch.store.with(task.withState(TaskState.SHUTDOWN, host.wallClock()));
        }
    }

    private void startIfDue(RaftBranch branch, RaftStore.Task task, RaftStore.Service service, SimulatedHost host) {
        if (simulation.time.now() < task.startsAt() || awaitsOldTask(branch, task) || !host.docker.canStartTasks()) {
            return;
        }
        RaftStore.Task started = task.withState(TaskState.RUNNING, host.wallClock());
        branch.store = branch.store.with(started);
        // Two branches can start the same task, but the task has only one container.
        host.docker.containers.removeIf(container -> container.id().equals(task.id()));
        host.docker.stopSignalTimes.remove(task.id());
        host.docker.containers.add(started);
        host.emitDockerEvent(Query.EventType.CONTAINER);
        host.trace("starts " + service.id() + " for " + branch.leader);
        recordMove(task);
        simulation.dataChecker.onTaskStarted(branch, started, host);
    }

    /** Returns whether the replaced task still runs on a live node, and the wait for its end has not timed out. */
    private boolean awaitsOldTask(RaftBranch branch, RaftStore.Task task) {
        String predecessorId = branch.taskPredecessors.get(task.id());
        return simulation.time.now() < task.startsAt() + OLD_TASK_TIMEOUT
                && branch.store.tasks().stream()
                        .filter(old -> old.id().equals(predecessorId) && old.isRunning())
                        .flatMap(old -> branch.store.findNodeOf(old).stream())
                        .anyMatch(node -> !node.isDown());
    }

    /** Compares a task that the leader considers running with its container, and ends the task if that is gone. */
    private void reconcileRunningTask(
            RaftBranch branch, RaftStore.Task task, RaftStore.Service service, SimulatedHost host) {
        if (host.docker.containers.contains(task)) {
            if (!host.docker.isStopping(task)) {
                simulation.dataChecker.onTaskRunning(branch, task);
            }
        } else if (service.spec().kind() == Scenario.Service.Kind.ON_FAILURE
                && host.docker.stopSignalTimes.containsKey(task.id())) {
            // The container exited with 0 after SIGTERM, so the on-failure policy does not restart it.
            branch.store =
                    branch.store.with(task.withState(TaskState.COMPLETE, host.docker.stopSignalTimes.get(task.id()))
                            .markedForShutdown());
            host.trace("leaves " + service.id() + " stopped");
        } else {
            replace(branch, task.withState(TaskState.FAILED, host.wallClock()));
        }
    }

    private void assignNode(RaftBranch branch, RaftStore.Task task, RaftStore.Service service) {
        List<RaftStore.Node> eligible = branch.store.nodes().stream()
                .filter(node -> node.isReady() && !node.isDrained() && !node.isPaused() && service.allows(node))
                .filter(node -> !failsConstraints(node, service))
                .toList();
        if (!eligible.isEmpty() && !branch.strandedTasks.contains(task.id())) {
            branch.store = branch.store.with(task.assignedTo(
                    eligible.get(simulation.random.nextInt(eligible.size())).id()));
        }
    }

    /** Marks the task for shutdown, and creates a pending task for the same replica slot. */
    private void replace(RaftBranch branch, RaftStore.Task old) {
        Instant now = branch.leader.host.wallClock();
        recordMove(old);
        Optional<RaftStore.Node> node = branch.store.findNodeOf(old);
        long delay = node.isPresent() && node.get().isDrained() ? 0 : RESTART_DELAY;
        String id = simulation.newId("t");
        if (node.isPresent() && !node.get().isDown()) {
            branch.taskPredecessors.put(id, old.id());
        }
        // A task that never ran has no container, so no node has to confirm its shutdown.
        RaftStore.Task replaced = old.hasRun() ? old : old.withState(TaskState.SHUTDOWN, now);
        RaftStore.Task replacement =
                RaftStore.Task.pending(id, old.service(), old.slot(), now, simulation.time.now() + delay);
        branch.store = branch.store.with(replaced.markedForShutdown()).with(replacement);
    }

    /** Replaces a task with one that does not wait for its end, as after an eviction or a skipped update. */
    private void replaceWithoutWaiting(RaftBranch branch, RaftStore.Task old, long delay) {
        recordMove(old);
        branch.leader.host.trace("replaces " + old.id() + " without waiting for it");
        branch.store = branch.store
                .with(old.markedForShutdown())
                .with(RaftStore.Task.pending(
                        simulation.newId("t"),
                        old.service(),
                        old.slot(),
                        branch.leader.host.wallClock(),
                        simulation.time.now() + delay));
    }

    /** Simulates an update of the global services, which stops each old task first but skips paused nodes. */
    void updateGlobalServices(RaftBranch branch) {
        for (RaftStore.Task task : branch.store.tasks()) {
            RaftStore.Service service = branch.store.services().get(task.service());
            if (service.spec().kind() == Scenario.Service.Kind.GLOBAL && task.desired() && task.isRunning()) {
                if (branch.store
                        .findNodeOf(task)
                        .filter(RaftStore.Node::isPaused)
                        .isPresent()) {
                    outdatedSince.putIfAbsent(task.id(), simulation.time.now());
                } else {
                    replace(branch, task);
                }
                branch.store = branch.store.with(service, service.constraints(), service.labels());
            }
        }
    }

    /**
     * Replaces the tasks that were waiting to start on the recovering manager. Forcing a new cluster removes their
     * prepared containers, so they fail with "No such container" and a new restart delay begins. The lab's
     * {@code DataTest} shows this.
     */
    void failPreparedTasks(SimulatedDocker forced) {
        for (RaftStore.Task task : forced.branch.store.tasks()) {
            if (task.desired()
                    && !task.hasRun()
                    && task.node().filter(forced::hasNodeId).isPresent()) {
                replace(forced.branch, task);
            }
        }
    }

    private void recordMove(RaftStore.Task task) {
        lastMoveAt = simulation.time.now();
        if (simulation.scenario.services().get(task.service()).hasData()) {
            lastDataMoveAt = lastMoveAt;
        }
    }

    /** Simulates {@code docker service update --force}, which replaces the task in every slot. */
    void forceUpdate(RaftBranch branch, RaftStore.Service service) {
        Map<Integer, RaftStore.Task> latestBySlot = new TreeMap<>();
        branch.store.tasks().stream()
                .filter(task -> task.service() == service.number())
                .forEach(task -> latestBySlot.put(task.slot(), task));
        latestBySlot.values().forEach(task -> replace(branch, task));
        branch.store = branch.store.with(service, service.constraints(), service.labels());
    }

    /** Simulates an update that changes only the constraints. */
    void replaceUnplacedTasks(RaftBranch branch, RaftStore.Service service) {
        branch.store.tasks().stream()
                .filter(task -> task.service() == service.number()
                        && task.desired()
                        && task.node().isEmpty())
                .forEach(task -> replace(branch, task));
    }

    /** Simulates a deploy that removes a pin. Swarm replaces the tasks that have no node, without a restart delay. */
    void removePin(RaftBranch branch, RaftStore.Service service) {
        List<String> constraints =
                service.constraints().subList(0, service.constraints().size() - 1);
        branch.store = branch.store.with(service, constraints, Map.of());
        Instant now = branch.leader.host.wallClock();
        branch.store.tasks().stream()
                .filter(task -> task.service() == service.number()
                        && task.desired()
                        && task.node().isEmpty())
                .forEach(
                        task -> replaceWithoutWaiting(branch, task.withState(TaskState.SHUTDOWN, now), /* delay= */ 0));
    }
}

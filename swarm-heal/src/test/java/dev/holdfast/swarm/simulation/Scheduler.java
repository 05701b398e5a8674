package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.world.Question;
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
 */
final class Scheduler {
    private static final long RESTART_DELAY = 5000;
    private static final long OLD_TASK_TIMEOUT = 60_000;
    private final Simulation simulation;

    /** When a task was last started or replaced. */
    long movedAt = Simulation.LONG_AGO;

    /** When a task with a local volume was last started or replaced. */
    long dataMovedAt = Simulation.LONG_AGO;

    /** The Raft branch whose leader stopped each task, by task ID. */
    final Map<String, Branch> stoppedBy = new HashMap<>();

    Scheduler(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Starts the scenario's services on their hosts, and returns the store with those services and tasks added. */
    Store deploy(Store initial) {
        Store store = initial;
        for (Scenario.Service spec : simulation.scenario.services()) {
            int number = store.services().size();
            List<Host> hosts =
                    Bits.stream(spec.hosts()).mapToObj(simulation::host).toList();
            boolean constrained = spec.kind() == Scenario.Service.Kind.CONSTRAINED;
            List<String> constraints = constrained ? List.of("node.hostname==" + hosts.getFirst().name) : List.of();
            store = store.with(Store.Service.of(number, spec), constraints, Map.of());
            for (Host host : hosts) {
                Instant started = host.wall().minus(Duration.ofDays(5));
                int slot = hosts.indexOf(host) + 1;
                Store.Task task = Store.Task.pending(simulation.newId("t"), number, slot, started, /* startsAt= */ 0)
                        .on(host.docker.nodeId())
                        .in("running", started);
                store = store.with(task);
                host.docker.containers.add(task);
            }
        }
        return store;
    }

    /** Runs one second of scheduling on a branch that has a leader. */
    void second(Branch branch) {
        for (Docker docker : simulation.engines) {
            if (docker.session && docker.branch == branch) {
                for (Store.Task task : docker.containers) {
                    if (!branch.store.wants(task)) {
                        stoppedBy.putIfAbsent(task.id(), branch);
                        docker.stop(task);
                    }
                }
            }
        }
        for (Store.Task task : branch.store.tasks()) {
            if (task.wanted() || task.runs()) {
                reconcileTask(branch, task);
            }
        }
    }

    private void reconcileTask(Branch branch, Store.Task task) {
        Store.Service service = branch.store.services().get(task.service());
        Optional<Store.Node> node = branch.store.findNodeOf(task);
        Optional<Host> connectedHost =
                node.filter(assigned -> Raft.isHeard(branch, assigned)).map(Store.Node::host);
        if (!task.wanted()) {
            connectedHost.ifPresent(host -> confirmShutdown(branch, task, host));
        } else if (task.node().isEmpty()) {
            assignNode(branch, task, service);
        } else if (node.isEmpty() || !canKeepTask(node.get(), service)) {
            replace(branch, task);
        } else if (task.runs()) {
            connectedHost.ifPresent(host -> checkRunningTask(branch, task, service, host));
        } else {
            connectedHost.ifPresent(host -> startIfDue(branch, task, service, host));
        }
    }

    private static boolean canKeepTask(Store.Node node, Store.Service service) {
        return !node.isDown() && !node.isDrained() && service.allows(node);
    }

    private static void confirmShutdown(Branch branch, Store.Task task, Host host) {
        if (host.docker.containers.stream()
                .noneMatch(container -> container.id().equals(task.id()))) {
            branch.store = branch.store.with(task.in("shutdown", host.wall()));
        }
    }

    private void startIfDue(Branch branch, Store.Task task, Store.Service service, Host host) {
        if (simulation.time.now() < task.startsAt() || awaitsOldTask(branch, task) || !host.docker.canStartTasks()) {
            return;
        }
        Store.Task started = task.in("running", host.wall());
        branch.store = branch.store.with(started);
        // Two branches can start the same task, but the task has only one container.
        host.docker.containers.removeIf(container -> container.id().equals(task.id()));
        host.docker.exited.remove(task.id());
        host.docker.containers.add(started);
        host.event(Question.Change.CONTAINER);
        host.tell("starts " + service.id() + " for " + branch.leader);
        recordMove(task);
        simulation.data.starts(branch, started, host);
    }

    private boolean awaitsOldTask(Branch branch, Store.Task task) {
        String predecessorId = branch.awaited.get(task.id());
        return simulation.time.now() < task.startsAt() + OLD_TASK_TIMEOUT
                && branch.store.tasks().stream()
                        .filter(old -> old.id().equals(predecessorId) && old.runs())
                        .flatMap(old -> branch.store.findNodeOf(old).stream())
                        .anyMatch(node -> !node.isDown());
    }

    private void checkRunningTask(Branch branch, Store.Task task, Store.Service service, Host host) {
        if (host.docker.containers.contains(task)) {
            if (!host.docker.isStopping(task)) {
                simulation.data.runs(branch, task);
            }
        } else if (service.spec().kind() == Scenario.Service.Kind.ON_FAILURE
                && host.docker.exited.containsKey(task.id())) {
            // The container exited with 0 after SIGTERM, so the on-failure policy does not restart it.
            branch.store = branch.store.with(
                    task.in("complete", host.docker.exited.get(task.id())).givenUp());
            host.tell("leaves " + service.id() + " stopped");
        } else {
            replace(branch, task.in("failed", host.wall()));
        }
    }

    private void assignNode(Branch branch, Store.Task task, Store.Service service) {
        List<Store.Node> eligible = branch.store.nodes().stream()
                .filter(node -> node.isReady() && !node.isDrained() && service.allows(node))
                .toList();
        if (!eligible.isEmpty()) {
            branch.store = branch.store.with(task.on(
                    eligible.get(simulation.random.nextInt(eligible.size())).id()));
        }
    }

    private void replace(Branch branch, Store.Task old) {
        Instant now = branch.leader.host.wall();
        recordMove(old);
        Optional<Store.Node> node = branch.store.findNodeOf(old);
        long delay = node.isPresent() && node.get().isDrained() ? 0 : RESTART_DELAY;
        String id = simulation.newId("t");
        if (node.isPresent() && !node.get().isDown()) {
            branch.awaited.put(id, old.id());
        }
        Store.Task replaced = old.ran() ? old : old.in("shutdown", now);
        Store.Task replacement = Store.Task.pending(id, old.service(), old.slot(), now, simulation.time.now() + delay);
        branch.store = branch.store.with(replaced.givenUp()).with(replacement);
    }

    private void recordMove(Store.Task task) {
        movedAt = simulation.time.now();
        if (simulation.scenario.services().get(task.service()).hasData()) {
            dataMovedAt = movedAt;
        }
    }

    /** Simulates {@code docker service update --force}, which replaces the task in every slot. */
    void refresh(Branch branch, Store.Service service) {
        Map<Integer, Store.Task> latestBySlot = new TreeMap<>();
        branch.store.tasks().stream()
                .filter(task -> task.service() == service.number())
                .forEach(task -> latestBySlot.put(task.slot(), task));
        latestBySlot.values().forEach(task -> replace(branch, task));
        branch.store = branch.store.with(service, service.constraints(), service.labels());
    }
}

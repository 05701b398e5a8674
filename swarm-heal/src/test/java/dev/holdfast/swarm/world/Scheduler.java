package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Where tasks run. A leader replaces a task that has ended, or whose node is down. It chooses the new node at once, knows nothing of
 * volumes, and starts the task after the restart delay. A constraint that comes before that still holds. A drain saves
 * the delay. The new task also waits for the end of the old one, unless that node is down or the leader has changed.
 */
final class Scheduler {
    private static final long RESTART_DELAY = 5000;
    private static final long OLD_TASK_TIMEOUT = 60_000;
    private final Simulation world;

    /** When a task last started or ended. */
    long movedAt = Simulation.LONG_AGO;

    /** The same for a task with data. */
    long dataMovedAt = Simulation.LONG_AGO;

    /** The history whose leader has stopped each task, by id. */
    final Map<String, Branch> stoppedBy = new HashMap<>();

    Scheduler(Simulation world) {
        this.world = world;
    }

    /** {@return the store with the services of the scenario, which run} */
    Store deploy(Store empty) {
        Store store = empty;
        for (Scenario.Service spec : world.scenario.services()) {
            int number = store.services().size();
            List<Host> hosts = Bits.stream(spec.hosts()).mapToObj(world::host).toList();
            store = store.with(
                    new Store.Service(number, "s" + number, spec, List.of(), Map.of(), 0),
                    spec.kind() == Scenario.Service.Kind.CONSTRAINED
                            ? List.of("node.hostname==" + hosts.getFirst().name)
                            : List.of(),
                    Map.of());
            for (Host host : hosts) {
                Instant then = host.wall().minus(Duration.ofDays(5));
                Store.Task task = new Store.Task(
                        world.newId("t"),
                        number,
                        hosts.indexOf(host) + 1,
                        host.docker.nodeId,
                        true,
                        "running",
                        then,
                        then,
                        0,
                        true);
                store = store.with(task);
                host.docker.containers.add(task);
            }
        }
        return store;
    }

    void second(Branch branch) {
        for (Docker engine : world.engines) {
            if (engine.session && engine.branch == branch) {
                for (Store.Task task : engine.containers) {
                    if (!branch.store.wants(task)) {
                        stoppedBy.putIfAbsent(task.id(), branch);
                        engine.stop(task);
                    }
                }
            }
        }
        for (Store.Task task : branch.store.tasks()) {
            if (task.wanted() || task.runs()) {
                follow(branch, task);
            }
        }
    }

    private void follow(Branch branch, Store.Task task) {
        Store.Service service = branch.store.services().get(task.service());
        Store.Node node = branch.store.node(task.node());
        boolean heard = node != null && Raft.isHeard(branch, node);
        if (!task.wanted()) {
            if (heard
                    && node.host().docker.containers.stream()
                            .noneMatch(own -> own.id().equals(task.id()))) {
                branch.store = branch.store.with(task.in("shutdown", node.host().wall()));
            }
        } else if (task.node().isEmpty()) {
            place(branch, task, service);
        } else if (node == null || node.isDown() || node.isDrained() || !service.allows(node)) {
            replace(branch, task);
        } else if (heard && task.runs()) {
            check(branch, task, service, node.host());
        } else if (heard
                && world.time.now() >= task.startsAt()
                && !awaitsOldTask(branch, task)
                && node.host().docker.canStartTasks()) {
            Store.Task started = task.in("running", node.host().wall());
            branch.store = branch.store.with(started);
            // Two histories can start the same task, and it has only one container.
            node.host().docker.containers.removeIf(own -> own.id().equals(task.id()));
            node.host().docker.exited.remove(task.id());
            node.host().docker.containers.add(started);
            node.host().event(Question.Change.CONTAINER);
            node.host().tell("starts " + service.id() + " for " + branch.leader);
            moves(task);
            world.data.starts(branch, started, node.host());
        }
    }

    private boolean awaitsOldTask(Branch branch, Store.Task task) {
        String awaited = branch.awaited.get(task.id());
        return world.time.now() < task.startsAt() + OLD_TASK_TIMEOUT
                && branch.store.tasks().stream()
                        .filter(old -> old.id().equals(awaited) && old.runs())
                        .map(old -> branch.store.node(old.node()))
                        .anyMatch(node -> node != null && !node.isDown());
    }

    private void check(Branch branch, Store.Task task, Store.Service service, Host host) {
        if (host.docker.containers.contains(task)) {
            if (!host.docker.isStopping(task)) {
                world.data.runs(branch, task);
            }
        } else if (service.spec().kind() == Scenario.Service.Kind.ON_FAILURE
                && host.docker.exited.containsKey(task.id())) {
            branch.store = branch.store.with(
                    task.in("complete", host.docker.exited.get(task.id())).givenUp());
            host.tell("leaves " + service.id() + " stopped");
        } else {
            replace(branch, task.in("failed", host.wall()));
        }
    }

    private void place(Branch branch, Store.Task task, Store.Service service) {
        List<Store.Node> able = branch.store.nodes().stream()
                .filter(node -> node.isReady() && !node.isDrained() && service.allows(node))
                .toList();
        if (!able.isEmpty()) {
            branch.store = branch.store.with(
                    task.on(able.get(world.random.nextInt(able.size())).id()));
        }
    }

    private void replace(Branch branch, Store.Task old) {
        Instant now = branch.leader.host.wall();
        moves(old);
        Store.Node node = branch.store.node(old.node());
        long delay = node != null && node.isDrained() ? 0 : RESTART_DELAY;
        String id = world.newId("t");
        if (node != null && !node.isDown()) {
            branch.awaited.put(id, old.id());
        }
        branch.store = branch.store
                .with((old.ran() ? old : old.in("shutdown", now)).givenUp())
                .with(new Store.Task(
                        id, old.service(), old.slot(), "", true, "pending", now, now, movedAt + delay, false));
    }

    private void moves(Store.Task task) {
        movedAt = world.time.now();
        dataMovedAt = world.scenario.services().get(task.service()).hasData() ? movedAt : dataMovedAt;
    }

    /** {@code docker service update --force}. */
    void refresh(Branch branch, Store.Service service) {
        Map<Integer, Store.Task> latest = new TreeMap<>();
        branch.store.tasks().stream()
                .filter(task -> task.service() == service.number())
                .forEach(task -> latest.put(task.slot(), task));
        latest.values().forEach(task -> replace(branch, task));
        branch.store = branch.store.with(service, service.constraints(), service.labels());
    }
}

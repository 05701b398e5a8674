package dev.holdfast.swarm.world;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Knows on which disk the data of each task is. Swarm parts services from their data by itself, too. An agent is to blame from its call on
 * until the task is seen running at home again: after a force for all tasks, otherwise for those that the call stops.
 */
final class DataJudge {

    private record Slot(int service, int number) {
        Slot(Store.Task task) {
            this(task.service(), task.slot());
        }
    }

    private record Debt(Branch branch, Slot slot) {}

    /** The restart delay of the tasks that a force stops, and a little more, milliseconds. */
    private static final long FIRST_TASKS_START_WITHIN = 8000;

    private final Simulation world;

    /** Where each task last ran, in whatever history. */
    private final Map<Slot, Host> latest = new HashMap<>();

    /** Where it last ran in each history that a call has put at risk. */
    private final Map<Debt, Host> owed = new HashMap<>();

    /** Where its first data is, after a move that nobody could prevent. An agent may bring it back there. */
    private final Map<Slot, Host> left = new HashMap<>();

    /** For how many seconds in a row each history has had a leader and a host that could pin. */
    private final Map<Branch, Integer> attended = new HashMap<>();

    /** The histories that have had that for long enough. */
    private final Set<Branch> pinnable = new HashSet<>();

    DataJudge(Simulation world) {
        this.world = world;
    }

    void second() {
        for (Branch branch : world.raft.branches) {
            Docker root = branch.root;
            boolean can = root != null && root.isLed() && root.branch == branch && root.host.canPin();
            if (attended.merge(branch, 0, (before, _) -> can ? before + 1 : 0) >= 3 || root == null) {
                pinnable.add(branch);
            }
        }
    }

    void forced(Docker engine, boolean byAgent) {
        for (Store.Task task : engine.branch.store.tasks()) {
            Store.Node node = engine.branch.store.node(task.node());
            if (byAgent && task.ran() && node != null) {
                owe(engine.branch, task, node.host());
            }
        }
    }

    /** An agent stops the tasks of this engine. */
    void stops(Docker engine) {
        engine.containers.stream()
                .filter(engine.branch.store::wants)
                .forEach(task -> owe(engine.branch, task, engine.host));
    }

    private void owe(Branch branch, Store.Task task, Host home) {
        if (world.scenario.services().get(task.service()).hasData()) {
            owed.put(new Debt(branch, new Slot(task)), home);
        }
    }

    void runs(Branch branch, Store.Task task) {
        if (!owed.isEmpty()) {
            owed.remove(new Debt(branch, new Slot(task)));
        }
    }

    void starts(Branch branch, Store.Task task, Host host) {
        Host home = owed.remove(new Debt(branch, new Slot(task)));
        Host before = latest.put(new Slot(task), host);
        if (home == null || home == host || before == host || left.get(new Slot(task)) == host) {
            return;
        }
        left.putIfAbsent(new Slot(task), home);
        if (branch.root != null
                && branch.root.host.has(Fault.Kind.SLOW_ENGINE)
                && world.time.now() - branch.bornAt < FIRST_TASKS_START_WITHIN) {
            world.excuse(Excuse.PINS_TOO_SLOW);
        } else if (pinnable.contains(branch)) {
            world.blame(
                    Harm.Kind.PARTED_FROM_DATA,
                    "s%d starts on %s, and its data is on %s".formatted(task.service(), host, home));
        } else {
            Host healer = branch.root.host;
            world.excuse(
                    healer.has(Fault.Kind.REFUSALS) && world.calls.hasMade(healer, CallJudge.Change.PIN)
                            ? Excuse.PINS_REFUSED
                            : Excuse.NOBODY_TO_PIN);
        }
    }
}

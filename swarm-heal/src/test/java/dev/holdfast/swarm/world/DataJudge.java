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

    private static final int SECONDS_TO_PIN = 3;
    private static final int SECONDS_TO_DRAIN = 15;

    private final Simulation world;

    /** Where each task last ran, in whatever history. */
    private final Map<Slot, Host> latest = new HashMap<>();

    /** Where it last ran in each history that a call has put at risk. */
    private final Map<Debt, Host> owed = new HashMap<>();

    /** Where its first data is, after a move that nobody could prevent. An agent may bring it back there. */
    private final Map<Slot, Host> left = new HashMap<>();

    /** For how many seconds in a row each history has had a leader and a host that could pin. */
    private final Map<Branch, Integer> pinnable = new HashMap<>();

    /** The same for a host that could drain, which takes its agent. */
    private final Map<Branch, Integer> drainable = new HashMap<>();

    /** The histories whose healer has been unable to act at some time. */
    private final Set<Branch> hindered = new HashSet<>();

    DataJudge(Simulation world) {
        this.world = world;
    }

    void second() {
        for (Branch branch : world.raft.branches) {
            Docker root = branch.root;
            boolean led = root != null && root.isLed() && root.branch == branch;
            if (root != null && !(led && root.host.canAct())) {
                hindered.add(branch);
            }
            count(pinnable, branch, led && root.host.canPin(), SECONDS_TO_PIN);
            count(drainable, branch, led && root.host.canAct(), SECONDS_TO_DRAIN);
        }
    }

    /** The count stays once it has been enough. */
    private static void count(Map<Branch, Integer> seconds, Branch branch, boolean able, int enough) {
        seconds.merge(branch, 0, (before, _) -> able || before >= enough ? before + 1 : 0);
    }

    /** The operator moves these tasks on purpose. */
    void drainedByOperator(Host host) {
        owed.values().removeIf(home -> home == host);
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
        for (Store.Task old : host.docker.containers) {
            if (!old.equals(task)
                    && old.sharesSlotWith(task)
                    && world.scenario.services().get(task.service()).hasData()) {
                world.judge(new Harm(
                        Harm.Kind.TWO_WRITERS,
                        "s%d runs twice on %s".formatted(task.service(), host),
                        Excuse.first(
                                Excuse.STARTED_BY_RIVAL.when(isHidden(old, branch, host)),
                                Excuse.SWARM_OVERLAPS.when(home == null),
                                excuse(branch, drainable.getOrDefault(branch, 0) >= SECONDS_TO_DRAIN))));
            }
        }
        if (home == null || home == host || before == host || left.get(new Slot(task)) == host) {
            return;
        }
        left.putIfAbsent(new Slot(task), home);
        world.judge(new Harm(
                Harm.Kind.PARTED_FROM_DATA,
                "s%d starts on %s, and its data is on %s".formatted(task.service(), host, home),
                excuse(branch, pinnable.getOrDefault(branch, 0) >= SECONDS_TO_PIN)));
    }

    /** {@return whether another history started that task, on a host that could not say so or did not count as lost} */
    private boolean isHidden(Store.Task task, Branch branch, Host host) {
        return branch.root != null
                && branch.store.tasks().stream().noneMatch(known -> known.id().equals(task.id()) && known.ran())
                && !(branch.root.host.canAsk(host) && world.calls.hasDrained(task.node()));
    }

    private Excuse excuse(Branch branch, boolean hadTime) {
        if (branch.root == null) {
            return null;
        }
        Host healer = branch.root.host;
        return Excuse.first(
                Excuse.PINS_TOO_SLOW.when(healer.has(Fault.Kind.SLOW_ENGINE)
                        && world.time.now() - branch.bornAt < FIRST_TASKS_START_WITHIN),
                Excuse.CALLS_REFUSED.when(!hadTime && healer.has(Fault.Kind.REFUSALS)),
                Excuse.HEALER_AWAY.when(!hadTime && hindered.contains(branch)));
    }
}

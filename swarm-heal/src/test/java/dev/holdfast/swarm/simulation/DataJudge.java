package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks two invariants of the simulation: no agent causes a task to start on a host without its data, and no
 * two tasks write to the same volume.
 *
 * <p>Swarm also moves tasks on its own, so an agent is responsible for a task only from an operation that
 * endangers the task until the task runs again. A force endangers all tasks; other operations endanger the tasks
 * that they stop. The "healer" of a {@link Branch} is the host whose force created that branch.
 */
final class DataJudge {

    /** Identifies one replica of a service across its successive tasks. */
    private record Slot(int service, int number) {
        Slot(Store.Task task) {
            this(task.service(), task.slot());
        }
    }

    private record BranchSlot(Branch branch, Slot slot) {}

    /** The time after a force in which the first replacement tasks start: Swarm's restart delay plus a margin. */
    private static final long FIRST_TASK_START_MILLIS = 8000;

    private static final int SECONDS_TO_PIN = 3;
    private static final int SECONDS_TO_DRAIN = 15;

    private final Simulation simulation;

    /** The host on which each replica last started, on any branch. */
    private final Map<Slot, Host> lastHosts = new HashMap<>();

    /** The host with the data of each replica that an agent's operation has endangered. */
    private final Map<BranchSlot, Host> endangered = new HashMap<>();

    /** The host with the original data of each replica that has moved. An agent may move the replica back there. */
    private final Map<Slot, Host> originalHosts = new HashMap<>();

    /** For how many consecutive seconds each branch's healer has had a leader and been able to pin services. */
    private final Map<Branch, Integer> secondsAbleToPin = new HashMap<>();

    /** For how many consecutive seconds each branch's healer has had a leader and been able to drain nodes. */
    private final Map<Branch, Integer> secondsAbleToDrain = new HashMap<>();

    /** The branches whose healer was unable to act at some point. */
    private final Set<Branch> healerWasUnavailable = new HashSet<>();

    DataJudge(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Records whether each healer is able to act. Called once per simulated second. */
    void second() {
        for (Branch branch : simulation.raft.branches) {
            if (branch.root.isEmpty()) {
                continue;
            }
            Docker healer = branch.root.get();
            boolean hasLeader = healer.isLed() && healer.branch == branch;
            if (!hasLeader || !healer.host.canAct()) {
                healerWasUnavailable.add(branch);
            }
            updateStreak(secondsAbleToPin, branch, hasLeader && healer.host.canPin(), SECONDS_TO_PIN);
            updateStreak(secondsAbleToDrain, branch, hasLeader && healer.host.canAct(), SECONDS_TO_DRAIN);
        }
    }

    /** Extends or resets a streak of seconds. A streak that has reached the threshold is never reset. */
    private static void updateStreak(Map<Branch, Integer> seconds, Branch branch, boolean able, int threshold) {
        seconds.merge(branch, 0, (streak, _) -> able || streak >= threshold ? streak + 1 : 0);
    }

    /** Ends the agents' responsibility for the host's tasks, which the operator is moving on purpose. */
    void drainedByOperator(Host host) {
        endangered.values().removeIf(dataHost -> dataHost == host);
    }

    void forced(Docker docker, boolean byAgent) {
        for (Store.Task task : docker.branch.store.tasks()) {
            if (byAgent && task.ran()) {
                docker.branch
                        .store
                        .findNodeOf(task)
                        .ifPresent(node -> markEndangered(docker.branch, task, node.host()));
            }
        }
    }

    /** Records that an agent's operation stops the tasks of this daemon. */
    void stops(Docker docker) {
        docker.containers.stream()
                .filter(docker.branch.store::wants)
                .forEach(task -> markEndangered(docker.branch, task, docker.host));
    }

    private void markEndangered(Branch branch, Store.Task task, Host dataHost) {
        if (simulation.scenario.services().get(task.service()).hasData()) {
            endangered.put(new BranchSlot(branch, new Slot(task)), dataHost);
        }
    }

    void runs(Branch branch, Store.Task task) {
        if (!endangered.isEmpty()) {
            endangered.remove(new BranchSlot(branch, new Slot(task)));
        }
    }

    /** Checks both invariants for a task that has just started on the host. */
    void starts(Branch branch, Store.Task task, Host host) {
        Slot slot = new Slot(task);
        Host dataHost = endangered.remove(new BranchSlot(branch, slot));
        Host previousHost = lastHosts.put(slot, host);
        boolean endangeredByAgent = dataHost != null;
        checkSingleWriter(branch, task, host, endangeredByAgent);

        boolean findsItsData = dataHost == host || previousHost == host || originalHosts.get(slot) == host;
        if (endangeredByAgent && !findsItsData) {
            originalHosts.putIfAbsent(slot, dataHost);
            simulation.judge(new Harm(
                    Harm.Kind.PARTED_FROM_DATA,
                    "s%d starts on %s, and its data is on %s".formatted(task.service(), host, dataHost),
                    findExemption(branch, secondsAbleToPin.getOrDefault(branch, 0) >= SECONDS_TO_PIN)));
        }
    }

    private void checkSingleWriter(Branch branch, Store.Task task, Host host, boolean endangeredByAgent) {
        for (Store.Task old : host.docker.containers) {
            if (!old.equals(task)
                    && old.sharesSlotWith(task)
                    && simulation.scenario.services().get(task.service()).hasData()) {
                simulation.judge(new Harm(
                        Harm.Kind.TWO_WRITERS,
                        "s%d runs twice on %s".formatted(task.service(), host),
                        Excuse.first(
                                Excuse.STARTED_BY_RIVAL.when(isHiddenFromHealer(old, branch, host)),
                                Excuse.SWARM_OVERLAPS.when(!endangeredByAgent),
                                findExemption(
                                        branch, secondsAbleToDrain.getOrDefault(branch, 0) >= SECONDS_TO_DRAIN))));
            }
        }
    }

    /** Returns whether another branch started the task, on a node that the healer could not query or did not drain. */
    private boolean isHiddenFromHealer(Store.Task task, Branch branch, Host host) {
        if (branch.root.isEmpty()) {
            return false;
        }
        boolean startedByThisBranch =
                branch.store.tasks().stream().anyMatch(known -> known.id().equals(task.id()) && known.ran());
        boolean watchedByHealer = branch.root.get().host.canAsk(host)
                && simulation.calls.hasDrained(task.node().orElseThrow());
        return !startedByThisBranch && !watchedByHealer;
    }

    private Optional<Excuse> findExemption(Branch branch, boolean hadTime) {
        if (branch.root.isEmpty()) {
            return Optional.empty();
        }
        Host healer = branch.root.get().host;
        return Excuse.first(
                Excuse.PINS_TOO_SLOW.when(healer.has(Fault.Kind.SLOW_ENGINE)
                        && simulation.time.now() - branch.bornAt < FIRST_TASK_START_MILLIS),
                Excuse.CALLS_REFUSED.when(!hadTime && healer.has(Fault.Kind.REFUSALS)),
                Excuse.HEALER_AWAY.when(!hadTime && healerWasUnavailable.contains(branch)));
    }
}

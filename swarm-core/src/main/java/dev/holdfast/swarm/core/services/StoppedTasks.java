package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tasks that this agent's calls have stopped. Swarm does not replace one that exits with 0 under the restart policy
 * {@code on-failure}, or one that has used up {@code max_attempts}. It would look as if it were done.
 */
public final class StoppedTasks {

    /** A task that ends later has ended by itself. Covers a slow force. */
    public static final Duration ENDS_WITHIN = Duration.ofMinutes(3);

    private static final Duration RETENTION = Duration.ofDays(30);

    private StoppedTasks() {}

    /** {@return the ids of the tasks on this host, for a call that stops them} */
    public static Set<String> here(World world) {
        return world.containers().stream().map(TaskContainer::taskId).collect(Collectors.toCollection(TreeSet::new));
    }

    /** {@return the tasks that were stopped and not replaced, each with the call that did it} */
    public static Map<SwarmTask, History.Entry> left(World world, List<SwarmTask> tasks) {
        Map<String, History.Entry> calls = new HashMap<>();
        for (History.Entry entry : world.history().entries()) {
            if (entry.wasMade() && entry.ended().isWithin(RETENTION, world.now())) {
                entry.call().tasks().forEach(id -> calls.put(id, entry));
            }
        }
        if (calls.isEmpty()) {
            return Map.of();
        }
        Set<String> services = tasks.stream()
                .filter(task -> calls.containsKey(task.id()))
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        List<SwarmTask> concerned = tasks.stream()
                .filter(task -> services.contains(task.serviceId()))
                .toList();
        var slotOf = SwarmTask.bySlot(concerned);
        Map<SwarmTask, History.Entry> left = new HashMap<>();
        for (SwarmTask task : concerned) {
            if (task.desired().equals("shutdown")
                    && (List.of("complete", "failed").contains(task.state()) || wasDrained(task))
                    && isLast(task, slotOf.apply(task))) {
                // The drain and the restart also end the task that was made to replace a stopped one.
                (task.hasLostContainer() || wasDrained(task) ? slotOf.apply(task).stream() : Stream.of(task))
                        .map(stopped -> calls.get(stopped.id()))
                        .filter(Objects::nonNull)
                        .max(Comparator.comparing(History.Entry::begun))
                        .filter(call -> task.at().isBefore(call.begun().wall().plus(ENDS_WITHIN)))
                        .ifPresent(call -> left.put(task, call));
            }
        }
        return Map.copyOf(left);
    }

    /** {@return whether a service may be started again} That replaces all its tasks, at its own pace, so none may have completed by itself. */
    public static boolean mayStart(SwarmService service, List<SwarmTask> own, Set<SwarmTask> left) {
        var slotOf = SwarmTask.bySlot(own);
        return service.wantsTasks()
                && !service.oneShot()
                && own.stream()
                        .filter(task -> !left.contains(task))
                        .noneMatch(task -> task.state().equals("complete") && isLast(task, slotOf.apply(task)));
    }

    /** A drain uses one of {@code max_attempts}. A global service gets its task back with the node. */
    private static boolean wasDrained(SwarmTask task) {
        return task.state().equals("shutdown") && task.slot() > 0;
    }

    private static boolean isLast(SwarmTask task, List<SwarmTask> slot) {
        return slot.stream()
                .filter(other -> !isDelayed(other))
                .noneMatch(other -> other.isWanted() || other.at().isAfter(task.at()));
    }

    /** It waits for a long restart delay, which is meant for a task that ends by itself. */
    private static boolean isDelayed(SwarmTask task) {
        return task.state().equals("waiting");
    }
}

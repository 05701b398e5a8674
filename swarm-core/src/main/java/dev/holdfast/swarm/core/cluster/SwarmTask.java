package dev.holdfast.swarm.core.cluster;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A task as the managers know it.
 *
 * @param nodeId where it runs or should run, empty if it is not scheduled yet
 * @param slot the replica number, from 1; 0 for a task of a global service
 * @param desired the desired state, {@code running} as long as it is wanted
 * @param state the state that its node reported last, {@code running} for one that works; {@code waiting} during a long restart delay
 * @param message the kind of its error, never the node's own words; may be empty
 * @param at when its node reported that, by the node's clock; not later than the task's replacement
 * @param addresses its address on each overlay network that it is on, by network id; without the ingress network
 */
public record SwarmTask(
        String id,
        String serviceId,
        String nodeId,
        int slot,
        String desired,
        String state,
        String message,
        Instant at,
        Map<String, String> addresses) {

    /** The engine's words for a task whose container is gone. */
    public static final String NO_CONTAINER = "No such container";

    public SwarmTask {
        addresses = Map.copyOf(addresses);
    }

    /** {@return the tasks of a service} There may be thousands of both, so don't search all tasks for each service. */
    public static Function<SwarmService, List<SwarmTask>> byService(List<SwarmTask> tasks) {
        Map<String, List<SwarmTask>> groups = tasks.stream().collect(Collectors.groupingBy(SwarmTask::serviceId));
        return service -> groups.getOrDefault(service.id(), List.of());
    }

    /** {@return the tasks that share a slot with one of these, itself included} */
    public static Function<SwarmTask, List<SwarmTask>> bySlot(List<SwarmTask> tasks) {
        Function<SwarmTask, String> slot = task -> task.serviceId() + " " + task.slotKey();
        Map<String, List<SwarmTask>> groups = tasks.stream().collect(Collectors.groupingBy(slot));
        return task -> groups.getOrDefault(slot.apply(task), List.of());
    }

    /** {@return a copy with another time} */
    public SwarmTask withTime(Instant time) {
        return new SwarmTask(id, serviceId, nodeId, slot, desired, state, message, time, addresses);
    }

    /** {@return a key shared by a task and its replacement} */
    public String slotKey() {
        return slot == 0 ? nodeId : Integer.toString(slot);
    }

    /** {@return whether the Swarm wants it to run or complete} */
    public boolean isWanted() {
        return List.of("running", "ready", "complete").contains(desired);
    }

    /** {@return whether it failed or was rejected after that time} */
    public boolean hasFailedSince(Instant then) {
        return (state.equals("failed") || state.equals("rejected")) && at.isAfter(then);
    }

    /** {@return whether it works, as far as the managers know} */
    public boolean isRunning() {
        return desired.equals("running") && state.equals("running");
    }

    /** {@return whether it failed because a restart of its engine removed its container} */
    public boolean hasLostContainer() {
        return state.equals("failed") && message.contains(NO_CONTAINER);
    }
}

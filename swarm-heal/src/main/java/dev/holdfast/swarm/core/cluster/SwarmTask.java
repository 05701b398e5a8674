package dev.holdfast.swarm.core.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A task of a service, as the leader reports it in {@code GET /tasks}.
 *
 * @param nodeId the node to which the task is assigned; empty until it is scheduled
 * @param slot the replica number, starting at 1; 0 for a task of a global service
 * @param desiredState the state that the orchestrator wants the task to reach
 * @param state the state that the task's node last reported
 * @param error a sanitized summary of the task's error, if it has one
 * @param timestamp when the task entered its state, by the node's clock. It is capped so that it is earlier than the
 *     timestamp of the task's replacement, even if the nodes' clocks differ
 * @param onOverlay whether the task has an address on an overlay network other than ingress
 */
@RecordBuilder
public record SwarmTask(
        String id,
        String serviceId,
        Optional<String> nodeId,
        int slot,
        TaskState desiredState,
        TaskState state,
        Optional<String> error,
        Instant timestamp,
        boolean onOverlay)
        implements SwarmTaskBuilder.With {

    /** Docker's error message for a task whose container is gone. */
    public static final String NO_CONTAINER = "No such container";

    /** Docker's error message for a host-mode port that it has given to another container. */
    public static final String PORT_ALLOCATED = "port is already allocated";

    /**
     * The leader's error message for a task that no longer meets its placement constraints. SwarmKit's constraint
     * enforcer marks such a task as {@code rejected} immediately, although its container may still be running.
     */
    public static final String EVICTED = "assigned node no longer meets constraints";

    /**
     * Matches the errors that different versions of iptables print when Docker adds a rule to a chain that a firewall
     * has deleted.
     */
    public static final Pattern NO_CHAIN =
            Pattern.compile("No chain/target/match|Chain 'DOCKER[A-Z-]{0,20}' does not exist");

    /**
     * Indexes the tasks, and returns a function that looks up the tasks of a service. The index avoids a scan per
     * service, because a Swarm can have thousands of services and tasks.
     */
    public static Function<SwarmService, List<SwarmTask>> byService(List<SwarmTask> tasks) {
        Map<String, List<SwarmTask>> groups = tasks.stream().collect(Collectors.groupingBy(SwarmTask::serviceId));
        return service -> groups.getOrDefault(service.id(), List.of());
    }

    /** Indexes the tasks, and returns a function that looks up all tasks in the same slot as a given task. */
    public static Function<SwarmTask, List<SwarmTask>> bySlot(List<SwarmTask> tasks) {
        Map<String, List<SwarmTask>> groups = tasks.stream().collect(Collectors.groupingBy(SwarmTask::serviceSlotKey));
        return task -> groups.getOrDefault(task.serviceSlotKey(), List.of());
    }

    /** Returns whether the task is assigned to the given node. */
    public boolean isOn(String node) {
        return nodeId.equals(Optional.of(node));
    }

    /** Returns whether the task is assigned to one of the given nodes. */
    public boolean isOnAnyOf(Set<String> nodes) {
        return nodeId.filter(nodes::contains).isPresent();
    }

    /** Returns a key that a task shares with its replacements within one service. */
    public String slotKey() {
        return slot == 0 ? nodeId.orElse("unassigned") : Integer.toString(slot);
    }

    /** Returns a key that a task shares with its replacements, and with no task of another service. */
    public String serviceSlotKey() {
        return serviceId + " " + slotKey();
    }

    /** Returns whether the orchestrator wants the task to run or to complete. */
    public boolean isWanted() {
        return desiredState == TaskState.RUNNING
                || desiredState == TaskState.READY
                || desiredState == TaskState.COMPLETE;
    }

    /** Returns whether the task failed or was rejected after the given time. */
    public boolean hasFailedSince(Instant time) {
        return (state == TaskState.FAILED || state == TaskState.REJECTED) && timestamp.isAfter(time);
    }

    /** Returns whether the task should run and was last reported as running. */
    public boolean isRunning() {
        return desiredState == TaskState.RUNNING && state == TaskState.RUNNING;
    }

    /** Returns whether the task has been assigned to a node, and that node has not reported that it has ended. */
    public boolean mayRun() {
        return state.compareTo(TaskState.ASSIGNED) >= 0 && state.compareTo(TaskState.RUNNING) <= 0;
    }

    /** Returns whether the task failed because a restart of Docker removed its container. */
    public boolean hasLostContainer() {
        return state == TaskState.FAILED
                && error.filter(text -> text.contains(NO_CONTAINER)).isPresent();
    }

    public boolean isEvicted() {
        return state == TaskState.REJECTED
                && error.filter(text -> text.contains(EVICTED)).isPresent();
    }

    public boolean hasFoundPortAllocated() {
        return error.filter(text -> text.contains(PORT_ALLOCATED)).isPresent();
    }

    public boolean lacksFirewallChain() {
        return error.filter(NO_CHAIN.asPredicate()).isPresent();
    }
}

package dev.holdfast.swarm.cluster;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A task as the managers know it.
 *
 * @param nodeId where it runs or should run, empty if it has no place yet
 * @param slot which of a service's tasks it is, from 1 on; 0 for one of a global service, which has one on each node
 * @param desired the desired state, {@code running} as long as it is wanted
 * @param state what its node said last, {@code running} for one that works; {@code waiting} during a long restart delay
 * @param message the node's error message; may be empty
 * @param at when its node said so, by that node's clock; at the latest when it was replaced
 * @param addresses its address on each overlay network that it is on, by the network's id; without that of the ingress
 *     mesh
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

    public SwarmTask {
        addresses = Map.copyOf(addresses);
    }

    /** {@return the tasks; running ones on nodes that are not ready get the state "unknown"} */
    public static List<SwarmTask> heard(List<SwarmTask> tasks, List<SwarmNode> nodes) {
        Map<String, String> silent = nodes.stream()
                .filter(node -> !node.isReady())
                .collect(Collectors.toMap(
                        SwarmNode::id,
                        node -> node.state().equals("unknown")
                                ? "the leader has not heard " + node.hostname() + " yet"
                                : node.hostname() + " is " + node.state()));
        return tasks.stream()
                .map(task -> {
                    String why = silent.get(task.nodeId());
                    return why == null || !task.isRunning() ? task : task.with("unknown", why);
                })
                .toList();
    }

    /** {@return the same in another state} */
    public SwarmTask with(String other, String why) {
        return new SwarmTask(id, serviceId, nodeId, slot, desired, other, why, at, addresses);
    }

    /** {@return a key shared by a task and its replacement} */
    public String place() {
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
}

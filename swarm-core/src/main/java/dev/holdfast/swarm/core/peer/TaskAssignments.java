package dev.holdfast.swarm.core.peer;

import java.util.List;
import java.util.Map;

/**
 * What the leader says to a node about its tasks: those that must not run twice, and those that it asked about.
 *
 * @param node the node's state: {@code ready}, {@code unknown} after a change of leaders, {@code down}; empty if there
 *     is no such node
 * @param wanted ids of the tasks that should run on it
 * @param replaced ids of tasks that may still run on it although others run in their place by now
 * @param followed for each stopping task, by id, how long its replacement waits, in milliseconds
 * @param services names of the services whose tasks must not run twice, on whatever node, by id
 * @param heartbeatMillis how often a node sends a heartbeat
 */
public record TaskAssignments(
        String node,
        List<String> wanted,
        List<String> replaced,
        Map<String, Long> followed,
        Map<String, String> services,
        long heartbeatMillis) {

    public TaskAssignments {
        wanted = List.copyOf(wanted);
        replaced = List.copyOf(replaced);
        followed = Map.copyOf(followed);
        services = Map.copyOf(services);
    }

    /** {@return whether the node's heartbeats arrive} */
    public boolean isReady() {
        return node.equals("ready");
    }

    /** {@return whether its tasks are started elsewhere} */
    public boolean isLost() {
        return node.isEmpty() || node.equals("down");
    }
}

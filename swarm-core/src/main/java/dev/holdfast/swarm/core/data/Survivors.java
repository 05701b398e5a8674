package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What is left of the {@link TaskMap} without a leader. The map can be out of date: a task moved, or its host rebooted.
 *
 * @param answering the other nodes whose engine answers
 * @param listed the ids of the services that run, by node: for this one, and for those whose own agent says so
 */
record Survivors(Set<String> answering, Map<String, Set<String>> listed) {

    /** {@return null if it is not known what ran where, or what runs here} */
    static @Nullable Survivors of(World world) {
        TaskMap map = world.memory().tasks();
        List<TaskContainer> here = world.value(new Question.Containers()).orElse(null);
        if (here == null || map.nodeId().isEmpty() || !map.nodeId().equals(world.nodeId())) {
            return null;
        }
        Map<String, Set<String>> listed = new HashMap<>();
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.runningServices() != null && speaksFor(report.agent(), report.nodeId(), world)) {
                listed.put(report.nodeId(), report.runningServices());
            }
        }
        listed.put(map.nodeId(), TaskContainer.runningServices(here));
        return new Survivors(
                map.nodes().keySet().stream()
                        .filter(id -> world.timers().signs().has(id, world))
                        .collect(Collectors.toSet()),
                listed);
    }

    private static boolean speaksFor(String agent, String nodeId, World world) {
        TaskMap.Node node = world.memory().tasks().nodes().get(nodeId);
        return node != null && world.hosts().isAt(agent, node.address());
    }

    /** {@return the living nodes, with this one} */
    Set<String> nodes() {
        Set<String> all = new HashSet<>(answering);
        all.addAll(listed.keySet());
        return all;
    }
}

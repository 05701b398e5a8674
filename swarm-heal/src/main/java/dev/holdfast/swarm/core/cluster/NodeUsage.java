package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.cluster.Placements.Resources;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the running tasks of one node take up: their reservations and their host-mode ports. */
public record NodeUsage(Resources reserved, Set<PublishedPort> hostPorts) {
    static final NodeUsage NONE = new NodeUsage(Resources.ZERO, Set.of());

    /** Returns the usage by node ID, after adding the tasks of the services to {@code before}. */
    static Map<String, NodeUsage> add(Map<String, NodeUsage> before, List<Placements.Service> services) {
        Map<String, NodeUsage> usage = new HashMap<>();
        before.forEach((node, old) -> usage.put(node, new NodeUsage(old.reserved, new HashSet<>(old.hostPorts))));
        for (Placements.Service service : services) {
            for (String node : service.nodeIds()) {
                NodeUsage old = usage.computeIfAbsent(node, _ -> new NodeUsage(Resources.ZERO, new HashSet<>()));
                service.spec().ports().stream().filter(port -> !port.ingress()).forEach(old.hostPorts::add);
                usage.put(node, new NodeUsage(old.reserved.plus(service.reserved()), old.hostPorts));
            }
        }
        return usage;
    }
}

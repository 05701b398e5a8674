package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns the failed checks of {@link ServiceHealth} into {@link Finding}s, merging the failures of the same kind
 * for each node or service. Also includes the warning of {@link HostModePorts}.
 */
public final class ServiceFindings {

    /** Identifies the failed checks that are merged into one finding. */
    private record Key(FindingCode code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world, String host) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        Optional<ServiceHealth> health = ServiceHealth.of(world);
        if (snapshot.isEmpty() || health.isEmpty()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(mergeFaults(health.get(), snapshot.get(), world, host));
        HostModePorts.check(world, snapshot.get(), host).ifPresent(findings::add);
        return List.copyOf(findings);
    }

    private static List<Finding> mergeFaults(ServiceHealth health, SwarmSnapshot snapshot, World world, String host) {
        Map<Key, List<String>> messagesByKey = new LinkedHashMap<>();
        for (CheckResult fault : health.faults()) {
            Key key = keyOf(fault, snapshot, host);
            messagesByKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(fault.text());
        }
        List<Finding> findings = new ArrayList<>();
        messagesByKey.forEach(
                (key, messages) -> findings.add(toFinding(key, "Seen: " + Excerpt.join("; ", messages) + ".", world)));
        return findings;
    }

    private static Finding toFinding(Key key, String detail, World world) {
        FindingCode code = key.code();
        String name = key.subject();
        return switch (code) {
            case SERVICES_UNKNOWN ->
                new Finding(code, name, "Some services are starting, or have not reported yet", detail, List.of());
            case NODE_DOWN ->
                new Finding(code, name, "The Swarm's leader does not hear Docker on " + name, Advice.remedy(code));
            case NETWORK_BROKEN ->
                new Finding(code, name, "The overlay networks don't work on " + name, detail, Advice.remedy(code));
            // The subject may also be a container that belongs to no service.
            case SERVICE_UNREACHED ->
                new Finding(code, name, name + " can't be reached", detail, "docker ps --all --filter name=" + name);
            default ->
                name.equals(Finding.SWARM)
                        ? new Finding(
                                code,
                                name,
                                "Docker does not list the services",
                                "Holdfast can't check them.",
                                "docker service ls")
                        : new Finding(
                                code,
                                name,
                                name + (hasRunningTask(name, world) ? " has lost tasks" : " does not run"),
                                detail,
                                "docker service ps --no-trunc " + name);
        };
    }

    private static boolean hasRunningTask(String name, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Set<String> readyNodes = world.docker().snapshot().orElseThrow().readyNodeIds();
        return taskMap.findService(name)
                .filter(service -> !Collections.disjoint(service.runningOn(), readyNodes))
                .isPresent();
    }

    /**
     * Maps a failed check to its finding. SERVICES_DEGRADED means that tasks are missing, and SERVICE_UNREACHED
     * that clients cannot reach running tasks.
     */
    private static Key keyOf(CheckResult fault, SwarmSnapshot snapshot, String thisHost) {
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return new Key(FindingCode.SERVICES_UNKNOWN, Finding.SWARM);
        }
        String host = fault.nodeId()
                .flatMap(snapshot::node)
                .flatMap(SwarmNode::hostname)
                .orElse(thisHost);
        String service = fault.service().orElse(thisHost);
        return switch (fault.kind()) {
            case LIST -> new Key(FindingCode.SERVICES_DEGRADED, Finding.SWARM);
            case NODE -> new Key(FindingCode.NODE_DOWN, host);
            case TASKS, PORT_WITHOUT_TASK -> new Key(FindingCode.SERVICES_DEGRADED, service);
            case NETWORK, OVERLAY -> new Key(FindingCode.NETWORK_BROKEN, host);
            case PORT, CONTAINER -> new Key(FindingCode.SERVICE_UNREACHED, service);
        };
    }
}

package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns the failed checks of {@link ServiceHealth} into {@link Finding}s, merging the failures of the same kind
 * for each node or service. Also includes the warning of {@link HostModePorts}.
 */
public final class ServiceFindings {

    /** Identifies the failed checks that are merged into one finding. */
    private record Key(FindingCode code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        Optional<ServiceHealth> health = ServiceHealth.of(world);
        if (snapshot.isEmpty() || health.isEmpty()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(mergeFaults(health.get(), snapshot.get()));
        HostModePorts.check(world, snapshot.get()).ifPresent(findings::add);
        return List.copyOf(findings);
    }

    private static List<Finding> mergeFaults(ServiceHealth health, SwarmSnapshot snapshot) {
        Map<Key, List<String>> messagesByKey = new LinkedHashMap<>();
        for (CheckResult fault : health.faults()) {
            Key key = keyOf(fault, snapshot);
            messagesByKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(fault.text());
        }
        List<Finding> findings = new ArrayList<>();
        messagesByKey.forEach((key, messages) -> findings.add(
                new Finding(key.code(), key.subject(), Excerpt.join("; ", messages), List.of(remedy(key)))));
        return findings;
    }

    private static String remedy(Key key) {
        return switch (key.code()) {
            case SERVICES_DEGRADED ->
                key.subject().equals(Finding.SWARM)
                        ? "docker service ls"
                        : "docker service ps --no-trunc " + key.subject();
            // The subject may also be a container that belongs to no service.
            case SERVICE_UNREACHED -> "docker ps --all --filter name=" + key.subject();
            default -> Advice.remedy(key.code());
        };
    }

    /**
     * Maps a failed check to its finding. SERVICES_DEGRADED means that tasks are missing, and SERVICE_UNREACHED
     * that clients cannot reach running tasks.
     */
    private static Key keyOf(CheckResult fault, SwarmSnapshot snapshot) {
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return new Key(FindingCode.SERVICES_UNKNOWN, Finding.SWARM);
        }
        String host = fault.nodeId()
                .flatMap(snapshot::node)
                .flatMap(SwarmNode::hostname)
                .orElse(Finding.THIS_HOST);
        String service = fault.service().orElse(Finding.THIS_HOST);
        return switch (fault.kind()) {
            case LIST -> new Key(FindingCode.SERVICES_DEGRADED, Finding.SWARM);
            case NODE -> new Key(FindingCode.NODE_DOWN, host);
            case TASKS, PORT_WITHOUT_TASK -> new Key(FindingCode.SERVICES_DEGRADED, service);
            case NETWORK, OVERLAY -> new Key(FindingCode.NETWORK_BROKEN, host);
            case PORT, CONTAINER -> new Key(FindingCode.SERVICE_UNREACHED, service);
        };
    }
}

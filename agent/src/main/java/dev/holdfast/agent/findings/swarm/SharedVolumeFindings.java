package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SharedVolume.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Produces the {@link DataFindings} about old containers that use the volume of their service's next task.
 *
 * <p>The subject is {@code SERVICE/CONTAINER}, so that each overlap is a problem of its own, and causes a notification
 * even while an earlier one of the same service is still being reported.
 */
final class SharedVolumeFindings {

    private static final Comparator<SharedVolume> MOST_URGENT_FIRST =
            Comparator.comparing(SharedVolume::state).thenComparing(SharedVolume::containerId);

    private SharedVolumeFindings() {}

    /** Returns the findings, most urgent first for each host. */
    static List<Finding> of(World world, TaskMap taskMap) {
        Map<String, Finding> findingsByKey = new LinkedHashMap<>();
        world.sharedVolumesByNode().forEach((nodeId, reports) -> {
            for (SharedVolume shared :
                    reports.stream().sorted(MOST_URGENT_FIRST).toList()) {
                Optional<SwarmService> service = taskMap.findServiceById(shared.serviceId());
                if (service.isPresent() && isUnwanted(shared, service.get())) {
                    Finding finding = describe(shared, service.get().name(), taskMap.hostOf(nodeId));
                    findingsByKey.putIfAbsent(finding.key(), finding);
                }
            }
        });
        return List.copyOf(findingsByKey.values());
    }

    /** With the update order {@code start-first}, the operator has asked for overlaps, but not for leftovers. */
    private static boolean isUnwanted(SharedVolume shared, SwarmService service) {
        return service.localData()
                && shared.state() != State.OTHER_USER
                && (!service.template().startFirst() || shared.state() == State.LEFTOVER);
    }

    private static Finding describe(SharedVolume shared, String service, String host) {
        FindingCode code =
                shared.state() == State.LEFTOVER ? FindingCode.CONTAINER_LEFT_RUNNING : FindingCode.VOLUME_SHARED;
        Finding finding = Finding.of(code, service + "/" + shared.containerId())
                .with("service", service)
                .with("container", shared.containerId())
                .with("containerHost", host)
                .with("blocking", shared.state() == State.BLOCKING);
        return shared.state() == State.ENDED
                ? finding.with("ended", true).withSeverity(FindingCode.Severity.WARNING)
                : finding.failingOn(List.of(service));
    }
}

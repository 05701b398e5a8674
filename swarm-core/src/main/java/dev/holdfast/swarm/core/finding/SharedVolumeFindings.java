package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SharedVolume.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Produces the {@link DataFindings} about old containers that use the volume of their service's next task.
 *
 * <p>The subject is {@code SERVICE/CONTAINER}, so that each overlap is a problem of its own, and causes a notification
 * even while an earlier one of the same service is still being reported.
 */
final class SharedVolumeFindings {

    private SharedVolumeFindings() {}

    /** Returns the findings, most urgent first for each host. */
    static List<Finding> of(World world, TaskMap taskMap) {
        List<Finding> findings = new ArrayList<>();
        world.sharedVolumesByNode()
                .forEach((nodeId, reports) -> reports.stream()
                        .sorted(Comparator.comparing(SharedVolume::state).thenComparing(SharedVolume::containerId))
                        .forEach(shared -> taskMap.findServiceById(shared.serviceId())
                                .filter(service -> isUnwanted(shared, service))
                                .map(service -> describe(shared, service.name(), taskMap.hostOf(nodeId)))
                                .filter(finding ->
                                        findings.stream().map(Finding::key).noneMatch(finding.key()::equals))
                                .ifPresent(findings::add)));
        return findings;
    }

    /** With the update order {@code start-first}, the operator has asked for overlaps, but not for leftovers. */
    private static boolean isUnwanted(SharedVolume shared, SwarmService service) {
        return service.localData() && (!service.template().startFirst() || shared.state() == State.LEFTOVER);
    }

    private static Finding describe(SharedVolume shared, String service, String host) {
        String subject = service + "/" + shared.containerId();
        String container = "container " + shared.containerId() + " on " + host;
        // A clean shutdown writes to the volume. For example, PostgreSQL writes a checkpoint from its outdated state
        // and
        // removes the lock file, which loses the other server's writes. The remedy is a single step, because
        // notifications replace longer procedures with generic advice.
        String kill = "sudo docker kill " + shared.containerId() + "   # on " + host
                + "; do not use docker stop, because a clean shutdown can overwrite newer data";
        return switch (shared.state()) {
            case OVERLAPPING ->
                new Finding(
                                FindingCode.VOLUME_SHARED,
                                subject,
                                "Two containers of " + service + " are running on the same volume",
                                "Swarm has replaced " + container
                                        + ", but both it and its replacement are still running. That can corrupt the data, so verify the most recent writes afterward.",
                                kill)
                        .failingOn(List.of(service));
            case BLOCKING ->
                new Finding(
                                FindingCode.VOLUME_SHARED,
                                subject,
                                service + " cannot start, because an old container has locked its volume",
                                "Swarm has replaced " + container
                                        + ", but it is still running. Its replacement cannot serve until it gets the lock.",
                                kill)
                        .failingOn(List.of(service));
            case LEFTOVER ->
                new Finding(
                                FindingCode.CONTAINER_LEFT_RUNNING,
                                subject,
                                "An old container of " + service + " is still running on " + host,
                                "Container " + shared.containerId()
                                        + " was restarted by hand, so Swarm no longer manages it. A task that starts on "
                                        + host + " would use the same volume, which can corrupt the data.",
                                kill)
                        .failingOn(List.of(service));
            case ENDED ->
                new Finding(
                                FindingCode.VOLUME_SHARED,
                                subject,
                                "Two containers of " + service + " used the same volume at once",
                                "The replacement of " + container
                                        + " started before that container had stopped, which can corrupt the data.",
                                "Check the service's log and verify its most recent writes. If the data is damaged, restore a backup.")
                        .withSeverity(FindingCode.Severity.WARNING);
        };
    }
}

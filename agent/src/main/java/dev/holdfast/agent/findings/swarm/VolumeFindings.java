package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.KnownVolumes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Produces the {@link DataFindings} about services that lose their data without leaving their host. */
final class VolumeFindings {

    private VolumeFindings() {}

    /** Reports the services on this host that keep their data in an anonymous volume by mistake. */
    static List<Finding> findMisplaced(World world) {
        Map<String, Finding> byService = new TreeMap<>();
        for (TaskContainer task : world.containers()) {
            task.misplacedMount()
                    .ifPresent(mount -> byService.putIfAbsent(
                            task.service(),
                            Finding.of(FindingCode.VOLUME_MISPLACED, task.service())
                                    .with("volume", mount.dataPaths().size() == 1 ? mount.volume() : Optional.empty())
                                    .with("target", mount.target())
                                    .with("dataPaths", mount.dataPaths())
                                    .with("container", "%.12s".formatted(task.containerId()))));
        }
        return List.copyOf(byService.values());
    }

    /** Reports the services that have started on a new volume with the name of their old one. */
    static List<Finding> findReplaced(World world, TaskMap taskMap) {
        Map<String, List<KnownVolumes.Volume>> byServiceId =
                world.persistentState().knownVolumes().orElse(KnownVolumes.EMPTY).volumes().stream()
                        .filter(volume -> volume.replaced() && !hasMovedOn(volume, taskMap))
                        .collect(Collectors.groupingBy(
                                KnownVolumes.Volume::serviceId, TreeMap::new, Collectors.toList()));
        List<Finding> findings = new ArrayList<>();
        byServiceId.forEach((id, volumes) -> world.workload()
                .flatMap(workload -> workload.findServiceById(id))
                .ifPresent(service -> findings.add(Finding.of(FindingCode.VOLUME_REPLACED, service.name())
                        .with(
                                "hosts",
                                volumes.stream()
                                        .map(KnownVolumes.Volume::host)
                                        .distinct()
                                        .toList())
                        .with(
                                "createdAt",
                                volumes.stream()
                                        .map(KnownVolumes.Volume::createdAt)
                                        .distinct()
                                        .toList()))));
        return findings;
    }

    /** Returns whether the service now runs only on other hosts, where it may well have its data. */
    private static boolean hasMovedOn(KnownVolumes.Volume volume, TaskMap taskMap) {
        Set<String> nodeIds = taskMap.findServiceById(volume.serviceId())
                .flatMap(spec -> taskMap.findService(spec.name()))
                .map(TaskMap.Service::runningOn)
                .orElse(Set.of());
        return !nodeIds.isEmpty() && nodeIds.stream().map(taskMap::hostOf).noneMatch(volume.host()::equals);
    }
}

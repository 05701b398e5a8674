package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The volumes that each service has used on each host. Docker silently creates a missing volume, so only a manager that
 * remembers the earlier one can tell that a service has lost its data, for example because its host was reinstalled.
 * A service that is removed is forgotten, because its volumes may have been removed on purpose too.
 */
public record KnownVolumes(List<Volume> volumes) {

    public static final KnownVolumes EMPTY = new KnownVolumes(List.of());

    /**
     * A volume as its host last reported it.
     *
     * @param nodeId the ID that the host's node had then
     * @param replaced whether the service has started on this volume when it was empty, and no operator has accepted that
     */
    public record Volume(String serviceId, String host, String key, String nodeId, long createdAt, boolean replaced) {}

    private record Place(String serviceId, String host) {}

    /** Returns the volumes after the result of a query, given the world's updated task map. */
    public static Optional<KnownVolumes> update(
            Optional<KnownVolumes> previous, Query<?> completed, TaskMap taskMap, World world) {
        boolean isRelevant = completed instanceof Query.PollDocker
                || completed instanceof Query.ListServices
                || completed instanceof Query.ListTaskContainers;
        Workload workload = world.successfulResult(new Query.ListServices()).orElse(null);
        if (!isRelevant || workload == null || !world.hasLeader()) {
            return previous;
        }
        Optional<KnownVolumes> next =
                Optional.of(previous.orElse(EMPTY).merge(collectReports(world), taskMap, workload));
        return next.equals(previous) ? previous : next;
    }

    /** Returns the volumes of the running tasks, by node ID. */
    private static Map<String, Set<LocalVolume>> collectReports(World world) {
        Map<String, Set<LocalVolume>> byNode = new TreeMap<>();
        for (SwarmNode node : world.nodes()) {
            Optional<Set<LocalVolume>> reported = world.isOwnNode(node.id())
                    ? Optional.of(TaskContainer.volumesOf(world.containers()))
                    : world.currentReportOf(node)
                            .flatMap(report -> report.containers().volumes());
            reported.ifPresent(volumes -> byNode.put(node.id(), volumes));
        }
        return byNode;
    }

    KnownVolumes merge(Map<String, Set<LocalVolume>> reports, TaskMap taskMap, Workload workload) {
        Map<Place, List<Volume>> known =
                volumes.stream().collect(Collectors.groupingBy(volume -> new Place(volume.serviceId(), volume.host())));
        Map<Place, Map<String, Volume>> current = new HashMap<>();
        reports.forEach((nodeId, reported) -> {
            TaskMap.Node node = taskMap.nodes().get(nodeId);
            for (LocalVolume volume : node == null ? Set.<LocalVolume>of() : reported) {
                Place place = new Place(volume.serviceId(), taskMap.hostOf(nodeId));
                boolean replaced = known.getOrDefault(place, List.of()).stream()
                        .anyMatch(earlier -> isReplacement(volume, Objects.requireNonNull(node), earlier, workload));
                current.computeIfAbsent(place, _ -> new HashMap<>())
                        .merge(
                                volume.key(),
                                new Volume(
                                        place.serviceId(),
                                        place.host(),
                                        volume.key(),
                                        nodeId,
                                        volume.createdAt(),
                                        replaced),
                                (one, other) -> one.replaced() ? one : other);
            }
        });
        current.forEach((place, byKey) -> known.put(place, List.copyOf(byKey.values())));
        List<Volume> merged = new ArrayList<>();
        known.forEach((place, atPlace) -> workload.findServiceById(place.serviceId())
                .ifPresent(service -> atPlace.forEach(volume -> merged.add(afterOperatorsChoice(volume, service)))));
        merged.sort(Comparator.comparing(Volume::serviceId)
                .thenComparing(Volume::host)
                .thenComparing(Volume::key));
        return new KnownVolumes(List.copyOf(merged));
    }

    /**
     * Returns whether the volume has taken the place of the earlier one while it was empty. That is not the case if an
     * operator has created it, to restore a backup, before the task started or before the reinstalled host joined.
     */
    private static boolean isReplacement(LocalVolume volume, TaskMap.Node node, Volume earlier, Workload workload) {
        if (!earlier.key().equals(volume.key())) {
            return false;
        }
        if (earlier.createdAt() == volume.createdAt()) {
            return earlier.replaced();
        }
        // The first task on a reinstalled host may have ended before the agent was installed.
        boolean isNewerThanNode = !earlier.nodeId().equals(node.id())
                && volume.createdAt() >= node.firstListedAt().getEpochSecond();
        boolean hasEndedTask = workload.findServiceById(volume.serviceId()).stream()
                .flatMap(service -> workload.tasksOf(service).stream())
                .anyMatch(task -> task.isOnAnyOf(Set.of(node.id())) && !task.isWanted());
        return volume.createdForTask() || (isNewerThanNode && hasEndedTask);
    }

    private static Volume afterOperatorsChoice(Volume volume, SwarmService service) {
        boolean isAccepted = volume.replaced()
                && (SwarmService.isMovable(service.labels()) || service.acceptsVolumeCreatedAt(volume.createdAt()));
        return isAccepted
                ? new Volume(
                        volume.serviceId(),
                        volume.host(),
                        volume.key(),
                        volume.nodeId(),
                        volume.createdAt(),
                        /* replaced= */ false)
                : volume;
    }
}

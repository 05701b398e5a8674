package dev.holdfast.swarm.core.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * All services and tasks of the Swarm, as the leader lists them. They are indexed, because rules and findings look up
 * thousands of services in every round.
 */
public final class Workload {
    /** The most services that Holdfast supports. This limit and {@link #MAX_TASKS} fit the agent's default heap. */
    public static final int MAX_SERVICES = 5_000;

    /** The most tasks that Holdfast supports, not counting the ended ones in Docker's task history. */
    public static final int MAX_TASKS = 10_000;

    private final List<SwarmService> services;
    private final List<SwarmTask> tasks;
    private final boolean includesEndedTasks;
    private final Map<String, SwarmService> servicesById = new HashMap<>();
    private final Map<String, SwarmService> servicesByName = new HashMap<>();
    private final Map<String, List<SwarmTask>> tasksByServiceId;
    private final List<SwarmService> publishingServices;
    private final List<SwarmTask> tasksWithError;
    private final Set<String> servicesWithPendingTask;
    private final boolean usesOverlay;
    private @Nullable Map<String, NodeUsage> usage;

    public Workload(List<SwarmService> services, List<SwarmTask> tasks, boolean includesEndedTasks) {
        this.services = List.copyOf(services);
        this.tasks = List.copyOf(tasks);
        this.includesEndedTasks = includesEndedTasks;
        this.tasksByServiceId = tasks.stream().collect(Collectors.groupingBy(SwarmTask::serviceId));
        this.publishingServices =
                services.stream().filter(service -> !service.ports().isEmpty()).toList();
        this.tasksWithError =
                tasks.stream().filter(task -> task.error().isPresent()).toList();
        this.servicesWithPendingTask = tasks.stream()
                .filter(task -> task.state() == TaskState.PENDING)
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        this.usesOverlay = publishingServices.stream()
                        .flatMap(service -> service.ports().stream())
                        .anyMatch(SwarmService.PublishedPort::ingress)
                || tasks.stream().anyMatch(task -> task.isWanted() && task.onOverlay());
        for (SwarmService service : services) {
            servicesById.put(service.id(), service);
            servicesByName.put(service.name(), service);
        }
    }

    public List<SwarmService> services() {
        return services;
    }

    public List<SwarmTask> tasks() {
        return tasks;
    }

    /** Returns whether {@link #tasks} includes ended tasks. It does not if the task history is too large to read. */
    public boolean includesEndedTasks() {
        return includesEndedTasks;
    }

    /** Returns the services that publish a port. */
    public List<SwarmService> publishingServices() {
        return publishingServices;
    }

    public boolean hasPendingTask(SwarmService service) {
        return servicesWithPendingTask.contains(service.id());
    }

    public List<SwarmTask> tasksWithError() {
        return tasksWithError;
    }

    public Optional<SwarmService> findService(String name) {
        return Optional.ofNullable(servicesByName.get(name));
    }

    public Optional<SwarmService> findServiceById(String id) {
        return Optional.ofNullable(servicesById.get(id));
    }

    public List<SwarmTask> tasksOf(SwarmService service) {
        return tasksOf(service.id());
    }

    public List<SwarmTask> tasksOf(String serviceId) {
        return tasksByServiceId.getOrDefault(serviceId, List.of());
    }

    /** Returns what the running tasks take up, by node ID. It is computed once, and only if a task is pending. */
    synchronized Map<String, NodeUsage> usage() {
        if (usage == null) {
            usage = Placements.of(this, List.of()).usage();
        }
        return usage;
    }

    /** Returns the part of this workload that belongs to the service. */
    public Workload only(SwarmService service) {
        return new Workload(List.of(service), tasksOf(service), includesEndedTasks);
    }

    /** Returns this workload with the given tasks in the state "starting", if they are listed as running. */
    public Workload withStartingTasks(Set<String> taskIds) {
        if (taskIds.isEmpty() || tasks.stream().noneMatch(task -> task.isRunning() && taskIds.contains(task.id()))) {
            return this;
        }
        List<SwarmTask> corrected = tasks.stream()
                .map(task ->
                        task.isRunning() && taskIds.contains(task.id()) ? task.withState(TaskState.STARTING) : task)
                .toList();
        return new Workload(services, corrected, includesEndedTasks);
    }

    /** Returns whether any service uses an overlay network, and so depends on the gossip between the nodes. */
    public boolean usesOverlay() {
        return usesOverlay;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Workload that
                && includesEndedTasks == that.includesEndedTasks
                && services.equals(that.services)
                && tasks.equals(that.tasks);
    }

    @Override
    public int hashCode() {
        return Objects.hash(services, tasks, includesEndedTasks);
    }

    @Override
    public String toString() {
        return services.size() + " services with " + tasks.size() + " tasks";
    }
}

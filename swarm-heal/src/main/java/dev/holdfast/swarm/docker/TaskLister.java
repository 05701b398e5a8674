package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.docker.DockerJson.TaskModel;
import dev.holdfast.swarm.docker.DockerTasks.ListedTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * Lists the Swarm's tasks. Most of them have ended and no longer change, but sending and parsing them dominates the
 * cost of an idle manager. So if the history is long, this class only reads the history of those services
 * whose current tasks have changed. It is thread-safe.
 */
final class TaskLister {
    /** With fewer ended tasks than this, a second request would cost more than it saves. */
    static final int LONG_HISTORY = 500;

    /** Docker looks up each service of a filter separately, so the whole list is cheaper if more have changed. */
    private static final int MAX_CHANGED_SERVICES = 50;

    /** A complete listing follows this many partial ones, because they miss the pruning of the history. */
    private static final int MAX_PARTIAL_LISTINGS = 20;

    private static final String WITHOUT_ENDED_TASKS = filter(Map.of("desired-state", List.of("ready", "running")));

    private final DockerApi api;
    private final int longHistory;

    /** Set once the task history was too large to read. From then on, ended tasks are omitted. */
    private volatile boolean historyTooLarge;

    private volatile Listing last = Listing.NONE;

    /**
     * The result of a listing.
     *
     * @param versions the versions of the services by ID, from before the tasks were read
     * @param listed the tasks, each mapped to itself. The next listing reuses those that are unchanged, because several
     *     copies of a long history would fill the heap
     * @param partialListings how many partial listings have followed the last complete one
     * @param checksum the checksum of the current tasks from before they were read, if this listing is a partial one
     */
    private record Listing(
            Map<String, Long> versions,
            Map<ListedTask, ListedTask> listed,
            List<SwarmTask> tasks,
            int partialListings,
            OptionalLong checksum) {
        static final Listing NONE = new Listing(Map.of(), Map.of(), List.of(), 0, OptionalLong.empty());

        static Listing of(
                Map<String, Long> versions, List<ListedTask> tasks, int partialListings, OptionalLong checksum) {
            return new Listing(
                    versions,
                    tasks.stream().collect(Collectors.toMap(task -> task, task -> task, (first, _) -> first)),
                    DockerTasks.withOrderedTimestamps(tasks),
                    partialListings,
                    checksum);
        }
    }

    TaskLister(DockerApi api, int longHistory) {
        this.api = api;
        this.longHistory = longHistory;
    }

    boolean listsEndedTasks() {
        return !historyTooLarge;
    }

    ApiReply<List<SwarmTask>> list(List<SwarmService> services) {
        Map<String, Long> versions = new HashMap<>();
        services.forEach(service -> versions.put(service.id(), service.version()));
        Listing previous = last;
        boolean mayReuse = !historyTooLarge
                && previous.partialListings() < MAX_PARTIAL_LISTINGS
                && previous.tasks().stream().filter(TaskLister::hasEnded).count() >= longHistory;
        ApiReply<Listing> reply = mayReuse ? readChanges(previous, versions) : readAll(versions);
        last = reply instanceof ApiReply.Ok<Listing>(Listing listing) ? listing : Listing.NONE;
        return reply.map(Listing::tasks);
    }

    private ApiReply<Listing> readAll(Map<String, Long> versions) {
        ApiReply<List<ListedTask>> tasks = read(historyTooLarge ? WITHOUT_ENDED_TASKS : "");
        if (tasks instanceof ApiReply.Failed<?> failed) {
            if (failed.fault() == ConnectionFault.TOO_LARGE && !historyTooLarge) {
                historyTooLarge = true;
                return readAll(versions);
            }
            if (failed.fault() == ConnectionFault.SWARM_TOO_LARGE) {
                // The history is not to blame, and is needed again once the Swarm has shrunk.
                historyTooLarge = false;
            }
        }
        return tasks.map(all -> Listing.of(versions, all, 0, OptionalLong.empty()));
    }

    private ApiReply<Listing> readChanges(Listing previous, Map<String, Long> versions) {
        return api.checksum("/tasks" + WITHOUT_ENDED_TASKS).flatMap(sum -> {
            OptionalLong checksum = OptionalLong.of(sum);
            ApiReply<List<ListedTask>> current = checksum.equals(previous.checksum())
                    ? new ApiReply.Ok<>(previous.listed().keySet().stream()
                            .filter(listed -> isCurrent(listed.task()))
                            .toList())
                    : read(WITHOUT_ENDED_TASKS);
            return current.flatMap(
                    tasks -> reread(findChangedServices(previous, versions, tasks), previous, versions, checksum));
        });
    }

    private ApiReply<Listing> reread(
            Set<String> changed, Listing previous, Map<String, Long> versions, OptionalLong checksum) {
        int partialListings = previous.partialListings() + 1;
        if (changed.isEmpty()) {
            return new ApiReply.Ok<>(
                    new Listing(versions, previous.listed(), previous.tasks(), partialListings, checksum));
        }
        // Docker rejects the filter if one of the services has been removed.
        if (changed.size() > MAX_CHANGED_SERVICES
                || !(read(filter(Map.of("service", List.copyOf(changed))))
                        instanceof ApiReply.Ok<List<ListedTask>>(var fresh))) {
            return readAll(versions);
        }
        List<ListedTask> merged = new ArrayList<>(previous.listed().keySet());
        merged.removeIf(listed -> changed.contains(listed.task().serviceId()));
        fresh.stream()
                .filter(listed -> changed.contains(listed.task().serviceId()))
                .forEach(merged::add);
        return new ApiReply.Ok<>(Listing.of(versions, merged, partialListings, checksum));
    }

    /**
     * Returns the IDs of the services whose history may have changed. A task only enters the history by leaving the
     * current tasks, unless it has run between two listings after an update of its service.
     */
    private static Set<String> findChangedServices(
            Listing previous, Map<String, Long> versions, List<ListedTask> current) {
        Set<String> changed = new HashSet<>();
        versions.forEach((id, version) -> {
            if (!version.equals(previous.versions().get(id))) {
                changed.add(id);
            }
        });
        previous.versions().keySet().stream()
                .filter(id -> !versions.containsKey(id))
                .forEach(changed::add);
        Set<ListedTask> unmatched = new HashSet<>(current);
        for (ListedTask listed : previous.listed().keySet()) {
            // A task that is stopping, or that belongs to a job, is not current but has yet to end.
            if (isCurrent(listed.task()) ? !unmatched.remove(listed) : !hasEnded(listed.task())) {
                changed.add(listed.task().serviceId());
            }
        }
        unmatched.forEach(listed -> changed.add(listed.task().serviceId()));
        return changed;
    }

    private ApiReply<List<ListedTask>> read(String query) {
        Map<ListedTask, ListedTask> known = last.listed();
        AtomicInteger count = new AtomicInteger();
        return api.listUntil(
                        listed -> isCurrent(listed.task()) && count.incrementAndGet() > Workload.MAX_TASKS,
                        "/tasks" + query,
                        TaskModel.class,
                        model -> {
                            ListedTask task = DockerTasks.toListedTask(model);
                            return known.getOrDefault(task, task);
                        })
                .flatMap(tasks -> DockerServiceGateway.requireAtMost(Workload.MAX_TASKS, count.get(), "tasks", tasks));
    }

    /** Returns whether the task passes the filter {@link #WITHOUT_ENDED_TASKS}. */
    private static boolean isCurrent(SwarmTask task) {
        return task.desiredState() == TaskState.READY || task.desiredState() == TaskState.RUNNING;
    }

    private static boolean hasEnded(SwarmTask task) {
        return !isCurrent(task)
                && task.state().compareTo(TaskState.COMPLETE) >= 0
                && task.state().compareTo(TaskState.ORPHANED) <= 0;
    }
}

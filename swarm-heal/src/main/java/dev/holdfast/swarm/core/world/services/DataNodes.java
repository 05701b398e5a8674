package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nodes that hold local data (volumes or bind mounts) of one service, inferred from where its tasks have run.
 * Holdfast uses them to keep the service with its data, and to warn when Swarm has moved it away. Nodes are identified
 * by {@linkplain TaskMap.Node#host host name}, which survives a rejoin.
 *
 * <p>For example, a database runs on host A: {@code current=[A]}. A fails, and Swarm restarts the database on B with
 * an empty volume: {@code current=[B], former=[A]}. If Holdfast then pins it to A with a placement constraint, the
 * result is {@code current=[A], former=[B], returned=true}.
 *
 * @param current the hosts where the tasks last ran, sorted. The newest task may be elsewhere, with an empty volume
 * @param former the other hosts where the service has left data. The one with the original data comes first
 * @param returned whether the original data is on the current hosts instead
 */
public record DataNodes(List<String> current, List<String> former, boolean returned) {

    public static final DataNodes EMPTY = new DataNodes(List.of(), List.of(), false);

    private static final Set<TaskState> STARTED_STATES = Set.of(TaskState.RUNNING, TaskState.COMPLETE);

    /** A task can also reach these states without ever having started. */
    private static final Set<TaskState> POSSIBLY_STARTED_STATES =
            Set.of(TaskState.SHUTDOWN, TaskState.FAILED, TaskState.ORPHANED);

    private static final int MAX_FORMER_HOSTS = 10;

    DataNodes withRenamedHosts(Map<String, String> newNames) {
        UnaryOperator<List<String>> rename = hosts -> hosts.stream()
                .map(host -> newNames.getOrDefault(host, host))
                .distinct()
                .toList();
        return new DataNodes(rename.apply(current), rename.apply(former), returned);
    }

    /** Returns the data nodes after a new listing of the service's tasks. {@code hostOf} maps tasks to hosts. */
    DataNodes update(SwarmService spec, List<SwarmTask> tasks, Function<SwarmTask, String> hostOf) {
        Set<String> hosts = findCurrentHosts(spec, tasks, hostOf);
        SequencedSet<String> formerHosts = new LinkedHashSet<>(former);
        boolean hasReturned = returned;
        boolean movedToOtherHost = !current.containsAll(hosts);
        if (movedToOtherHost) {
            // In the class comment's example, B is the first former host after the return to A. Moving to B again must
            // not count as another return.
            hasReturned = !returned && !former.isEmpty() && hosts.contains(former.getFirst());
            // Swarm normally keeps the ended tasks of the previous hosts. If they have vanished, an isolated manager
            // has forced a new cluster from older state, which is what moved the service.
            boolean rolledBackByForce = tasks.stream().noneMatch(task -> current.contains(hostOf.apply(task)));
            // An operator who moves the service back has chosen which data to keep. If a recovery moved it back, the
            // operator must still be told about the data that was written elsewhere.
            boolean movedBackByOperator = hasReturned && !spec.isPinned() && !rolledBackByForce;
            if (movedBackByOperator) {
                formerHosts.clear();
            } else if (returned) {
                current.reversed().forEach(formerHosts::addFirst);
                // If the operator has given up the original data, the new host's takes its place, not a leftover.
                hasReturned = current.stream().allMatch(spec::isDataAbandonedOn);
            } else {
                formerHosts.addAll(current);
            }
        } else if (spec.replicas() >= current.size()) {
            // The service was not scaled down, so the replica of a missing host now shares another replica's host.
            formerHosts.addAll(current);
        }
        // A host is no longer a former host once the service runs there again, or its data has been abandoned.
        formerHosts.removeIf(host -> hosts.contains(host) || spec.isDataAbandonedOn(host));
        return new DataNodes(
                List.copyOf(hosts),
                formerHosts.stream().limit(MAX_FORMER_HOSTS).toList(),
                hasReturned && !formerHosts.isEmpty());
    }

    /** Records that the service has also run on these hosts, although it stays with the data on its current ones. */
    DataNodes withDataLeftOn(List<String> hosts, SwarmService spec) {
        List<String> added = hosts.stream()
                .filter(host -> !host.equals(spec.labels().get(SwarmService.PIN_LABEL)))
                .filter(host -> !current.contains(host) && !former.contains(host) && !spec.isDataAbandonedOn(host))
                .toList();
        if (added.isEmpty() || current.isEmpty()) {
            return this;
        }
        List<String> all = Stream.concat(former.stream(), added.stream())
                .limit(MAX_FORMER_HOSTS)
                .toList();
        return new DataNodes(current, all, returned || former.isEmpty());
    }

    private Set<String> findCurrentHosts(SwarmService spec, List<SwarmTask> tasks, Function<SwarmTask, String> hostOf) {
        List<SwarmTask> latestTasks = latestTaskPerSlot(spec, tasks, hostOf);
        Set<String> hosts = new TreeSet<>();
        for (SwarmTask task : latestTasks) {
            String host = hostOf.apply(task);
            // Swarm prunes its task history, so an ended task on a former host may not really be the latest.
            if (task.isRunning() || !former.contains(host)) {
                hosts.add(host);
            }
        }
        // If the tasks do not account for every replica, the remaining data is still where it was last seen.
        if (hosts.isEmpty() || latestTasks.size() < spec.replicas()) {
            hosts.addAll(current);
        }
        return hosts;
    }

    /** Returns, for each replica (a "slot" in Swarm), the running task or else the task that ran last. */
    private List<SwarmTask> latestTaskPerSlot(
            SwarmService spec, List<SwarmTask> tasks, Function<SwarmTask, String> hostOf) {
        Comparator<SwarmTask> byRecency =
                Comparator.comparing(SwarmTask::isRunning).thenComparing(SwarmTask::timestamp);
        Map<Integer, SwarmTask> bySlot = tasks.stream()
                .filter(task -> hasRun(task, hostOf.apply(task)))
                .collect(Collectors.toMap(SwarmTask::slot, task -> task, BinaryOperator.maxBy(byRecency)));
        // While a service is being scaled down, it is not yet known which of its running tasks will stay.
        long running = bySlot.values().stream().filter(SwarmTask::isRunning).count();
        return bySlot.values().stream()
                .sorted(byRecency.reversed())
                .limit(Math.max(spec.replicas(), running))
                .toList();
    }

    /**
     * Returns whether the task may have written data. A task that perhaps never started counts only on a known data
     * host, or if no host is known, so that a failed start elsewhere is not mistaken for a move.
     */
    private boolean hasRun(SwarmTask task, String host) {
        boolean plausibleHost = current.isEmpty() || current.contains(host);
        return STARTED_STATES.contains(task.state())
                || (plausibleHost && POSSIBLY_STARTED_STATES.contains(task.state()));
    }
}

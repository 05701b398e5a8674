package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The {@linkplain TaskMap.Node#host hosts} that have data of one service.
 *
 * @param current where its tasks last ran, sorted. The newest task may be elsewhere, with an empty volume
 * @param left where it ran before it was moved, the earliest first
 * @param returned whether a heal has brought it back to its first data
 */
public record Homes(List<String> current, List<String> left, boolean returned) {

    static final Homes NONE = new Homes(List.of(), List.of(), false);

    private static final Set<String> RAN = Set.of("running", "complete");

    /** A task also gets there without having started. */
    private static final Set<String> MAY_HAVE_RUN = Set.of("shutdown", "failed", "orphaned");

    private static final int MAX_LEFT = 10;

    Homes renamed(Map<String, String> names) {
        UnaryOperator<List<String>> rename = hosts -> hosts.stream()
                .map(host -> names.getOrDefault(host, host))
                .distinct()
                .toList();
        return new Homes(rename.apply(current), rename.apply(left), returned);
    }

    Homes after(SwarmService spec, List<SwarmTask> tasks, UnaryOperator<String> hostOf) {
        Comparator<SwarmTask> newer = Comparator.comparing(SwarmTask::isRunning).thenComparing(SwarmTask::at);
        Map<Integer, SwarmTask> bySlot = tasks.stream()
                .filter(task -> RAN.contains(task.state())
                        || (MAY_HAVE_RUN.contains(task.state())
                                && (current.isEmpty() || current.contains(hostOf.apply(task.nodeId())))))
                .collect(Collectors.toMap(SwarmTask::slot, task -> task, BinaryOperator.maxBy(newer)));
        List<SwarmTask> last = bySlot.values().stream()
                .sorted(newer.reversed())
                // While a service is scaled down, it is not yet known which of its tasks stay.
                .limit(Math.max(
                        spec.replicas(),
                        bySlot.values().stream().filter(SwarmTask::isRunning).count()))
                .toList();
        Set<String> now = new TreeSet<>();
        // Swarm prunes its history, so an old task on a host that was left proves nothing.
        last.stream()
                .filter(task -> task.isRunning() || !left.contains(hostOf.apply(task.nodeId())))
                .forEach(task -> now.add(hostOf.apply(task.nodeId())));
        if (now.isEmpty() || last.size() < spec.replicas()) {
            now.addAll(current);
        }
        Set<String> behind = new LinkedHashSet<>(left);
        boolean back = returned;
        if (!current.containsAll(now)) {
            back = !returned && !left.isEmpty() && now.contains(left.getFirst());
            // A forced copy of the cluster knows nothing of the tasks that a hidden majority has started.
            boolean overruled = tasks.stream().noneMatch(task -> current.contains(hostOf.apply(task.nodeId())));
            // An operator who brings it back has chosen. If a heal did, nobody knows yet of what was written meanwhile.
            if (!left.isEmpty() && now.contains(left.getFirst()) && !spec.isPinned() && !overruled) {
                behind.clear();
            } else {
                behind.addAll(current);
            }
        } else if (spec.replicas() >= current.size()) {
            // Scaling down does not explain a missing host, so its replica has moved to the host of another one.
            behind.addAll(current);
        }
        return new Homes(
                List.copyOf(now),
                behind.stream()
                        .filter(host -> !now.contains(host) && !spec.abandons(host))
                        .limit(MAX_LEFT)
                        .toList(),
                back);
    }
}

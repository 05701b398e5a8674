package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * Whether each service has its tasks.
 *
 * @param unready the nodes that are not ready, by id; what they reported last does not count
 * @param stopped {@link StoppedTasks#left}
 */
public record TaskCheck(Map<String, SwarmNode> unready, Set<SwarmTask> stopped, Instant now) {

    private static final Duration START_TIME = Duration.ofSeconds(30);
    private static final Duration FAILURE_WINDOW = Duration.ofMinutes(1);

    /** This many recent failures in one slot mean that a service keeps failing. */
    private static final int REPEATED_FAILURES = 2;

    /** {@return one check for each service that wants tasks, and for each job that fails} */
    public static List<CheckResult> of(World world, SwarmSnapshot seen, Workload all) {
        TaskCheck check = new TaskCheck(
                seen.nodes().stream()
                        .filter(node -> !node.isReady())
                        .collect(Collectors.toMap(SwarmNode::id, node -> node)),
                StoppedTasks.left(world, all.tasks()).keySet(),
                world.now().wall());
        var tasksOf = SwarmTask.byService(all.tasks());
        return all.services().stream()
                // Without the ended tasks, a service that has completed would look like one that lacks its task.
                .filter(service ->
                        all.withEndedTasks() || !tasksOf.apply(service).isEmpty())
                .flatMap(service -> check.check(service, tasksOf.apply(service)).stream())
                .toList();
    }

    /** {@return the tasks that run on ready nodes} */
    public static List<SwarmTask> running(SwarmSnapshot seen, Workload all) {
        Set<String> ready = seen.readyNodes();
        return all.tasks().stream()
                .filter(task -> task.isRunning() && ready.contains(task.nodeId()))
                .toList();
    }

    /** A service whose newest tasks have completed passes, unless it publishes a port. One whose tasks keep failing does not, even if they run right now. */
    Optional<CheckResult> check(SwarmService service, List<SwarmTask> own) {
        var slotOf = SwarmTask.bySlot(own);
        String name = service.name();
        boolean global = service.replicas() == SwarmService.GLOBAL;
        long running = own.stream()
                .filter(task -> task.isRunning() && !unready.containsKey(task.nodeId()))
                .count();
        long scheduled = own.stream().filter(SwarmTask::isWanted).count();
        long betweenRuns = own.stream()
                .filter(task -> isBetweenRuns(task, slotOf.apply(task)))
                .count();
        long wanted = global ? wantedByGlobal(own, scheduled) : Math.max(0, service.replicas());
        long lacking = wanted - running - betweenRuns;
        Collection<SwarmTask> newest = own.stream()
                .collect(Collectors.toMap(
                        SwarmTask::slotKey, task -> task, BinaryOperator.maxBy(Comparator.comparing(SwarmTask::at))))
                .values();
        boolean failed = service.replicas() < 0
                && scheduled == 0
                && newest.stream()
                        .max(Comparator.comparing(SwarmTask::at))
                        .filter(task -> task.hasFailedSince(Instant.EPOCH) || stopped.contains(task))
                        .isPresent();
        boolean done = scheduled == 0 && !own.isEmpty() && newest.stream().allMatch(this::hasCompleted);
        boolean failing = scheduled > 0 && keepsFailing(own, running < wanted);
        boolean unplaced = global && own.isEmpty();
        boolean portDead =
                (done || unplaced) && service.wantsTasks() && !service.ports().isEmpty();
        boolean good = !failed && !portDead && (done || (lacking <= 0 && !failing));

        List<SwarmNode> unheard = own.stream()
                .flatMap(task -> lostNode(task).stream())
                .filter(SwarmNode::isUnknown)
                .toList();
        if (!good && !failing && !unheard.isEmpty() && unheard.size() >= lacking) {
            SwarmNode node = unheard.getFirst();
            return Optional.of(new CheckResult(
                    Kind.TASKS, name, node.id(), State.NOT_KNOWN_YET, name + ", not known yet: " + absence(node)));
        }
        String text = name
                + (wanted > 0 ? " " + running + "/" + wanted : "")
                + (failed ? ", failed" : done ? ", done" : betweenRuns > 0 ? ", waits for its next run" : "")
                + (unplaced ? ", no node takes a task" : "")
                + (portDead ? ", so its port is dead" : "")
                + (failing ? ", fails again and again" : "");
        if (good) {
            return service.wantsTasks()
                    ? Optional.of(CheckResult.ofService(Kind.TASKS, name, true, text))
                    : Optional.empty();
        }
        if (!failing
                && !failed
                && lacking > 0
                && own.stream().filter(this::isStarting).count() >= lacking
                && lastError(own, false).isEmpty()) {
            return Optional.of(new CheckResult(Kind.TASKS, name, "", State.NOT_KNOWN_YET, text + ", starting"));
        }
        String start = "docker service update --force " + name + " does";
        // For example after max_attempts, of which a force uses one.
        boolean givenUp = service.replicas() > scheduled && newest.size() > scheduled && !done && !service.changing();
        String why = own.stream().anyMatch(stopped::contains)
                ? " (healing stopped it, and Swarm does not restart it; " + start + ")"
                : lastError(own, failing) + (givenUp ? "; Swarm starts no new task, but " + start : "");
        return Optional.of(
                CheckResult.ofService(portDead ? Kind.PORT_WITHOUT_TASK : Kind.TASKS, name, false, text + why));
    }

    /** An ordinary deploy is no fault. */
    private boolean isStarting(SwarmTask task) {
        return task.isWanted()
                && !task.isRunning()
                && !task.state().equals("waiting")
                && Duration.between(task.at(), now).abs().compareTo(START_TIME) < 0;
    }

    private boolean hasCompleted(SwarmTask task) {
        return task.state().equals("complete") && !stopped.contains(task);
    }

    private Optional<SwarmNode> lostNode(SwarmTask task) {
        return task.isRunning() ? Optional.ofNullable(unready.get(task.nodeId())) : Optional.empty();
    }

    private static String absence(SwarmNode node) {
        return node.isUnknown()
                ? "the leader has not heard " + node.hostname()
                : node.hostname() + " is " + node.state();
    }

    private boolean keepsFailing(List<SwarmTask> own, boolean lacksTasks) {
        return own.stream()
                .filter(task -> task.hasFailedSince(now.minus(FAILURE_WINDOW)))
                // A host that boots rejects a task or misses its container. That is no crash of the service.
                .filter(task -> lacksTasks || !(task.state().equals("rejected") || task.hasLostContainer()))
                .collect(Collectors.groupingBy(SwarmTask::slotKey, Collectors.counting()))
                .values()
                .stream()
                .anyMatch(failures -> failures >= REPEATED_FAILURES);
    }

    private String lastError(List<SwarmTask> own, boolean failing) {
        var slotOf = SwarmTask.bySlot(own);
        return own.stream()
                .filter(task -> task.isRunning()
                        ? lostNode(task).isPresent()
                        : !task.message().isEmpty())
                .filter(task -> failing || !hasRunSince(task, slotOf.apply(task)))
                .max(Comparator.comparing(SwarmTask::at))
                .map(task -> lostNode(task).map(node -> ": " + absence(node)).orElse(age(task) + ": " + task.message()))
                .map(error -> " (last error" + error + ")")
                .orElse("");
    }

    private static boolean hasRunSince(SwarmTask failed, List<SwarmTask> slot) {
        return slot.stream()
                .anyMatch(later -> later.at().isAfter(failed.at())
                        && Set.of("running", "shutdown", "orphaned").contains(later.state()));
    }

    /** Also counts the tasks that Swarm has given up: those that healing stopped, and the last ones if their hosts are lost. */
    private long wantedByGlobal(List<SwarmTask> own, long scheduled) {
        return scheduled
                + own.stream()
                        .filter(task -> stopped.contains(task)
                                || (scheduled == 0
                                        && Set.of("running", "orphaned").contains(task.state())))
                        .map(SwarmTask::slotKey)
                        .distinct()
                        .count();
    }

    private boolean isBetweenRuns(SwarmTask next, List<SwarmTask> slot) {
        return next.state().equals("waiting")
                && slot.stream()
                        .filter(task -> !task.isWanted())
                        .max(Comparator.comparing(SwarmTask::at))
                        .filter(this::hasCompleted)
                        .isPresent();
    }

    private String age(SwarmTask task) {
        long minutes = Duration.between(task.at(), now).toMinutes();
        return minutes < 1 ? "" : minutes < 120 ? ", " + minutes + " min ago" : ", " + minutes / 60 + " h ago";
    }
}

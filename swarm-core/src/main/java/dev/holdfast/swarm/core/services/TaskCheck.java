package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.recovery.PendingTasks;
import dev.holdfast.swarm.core.recovery.StoppedTasks;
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
import java.util.stream.Stream;

/**
 * Checks for {@link ServiceHealth} whether each service runs its desired number of tasks, and explains a
 * shortfall. Unlike the replica count of {@code docker service ls}, the check accepts completed and periodic
 * tasks, and detects crash loops.
 *
 * <p>{@link #check} condenses a service's tasks into a {@link TaskSummary}, and derives one of three results:
 * good, not known yet, or failed. A <em>slot</em> is one replica: a task together with its predecessors and
 * replacements. A task is <em>scheduled</em> while Swarm wants it to run, whether or not it does.
 *
 * @param unreadyNodes the nodes that are not ready, by id; the state of their tasks is stale
 * @param stoppedByHealing the tasks that Holdfast stopped and Swarm has not replaced; see {@link StoppedTasks}
 */
public record TaskCheck(Map<String, SwarmNode> unreadyNodes, Set<SwarmTask> stoppedByHealing, Instant now) {

    /** A scheduled task that does not run counts as starting for this long after its last change of state. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    /** The same while Docker pulls the image or awaits the first health check. It fails the task if those fail. */
    private static final Duration SLOW_START_TIMEOUT = Duration.ofMinutes(10);

    /** How long a failure counts as recent. */
    private static final Duration FAILURE_WINDOW = Duration.ofMinutes(1);

    /** This many recent failures in one slot mean that a service keeps failing. */
    private static final int REPEATED_FAILURES = 2;

    /** This many runs of a slot that exit with 0 are a cycle. A heal alone ends two. */
    private static final int REPEATED_COMPLETIONS = 3;

    /** Older errors are shown with their age in hours. */
    private static final int MAX_AGE_IN_MINUTES = 120;

    /** Returns one result for each service that should have tasks, and for each job that fails. */
    public static List<CheckResult> checkAll(World world, SwarmSnapshot snapshot, Workload workload) {
        TaskCheck check = new TaskCheck(
                snapshot.nodes().stream()
                        .filter(node -> !node.isReady())
                        .collect(Collectors.toMap(SwarmNode::id, node -> node)),
                StoppedTasks.findUnreplaced(world, workload.tasks()).keySet(),
                world.now().wall());
        var tasksOf = SwarmTask.byService(workload.tasks());
        return workload.services().stream()
                // Without the ended tasks, a service that has completed would look like one that lacks its task.
                .filter(service ->
                        workload.includesEndedTasks() || !tasksOf.apply(service).isEmpty())
                .flatMap(
                        service -> checkHeldBack(service, tasksOf.apply(service), world)
                                .or(() -> check.check(service, tasksOf.apply(service)))
                                .stream())
                .toList();
    }

    /** Returns a fault for each node on which a task has just failed to start for want of Docker's firewall chains. */
    static List<CheckResult> checkFirewallChains(Workload workload, Instant now) {
        return workload.tasks().stream()
                .filter(task -> task.lacksFirewallChain() && task.hasFailedSince(now.minus(FAILURE_WINDOW)))
                .filter(failed -> !hasRunSince(
                        failed,
                        workload.tasks().stream()
                                .filter(task -> task.serviceId().equals(failed.serviceId())
                                        && task.nodeId().equals(failed.nodeId()))
                                .toList()))
                .flatMap(task -> task.nodeId().stream())
                .distinct()
                .map(node -> CheckResult.ofNode(
                        Kind.RULES, node, false, "a task can't start, because iptables lacks Docker's chain"))
                .toList();
    }

    /** Returns the latest failure of each of a service's slots, unless a task has run there since. */
    public static Stream<SwarmTask> findOpenFailures(List<SwarmTask> tasks) {
        var slotOf = SwarmTask.bySlot(tasks);
        return newestPerSlot(tasks.stream()
                        .filter(task -> task.hasFailedSince(Instant.MIN))
                        .toList())
                .stream()
                .filter(task -> !hasRunSince(task, slotOf.apply(task)));
    }

    /** Returns the tasks that have just ended by themselves, which locate a crash loop while its next task runs. */
    public static Stream<SwarmTask> findRecentExits(List<SwarmTask> tasks, Instant now) {
        return tasks.stream()
                .filter(task -> task.state() == TaskState.FAILED || task.state() == TaskState.COMPLETE)
                .filter(task -> task.timestamp().isAfter(now.minus(FAILURE_WINDOW)));
    }

    /** The scheduler's error would mislead while a task only waits for the end of a node's return. */
    private static Optional<CheckResult> checkHeldBack(SwarmService service, List<SwarmTask> tasks, World world) {
        return PendingTasks.findAwaitedNode(service, tasks, world)
                .map(node -> new CheckResult(
                        Kind.TASKS,
                        Optional.of(service.name()),
                        Optional.empty(),
                        State.NOT_KNOWN_YET,
                        service.name() + ", starts once " + node.name() + " takes tasks again"));
    }

    /** Returns the tasks that run on ready nodes. */
    public static List<SwarmTask> runningTasks(SwarmSnapshot snapshot, Workload workload) {
        Set<String> ready = snapshot.readyNodeIds();
        return workload.tasks().stream()
                .filter(task -> task.isRunning() && task.isOnAnyOf(ready))
                .toList();
    }

    /**
     * The state of one service's tasks.
     *
     * @param betweenRuns the tasks that wait for their restart delay after a successful run
     * @param failed whether a job or a global service has no scheduled task, and its last task failed or was stopped
     * @param done whether the newest task of every slot has completed
     * @param crashLooping whether tasks keep failing, even if they run right now
     * @param unplaced whether a global service fits on no node
     * @param portDead whether the service publishes a port although it is done or unplaced
     * @param givenUp whether Swarm has stopped replacing tasks, for example after {@code max_attempts}
     */
    private record TaskSummary(
            long running,
            long desired,
            long betweenRuns,
            boolean failed,
            boolean done,
            boolean crashLooping,
            boolean unplaced,
            boolean portDead,
            boolean givenUp) {
        long missing() {
            return desired - running - betweenRuns;
        }

        boolean isHealthy() {
            if (failed || portDead) {
                return false;
            }
            return done || (missing() <= 0 && !crashLooping);
        }

        String describe(String serviceName) {
            StringBuilder text = new StringBuilder(serviceName);
            if (desired > 0) {
                text.append(' ').append(running).append('/').append(desired);
            }
            if (failed) {
                text.append(", failed");
            } else if (done) {
                text.append(", done");
            } else if (betweenRuns > 0) {
                text.append(", waits for its next run");
            }
            if (unplaced) {
                text.append(", no node takes a task");
            }
            if (portDead) {
                text.append(", so its port is dead");
            }
            if (crashLooping) {
                text.append(", fails again and again");
            }
            return text.toString();
        }
    }

    /** Checks one service. Returns empty for a healthy service that need not have tasks, such as a job. */
    Optional<CheckResult> check(SwarmService service, List<SwarmTask> tasks) {
        String name = service.name();
        TaskSummary summary = summarize(service, tasks);
        if (!summary.isHealthy()) {
            return Optional.of(
                    findNotKnownYetResult(name, summary, tasks).orElseGet(() -> failedResult(name, summary, tasks)));
        }
        if (!service.wantsTasks()) {
            return Optional.empty();
        }
        return Optional.of(CheckResult.ofService(Kind.TASKS, name, true, summary.describe(name)));
    }

    private TaskSummary summarize(SwarmService service, List<SwarmTask> tasks) {
        var slotOf = SwarmTask.bySlot(tasks);
        boolean global = service.mode() instanceof SwarmService.Mode.Global;
        boolean globalOrJob = global || service.mode() instanceof SwarmService.Mode.Job;
        long running = tasks.stream()
                .filter(task -> task.isRunning() && !task.isOnAnyOf(unreadyNodes.keySet()))
                .count();
        long scheduled = tasks.stream().filter(SwarmTask::isWanted).count();
        long betweenRuns = tasks.stream()
                .filter(task -> isBetweenRuns(task, slotOf.apply(task), service))
                .count();
        long desired = global ? countDesiredGlobalTasks(tasks, scheduled) : service.replicas();

        Collection<SwarmTask> newest = newestPerSlot(tasks);
        boolean failed = globalOrJob && scheduled == 0 && hasLastTaskFailed(newest);
        boolean done = scheduled == 0 && !tasks.isEmpty() && newest.stream().allMatch(this::hasCompleted);
        boolean crashLooping =
                scheduled > 0 && (keepsFailing(tasks, running < desired) || keepsExiting(service, tasks));
        boolean unplaced = global && tasks.isEmpty();
        boolean portDead =
                (done || unplaced) && service.wantsTasks() && !service.ports().isEmpty();
        // Fewer tasks are scheduled than there are replicas, and a slot that once had a task has none now.
        boolean hasVacantSlot = service.replicas() > scheduled && newest.size() > scheduled;
        boolean givenUp = hasVacantSlot && !done && !service.updating();
        return new TaskSummary(running, desired, betweenRuns, failed, done, crashLooping, unplaced, portDead, givenUp);
    }

    private static Collection<SwarmTask> newestPerSlot(List<SwarmTask> tasks) {
        BinaryOperator<SwarmTask> newer = BinaryOperator.maxBy(Comparator.comparing(SwarmTask::timestamp));
        return tasks.stream()
                .collect(Collectors.toMap(SwarmTask::slotKey, task -> task, newer))
                .values();
    }

    private boolean hasLastTaskFailed(Collection<SwarmTask> tasks) {
        return tasks.stream()
                .max(Comparator.comparing(SwarmTask::timestamp))
                .filter(task -> task.hasFailedSince(Instant.EPOCH) || stoppedByHealing.contains(task))
                .isPresent();
    }

    /**
     * Returns a "not known yet" result if the missing tasks are on nodes that have not yet contacted a new leader, or
     * if they are just starting, as in an ordinary deploy.
     */
    private Optional<CheckResult> findNotKnownYetResult(String name, TaskSummary summary, List<SwarmTask> tasks) {
        if (summary.crashLooping()) {
            return Optional.empty();
        }
        List<SwarmNode> unknownNodes = tasks.stream()
                .flatMap(task -> findLostNode(task).stream())
                .filter(SwarmNode::isUnknown)
                .toList();
        if (!unknownNodes.isEmpty() && unknownNodes.size() >= summary.missing()) {
            SwarmNode node = unknownNodes.getFirst();
            String text = name + ", not known yet: " + describeLostNode(node);
            return Optional.of(
                    new CheckResult(Kind.TASKS, Optional.of(name), Optional.of(node.id()), State.NOT_KNOWN_YET, text));
        }
        long starting = tasks.stream().filter(this::isStarting).count();
        boolean allMissingAreStarting = summary.missing() > 0 && starting >= summary.missing();
        if (allMissingAreStarting
                && !summary.failed()
                && findErrors(tasks, summary).allMatch(SwarmTask::hasLostContainer)) {
            String text = summary.describe(name) + ", starting";
            return Optional.of(
                    new CheckResult(Kind.TASKS, Optional.of(name), Optional.empty(), State.NOT_KNOWN_YET, text));
        }
        return Optional.empty();
    }

    private CheckResult failedResult(String name, TaskSummary summary, List<SwarmTask> tasks) {
        String restartCommand = "docker service update --force " + name;
        String text = summary.describe(name);
        if (tasks.stream().anyMatch(stoppedByHealing::contains)) {
            text += " (healing stopped it, and Swarm does not restart it; " + restartCommand + " does)";
        } else {
            text += describeLastError(tasks, summary).orElse("");
            if (summary.givenUp()) {
                text += "; Swarm starts no new task, but " + restartCommand + " does";
            }
        }
        Kind kind = summary.crashLooping() ? Kind.CRASH_LOOP : Kind.TASKS;
        return CheckResult.ofService(summary.portDead() ? Kind.PORT_WITHOUT_TASK : kind, name, false, text);
    }

    private boolean isStarting(SwarmTask task) {
        boolean mayBeSlow = task.state() == TaskState.PREPARING || task.state() == TaskState.STARTING;
        return isStartingWithin(mayBeSlow ? SLOW_START_TIMEOUT : START_TIMEOUT, task);
    }

    private boolean isStartingWithin(Duration timeout, SwarmTask task) {
        return task.isWanted()
                && !task.isRunning()
                && task.state() != TaskState.WAITING
                && Duration.between(task.timestamp(), now).abs().compareTo(timeout) < 0;
    }

    private boolean hasCompleted(SwarmTask task) {
        return task.state() == TaskState.COMPLETE && !stoppedByHealing.contains(task);
    }

    /** Returns the task's node if the task is listed as running although the node is not ready. */
    private Optional<SwarmNode> findLostNode(SwarmTask task) {
        return task.isRunning() ? task.nodeId().map(unreadyNodes::get) : Optional.empty();
    }

    private static String describeLostNode(SwarmNode node) {
        return node.isUnknown()
                ? "the leader has not heard " + node.name()
                : node.name() + " is " + node.state().label();
    }

    private boolean keepsFailing(List<SwarmTask> tasks, boolean lacksTasks) {
        Instant windowStart = now.minus(FAILURE_WINDOW);
        Stream<SwarmTask> failures = tasks.stream()
                .filter(task -> task.hasFailedSince(windowStart))
                .filter(task -> lacksTasks || !mayBeBootError(task));
        return countInBusiestSlot(failures) >= REPEATED_FAILURES;
    }

    /** A server that goes into the background, or only prints its usage, exits with 0 each time. */
    private boolean keepsExiting(SwarmService service, List<SwarmTask> tasks) {
        return !service.ports().isEmpty() && keepsCompletingSince(now.minus(FAILURE_WINDOW), tasks);
    }

    private boolean keepsCompletingSince(Instant time, List<SwarmTask> tasks) {
        return countInBusiestSlot(tasks.stream()
                        .filter(task -> hasCompleted(task) && task.timestamp().isAfter(time)))
                >= REPEATED_COMPLETIONS;
    }

    private static long countInBusiestSlot(Stream<SwarmTask> tasks) {
        Map<String, Long> counts = tasks.collect(Collectors.groupingBy(SwarmTask::slotKey, Collectors.counting()));
        return counts.values().stream().reduce(0L, Math::max);
    }

    /** A booting host rejects tasks or has lost their containers. Such failures are not crashes of the service. */
    private static boolean mayBeBootError(SwarmTask task) {
        return task.state() == TaskState.REJECTED || task.hasLostContainer();
    }

    /** Outside a crash loop, an error is obsolete once a later task in its slot has run. */
    private Stream<SwarmTask> findErrors(List<SwarmTask> tasks, TaskSummary summary) {
        var slotOf = SwarmTask.bySlot(tasks);
        return tasks.stream()
                .filter(this::hasError)
                .filter(task -> summary.crashLooping() || !hasRunSince(task, slotOf.apply(task)));
    }

    private Optional<String> describeLastError(List<SwarmTask> tasks, TaskSummary summary) {
        return findErrors(tasks, summary)
                .max(Comparator.comparing(SwarmTask::timestamp))
                .map(this::describeError);
    }

    private String describeError(SwarmTask task) {
        Optional<SwarmNode> lostNode = findLostNode(task);
        if (lostNode.isPresent()) {
            return " (last error: " + describeLostNode(lostNode.get()) + ")";
        }
        return " (last error" + describeAge(task) + ": " + task.error().orElse("") + ")";
    }

    private boolean hasError(SwarmTask task) {
        if (task.isRunning()) {
            return findLostNode(task).isPresent();
        }
        return task.error().isPresent();
    }

    private static boolean hasRunSince(SwarmTask failed, List<SwarmTask> slot) {
        return slot.stream()
                .anyMatch(later -> later.timestamp().isAfter(failed.timestamp())
                        && Set.of(TaskState.RUNNING, TaskState.SHUTDOWN, TaskState.ORPHANED)
                                .contains(later.state()));
    }

    /**
     * Returns how many tasks a global service should have. Besides the scheduled tasks, this counts those that Swarm
     * has given up: tasks that Holdfast stopped and, if none is scheduled, tasks on lost hosts.
     */
    private long countDesiredGlobalTasks(List<SwarmTask> tasks, long scheduled) {
        Set<TaskState> lostStates = Set.of(TaskState.RUNNING, TaskState.ORPHANED);
        long givenUpSlots = tasks.stream()
                .filter(task ->
                        stoppedByHealing.contains(task) || (scheduled == 0 && lostStates.contains(task.state())))
                .map(SwarmTask::slotKey)
                .distinct()
                .count();
        return scheduled + givenUpSlots;
    }

    /**
     * Returns whether the task waits out its restart delay after a successful run, as in a periodic service. Each restart
     * of Docker replaces the waiting task without running it, until Swarm's short history has no run left.
     */
    private boolean isBetweenRuns(SwarmTask next, List<SwarmTask> slot, SwarmService service) {
        // A shorter restart delay shows only in that it repeats, or outlasts a start.
        boolean looksPeriodic = isStartingWithin(START_TIMEOUT, next)
                ? keepsCompletingSince(Instant.EPOCH, slot)
                : next.desiredState() == TaskState.READY;
        boolean waits = next.state() == TaskState.WAITING
                || (looksPeriodic && service.ports().isEmpty());
        return waits
                && slot.stream()
                        .filter(task -> task.state() == TaskState.COMPLETE
                                || stoppedByHealing.contains(task)
                                || (task.hasFailedSince(Instant.EPOCH) && !task.hasLostContainer()))
                        .max(Comparator.comparing(SwarmTask::timestamp))
                        .map(this::hasCompleted)
                        .orElse(next.state() == TaskState.WAITING
                                && service.ports().isEmpty());
    }

    /** Returns the age of the task's error as a text to append. The text is empty for a fresh error. */
    private String describeAge(SwarmTask task) {
        Duration age = Duration.between(task.timestamp(), now);
        if (age.toMinutes() < 1) {
            return "";
        }
        if (age.toMinutes() < MAX_AGE_IN_MINUTES) {
            return ", " + age.toMinutes() + " min ago";
        }
        return ", " + age.toHours() + " h ago";
    }
}

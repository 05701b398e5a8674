package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.Derived;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.recovery.PendingTasks;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks for {@link ServiceHealth} whether each service is running its desired number of tasks, and explains a
 * shortfall. Unlike the replica count of {@code docker service ls}, the check accepts completed and periodic tasks, and
 * detects crash loops. It derives one of three results from a {@link TaskSummary}: good, not known yet, or failed.
 *
 * <p>The class also finds the nodes on which Docker's iptables chains are missing, because the errors of failed tasks
 * reveal that fault ({@link #checkFirewallChains}).
 */
public final class TaskCheck {
    /** Older errors are shown with their age in hours. */
    private static final int MAX_AGE_IN_MINUTES = 120;

    private static final Derived<Workload, Map<String, CheckResult>> STEADY =
            new Derived<>(TaskCheck::checkSteadyServices);

    private final SwarmService service;
    private final TaskHistory history;
    private final TaskStates states;
    private final TaskSummary summary;

    TaskCheck(SwarmService service, List<SwarmTask> tasks, TaskStates states) {
        this.service = service;
        this.history = new TaskHistory(tasks);
        this.states = states;
        this.summary = TaskSummary.of(service, history, states);
    }

    /** Returns one result for each service that should have tasks, and for each job that fails. */
    public static List<CheckResult> checkAll(World world, SwarmSnapshot snapshot, Workload workload) {
        TaskStates states = TaskStates.of(world, snapshot, workload);
        Map<String, CheckResult> steady = STEADY.of(workload);
        List<CheckResult> results = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            List<SwarmTask> tasks = workload.tasksOf(service);
            // Without the ended tasks, a service that has completed would look like one whose task is missing.
            if (tasks.isEmpty() && !workload.includesEndedTasks()) {
                continue;
            }
            CheckResult known = steady.get(service.id());
            if (known != null && !states.affectsAny(tasks)) {
                results.add(known);
            } else {
                checkAwaitedNode(service, tasks, world)
                        .or(() ->
                                new TaskCheck(service, tasks, states).result(world.hasLeftoverContainer(service.id())))
                        .ifPresent(results::add);
            }
        }
        return results;
    }

    /**
     * Returns, by service ID, the results that do not depend on the time: those of the services whose scheduled tasks
     * all run, and that would be healthy even if every failure in their history were recent.
     */
    private static Map<String, CheckResult> checkSteadyServices(Workload workload) {
        TaskStates beforeAllTasks = new TaskStates(Map.of(), Set.of(), Map.of(), Instant.EPOCH);
        Map<String, CheckResult> results = new HashMap<>();
        for (SwarmService service : workload.services()) {
            List<SwarmTask> tasks = workload.tasksOf(service);
            if (tasks.stream().allMatch(task -> task.isRunning() || !task.isWanted())) {
                new TaskCheck(service, tasks, beforeAllTasks)
                        .result(/* hasLeftover= */ false)
                        .filter(result -> result.state() == State.GOOD)
                        .ifPresent(result -> results.put(service.id(), result));
            }
        }
        return results;
    }

    /**
     * Returns a fault for each node on which a task has just failed to start because Docker's iptables chains are
     * missing.
     */
    static List<CheckResult> checkFirewallChains(Workload workload, Instant now) {
        Instant windowStart = now.minus(TaskHistory.FAILURE_WINDOW);
        return workload.tasksWithError().stream()
                .filter(task -> task.hasFailedSince(windowStart) && task.lacksFirewallChain())
                .filter(failed -> !TaskHistory.hasRunSince(
                        failed,
                        workload.tasksOf(failed.serviceId()).stream()
                                .filter(task -> task.nodeId().equals(failed.nodeId()))))
                .flatMap(task -> task.nodeId().stream())
                .distinct()
                .map(node -> CheckResult.ofNode(
                        Kind.RULES, node, false, "a task cannot start, because Docker's iptables chain does not exist"))
                .toList();
    }

    /** Returns the tasks that are running on ready nodes. */
    public static List<SwarmTask> runningTasks(SwarmSnapshot snapshot, Workload workload) {
        Set<String> ready = snapshot.readyNodeIds();
        return workload.tasks().stream()
                .filter(task -> task.isRunning() && task.isOnAnyOf(ready))
                .toList();
    }

    /**
     * Returns "not known yet" if a task is only waiting for a node that has just returned. The scheduler's error
     * message would be misleading in that case.
     */
    private static Optional<CheckResult> checkAwaitedNode(SwarmService service, List<SwarmTask> tasks, World world) {
        return PendingTasks.findAwaitedNode(service, tasks, world)
                .map(node -> notKnownYet(
                        service,
                        Optional.empty(),
                        service.name() + " will start when " + node.name() + " accepts tasks again"));
    }

    private static CheckResult notKnownYet(SwarmService service, Optional<String> nodeId, String text) {
        return new CheckResult(Kind.TASKS, Optional.of(service.name()), nodeId, State.NOT_KNOWN_YET, text);
    }

    /**
     * Returns the result, or empty for a healthy service that need not have tasks, such as a job.
     *
     * @param hasLeftover whether the service {@linkplain World#hasLeftoverContainer must not be started}
     */
    Optional<CheckResult> result(boolean hasLeftover) {
        if (summary.isHealthy()) {
            if (!service.wantsTasks()) {
                return Optional.empty();
            }
            return Optional.of(
                    CheckResult.ofService(Kind.TASKS, service.name(), true, summary.describe(service.name())));
        }
        if (summary.crashLooping()) {
            return Optional.of(failure(hasLeftover));
        }
        if (history.tasks().anyMatch(states::neverBecomesHealthy)) {
            String text = summary.describe(service.name()) + ". Its tasks have been starting for more than "
                    + TaskStates.SLOW_START_TIMEOUT.toMinutes()
                    + " minutes, which usually means that its health check never passes";
            return Optional.of(CheckResult.ofService(Kind.CRASH_LOOP, service.name(), false, text));
        }
        return Optional.of(checkUnknownNodes().or(this::checkStart).orElseGet(() -> failure(hasLeftover)));
    }

    /** Returns "not known yet" if all missing tasks are on nodes that have not contacted a new leader yet. */
    private Optional<CheckResult> checkUnknownNodes() {
        List<SwarmNode> unknownNodes = history.tasks()
                .flatMap(task -> states.findLostNode(task).stream())
                .filter(SwarmNode::isUnknown)
                .toList();
        if (unknownNodes.isEmpty() || unknownNodes.size() < summary.missing()) {
            return Optional.empty();
        }
        SwarmNode node = unknownNodes.getFirst();
        return Optional.of(notKnownYet(
                service,
                Optional.of(node.id()),
                service.name() + " has a task on " + node.name() + ", which has not reported to the leader yet"));
    }

    /** Returns "not known yet" if all missing tasks are just starting, as in an ordinary deploy. */
    private Optional<CheckResult> checkStart() {
        long starting =
                history.tasks().filter(task -> states.isStarting(task, service)).count();
        boolean allAreStarting = summary.missing() > 0 && starting >= summary.missing();
        // A start is not ordinary if it follows an error, unless a restart of Docker merely removed a container.
        if (!allAreStarting || summary.failed() || !findErrors().allMatch(SwarmTask::hasLostContainer)) {
            return Optional.empty();
        }
        return Optional.of(notKnownYet(service, Optional.empty(), summary.describe(service.name())));
    }

    private CheckResult failure(boolean hasLeftover) {
        String restart = hasLeftover ? "" : ". To start it, run sudo docker service update --force " + service.name();
        String text = summary.describe(service.name());
        if (history.tasks().anyMatch(states::wasStoppedByHealing)) {
            text += ". The recovery stopped a task, and Swarm will not replace it" + restart;
        } else {
            text += TaskHistory.newest(findErrors()).map(this::describeError).orElse("");
            if (summary.givenUp()) {
                text += ". Swarm will not replace the task" + restart;
            }
        }
        Kind kind = summary.crashLooping() ? Kind.CRASH_LOOP : Kind.TASKS;
        return CheckResult.ofService(summary.portDead() ? Kind.PORT_WITHOUT_TASK : kind, service.name(), false, text);
    }

    /**
     * Returns the tasks that have an error, or that are listed as running on a lost node. Outside a crash loop, an
     * error is obsolete once a later task has run.
     */
    private Stream<SwarmTask> findErrors() {
        return history.tasks()
                .filter(task -> task.isRunning()
                        ? states.findLostNode(task).isPresent()
                        : task.error().isPresent())
                .filter(task -> summary.crashLooping() || !TaskHistory.hasRunSince(task, history.slotOf(task)));
    }

    private String describeError(SwarmTask task) {
        return states.findLostNode(task)
                .map(node -> node.isUnknown()
                        ? " (" + node.name() + " has not reported to the leader yet)"
                        : " (" + node.name() + " is " + node.state().label() + ")")
                .orElseGet(() ->
                        " (last error" + describeAge(task) + ": " + task.error().orElse("") + ")");
    }

    /** Returns the age of the task's error as a text to append. The text is empty for a fresh error. */
    private String describeAge(SwarmTask task) {
        Duration age = Duration.between(task.timestamp(), states.now());
        if (age.toMinutes() < 1) {
            return "";
        }
        return ", " + (age.toMinutes() < MAX_AGE_IN_MINUTES ? age.toMinutes() + " min" : age.toHours() + " h") + " ago";
    }
}

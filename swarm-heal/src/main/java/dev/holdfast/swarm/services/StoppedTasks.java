package dev.holdfast.swarm.services;

import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.ServiceList;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.cluster.TaskContainer;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.peer.AgentReport;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the tasks that a force, a restart of the engine or a reboot stops. Swarm does not replace one that exits with 0 under
 * the restart policy {@code on-failure}, or one that has used up {@code max_attempts}. It would look as if it were done.
 */
public final class StoppedTasks {
    private static final String FILE = "stopped-tasks.json";

    /** A task that ends later has ended by itself. Covers a slow force and the revival of the overlay network. */
    private static final Duration ENDS_WITHIN = Duration.ofMinutes(3);

    /** Part of the message of each task that {@link #marked} has marked. */
    static final String NOT_RESTARTED = ", and Swarm does not restart it";

    private static final String RUNNING_FILE = "running-tasks.json";

    /** A task with a shorter runtime does not count as long-running. */
    private static final Duration MIN_RUNTIME = Duration.ofMinutes(1);

    /** A task that a reboot stops ends at most this long before or after it. */
    private static final Duration AROUND_REBOOT = Duration.ofMinutes(1);

    /** A host that boots may wait this long for a leader, and only then the end of its tasks is seen. */
    private static final Duration MAX_BOOT_TIME = Duration.ofMinutes(10);

    private static final Duration RETENTION = Duration.ofDays(30);

    /** @param tasks when each was about to be stopped, in seconds since 1970, by id */
    private record Stopped(Map<String, Long> tasks) {}

    /**
     * @param nodeVersions the node's version for each long-running task, by task id; kept until shortly after the task ends
     * @param interrupted when the node of such a task was found to be away or changed, in seconds since 1970, by the task's id
     */
    private record Running(Map<String, Long> nodeVersions, Map<String, Long> interrupted) {}

    private final StateFolder folder;
    private volatile Running running;
    private volatile Stopped stopped;
    private String leaderId = "";
    private long leaderSinceNanos;

    StoppedTasks(StateFolder folder) {
        this.folder = folder;
        this.stopped = Objects.requireNonNullElse(folder.loadOrNull(FILE, Stopped.class), new Stopped(Map.of()));
        this.running = Objects.requireNonNullElse(
                folder.loadOrNull(RUNNING_FILE, Running.class), new Running(Map.of(), Map.of()));
    }

    /**
     * Notes the tasks whose node is away, or has changed unseen. A node changes when it registers again after a reboot. It
     * also changes when its last task on a network ends, so a change counts only with another sign of a restart.
     *
     * @param afterGap whether this agent has just started, or has just found a leader again
     * @param reports the latest of each other agent
     */
    void polled(SwarmSnapshot seen, List<SwarmTask> tasks, boolean afterGap, List<AgentReport> reports, Instant now) {
        String leader = seen.leader().map(Manager::id).orElse("");
        if (afterGap || !leader.equals(leaderId)) {
            leaderId = leader;
            leaderSinceNanos = seen.observedNanos();
        }
        boolean newLeader = seen.observedNanos() - leaderSinceNanos < AROUND_REBOOT.toNanos();
        Set<String> restarted = reports.stream()
                .filter(report -> report.stateMillis() < AROUND_REBOOT.toMillis())
                .map(AgentReport::nodeId)
                .collect(Collectors.toSet());
        Map<String, Long> versions = new HashMap<>();
        Map<String, Long> interrupted = new HashMap<>();
        for (SwarmTask task : tasks) {
            long version = seen.node(task.nodeId()).map(SwarmNode::version).orElse(0L);
            boolean down = seen.node(task.nodeId())
                    .filter(node -> node.state().equals("down"))
                    .isPresent();
            Long before = running.nodeVersions().get(task.id());
            // At a shutdown, a task may end before its node goes away.
            boolean watched = before == null
                    ? task.isRunning() && isLongRunning(task, tasks, now)
                    : task.isRunning() || task.at().isAfter(now.minus(AROUND_REBOOT));
            if (watched) {
                versions.put(task.id(), version);
            }
            if (before != null && before != version && (newLeader || down || restarted.contains(task.nodeId()))) {
                interrupted.put(task.id(), now.getEpochSecond());
            } else if (running.interrupted().containsKey(task.id())) {
                interrupted.put(task.id(), running.interrupted().get(task.id()));
            }
        }
        Running latest = new Running(versions, interrupted);
        if (!latest.equals(running)) {
            running = latest;
            folder.trySave(RUNNING_FILE, latest);
        }
    }

    /** A task that replaces one that healing has stopped counts at once: the operator may restart Docker right after a force. */
    private boolean isLongRunning(SwarmTask task, List<SwarmTask> tasks, Instant now) {
        return !task.at().isAfter(now.minus(MIN_RUNTIME))
                || tasks.stream()
                        .anyMatch(other -> other.serviceId().equals(task.serviceId())
                                && stopped.tasks().containsKey(other.id()));
    }

    /** Saves the tasks that are about to be stopped. {@return an undo} */
    Runnable remember(List<TaskContainer> containers, Instant now) {
        if (containers.isEmpty()) {
            return () -> {};
        }
        Stopped before = stopped;
        Map<String, Long> tasks = new HashMap<>(stopped.tasks());
        tasks.values().removeIf(at -> now.getEpochSecond() - at > RETENTION.toSeconds());
        containers.forEach(container -> tasks.put(container.taskId(), now.getEpochSecond()));
        save(new Stopped(tasks));
        return () -> save(before);
    }

    private void save(Stopped latest) {
        stopped = latest;
        folder.trySave(FILE, latest);
    }

    /** {@return the tasks; those that were stopped and not replaced count as failed, with a hint} Any thread may call it. */
    public List<SwarmTask> marked(List<SwarmService> services, List<SwarmTask> tasks) {
        return tasks.stream()
                .map(task -> services.stream()
                        .filter(service ->
                                isLeftStopped(task, service, tasks) || endedWithItsNode(task, service, tasks))
                        .findFirst()
                        .map(service -> task.with(
                                "failed",
                                (isLeftStopped(task, service, tasks)
                                                ? "healing stopped it"
                                                : "a reboot may have stopped it")
                                        + NOT_RESTARTED + "; docker service update --force "
                                        + service.name() + " does"))
                        .orElse(task))
                .toList();
    }

    /** {@return the services that may be started again} That replaces all their tasks, so none may run or have completed by itself. */
    List<SwarmService> toStart(ServiceList list) {
        List<SwarmTask> tasks = list.tasks();
        return list.services().stream()
                .filter(service -> service.wantsTasks() && !service.oneShot())
                .filter(service -> tasks.stream().anyMatch(task -> isLeftStopped(task, service, tasks)))
                .filter(service -> tasks.stream()
                        .filter(task -> task.serviceId().equals(service.id()) && !isLeftStopped(task, service, tasks))
                        .noneMatch(task -> (task.isWanted() && !isDelayed(task))
                                || (task.state().equals("complete") && isLast(task, tasks))))
                .toList();
    }

    private boolean isLeftStopped(SwarmTask task, SwarmService service, List<SwarmTask> tasks) {
        Long at = stoppedAt(task, tasks);
        return at != null
                && task.serviceId().equals(service.id())
                && task.desired().equals("shutdown")
                && List.of("complete", "failed").contains(task.state())
                && task.at().isBefore(Instant.ofEpochSecond(at).plus(ENDS_WITHIN))
                && isLast(task, tasks);
    }

    /** A restart of the engine right after a force also removes the container that was made to replace a stopped task. */
    private @Nullable Long stoppedAt(SwarmTask task, List<SwarmTask> tasks) {
        boolean lostContainer = task.state().equals("failed") && task.message().contains("No such container");
        return (lostContainer ? tasks.stream() : Stream.of(task))
                .filter(other -> other.serviceId().equals(task.serviceId())
                        && other.slotKey().equals(task.slotKey()))
                .map(other -> stopped.tasks().get(other.id()))
                .filter(Objects::nonNull)
                .max(Long::compare)
                .orElse(null);
    }

    /** It may also have finished its work just then, so it is only reported. */
    private boolean endedWithItsNode(SwarmTask task, SwarmService service, List<SwarmTask> tasks) {
        Long at = running.interrupted().get(task.id());
        return at != null
                && task.serviceId().equals(service.id())
                && service.wantsTasks()
                && task.state().equals("complete")
                && task.at().isAfter(Instant.ofEpochSecond(at).minus(MAX_BOOT_TIME))
                && task.at().isBefore(Instant.ofEpochSecond(at).plus(AROUND_REBOOT))
                && tasks.stream()
                        .noneMatch(next -> isDelayed(next) && next.serviceId().equals(service.id()))
                && isLast(task, tasks);
    }

    private static boolean isLast(SwarmTask task, List<SwarmTask> tasks) {
        return tasks.stream()
                .filter(other -> !isDelayed(other))
                .filter(other -> other.serviceId().equals(task.serviceId())
                        && other.slotKey().equals(task.slotKey()))
                .noneMatch(other -> other.isWanted() || other.at().isAfter(task.at()));
    }

    /** Its replacement waits for a long restart delay, which is meant for a task that ends by itself. */
    private static boolean isDelayed(SwarmTask task) {
        return task.state().equals("waiting");
    }
}

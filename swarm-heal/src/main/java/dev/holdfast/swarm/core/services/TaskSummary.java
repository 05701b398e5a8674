package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Instant;
import java.util.Set;

/**
 * How many tasks a service has, compared with how many it should have. A task is <em>scheduled</em> while Swarm wants
 * it to run, whether or not it does. A <em>slot</em> is one replica: a task together with its predecessors and
 * replacements.
 *
 * @param betweenRuns the tasks that are waiting for their restart delay after a successful run
 * @param failed whether a job or a global service has no scheduled task, and its last task failed or was stopped
 * @param done whether the newest task of every slot has completed
 * @param crashLooping whether tasks keep failing, even if they are running right now
 * @param unplaced whether a global service fits on no node
 * @param portDead whether the service publishes a port although it is done or unplaced
 * @param givenUp whether Swarm has stopped replacing tasks, for example after {@code max_attempts}
 */
record TaskSummary(
        long running,
        long desired,
        long betweenRuns,
        boolean failed,
        boolean done,
        boolean crashLooping,
        boolean unplaced,
        boolean portDead,
        boolean givenUp) {

    static TaskSummary of(SwarmService service, TaskHistory history, TaskStates states) {
        boolean global = service.mode() instanceof SwarmService.Mode.Global;
        boolean globalOrJob = global || service.mode() instanceof SwarmService.Mode.Job;
        int slots = history.slots().size();
        long running = history.tasks().filter(states::isRunning).count();
        long scheduled = history.tasks().filter(SwarmTask::isWanted).count();
        long betweenRuns = history.tasks()
                .filter(task -> states.isBetweenRuns(task, history, service))
                .count();
        long desired = global ? scheduled + countAbandonedSlots(history, states, scheduled) : service.replicas();

        boolean failed = globalOrJob && scheduled == 0 && hasLastTaskFailed(history, states);
        boolean done = scheduled == 0 && slots > 0 && history.newestPerSlot().allMatch(states::hasCompleted);
        boolean crashLooping = scheduled > 0
                && (history.keepsFailing(states.now(), running < desired) || keepsExiting(service, history, states));
        boolean unplaced = global && slots == 0;
        boolean portDead =
                (done || unplaced) && service.wantsTasks() && !service.ports().isEmpty();
        // Fewer tasks are scheduled than there are replicas, and a slot that once had a task has none now.
        boolean hasVacantSlot = service.replicas() > scheduled && slots > scheduled;
        boolean givenUp = hasVacantSlot && !done && !service.updating();
        return new TaskSummary(running, desired, betweenRuns, failed, done, crashLooping, unplaced, portDead, givenUp);
    }

    /**
     * Counts the tasks that a global service should have although Swarm no longer schedules them: those that Holdfast
     * stopped and, if no task is scheduled at all, those on lost hosts.
     */
    private static long countAbandonedSlots(TaskHistory history, TaskStates states, long scheduled) {
        Set<TaskState> lostStates = Set.of(TaskState.RUNNING, TaskState.ORPHANED);
        return history.tasks()
                .filter(task ->
                        states.wasStoppedByHealing(task) || (scheduled == 0 && lostStates.contains(task.state())))
                .map(SwarmTask::slotKey)
                .distinct()
                .count();
    }

    private static boolean hasLastTaskFailed(TaskHistory history, TaskStates states) {
        return TaskHistory.newest(history.tasks())
                .filter(task -> task.hasFailedSince(Instant.EPOCH) || states.wasStoppedByHealing(task))
                .isPresent();
    }

    /**
     * Returns whether a service with a published port keeps exiting with status 0. That happens if a server forks into
     * the background, or only prints its usage.
     */
    private static boolean keepsExiting(SwarmService service, TaskHistory history, TaskStates states) {
        Instant since = states.now().minus(TaskHistory.FAILURE_WINDOW);
        return !service.ports().isEmpty()
                && history.slots().stream().anyMatch(slot -> states.keepsCompleting(slot.stream(), since));
    }

    long missing() {
        return desired - running - betweenRuns;
    }

    boolean isHealthy() {
        return !failed && !portDead && (done || (missing() <= 0 && !crashLooping));
    }

    String describe(String service) {
        String deadPort = portDead ? ", so nothing serves its published port" : "";
        if (failed) {
            return "the last task of " + service + " failed";
        }
        if (done) {
            return service + " has completed" + deadPort;
        }
        if (unplaced) {
            return "no node is eligible to run " + service + deadPort;
        }
        if (betweenRuns > 0 && isHealthy()) {
            return service + " is waiting for its next run";
        }
        if (crashLooping && desired == 0) {
            return "the tasks of " + service + " keep failing";
        }
        String count = service + " has " + running + "/" + desired + " replicas running";
        if (!crashLooping) {
            return count;
        }
        // If all tasks are running, the cause may just have been fixed.
        return count
                + (running < desired
                        ? ", and its tasks keep failing"
                        : ", but its tasks have failed repeatedly in the last minute");
    }
}

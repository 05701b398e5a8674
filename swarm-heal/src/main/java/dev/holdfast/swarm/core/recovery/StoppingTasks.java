package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Decides how long a paused or drained node has to wait for its own old tasks to stop. */
final class StoppingTasks {

    private StoppingTasks() {}

    /** Returns when the wait ends at the latest, or empty if there is nothing to wait for or the wait has timed out. */
    static Optional<Timestamp> deadline(SwarmNode node, Workload workload, World world) {
        // Only a ready node can report that its tasks have stopped.
        if (!node.isReady()) {
            return Optional.empty();
        }
        Optional<Set<String>> reported = world.runningServicesOn(node);

        // Start with the containers that the node's agent reports, because the leader does not know all tasks. It never
        // saw those that the other side of a partition started, and it forgets those of a node that was down for a day.
        Set<String> oldServices = new HashSet<>(reported.orElse(Set.of()));
        NodeLookup.keptTasks(node, workload).map(SwarmTask::serviceId).forEach(oldServices::remove);
        workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.mayRun() && (node.isDrained() || !task.isWanted()))
                .forEach(task -> oldServices.add(task.serviceId()));
        if (oldServices.isEmpty() && !mayHaveUnknownTasks(node, workload, world)) {
            return Optional.empty();
        }

        // The leader may list a task as running forever although its container is gone. So if the agent has reported,
        // only a writer that it lists gets the longer timeout.
        reported.ifPresent(oldServices::retainAll);
        boolean hasOldWriter = oldServices.stream().anyMatch(Writers.of(world)::isWriter);
        Duration timeout = hasOldWriter ? Timing.WRITER_STOP : Timing.TASK_STOP;
        Timestamp deadline = NodeLookup.unchangedSince(node, world).plus(timeout);
        return world.now().isBefore(deadline) ? Optional.of(deadline) : Optional.empty();
    }

    /** Returns whether the node may run tasks that the leader does not list, and its agent has not ruled that out. */
    private static boolean mayHaveUnknownTasks(SwarmNode node, Workload workload, World world) {
        boolean hasReported = world.runningServicesOn(node).isPresent();
        boolean hasJustStarted = world.transientState().startedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now());
        if (!hasReported && hasJustStarted) {
            return true;
        }
        if (!node.isDrained()) {
            // If the leader lists no task at all on the node, it may have forgotten them during a long absence.
            return !hasReported && workload.tasks().stream().noneMatch(task -> task.isOn(node.id()));
        }
        // An agent that still follows its old leader may not have listed all of its containers.
        return NodeLookup.currentReport(node, world)
                .filter(report -> report.containers().runningServices().isEmpty())
                .filter(report ->
                        !report.swarm().leaderId().equals(world.docker().lastLeaderId()))
                .isPresent();
    }
}

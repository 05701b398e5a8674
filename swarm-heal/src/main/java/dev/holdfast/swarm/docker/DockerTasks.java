package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.nonEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.TaskStatus;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.docker.DockerJson.TaskModel;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Converts Docker's tasks to Holdfast's model. */
final class DockerTasks {
    /** A task together with its creation time, which is needed only to order the tasks of a slot. */
    record ListedTask(Instant created, SwarmTask task) {}

    private DockerTasks() {}

    /** Converts a task. Ids and errors are interned, because thousands of tasks share a few values. */
    static ListedTask toListedTask(TaskModel task) {
        // Users run a task periodically by giving it a restart delay of a minute or more. Between runs, Docker holds
        // the next task in the state "ready". It is reported as WAITING, so that it does not look stuck.
        boolean awaitsRestart = task.restartDelay().toMinutes() > 0 && task.desired() == TaskState.READY;
        return new ListedTask(
                instant(task.getCreatedAt()),
                new SwarmTask(
                        text(task.getId()),
                        text(task.getServiceId()).intern(),
                        nonEmpty(text(task.getNodeId())).map(String::intern),
                        task.slot(),
                        task.desired(),
                        awaitsRestart ? TaskState.WAITING : task.state(),
                        TaskErrors.summarize(
                                        task.status().map(TaskStatus::getErr).orElse(""))
                                .map(String::intern),
                        instant(text(task.status().map(TaskStatus::getTimestamp))),
                        task.attachments.valueStream().anyMatch(DockerTasks::hasOverlayAddress)));
    }

    /**
     * Caps each task's timestamp so that it precedes the next task in the same slot. A restarted node reports its ended
     * tasks again, with new timestamps and in any order (observed on Docker 20.10.24). Without the cap, a task that was
     * replaced long ago could look like the slot's latest one. Returns the newest task first.
     */
    static List<SwarmTask> withOrderedTimestamps(List<ListedTask> list) {
        List<ListedTask> newestFirst = new ArrayList<>(list);
        newestFirst.sort(Comparator.comparing(ListedTask::created)
                .reversed()
                .thenComparing(listed -> listed.task().id()));
        Map<String, Instant> timestampCapBySlot = new HashMap<>();
        List<SwarmTask> tasks = new ArrayList<>();
        for (ListedTask listed : newestFirst) {
            SwarmTask task = listed.task();
            String slot = task.serviceId() + " " + task.slotKey();
            Instant timestamp = earlier(task.timestamp(), timestampCapBySlot.getOrDefault(slot, Instant.MAX));
            timestampCapBySlot.put(slot, earlier(timestamp, listed.created()).minusNanos(1));
            tasks.add(task.withTimestamp(timestamp));
        }
        return List.copyOf(tasks);
    }

    private static Instant earlier(Instant first, Instant second) {
        return first.isBefore(second) ? first : second;
    }

    /** Returns whether a task's network attachment has an address on an overlay network other than ingress. */
    private static boolean hasOverlayAddress(JsonNode attachment) {
        boolean overlay = attachment.at("/Network/DriverState/Name").asText().equals("overlay");
        boolean ingress = attachment.at("/Network/Spec/Ingress").asBoolean();
        return overlay && !ingress && !attachment.at("/Addresses/0").asText("").isEmpty();
    }
}

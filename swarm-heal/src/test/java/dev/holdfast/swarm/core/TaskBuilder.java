package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Instant;
import java.util.Optional;

/** Builds a {@link SwarmTask} for tests. The default is a task in slot 1 that has long been running on node m1. */
public final class TaskBuilder {
    private final String id;
    private final String serviceId;
    private String nodeId = "m1";
    private int slot = 1;
    private TaskState desired = TaskState.RUNNING;
    private TaskState state = TaskState.RUNNING;
    private String error = "";
    private Instant updatedAt = Instant.EPOCH;

    public TaskBuilder(String id, String serviceId) {
        this.id = id;
        this.serviceId = serviceId;
    }

    public TaskBuilder nodeId(String nodeId) {
        this.nodeId = nodeId;
        return this;
    }

    public TaskBuilder slot(int slot) {
        this.slot = slot;
        return this;
    }

    public TaskBuilder desired(TaskState desired) {
        this.desired = desired;
        return this;
    }

    public TaskBuilder state(TaskState state) {
        this.state = state;
        return this;
    }

    public TaskBuilder error(String error) {
        this.error = error;
        return this;
    }

    public TaskBuilder updatedAt(Instant updatedAt) {
        this.updatedAt = updatedAt;
        return this;
    }

    public SwarmTask build() {
        return new SwarmTask(
                id,
                serviceId,
                Optional.ofNullable(nodeId),
                slot,
                desired,
                state,
                Optional.of(error).filter(text -> !text.isEmpty()),
                updatedAt,
                /* onOverlay= */ false);
    }
}

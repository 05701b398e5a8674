package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keepers' plans, for status and metrics.
 *
 * @param mode whether the number of managers is kept
 * @param wanted the wanted number of managers; 0 if the mode is off
 * @param tasks one for each that was checked, in the order of {@link MaintenanceTask}
 * @param repairs the calls made since the start
 */
public record ManagersStatus(
        MaintenanceMode mode, int wanted, List<Task> tasks, Map<Action, HealStatus.Count> repairs) {

    public ManagersStatus {
        tasks = List.copyOf(tasks);
        repairs = Map.copyOf(repairs);
    }

    /**
     * The status of one maintenance task.
     *
     * @param plan the plan's kind, e.g. {@code wait}
     * @param reason the reason's label
     * @param explanation as text
     * @param waitingUntil null unless it waits
     */
    public record Task(
            MaintenanceTask task,
            String plan,
            String reason,
            String explanation,
            @Nullable Instant waitingUntil) {}

    /** The maintenance tasks, in the order in which they run. */
    public enum MaintenanceTask implements LabelledEnum {
        /** A manager that dropped out leaves and joins again. */
        REJOIN,
        /** The number of managers is kept. */
        MANAGERS,
        /** Old entries of rejoined nodes are removed. */
        OLD_ENTRIES,
        /** A task that must not run twice is frozen while this host is cut off. */
        ONCE
    }
}

package dev.holdfast.agent.metrics;

import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.managers.ManagersStatus;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import dev.holdfast.swarm.once.OnceKeeper;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.stream.Stream;

/** The number of managers, and tasks that must not run twice. */
final class ManagerMeters extends SnapshotMeters<ManagersStatus> {
    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(
                registry,
                "holdfast.swarm.managers.wanted",
                "Wanted number of managers; 0 if Holdfast does not maintain it",
                managers -> one(managers.wanted()));
        counter(registry, "holdfast.swarm.repairs", "Calls that change who is a manager", ManagerMeters::repairs);
        gauge(registry, "holdfast.swarm.once.tasks", "Tasks here that must not run twice", ManagerMeters::once);
    }

    private static Stream<Row> repairs(ManagersStatus managers) {
        return HealStatus.REPAIRS.stream().flatMap(action -> {
            HealStatus.Count count = managers.repairs().getOrDefault(action, HealStatus.Count.NONE);
            return results(count.succeeded(), count.failed()).map(row -> row.and(Tags.of("action", action.label())));
        });
    }

    private static Stream<Row> once(ManagersStatus managers) {
        return Stream.of(OnceKeeper.State.values()).map(state -> {
            long tasks = managers.tasks().stream()
                    .filter(task ->
                            task.task() == MaintenanceTask.ONCE && task.plan().equals(state.label()))
                    .count();
            return row(tasks, "state", state.label());
        });
    }
}

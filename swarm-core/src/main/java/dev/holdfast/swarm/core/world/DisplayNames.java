package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import java.util.List;
import java.util.stream.Stream;

/** Translates the IDs in an {@link Operation} into the names that an operator knows, for the log and the history. */
public final class DisplayNames {

    private DisplayNames() {}

    /**
     * Returns the name of the node, service or container that the operation changes, or its ID if the name is unknown.
     * Any other {@linkplain Operation#subject subject} is returned unchanged.
     */
    public static String ofSubject(Operation operation, World world) {
        String id = operation.subject();
        return switch (operation.action()) {
            case ACTIVATE, LABEL, DEMOTE, REMOVE ->
                world.persistentState().taskMap().hostOf(id);
            case START_SERVICE, REQUEUE -> ofService(id, world);
            case CLEAR_ATTACHMENT, START_CONTAINER, STOP_CONTAINER -> ofContainer(id, world);
            default -> id;
        };
    }

    private static String ofService(String id, World world) {
        return world.persistentState().taskMap().services().stream()
                .map(TaskMap.Service::spec)
                .filter(service -> service.id().equals(id))
                .map(SwarmService::name)
                .findFirst()
                .orElse(id);
    }

    /** Also searches the containers that earlier Docker restarts have recorded, and falls back to the short ID. */
    private static String ofContainer(String id, World world) {
        Stream<StandaloneContainer> beforeRestarts = world.history().executed(Action.RESTART_DOCKER).reversed().stream()
                .flatMap(entry -> ((Operation.RestartDocker) entry.operation()).containers().stream());
        return Stream.concat(
                        beforeRestarts,
                        world.successfulResult(new Query.ListStandaloneContainers()).orElse(List.of()).stream())
                .filter(container -> container.id().equals(id))
                .map(StandaloneContainer::name)
                .findFirst()
                .orElse("%.12s".formatted(id));
    }
}

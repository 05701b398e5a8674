package dev.holdfast.swarm.core.world.actions;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.stream.Stream;

/** Translates the IDs in an {@link Operation} into human-readable names, for the log and the history. */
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
            case START_SERVICE, REQUEUE ->
                world.persistentState()
                        .taskMap()
                        .findServiceById(id)
                        .map(SwarmService::name)
                        .orElse(id);
            case CLEAR_ATTACHMENT, START_CONTAINER, STOP_CONTAINER -> ofContainer(id, world);
            default -> id;
        };
    }

    /** Returns the sorted names of the nodes that the operation drains or pauses. */
    public static List<String> ofNodes(Operation operation, World world) {
        return operation.nodeIds().stream()
                .map(world.persistentState().taskMap()::hostOf)
                .sorted()
                .toList();
    }

    /** Returns a container's name from the records of Docker restarts or the current list, or else its short ID. */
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

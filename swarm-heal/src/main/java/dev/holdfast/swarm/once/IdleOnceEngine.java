package dev.holdfast.swarm.once;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers from the {@link World} while there is nothing to guard, so that the guard costs Docker nothing. */
record IdleOnceEngine(OnceEngine engine, Supplier<World> worlds) implements OnceEngine {

    @Override
    public @Nullable List<TaskContainer> tasks() {
        return worlds.get().value(new Question.Containers()).orElse(null);
    }

    @Override
    public OptionalLong pid(String container) {
        return engine.pid(container);
    }

    @Override
    public @Nullable TaskAssignments ask(String nodeId, Set<String> serviceIds) {
        World world = worlds.get();
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        boolean none = world.value(new Question.Services())
                .filter(all -> all.services().stream().noneMatch(SwarmService::once))
                .isPresent();
        return seen != null && none && serviceIds.isEmpty() && world.engine().isFresh(world.now())
                ? new TaskAssignments(
                        seen.node(nodeId).map(SwarmNode::state).orElse(""),
                        List.of(),
                        List.of(),
                        Map.of(),
                        Map.of(),
                        DEFAULT_HEARTBEAT.toMillis())
                : engine.ask(nodeId, serviceIds);
    }

    @Override
    public List<Endpoint> managers() {
        return OnceEngine.managersOfWorker(worlds.get().engine().snapshot());
    }

    @Override
    public boolean isConnected(List<Endpoint> managers) {
        return engine.isConnected(managers);
    }
}

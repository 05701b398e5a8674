package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the {@link ServiceList} from a manager's engine. */
public final class ServiceListReader {

    private ServiceListReader() {}

    /** {@return the list from this node's engine; null without a leader} */
    public static @Nullable ServiceList read(
            ServiceGateway gateway, SwarmSnapshot seen, @Nullable StoppedTasks stopped, Instant now) {
        if (seen.state() != SwarmState.HAS_LEADER
                || !(gateway.services() instanceof ApiReply.Ok<List<SwarmService>>(List<SwarmService> services))
                || !(gateway.tasks() instanceof ApiReply.Ok<List<SwarmTask>>(List<SwarmTask> tasks))) {
            return null;
        }
        List<SwarmTask> marked = stopped == null ? tasks : stopped.marked(services, tasks);
        List<CheckResult> checks = new ArrayList<>(ServiceCheck.tasks(
                checkable(gateway, services, marked), SwarmTask.markUnknownOnUnreadyNodes(marked, seen.nodes()), now));
        checks.addAll(ServiceCheck.nodes(seen));
        return new ServiceList(services, tasks, seen.readyNodes(), checks);
    }

    /** Without the ended tasks, a service that has completed would look like one that lacks its task. */
    private static List<SwarmService> checkable(
            ServiceGateway gateway, List<SwarmService> services, List<SwarmTask> tasks) {
        var tasksOf = SwarmTask.byService(tasks);
        return services.stream()
                .filter(service ->
                        gateway.listsEndedTasks() || !tasksOf.apply(service).isEmpty())
                .toList();
    }
}

package dev.holdfast.swarm.services;

import dev.holdfast.swarm.ApiReply;
import dev.holdfast.swarm.Manager;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The services and tasks as the leader knows them. A manager reads them from its engine. A worker's engine does not list them, so its agent asks
 * the agent of a manager.
 *
 * @param readyNodes the ids of the nodes that the leader hears
 * @param checks whether the tasks run and the nodes are ready
 */
public record ServiceList(
        List<SwarmService> services, List<SwarmTask> tasks, Set<String> readyNodes, List<Check> checks) {
    private static final Duration PATIENCE = Duration.ofSeconds(2);
    private static final int MOST_AGENTS_ASKED = 7;
    private static final int MOST_FAULTS = 20;

    /** {@return the list from this node's engine; null without a leader} */
    public static @Nullable ServiceList read(ServiceGateway gateway, SwarmSnapshot seen, Instant now) {
        if (seen.state() != SwarmState.HAS_LEADER
                || !(gateway.services() instanceof ApiReply.Ok<List<SwarmService>>(List<SwarmService> services))
                || !(gateway.tasks() instanceof ApiReply.Ok<List<SwarmTask>>(List<SwarmTask> tasks))) {
            return null;
        }
        List<Check> checks = new ArrayList<>(ServiceCheck.tasks(services, SwarmTask.heard(tasks, seen.nodes()), now));
        checks.addAll(ServiceCheck.nodes(seen));
        return new ServiceList(services, tasks, seen.readyNodes(), checks);
    }

    /** {@return the list from the agent of one of this worker's managers; null if none has a leader that hears this node} */
    public static @Nullable ServiceList ask(Peers peers, SwarmSnapshot seen) {
        return seen.managers().stream()
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .map(peers::beside)
                .filter(agent -> !agent.isEmpty())
                .limit(MOST_AGENTS_ASKED)
                .flatMap(agent -> peers.ask(agent, new PeerRequest.Services(), PATIENCE)
                                instanceof PeerReply.Services(ServiceList list)
                        ? Stream.of(list)
                        : Stream.empty())
                .filter(list -> list.readyNodes().contains(seen.nodeId()) && list.isWellFormed())
                .findFirst()
                .orElse(null);
    }

    /** {@return only what a worker needs} Labels are left out, because people keep passwords in them. */
    ServiceList forWorkers() {
        return new ServiceList(
                services.stream()
                        .map(s -> new SwarmService(
                                s.id(),
                                s.name(),
                                s.replicas(),
                                Map.of(),
                                List.of(),
                                s.version(),
                                s.changing(),
                                s.refreshed(),
                                s.oneShot()))
                        .toList(),
                tasks.stream()
                        .filter(task -> task.isRunning()
                                && readyNodes.contains(task.nodeId())
                                && !task.addresses().isEmpty())
                        .toList(),
                readyNodes,
                checks.stream()
                        .filter(check -> !check.good())
                        .limit(MOST_FAULTS)
                        .toList());
    }

    /** Another agent may lie. Its names and addresses become arguments of commands, and its checks must not start a cure. */
    private boolean isWellFormed() {
        return services.stream().allMatch(service -> service.name().matches("\\w[\\w-]*"))
                && services.stream().map(SwarmService::id).distinct().count() == services.size()
                && tasks.stream()
                        .flatMap(task -> task.addresses().values().stream())
                        .allMatch(address -> address.matches("\\d{1,3}(\\.\\d{1,3}){3}|[0-9a-f:]+"))
                && checks.size() <= MOST_FAULTS
                && checks.stream()
                        .allMatch(check -> check.kind() == Check.Kind.TASKS || check.kind() == Check.Kind.NODE);
    }
}

package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.ServiceList;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gets the {@link ServiceList}. A manager reads it from its engine. A worker's engine has none, so its agent asks a manager's agent. */
public final class ServiceListReader {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_AGENTS_ASKED = 7;
    private static final int MAX_FAULTS = 20;

    /** For each service. Docker's firewall rules get lost together, so a few ports are enough. */
    private static final int MAX_PORTS = 2;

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

    /** {@return the list from the agent of one of this worker's managers; null if none has a leader that hears this node} */
    public static @Nullable ServiceList ask(Peers peers, SwarmSnapshot seen) {
        return seen.managers().stream()
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .map(peers::agentAt)
                .filter(agent -> !agent.isEmpty())
                .limit(MAX_AGENTS_ASKED)
                .flatMap(agent -> peers.ask(agent, new PeerRequest.Services(), REQUEST_TIMEOUT)
                                instanceof PeerReply.Services(ServiceList list)
                        ? Stream.of(list)
                        : Stream.empty())
                .filter(list -> list.readyNodes().contains(seen.nodeId()) && isWellFormed(list))
                .findFirst()
                .orElse(null);
    }

    /** {@return only what a worker needs} Labels are left out, because people keep passwords in them. */
    static ServiceList forWorkers(ServiceList list) {
        return new ServiceList(
                list.services().stream()
                        .map(s -> new SwarmService(
                                s.id(),
                                s.name(),
                                s.replicas(),
                                Map.of(),
                                servedIngressPorts(s, list),
                                s.version(),
                                s.changing(),
                                s.refreshed(),
                                s.oneShot()))
                        .toList(),
                list.tasks().stream()
                        .filter(task -> task.isRunning()
                                && list.readyNodes().contains(task.nodeId())
                                && !task.addresses().isEmpty())
                        .toList(),
                list.readyNodes(),
                list.checks().stream()
                        .filter(check -> !check.good())
                        .limit(MAX_FAULTS)
                        .toList());
    }

    private static List<SwarmService.PublishedPort> servedIngressPorts(SwarmService service, ServiceList list) {
        boolean runs = list.tasks().stream()
                .anyMatch(task -> task.isRunning() && task.serviceId().equals(service.id()));
        return service.ports().stream()
                .filter(port -> runs && isIngress(port))
                .limit(MAX_PORTS)
                .toList();
    }

    private static boolean isIngress(SwarmService.PublishedPort port) {
        return port.ingress() && port.protocol().equals("tcp") && port.port() > 0 && port.port() <= 65_535;
    }

    /** Another agent may lie. Its names and addresses become arguments of commands, and its checks must not start a cure. */
    private static boolean isWellFormed(ServiceList list) {
        return list.services().stream().allMatch(service -> service.name().matches("\\w[\\w-]*"))
                && list.services().stream().map(SwarmService::id).distinct().count()
                        == list.services().size()
                && list.services().stream()
                        .map(SwarmService::ports)
                        .allMatch(ports ->
                                ports.size() <= MAX_PORTS && ports.stream().allMatch(ServiceListReader::isIngress))
                && list.tasks().stream()
                        .flatMap(task -> task.addresses().values().stream())
                        .allMatch(address -> address.matches("\\d{1,3}(\\.\\d{1,3}){3}|[0-9a-f:]+"))
                && list.checks().size() <= MAX_FAULTS
                && list.checks().stream()
                        .allMatch(check ->
                                check.kind() == CheckResult.Kind.TASKS || check.kind() == CheckResult.Kind.NODE);
    }

    /** Without the ended tasks, a service that has completed would look like one that lacks its task. */
    private static List<SwarmService> checkable(
            ServiceGateway gateway, List<SwarmService> services, List<SwarmTask> tasks) {
        return services.stream()
                .filter(service -> gateway.listsEndedTasks()
                        || tasks.stream().anyMatch(task -> task.serviceId().equals(service.id())))
                .toList();
    }
}

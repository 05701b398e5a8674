package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Finds this engine's load balancers that have outlived a force. Any thread may call it.
 *
 * <p>The engine announces a load balancer only when it creates it, and a force restarts the gossip that carried the announcement. From then on tasks
 * on other nodes can't answer it, and those connections hang. Only a restart of the engine creates the ingress load balancer again (moby 20.10 to
 * 29.7, {@code addDriverInfoToCluster}).
 */
public final class StaleLoadBalancers {
    private static final String FILE = "load-balancers.json";

    /** Stands for the gossip before a force of this agent. */
    private static final String EARLIER_GOSSIP = "";

    /** @param gossipNames the engine's gossip name when each load balancer was first seen, by endpoint id */
    private record Announced(Map<String, String> gossipNames) {}

    private final StateFolder folder;
    private Announced announced;

    StaleLoadBalancers(StateFolder folder) {
        this.folder = folder;
        this.announced = Objects.requireNonNullElse(folder.loadOrNull(FILE, Announced.class), new Announced(Map.of()));
    }

    /**
     * {@return the stale load balancers that a service uses} Needs a manager with a leader.
     *
     * @param forcedAt one that was created before this is stale, also if it was never seen
     */
    public ApiReply<List<LoadBalancer>> find(ServiceGateway gateway, String nodeAddress, Instant forcedAt) {
        return gateway.loadBalancers(nodeAddress).then(all -> new ApiReply.Ok<>(update(all, forcedAt)));
    }

    private synchronized List<LoadBalancer> update(List<LoadBalancer> all, Instant forcedAt) {
        Map<String, String> names = new HashMap<>();
        for (LoadBalancer each : all) {
            String known = announced.gossipNames().get(each.endpointId());
            if (each.created().isBefore(forcedAt)) {
                names.put(each.endpointId(), EARLIER_GOSSIP);
            } else if (known != null) {
                names.put(each.endpointId(), known);
            } else if (each.gossipNames().size() == 1) {
                names.put(each.endpointId(), each.gossipNames().iterator().next());
            }
        }
        if (!names.equals(announced.gossipNames())) {
            announced = new Announced(names);
            folder.trySave(FILE, announced);
        }
        return all.stream()
                .filter(each -> !each.serviceIds().isEmpty() && isStale(each, names))
                .toList();
    }

    private static boolean isStale(LoadBalancer balancer, Map<String, String> names) {
        String name = names.get(balancer.endpointId());
        return name != null
                && (name.equals(EARLIER_GOSSIP)
                        || (!balancer.gossipNames().isEmpty()
                                && !balancer.gossipNames().contains(name)));
    }

    /** {@return a failed check if a stale load balancer forwards to a task on another node} */
    public List<CheckResult> check(ServiceGateway gateway, SwarmSnapshot seen, List<SwarmTask> tasks) {
        if (seen.state() != SwarmState.HAS_LEADER) {
            return List.of();
        }
        if (!(find(gateway, seen.nodeAddress(), Instant.MIN)
                instanceof ApiReply.Ok<List<LoadBalancer>>(List<LoadBalancer> stale))) {
            return List.of(CheckResult.notChecked("load balancers, because the engine does not list its networks"));
        }
        List<String> servicesElsewhere = SwarmTask.markUnknownOnUnreadyNodes(tasks, seen.nodes()).stream()
                .filter(task -> task.isRunning() && !task.nodeId().equals(seen.nodeId()))
                .map(SwarmTask::serviceId)
                .toList();
        List<LoadBalancer> failing = stale.stream()
                .filter(each -> servicesElsewhere.stream().anyMatch(each.serviceIds()::contains))
                .toList();
        return failing.isEmpty()
                ? List.of()
                : List.of(CheckResult.of(
                        CheckResult.Kind.LOAD_BALANCER,
                        seen.nodeId(),
                        false,
                        "since a force, connections through this node to tasks on other nodes hang ("
                                + networks(failing)
                                + "); a restart of Docker on this node ends that: systemctl restart docker"));
    }

    /** {@return their networks, for a message} */
    public static String networks(List<LoadBalancer> balancers) {
        return balancers.stream()
                .map(LoadBalancer::network)
                .sorted()
                .collect(Collectors.joining(", ", balancers.size() == 1 ? "network " : "networks ", ""));
    }
}

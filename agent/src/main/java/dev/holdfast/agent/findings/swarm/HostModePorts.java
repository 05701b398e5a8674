package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.services.TaskCheck;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Warns about host-mode ports that are unreachable at the VIP. Unlike an ingress port, such a port is open only on the
 * nodes that run a task of its service, and the VRRP MASTER is not necessarily one of them.
 */
final class HostModePorts {
    private HostModePorts() {}

    static Optional<Finding> check(World world, SwarmSnapshot snapshot, String host) {
        Optional<Workload> workload = world.successfulResult(new Query.ListServices());
        if (workload.isEmpty() || !ownsAllVips(world)) {
            return Optional.empty();
        }
        List<String> remotePorts = describeRemotePorts(snapshot, workload.get());
        if (remotePorts.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(FindingCode.PORT_NOT_AT_VIP, host).with("remotePorts", remotePorts));
    }

    /** Returns whether this host is the only MASTER. Otherwise, a port may be meant for another host's VIP. */
    private static boolean ownsAllVips(World world) {
        return world.responsibilities().isMaster()
                && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream().noneMatch(Heartbeat::master);
    }

    /**
     * Describes the host-mode TCP ports that are open only on other hosts. Two kinds of services are skipped, because
     * their clients do not use this host's VIP: those whose placement constraints exclude this node, and those that
     * have their own VIP. Only replicated services are checked, not global services or jobs.
     */
    private static List<String> describeRemotePorts(SwarmSnapshot snapshot, Workload workload) {
        Set<Integer> localPorts = workload.publishingServices().stream()
                .filter(service -> workload.tasksOf(service).stream()
                        .anyMatch(task -> task.isWanted() && snapshot.isOwnTask(task)))
                .flatMap(service -> service.ports().stream())
                .filter(SwarmService.PublishedPort::isHostModeTcp)
                .map(SwarmService.PublishedPort::port)
                .collect(Collectors.toSet());
        List<String> descriptions = new ArrayList<>();
        for (SwarmService service : workload.publishingServices()) {
            for (SwarmService.PublishedPort port : service.ports()) {
                if (!port.isHostModeTcp()
                        || localPorts.contains(port.port())
                        || service.addressLabel().isPresent()) {
                    continue;
                }
                Workload serviceWorkload = workload.only(service);
                List<String> hosts = hostsRunning(serviceWorkload, snapshot);
                boolean hasReplicas = service.replicas() > 0;
                if (hasReplicas && !hosts.isEmpty() && constraintsAllowThisNode(service, serviceWorkload, snapshot)) {
                    descriptions.add("port " + port.port() + " of " + service.name() + " is published only on "
                            + String.join(", ", hosts));
                }
            }
        }
        return descriptions;
    }

    /** Returns true unless the service's constraints are known to exclude this node. */
    private static boolean constraintsAllowThisNode(SwarmService service, Workload workload, SwarmSnapshot snapshot) {
        Set<String> eligible =
                Placements.of(workload, snapshot.nodes()).eligibleNodes().get(service.id());
        return eligible == null || eligible.stream().anyMatch(snapshot::isOwnNode);
    }

    private static List<String> hostsRunning(Workload workload, SwarmSnapshot snapshot) {
        return TaskCheck.runningTasks(snapshot, workload).stream()
                .flatMap(task -> task.nodeId().flatMap(snapshot::node).stream())
                .map(SwarmNode::name)
                .distinct()
                .sorted()
                .toList();
    }
}

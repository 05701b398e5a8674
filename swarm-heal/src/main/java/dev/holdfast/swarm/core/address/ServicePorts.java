package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ClientPaths;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.UpdatingPort;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines from the Swarm's services which ports the agents probe, which of them {@link PortRanking} compares, and
 * which of them a service update is about to interrupt.
 */
final class ServicePorts {
    private ServicePorts() {}

    /**
     * Returns the ports to probe, from the most recent source. Only a manager with a leader can list the services.
     * Other hosts use the report of a peer that sees a leader, then their own last result, and finally any peer's
     * report.
     */
    static Optional<ClientPaths> paths(World world) {
        if (world.workload().isPresent()) {
            return Optional.of(read(world, world.workload().get()));
        }
        List<Heartbeat> peers = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        return firstReported(peers.stream().filter(Heartbeat::seesLeader))
                .or(world.addressTracking().report()::paths)
                .or(() -> firstReported(peers.stream()));
    }

    private static Optional<ClientPaths> firstReported(Stream<Heartbeat> peers) {
        return peers.flatMap(peer -> peer.serving().paths().stream()).findFirst();
    }

    /**
     * Derives the ports to probe from the leader's list of services: the ports by which hosts are compared, the ports
     * of the ingress routing mesh that show whether Docker's firewall rules exist, and the overlay networks' UDP port.
     */
    private static ClientPaths read(World world, Workload workload) {
        List<Integer> compared = chooseComparedPorts(world);
        List<Integer> mesh = workload.publishingServices().stream()
                .filter(SwarmService::wantsTasks)
                .flatMap(service -> service.ports().stream())
                .filter(port -> port.ingress() && port.protocol().equals("tcp"))
                .map(PublishedPort::port)
                .toList();
        // A firewall reload removes Docker's rules for all ports at once, so probing one more ingress port is enough to
        // detect it for the ports that are not compared.
        List<Integer> meshPorts = Stream.concat(
                        mesh.stream().filter(compared::contains), mesh.stream().min(Integer::compare).stream())
                .toList();
        Optional<Integer> overlayPort =
                workload.usesOverlay() ? world.cluster().map(ClusterFacts::overlayPort) : Optional.empty();
        return new ClientPaths(compared, meshPorts, overlayPort);
    }

    /**
     * Chooses the ports by which hosts are compared: 80 and 443 if a service publishes them, and otherwise the ports
     * that should answer on every node.
     */
    private static List<Integer> chooseComparedPorts(World world) {
        List<Integer> webPorts = tcpPorts(world, (_, port) -> Claimant.WEB_PORTS.contains(port.port()));
        return webPorts.isEmpty()
                ? tcpPorts(
                        world, (service, port) -> port.ingress() || service.mode() instanceof SwarmService.Mode.Global)
                : webPorts;
    }

    /**
     * Returns the matching TCP ports of the services that may cause a failover. That excludes services with the label
     * {@code holdfast.essential=false}, and those that claim a VIP, because a service VIP has its own election.
     */
    private static List<Integer> tcpPorts(World world, BiPredicate<SwarmService, PublishedPort> isIncluded) {
        return AddressReport.limitPorts(world.workload().stream()
                .flatMap(workload -> workload.publishingServices().stream())
                .filter(service -> service.wantsTasks() && service.isEssential() && !claimsAddress(service, world))
                .flatMap(service -> service.ports().stream().filter(port -> isIncluded.test(service, port)))
                .filter(port -> port.protocol().equals("tcp"))
                .map(PublishedPort::port));
    }

    /** Returns whether the service claims a VIP. Its label has no effect until an operator has allowed that VIP. */
    private static boolean claimsAddress(SwarmService service, World world) {
        List<String> addresses =
                service.addressLabel().map(Claimant::parseAddresses).orElse(List.of());
        return world.addressTracking().routers().stream()
                .anyMatch(router -> router.kind() != Kind.CONFIGURED && addresses.contains(router.address()));
    }

    /**
     * Returns the ports that the service publishes in host mode and by which hosts are compared. The list is empty if
     * the service claims a VIP of its own.
     */
    static List<PublishedPort> comparedInHostMode(SwarmService service, World world) {
        return world.addressTracking().comparedPorts().stream()
                .map(port -> new PublishedPort("tcp", port, /* ingress= */ false))
                .filter(port -> service.publishesInHostMode(port.port()) && !claimsAddress(service, world))
                .toList();
    }

    /**
     * Returns the host-mode ports whose task is being replaced by an update. The leader's task list shows this seconds
     * before a probe fails.
     */
    static List<UpdatingPort> updating(World world) {
        return AddressClaims.services(world)
                .filter(SwarmService::updating)
                .flatMap(service -> comparedInHostMode(service, world).stream())
                .distinct()
                .flatMap(port -> nodesReplacingTask(port, world)
                        .flatMap(node -> Measurements.agentOn(node, world).stream())
                        .map(agent -> new UpdatingPort(agent, port.port())))
                .toList();
    }

    /** Returns the IDs of the nodes whose task for the port is stopping or starting, while another node serves it. */
    private static Stream<String> nodesReplacingTask(PublishedPort port, World world) {
        Set<String> serviceIds = AddressClaims.services(world)
                .filter(service -> service.publishesInHostMode(port.port()))
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        List<SwarmTask> tasks = world.workload().orElseThrow().tasks().stream()
                .filter(task -> serviceIds.contains(task.serviceId()))
                .filter(task -> task.isWanted() || task.state() == TaskState.RUNNING)
                .toList();
        Set<String> servingNodes = tasks.stream()
                .filter(SwarmTask::isRunning)
                .flatMap(task -> task.nodeId().stream())
                .collect(Collectors.toSet());
        if (servingNodes.isEmpty()) {
            // No node has a running task, so there is no better host to move to. Leave the decision to the probes.
            return Stream.empty();
        }
        return tasks.stream()
                .flatMap(task -> task.nodeId().stream())
                .filter(node -> !servingNodes.contains(node))
                .distinct()
                .sorted();
    }
}

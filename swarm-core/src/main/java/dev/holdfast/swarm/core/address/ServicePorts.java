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
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Measurements;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads from the Swarm's services what the hosts measure, and which ports {@link PortRanking} compares. */
final class ServicePorts {
    private static final Set<Integer> WEB_PORTS = Set.of(80, 443);

    private ServicePorts() {}

    /** Returns the paths from the freshest source. Only a manager with a leader can list the services. */
    static Optional<ClientPaths> paths(World world) {
        if (world.workload().isPresent()) {
            return Optional.of(read(world, world.workload().get()));
        }
        List<AgentReport> peers = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        return firstReported(peers.stream().filter(AgentReport::seesLeader))
                .or(world.addressTracking().report()::paths)
                .or(() -> firstReported(peers.stream()));
    }

    private static Optional<ClientPaths> firstReported(Stream<AgentReport> peers) {
        return peers.flatMap(peer -> peer.serving().paths().stream()).findFirst();
    }

    private static ClientPaths read(World world, Workload workload) {
        List<Integer> compared = choose(world);
        List<Integer> mesh = workload.services().stream()
                .filter(SwarmService::wantsTasks)
                .flatMap(service -> service.ports().stream())
                .filter(port -> port.ingress() && port.protocol().equals("tcp"))
                .map(PublishedPort::port)
                .toList();
        // A firewall reload wipes the rules of all ports, so one port shows it for those that are not compared.
        List<Integer> meshPorts = Stream.concat(
                        mesh.stream().filter(compared::contains), mesh.stream().min(Integer::compare).stream())
                .toList();
        Optional<Integer> overlayPort =
                world.cluster().filter(_ -> workload.usesOverlay()).map(ClusterFacts::overlayPort);
        return new ClientPaths(compared, meshPorts, overlayPort);
    }

    /** Chooses the ports of a web server. Without one, it chooses those that should answer on every node. */
    private static List<Integer> choose(World world) {
        List<Integer> webPorts = tcpPorts(world, (_, port) -> WEB_PORTS.contains(port.port()));
        return webPorts.isEmpty()
                ? tcpPorts(
                        world, (service, port) -> port.ingress() || service.mode() instanceof SwarmService.Mode.Global)
                : webPorts;
    }

    private static List<Integer> tcpPorts(World world, BiPredicate<SwarmService, PublishedPort> counts) {
        return AddressReport.limitPorts(AddressClaims.services(world)
                .filter(service -> service.wantsTasks() && service.isEssential() && !claimsAddress(service, world))
                .flatMap(service -> service.ports().stream().filter(port -> counts.test(service, port)))
                .filter(port -> port.protocol().equals("tcp"))
                .map(PublishedPort::port));
    }

    /** A label has no effect until its address is allowed. */
    private static boolean claimsAddress(SwarmService service, World world) {
        List<String> addresses =
                service.addressLabel().map(Claimant::parseAddresses).orElse(List.of());
        return world.addressTracking().routers().stream()
                .anyMatch(router -> router.kind() != Kind.CONFIGURED && addresses.contains(router.address()));
    }

    /** Returns the compared ports that the service publishes in host mode. */
    static List<PublishedPort> comparedInHostMode(SwarmService service, World world) {
        return world.addressTracking().comparedPorts().stream()
                .map(port -> new PublishedPort("tcp", port, /* ingress= */ false))
                .filter(port -> service.ports().contains(port) && !claimsAddress(service, world))
                .toList();
    }

    /** Returns the ports whose task an update is replacing. The leader knows that seconds before a probe does. */
    static List<UpdatingPort> updating(World world) {
        return AddressClaims.services(world)
                .filter(SwarmService::updating)
                .flatMap(service -> comparedInHostMode(service, world).stream())
                .distinct()
                .flatMap(port -> nodesBetweenTasks(port, world)
                        .flatMap(node -> Measurements.agentOn(node, world).stream())
                        .map(agent -> new UpdatingPort(agent, port.port())))
                .toList();
    }

    private static Stream<String> nodesBetweenTasks(PublishedPort port, World world) {
        Set<String> serviceIds = AddressClaims.services(world)
                .filter(service -> service.ports().contains(port))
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
            // A task that is stopping or starting is the best there is, so the probes alone decide.
            return Stream.empty();
        }
        return tasks.stream()
                .flatMap(task -> task.nodeId().stream())
                .filter(node -> !servingNodes.contains(node))
                .distinct()
                .sorted();
    }
}

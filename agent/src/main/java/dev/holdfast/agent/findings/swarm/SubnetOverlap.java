package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds overlay networks whose subnet overlaps with the hosts' own network. By default, Docker allocates overlay
 * subnets from 10.0.0.0/8 without checking whether the hosts use that range. A container or the ingress routing mesh
 * then routes its replies into the overlay network instead of to the client.
 */
public final class SubnetOverlap {

    /** The subnets that a remedy may suggest instead. The first one that is not in use is chosen. */
    private static final List<Subnet> REPLACEMENTS = Stream.of("10.255.0.0/24", "172.31.255.0/24", "192.168.255.0/24")
            .flatMap(cidr -> Subnet.parse(cidr).stream())
            .toList();

    private record MeshPort(String service, int port, int target, String protocol) {}

    private SubnetOverlap() {}

    /**
     * Returns the current findings. An overlap is only a note until it affects published ports, because many Swarms do
     * not use the routing mesh, or have no clients in the overlapping range.
     */
    static List<Finding> check(World world, ServiceHealth health) {
        List<OverlayNetwork> networks =
                world.successfulResult(new Query.ListOverlayNetworks()).orElse(List.of());
        List<Subnet> local = world.result(new Query.ListLocalSubnets()).orElse(List.of());
        List<SwarmService> services = world.workload().map(Workload::services).orElse(List.of());
        List<String> withoutReplies = health.faults().stream()
                .filter(fault -> fault.kind() == CheckResult.Kind.FORWARDING)
                .flatMap(fault -> fault.service().stream())
                .distinct()
                .toList();
        // An overlap misroutes replies. It does not explain a port that refuses connections.
        return check(networks, local, services, !withoutReplies.isEmpty()).stream()
                .map(finding -> finding.failingOn(withoutReplies))
                .toList();
    }

    /**
     * Returns one finding for each network that overlaps.
     *
     * @param local the networks of this host's interfaces, each with the host's own address
     * @param portsFail whether the packets to some published port get no reply
     */
    public static List<Finding> check(
            List<OverlayNetwork> networks, List<Subnet> local, List<SwarmService> services, boolean portsFail) {
        List<MeshPort> meshPorts = services.stream()
                .sorted(Comparator.comparing(SwarmService::name))
                .flatMap(service -> service.ports().stream()
                        .filter(SwarmService.PublishedPort::ingress)
                        .map(port -> new MeshPort(service.name(), port.port(), port.target(), port.protocol())))
                .toList();
        List<Subnet> taken = Stream.concat(
                        local.stream(), networks.stream().flatMap(network -> network.subnets().stream()))
                .toList();
        Optional<String> unusedSubnet = REPLACEMENTS.stream()
                .filter(candidate -> taken.stream().noneMatch(candidate::overlaps))
                .findFirst()
                .map(Subnet::toString);
        List<Finding> findings = new ArrayList<>();
        for (OverlayNetwork network : networks) {
            network.subnets().stream()
                    .filter(subnet -> local.stream().anyMatch(subnet::overlaps))
                    .findFirst()
                    .ifPresent(subnet -> {
                        Finding finding = Finding.of(FindingCode.SUBNET_OVERLAP, network.name())
                                .with("subnet", subnet.toString())
                                .with("unusedSubnet", unusedSubnet)
                                .with("ingress", network.ingress())
                                .with(
                                        "services",
                                        meshPorts.stream()
                                                .map(MeshPort::service)
                                                .toList())
                                .with(
                                        "ports",
                                        meshPorts.stream().map(MeshPort::port).toList())
                                .with(
                                        "targets",
                                        meshPorts.stream().map(MeshPort::target).toList())
                                .with(
                                        "protocols",
                                        meshPorts.stream()
                                                .map(MeshPort::protocol)
                                                .toList());
                        // The overlap does harm only if it covers this host's own address, and then only if a service
                        // uses the routing mesh (for the ingress network) or ports are failing (for any other network).
                        boolean hasThisHost =
                                local.stream().map(Subnet::address).anyMatch(subnet::contains);
                        boolean harms = hasThisHost && (network.ingress() ? !meshPorts.isEmpty() : portsFail);
                        findings.add(harms ? finding : finding.asNote());
                    });
        }
        return findings;
    }
}

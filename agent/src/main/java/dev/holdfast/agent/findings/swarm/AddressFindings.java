package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.address.StandaloneProxies;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Claim;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about VIPs that follow containers: VIPs that no container serves, published ports that
 * do not respond, and mistakes in the {@code holdfast.address} label with which a container claims a VIP. Only VIPs
 * that the operator has allowed ({@code holdfast address allow}) can be claimed.
 */
public final class AddressFindings {
    /** How long a port must be unreachable before it is reported. Every replacement of a task causes a short gap. */
    private static final Duration PORT_GRACE_PERIOD = Duration.ofSeconds(9);

    private AddressFindings() {}

    /** Returns the current findings. Mistakes in a service's spec are only visible on a manager with a leader. */
    public static List<Finding> of(World world) {
        List<ServiceAddress> addresses = ServiceAddress.listAll(world);
        Set<String> allowed = addresses.stream().map(ServiceAddress::address).collect(Collectors.toSet());
        AddressTracking local = world.addressTracking();
        Stream<Finding> addressFindings = addresses.stream().flatMap(address -> checkAddress(address, world));
        Stream<Finding> routerFindings = local.agentName().stream()
                .flatMap(host -> local.routers().stream().flatMap(router -> checkVrrpInstance(router, host, world)));
        Stream<Finding> containerFindings = local.agentName().stream()
                .flatMap(_ -> local.containers().stream())
                .flatMap(container -> checkContainer(container, allowed));
        Stream<Finding> serviceFindings = services(world).flatMap(service -> checkService(service, allowed));
        Stream<Finding> proxyFindings = StandaloneProxies.findFailed(world).stream()
                .filter(_ -> !hasAgentJustStarted(world))
                .map(container -> Finding.of(FindingCode.PROXY_STOPPED, container));
        return Stream.of(addressFindings, proxyFindings, routerFindings, containerFindings, serviceFindings)
                .flatMap(Function.identity())
                .map(finding -> local.agentName().map(finding::asLocal).orElse(finding))
                .distinct()
                .limit(AddressReport.MAX_ADDRESSES)
                .toList();
    }

    private static Stream<SwarmService> services(World world) {
        return world.successfulResult(new Query.ListServices()).stream()
                .flatMap(workload -> workload.services().stream());
    }

    /** Checks the claims of all hosts' containers on one VIP. */
    private static Stream<Finding> checkAddress(ServiceAddress status, World world) {
        String address = status.address();
        Stream.Builder<Finding> findings = Stream.builder();
        checkSamePorts(address, world).ifPresent(findings::add);
        State bestState = AddressReport.bestState(ServiceAddress.claimsOn(world, address));
        // The states below UNHEALTHY: stopping, published on another address, or down.
        boolean noContainerCanServe = State.UNHEALTHY.isBetterThan(bestState);
        if (bestState == State.UNHEALTHY) {
            findings.add(Finding.of(FindingCode.HEALTH_CHECK_FAILS, address).with("service", status.service()));
        } else if (noContainerCanServe && !hasAgentJustStarted(world)) {
            findings.add(Finding.of(FindingCode.VIP_NOT_SERVED, address));
        }
        return findings.build();
    }

    /** Returns whether the agent is so new that it may not have received the reports of the other hosts yet. */
    private static boolean hasAgentJustStarted(World world) {
        return world.transientState()
                .startedAt()
                .isYoungerThan(
                        world.peers().hasHeardAll() ? KnownPeers.PRESENCE_TIMEOUT : KnownPeers.FIRST_CONTACT_TIMEOUT,
                        world.now());
    }

    /**
     * Reports services that claim the same VIP but publish different ports. Services may share a VIP only if each can
     * stand in for the others. Unknown ports are assumed to match.
     */
    private static Optional<Finding> checkSamePorts(String address, World world) {
        List<Claim> claims = ServiceAddress.claimsOn(world, address)
                .filter(claim -> claim.state().isBetterThan(State.STOPPING)
                        && !claim.publishedPorts().isEmpty())
                .toList();
        List<String> services =
                claims.stream().map(Claim::service).distinct().sorted().toList();
        if (services.size() < 2
                || claims.stream().map(Claim::publishedPorts).distinct().count() < 2) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(FindingCode.VIP_CLAIMED_TWICE, address).with("services", services));
    }

    /** Checks this host's VRRP instance for one VIP: whether it can run, and whether its container responds. */
    private static Stream<Finding> checkVrrpInstance(Router router, String host, World world) {
        AddressTracking local = world.addressTracking();

        if (router.kind() == Kind.UNUSABLE) {
            return Stream.of(Finding.of(FindingCode.VIP_UNUSABLE, router.address()));
        }
        AddressTracking.Assessment assessment = local.assessments().get(router.address());
        if (assessment == null
                || !hasLastingPortFailure(assessment.portStatus(), world)
                || local.report().claimStateFor(router.address()) != State.READY) {
            return Stream.empty();
        }
        return Stream.of(Finding.of(FindingCode.PORTS_UNREACHABLE, host)
                .with("vip", router.address())
                .with("explanation", assessment.explanation())
                .failingOn(findServicesWithMissingPorts(world)));
    }

    /** Returns the services whose failure would explain why ports do not answer on this host. */
    private static List<String> findServicesWithMissingPorts(World world) {
        List<Integer> ports = world.addressTracking().assessments().values().stream()
                .flatMap(assessment -> assessment.portStatus().missingPorts().stream())
                .toList();
        return world.workload().stream()
                .flatMap(workload -> workload.services().stream())
                .filter(service -> service.ports().stream().anyMatch(port -> ports.contains(port.port())))
                .map(SwarmService::name)
                .toList();
    }

    private static boolean hasLastingPortFailure(AddressTracking.PortStatus ports, World world) {
        boolean otherHostServesMorePorts = ports.comparison() == AddressTracking.PortComparison.BEHIND
                && !ports.missingPorts().isEmpty();
        boolean inGracePeriod = ports.since().isYoungerThan(PORT_GRACE_PERIOD, world.now());
        return otherHostServesMorePorts && !inGracePeriod;
    }

    private static Stream<Finding> checkContainer(Claimant container, Set<String> allowed) {
        String name = container.service();
        Stream<String> claimedAddresses = container.addresses().stream().filter(allowed::contains);
        if (container.inherited()) {
            return claimedAddresses.map(address -> Finding.of(FindingCode.VIP_LABEL_MISPLACED, name)
                    .with("inherited", true)
                    .with("vip", address)
                    .failingOn(List.of(address)));
        }
        return Stream.concat(
                checkLabel(name, container.addresses(), allowed),
                claimedAddresses.flatMap(address -> checkBindings(container, address).stream()));
    }

    /** Reports a container whose main port (its lowest), or all of whose ports, are not published at the VIP. */
    private static Optional<Finding> checkBindings(Claimant container, String address) {
        InetAddress literal = InetAddress.ofLiteral(address);
        Optional<Integer> missingPort = container.findUnreachableMainPort(literal);
        // Docker removes the port bindings of a stopping container, so their absence is not a mistake.
        boolean isOutOfService = !container.state().isBetterThan(State.STOPPING);
        if (isOutOfService || (missingPort.isEmpty() && container.isReachableAt(literal))) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(FindingCode.VIP_PORT_NOT_PUBLISHED, container.service())
                .with("vip", address)
                .with("port", missingPort.map(String::valueOf))
                .with("standalone", container.taskId().isEmpty()));
    }

    private static Stream<Finding> checkLabel(String service, List<String> addresses, Set<String> allowed) {
        return addresses.stream()
                .filter(address -> !allowed.contains(address))
                .map(address -> Finding.of(FindingCode.VIP_NOT_ALLOWED, service)
                        .with("vip", address)
                        .with(
                                "malformed",
                                AdvertiseAddress.parseLiteral(address).isEmpty()));
    }

    private static Stream<Finding> checkService(SwarmService service, Set<String> allowed) {
        String name = service.name();
        if (service.addressLabel().isEmpty()) {
            // The containers have no address label. Check whether it was put on the service by mistake.
            if (service.labels().get(Claimant.LABEL) == null) {
                return Stream.empty();
            }
            return Stream.of(Finding.of(FindingCode.VIP_LABEL_MISPLACED, name)
                    .failingOn(
                            List.copyOf(Claimant.parseAddresses(service.labels().get(Claimant.LABEL)))));
        }
        List<SwarmService.PublishedPort> ingressPorts = service.ports().stream()
                .filter(SwarmService.PublishedPort::ingress)
                .limit(AddressReport.MAX_PORTS)
                .toList();
        Stream<Finding> labelFindings =
                checkLabel(name, Claimant.parseAddresses(service.addressLabel().get()), allowed);
        if (ingressPorts.isEmpty()) {
            return labelFindings;
        }
        Finding hidesClients = Finding.of(FindingCode.VIP_PORT_NOT_PUBLISHED, name)
                .with(
                        "ports",
                        ingressPorts.stream()
                                .map(SwarmService.PublishedPort::port)
                                .toList())
                .with(
                        "targets",
                        ingressPorts.stream()
                                .map(SwarmService.PublishedPort::target)
                                .toList())
                .with(
                        "protocols",
                        ingressPorts.stream()
                                .map(SwarmService.PublishedPort::protocol)
                                .toList());
        return Stream.concat(labelFindings, Stream.of(hidesClients));
    }
}

package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Claim;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about service VIPs: VIPs that no container serves, published ports that do not respond,
 * and mistakes in the {@code holdfast.address} label with which a container claims a VIP. Only VIPs that the operator
 * has allowed ({@code holdfast address allow}) can be claimed.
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
                .flatMap(host ->
                        local.containers().stream().flatMap(container -> checkContainer(container, allowed, host)));
        Stream<Finding> serviceFindings = services(world).flatMap(service -> checkService(service, allowed));
        return Stream.of(addressFindings, routerFindings, containerFindings, serviceFindings)
                .flatMap(Function.identity())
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
        // A newly started agent has not yet received the claims of the other hosts.
        boolean agentJustStarted = world.transientState()
                .startedAt()
                .isYoungerThan(
                        world.peers().hasHeardAll() ? KnownPeers.PRESENCE_TIMEOUT : KnownPeers.FIRST_CONTACT_TIMEOUT,
                        world.now());
        // The states below UNHEALTHY: stopping, published on another address, or down.
        boolean noContainerCanServe = State.UNHEALTHY.isBetterThan(bestState);
        if (bestState == State.UNHEALTHY) {
            findings.add(
                    new Finding(
                            FindingCode.HEALTH_CHECK_FAILS,
                            address,
                            "The health check of " + status.service().orElse("the service at " + address)
                                    + " is failing on every host",
                            "VIP " + address
                                    + " stays on a host with an unhealthy container, so clients may get errors.",
                            List.of(
                                    "sudo docker inspect --format '{{json .State.Health}}' $(sudo docker ps -qf health=unhealthy)   # on a host that runs the service, to see why the check fails")));
        } else if (noContainerCanServe && !agentJustStarted) {
            findings.add(new Finding(
                    FindingCode.VIP_NOT_SERVED,
                    address,
                    "No container is ready to serve VIP " + address,
                    "Clients cannot reach the service at that address.",
                    List.of(
                            "sudo docker ps -a --filter label=holdfast.address   # on each host; start or repair the container for "
                                    + address,
                            "sudo holdfast address remove " + address + "   # only if you no longer need this VIP")));
        }
        return findings.build();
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
        return Optional.of(
                new Finding(
                        FindingCode.VIP_CLAIMED_TWICE,
                        address,
                        String.join(" and ", services) + " claim VIP " + address + " but publish different ports",
                        "Clients can reach only the services that run on the host that owns the VIP.",
                        List.of(
                                "Publish the same ports on all of these services, or give each one its own VIP in its holdfast.address label.")));
    }

    /** Checks this host's VRRP instance for one VIP: whether it can run, and whether its container responds. */
    private static Stream<Finding> checkVrrpInstance(Router router, String host, World world) {
        AddressTracking local = world.addressTracking();

        if (router.kind() == Kind.UNUSABLE) {
            return Stream.of(new Finding(
                    FindingCode.VIP_UNUSABLE,
                    router.address(),
                    "Service VIP " + router.address() + " cannot fail over to " + host,
                    "Either the configuration of " + host
                            + " has no VRRP instance of the same IP version, or another instance uses the VIP's virtual router ID.",
                    List.of(
                            "If " + host
                                    + " has no instance of that IP version, add one to its configuration file and run sudo holdfast reload. Otherwise, choose a new ID:",
                            "sudo holdfast address remove " + router.address()
                                    + "   # the VIP is unreachable until you run the next command",
                            "sudo holdfast address allow " + router.address() + "   # on " + host)));
        }
        AddressTracking.Assessment assessment = local.assessments().get(router.address());
        if (assessment == null
                || !hasLastingPortFailure(assessment.portStatus(), world)
                || local.report().claimStateFor(router.address()) != State.READY) {
            return Stream.empty();
        }
        return Stream.of(
                new Finding(
                        FindingCode.PORTS_UNREACHABLE,
                        host,
                        host + " cannot serve VIP " + router.address(),
                        host + " leaves the VIP to other hosts, because " + assessment.explanation() + ".",
                        List.of(
                                "sudo docker ps --filter label=holdfast.address   # on " + host
                                        + "; check that the container is running, and read its log",
                                "sysctl net.ipv4.ip_forward   # must be 1; also check that the firewall allows the port from the other hosts")));
    }

    private static boolean hasLastingPortFailure(AddressTracking.PortStatus ports, World world) {
        boolean otherHostServesMorePorts = ports.comparison() == AddressTracking.PortComparison.BEHIND
                && !ports.missingPorts().isEmpty();
        boolean inGracePeriod = ports.since().isYoungerThan(PORT_GRACE_PERIOD, world.now());
        return otherHostServesMorePorts && !inGracePeriod;
    }

    private static Stream<Finding> checkContainer(Claimant container, Set<String> allowed, String host) {
        String name = container.service();
        Stream<String> claimedAddresses =
                Claimant.parseAddresses(container.label()).stream().filter(allowed::contains);
        if (container.inherited()) {
            return claimedAddresses.map(address -> new Finding(
                            FindingCode.VIP_LABEL_MISPLACED,
                            name,
                            name + " cannot claim VIP " + address,
                            "Its holdfast.address label is inherited from its image, so Holdfast ignores the label.",
                            List.of(
                                    "Rebuild the image without the label. If the container should have the VIP, set the label on the container instead."))
                    .failingOn(List.of(address)));
        }
        return Stream.concat(
                checkLabel(name, container.label(), allowed),
                claimedAddresses.flatMap(address -> checkBindings(container, address, host).stream()));
    }

    /** Reports a container whose main port (its lowest), or all of whose ports, are not published at the VIP. */
    private static Optional<Finding> checkBindings(Claimant container, String address, String host) {
        InetAddress literal = InetAddress.ofLiteral(address);
        Optional<Integer> missingPort = container.findUnreachableMainPort(literal);
        // Docker removes the port bindings of a stopping container, so their absence is not a mistake.
        boolean isOutOfService = !container.state().isBetterThan(State.STOPPING);
        if (isOutOfService || (missingPort.isEmpty() && container.isReachableAt(literal))) {
            return Optional.empty();
        }
        String port = missingPort.map(String::valueOf).orElse("PORT");
        String problem = missingPort.isPresent() ? "Port " + port + " is not" : "No port is";
        String remedy = "Publish the port in host mode and redeploy: { target: TARGET_PORT, published: " + port
                + ", mode: host }";
        boolean isStandaloneContainer = container.taskId().isEmpty();
        if (isStandaloneContainer) {
            remedy = "Recreate the container with the port mapping \"" + port
                    + ":TARGET_PORT\", bound to all addresses or to " + address + ".";
        }
        return Optional.of(new Finding(
                FindingCode.VIP_PORT_NOT_PUBLISHED,
                container.service(),
                "Clients cannot reach " + container.service() + " on " + host + " at VIP " + address,
                problem + " published at the VIP.",
                List.of(remedy)));
    }

    private static Stream<Finding> checkLabel(String service, String label, Set<String> allowed) {
        return Claimant.parseAddresses(label).stream()
                .filter(address -> !allowed.contains(address))
                .map(address -> notAllowed(service, address));
    }

    private static Finding notAllowed(String service, String address) {
        if (AdvertiseAddress.parseLiteral(address).isEmpty()) {
            return new Finding(
                    FindingCode.VIP_NOT_ALLOWED,
                    service,
                    "The holdfast.address label of " + service + " is not an IP address",
                    "Holdfast ignores the label, so the service has no VIP.",
                    List.of(
                            "Redeploy with a plain IP address in the label, without a prefix length or port, as in holdfast.address: 192.168.1.53"));
        }
        return new Finding(
                FindingCode.VIP_NOT_ALLOWED,
                service,
                service + " claims VIP " + address + ", which has not been allowed",
                "Holdfast ignores the claim, so clients cannot reach the service at that address.",
                List.of("sudo holdfast address allow " + address
                        + "   # if no other device uses this address; otherwise correct the label"));
    }

    private static Stream<Finding> checkService(SwarmService service, Set<String> allowed) {
        String name = service.name();
        if (service.addressLabel().isEmpty()) {
            // The containers have no address label. Check whether it was put on the service by mistake.
            if (service.labels().get(Claimant.LABEL) == null) {
                return Stream.empty();
            }
            return Stream.of(new Finding(
                            FindingCode.VIP_LABEL_MISPLACED,
                            name,
                            name + " has its holdfast.address label under deploy.labels",
                            "Holdfast reads the label only from containers, so the service has no VIP.",
                            List.of(
                                    "Move the label to labels, at the same level as image, and redeploy. With docker service create, use --container-label."))
                    .failingOn(
                            List.copyOf(Claimant.parseAddresses(service.labels().get(Claimant.LABEL)))));
        }
        List<String> ingressPortRemedies = service.ports().stream()
                .filter(SwarmService.PublishedPort::ingress)
                .map(port -> "Publish the port in host mode and redeploy: { target: TARGET_PORT, published: "
                        + port.port() + ", protocol: " + port.protocol() + ", mode: host }")
                .limit(AddressReport.MAX_PORTS)
                .toList();
        Stream<Finding> labelFindings = checkLabel(name, service.addressLabel().get(), allowed);
        if (ingressPortRemedies.isEmpty()) {
            return labelFindings;
        }
        Finding hidesClients = new Finding(
                FindingCode.CLIENT_IP_HIDDEN,
                name,
                name + " cannot see the IP addresses of its clients",
                "It has its own VIP, but publishes a port through the ingress routing mesh, which rewrites source addresses.",
                ingressPortRemedies);
        return Stream.concat(labelFindings, Stream.of(hidesClients));
    }
}

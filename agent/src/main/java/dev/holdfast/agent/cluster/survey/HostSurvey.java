package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.swarm.DataFindings;
import dev.holdfast.agent.findings.swarm.SubnetOverlap;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.HalfOpenSocket;
import dev.holdfast.swarm.sense.Sensors;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.neighbors.ArpPing;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Inspects this host for {@code holdfast init} and {@code join}, without changing anything. The record is a snapshot of
 * the network setup and the Swarm's nodes, from which those commands derive their defaults. Two further inspections run
 * on demand: {@link #scanForVip} looks for the current owner of a VIP, and {@link #inspectSwarm} looks for problems in
 * the Swarm.
 *
 * @param interfaces the host's network interfaces
 * @param nodeNames the host names of the Swarm's nodes, managers first; empty if Docker cannot list them
 * @param nodeAddresses the known addresses of those nodes
 */
public record HostSurvey(
        String hostName,
        List<InterfaceInfo> interfaces,
        Optional<DefaultGateway.DefaultRoute> defaultRoute,
        List<String> nodeNames,
        List<IpAddress> nodeAddresses) {
    /**
     * How long to listen for VRRP advertisements: three of keepalived's default one-second intervals, plus a margin.
     */
    private static final Duration LISTEN_TIME = Duration.ofMillis(3_200);

    /** How much longer to listen if the VIP is in use but no advertisement arrived, in case the interval is longer. */
    private static final Duration EXTRA_LISTEN_TIME = Duration.ofSeconds(7);

    private static final Duration PING_TIMEOUT = Duration.ofMillis(500);

    private static final Set<IpAddress> UNSPECIFIED = Set.of(IpAddress.parse("0.0.0.0"), IpAddress.parse("::"));

    public HostSurvey {
        interfaces = List.copyOf(interfaces);
        nodeNames = List.copyOf(nodeNames);
        nodeAddresses = List.copyOf(nodeAddresses);
    }

    /** Returns whether any of the addresses is assigned to an interface of this host. */
    public boolean hasAnyAddress(Collection<IpAddress> addresses) {
        return interfaces.stream()
                .flatMap(nic -> nic.addresses().stream())
                .anyMatch(own -> addresses.contains(own.address()));
    }

    /**
     * Reads this host's name, interfaces, default route and Swarm nodes.
     *
     * @param docker the address of the Docker daemon
     * @throws EngineException if the kernel does not list its interfaces
     */
    public static HostSurvey collect(URI docker) throws EngineException {
        List<SwarmNode> nodes = List.of();
        if (mayBeInstalled(docker)) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new DockerConnection(docker));
            nodes = swarmNodes(gateway.observe());
        }
        return of(nodes);
    }

    /** Returns false only if Docker's address is a Unix socket that does not exist. */
    private static boolean mayBeInstalled(URI docker) {
        return !"unix".equals(docker.getScheme()) || Files.exists(Path.of(docker.getPath()));
    }

    /**
     * Returns findings for overlay networks that overlap with this host's, and for services that Swarm could
     * reschedule onto a node that lacks their local data. The list is empty unless this
     * host is a manager of a Swarm that has a leader.
     */
    public static List<Finding> inspectSwarm(URI docker) {
        if (!mayBeInstalled(docker)) {
            return List.of();
        }
        DockerConnection client = new DockerConnection(docker);
        Timestamp now = HealClock.system().timestamp();
        SwarmSnapshot snapshot = SwarmClassifier.classify(new DockerSwarmGateway(client).observe(), now.nanos());
        if (snapshot.state() != SwarmState.HAS_LEADER) {
            return List.of();
        }
        ServiceGateway services = new DockerServiceGateway(client);
        ApiReply<Workload> workload = Sensors.workload(services);
        List<Finding> findings = new ArrayList<>();
        if (workload instanceof ApiReply.Ok<Workload>(Workload listed)
                && services.listOverlayNetworks() instanceof ApiReply.Ok<List<OverlayNetwork>>(var networks)) {
            findings.addAll(SubnetOverlap.check(
                    networks, LocalAddresses.ofThisHost().subnets(), listed.services(), /* portsFail= */ false));
        }
        findings.addAll(DataFindings.of(snapshot, workload, services.listTaskContainers(), now));
        return List.copyOf(findings);
    }

    /** Like {@link #collect}, without the Swarm's nodes. */
    public static HostSurvey collectWithoutDocker() throws EngineException {
        return of(List.of());
    }

    private static HostSurvey of(List<SwarmNode> nodes) {
        return new HostSurvey(
                HoconLoader.kernelHostName(),
                NetworkScan.interfaces(),
                DefaultGateway.defaultRoute(),
                nodes.stream().map(SwarmNode::name).distinct().toList(),
                nodes.stream().flatMap(HostSurvey::address).distinct().toList());
    }

    private static List<SwarmNode> swarmNodes(DockerReplies replies) {
        if (!(replies.nodes() instanceof ApiReply.Ok<List<SwarmNode>>(List<SwarmNode> nodes))) {
            return List.of();
        }
        return hostsAmong(nodes);
    }

    /** Returns the nodes that stand for running hosts, managers first and then by name. */
    static List<SwarmNode> hostsAmong(List<SwarmNode> nodes) {
        Comparator<SwarmNode> managersFirst = Comparator.comparing(node -> !node.isManagerByRole());
        return nodes.stream()
                // Skip Down nodes, because Swarm keeps listing a decommissioned node until someone removes it. A host
                // that is only powered off gets its priority when it joins.
                .filter(node -> node.hostname().isPresent() && node.state() != NodeState.DOWN)
                .sorted(managersFirst.thenComparing(SwarmNode::name))
                .toList();
    }

    /** Returns the node's address, or nothing for a node that has never connected. */
    private static Stream<IpAddress> address(SwarmNode node) {
        try {
            return node.hostAddress().map(IpAddress::parse).filter(address -> !UNSPECIFIED.contains(address)).stream();
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }

    /**
     * Finds the current owner of a VIP, on this host or in the interface's network. Blocks for about 3 s, or 10 s if
     * the address is in use but not advertised.
     *
     * @throws InitRefusedException if the interface has no link, a Holdfast cluster already owns the VIP, or this
     *     process may not open a raw socket
     */
    public VipScan scanForVip(IpAddress vip, InterfaceInfo nic) throws InitRefusedException, InterruptedException {
        if (hasAnyAddress(Set.of(vip))) {
            return new VipScan(identifyLocalHolder(vip), Set.of(), /* respondsToPing= */ false);
        }
        if (!nic.carrier()) {
            throw new InitRefusedException(
                    InitRefusal.NO_LINK,
                    "cannot check whether the VIP is already in use: " + nic.name() + " has no link; connect it first");
        }
        if (isPeerPortOpen(vip)) {
            throw new InitRefusedException(
                    InitRefusal.CLUSTER_RUNS,
                    "Holdfast already manages " + vip
                            + " on another host. To add this host to that cluster, run: sudo holdfast join " + vip);
        }
        Set<ObservedAdvertisement> advertisements = listenForAdvertisements(nic, vip.family(), LISTEN_TIME);
        boolean isAdvertised =
                advertisements.stream().anyMatch(router -> router.addresses().contains(vip));
        if (isAdvertised || !respondsToPing(vip, nic)) {
            return new VipScan(VipScan.LocalHolder.NOTHING, advertisements, /* respondsToPing= */ false);
        }
        // The address is in use, but no advertisement for it has arrived yet.
        Set<ObservedAdvertisement> laterAdvertisements = listenForAdvertisements(nic, vip.family(), EXTRA_LISTEN_TIME);
        return new VipScan(VipScan.LocalHolder.NOTHING, laterAdvertisements, /* respondsToPing= */ true);
    }

    /** Returns whether the agents' peer port is open at the address, which indicates an agent that has a token. */
    private static boolean isPeerPortOpen(IpAddress address) {
        try {
            HalfOpenSocket.connect(
                            new InetSocketAddress(address.toInetAddress(), PeersConfig.DEFAULT_PORT), PING_TIMEOUT)
                    .close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static VipScan.LocalHolder identifyLocalHolder(IpAddress own) {
        if (isPeerPortOpen(own)) {
            return VipScan.LocalHolder.HOLDFAST;
        }
        boolean keepalived = ProcessHandle.allProcesses()
                .flatMap(process -> process.info().command().stream())
                .anyMatch(command -> command.endsWith("/keepalived"));
        return keepalived ? VipScan.LocalHolder.KEEPALIVED : VipScan.LocalHolder.HOST;
    }

    private static Set<ObservedAdvertisement> listenForAdvertisements(
            InterfaceInfo nic, IpFamily family, Duration duration) throws InitRefusedException, InterruptedException {
        Transport.Multicast defaultMulticast = new Transport.Multicast(Optional.empty());
        try {
            return NetworkScan.listen(nic.index(), family, Set.of(defaultMulticast.group(family)), duration);
        } catch (EngineException e) {
            throw new InitRefusedException(
                    InitRefusal.CAN_NOT_LISTEN,
                    "cannot check whether the VIP is already in use: " + e.getMessage() + "; run it with sudo");
        }
    }

    /**
     * Returns whether any host responds at the address. IPv4 uses ARP, which also works for an address outside this
     * host's subnets, such as a hosting provider's failover address.
     */
    private static boolean respondsToPing(IpAddress vip, InterfaceInfo nic) {
        try {
            if (vip.family() != IpFamily.IPV4) {
                return vip.toInetAddress().isReachable((int) PING_TIMEOUT.toMillis());
            }
            for (VipAddress own : nic.addresses()) {
                if (own.address().family() == IpFamily.IPV4) {
                    Set<Long> ignoredMacs = probeRouterMacs(vip, own);
                    return ArpPing.macOf(vip, own.address(), ignoredMacs, PING_TIMEOUT)
                            .isPresent();
                }
            }
            return false;
        } catch (IOException | UncheckedIOException | SystemCallException e) {
            return false;
        }
    }

    /**
     * Returns the MAC addresses whose ARP replies must be ignored, because a router with proxy ARP replies for every
     * address outside the subnet.
     */
    private static Set<Long> probeRouterMacs(IpAddress vip, VipAddress own) {
        boolean vipIsOutsideSubnet = !own.networkContains(vip);
        Set<Long> macs = new HashSet<>();
        for (InetAddress gateway : DefaultGateway.ipv4Routers()) {
            IpAddress router = IpAddress.of(gateway.getAddress());
            if (vipIsOutsideSubnet && !router.equals(vip)) {
                ArpPing.macOf(router, own.address(), Set.of(), PING_TIMEOUT).ifPresent(macs::add);
            }
        }
        return macs;
    }
}

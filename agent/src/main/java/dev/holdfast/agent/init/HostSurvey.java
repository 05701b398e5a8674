package dev.holdfast.agent.init;

import dev.holdfast.agent.config.HoconLoader;
import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.DataFindings;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.docker.EngineClient;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.probe.HalfOpenSocket;
import dev.holdfast.swarm.sense.Sensors;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.neighbours.ArpPing;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Facts about this host, Docker and the network, and how {@code holdfast init} gathers them. Changes nothing.
 *
 * @param hostName its name
 * @param cards its network interfaces
 * @param route its default route
 * @param nodes the names of the Swarm's nodes, managers first; empty if Docker can't list them
 * @param nodeAddresses their addresses, in the same order
 */
public record HostSurvey(
        String hostName,
        List<InterfaceInfo> cards,
        Optional<DefaultGateway.DefaultRoute> route,
        List<String> nodes,
        List<IpAddress> nodeAddresses) {
    /** Three adverts at keepalived's default of one each second, plus a margin. */
    private static final Duration LISTEN_TIME = Duration.ofMillis(3_200);

    /** Extra time if a host has the address but sent no advert: its interval may be longer. */
    private static final Duration EXTRA_LISTEN_TIME = Duration.ofSeconds(7);

    private static final Duration PING_TIMEOUT = Duration.ofMillis(500);

    private static final Set<IpAddress> UNSPECIFIED = Set.of(IpAddress.parse("0.0.0.0"), IpAddress.parse("::"));

    /** Copies the lists. */
    public HostSurvey {
        cards = List.copyOf(cards);
        nodes = List.copyOf(nodes);
        nodeAddresses = List.copyOf(nodeAddresses);
    }

    /** Whether one of these addresses is on this host. */
    public boolean has(Collection<IpAddress> addresses) {
        return cards.stream()
                .flatMap(card -> card.addresses().stream())
                .anyMatch(own -> addresses.contains(own.address()));
    }

    /**
     * Reads this host's name, interfaces, default route and Swarm nodes.
     *
     * @param docker where the engine listens
     * @throws EngineException if the kernel does not list its interfaces
     */
    public static HostSurvey collect(URI docker) throws EngineException {

        List<SwarmNode> nodes = List.of();
        if (exists(docker)) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(docker));
            nodes = swarmNodes(gateway.observe());
        }
        return of(nodes);
    }

    private static boolean exists(URI docker) {
        return !"unix".equals(docker.getScheme()) || Files.exists(Path.of(docker.getPath()));
    }

    /** {@return the services that Swarm could start without their data} Only a manager with a leader knows them. */
    public static List<Finding> dataAtRisk(URI docker) {
        if (!exists(docker)) {
            return List.of();
        }
        EngineClient client = new EngineClient(docker);
        Moment now = HealClock.system().moment();
        SwarmSnapshot seen = SwarmClassifier.classify(new DockerSwarmGateway(client).observe(), now.nanos());
        ServiceGateway services = new DockerServiceGateway(client);
        return seen.state() == SwarmState.HAS_LEADER
                ? DataFindings.of(seen, Sensors.workload(services), services.containers(), now)
                : List.of();
    }

    /** Like {@link #collect}, without the Swarm's nodes. */
    public static HostSurvey withoutDocker() throws EngineException {
        return of(List.of());
    }

    private static HostSurvey of(List<SwarmNode> nodes) {
        return new HostSurvey(
                HoconLoader.kernelHostName(),
                NetworkScan.networkCards(),
                DefaultGateway.defaultRoute(),
                nodes.stream().map(SwarmNode::hostname).distinct().toList(),
                nodes.stream().flatMap(HostSurvey::address).distinct().toList());
    }

    private static List<SwarmNode> swarmNodes(EngineReplies replies) {
        return replies.nodes() instanceof ApiReply.Ok<List<SwarmNode>>(List<SwarmNode> nodes)
                ? nodes.stream()
                        .filter(node -> !node.hostname().isEmpty())
                        .sorted(Comparator.comparing((SwarmNode node) -> !node.isManagerByRole())
                                .thenComparing(SwarmNode::hostname))
                        .toList()
                : List.of();
    }

    /** A node that has never connected has no address. */
    private static Stream<IpAddress> address(SwarmNode node) {
        try {
            IpAddress address = IpAddress.parse(node.hostAddress());
            return UNSPECIFIED.contains(address) ? Stream.empty() : Stream.of(address);
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }

    /**
     * Finds out who has an address, here or in the interface's network. Takes 3 s, or 10 s if a host has it but sends no advert.
     *
     * @throws InitRefusedException if the interface has no link, or this process may not listen
     */
    public VipHolderToJoin find(IpAddress vip, InterfaceInfo card) throws InitRefusedException, InterruptedException {
        if (has(Set.of(vip))) {
            return new VipHolderToJoin(holder(vip), Set.of(), false);
        }
        if (!card.carrier()) {
            throw new InitRefusedException(
                    InitRefusal.NO_LINK,
                    "can't check whether another host has the address: " + card.name()
                            + " has no link; connect it first");
        }
        if (hasChannel(vip)) {
            throw new InitRefusedException(
                    InitRefusal.CLUSTER_RUNS,
                    "Holdfast has " + vip + " on another host. To add this host: sudo holdfast join " + vip);
        }
        Set<ObservedAdvert> heard = routersOn(card, vip.family(), LISTEN_TIME);
        if (heard.stream().anyMatch(router -> router.addresses().contains(vip)) || !answers(vip, card)) {
            return new VipHolderToJoin(VipHolderToJoin.Here.NOTHING, heard, false);
        }
        return new VipHolderToJoin(
                VipHolderToJoin.Here.NOTHING, routersOn(card, vip.family(), EXTRA_LISTEN_TIME), true);
    }

    /** Whether something listens at the channel's port, as an agent with a secret does. */
    private static boolean hasChannel(IpAddress address) {
        try {
            HalfOpenSocket.connect(new InetSocketAddress(address.toInetAddress(), PeersConfig.PORT), PING_TIMEOUT)
                    .close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static VipHolderToJoin.Here holder(IpAddress own) {
        if (hasChannel(own)) {
            return VipHolderToJoin.Here.HOLDFAST;
        }
        boolean keepalived = ProcessHandle.allProcesses()
                .flatMap(process -> process.info().command().stream())
                .anyMatch(command -> command.endsWith("/keepalived"));
        return keepalived ? VipHolderToJoin.Here.KEEPALIVED : VipHolderToJoin.Here.HOST;
    }

    private static Set<ObservedAdvert> routersOn(InterfaceInfo card, IpFamily family, Duration howLong)
            throws InitRefusedException, InterruptedException {
        Transport.Multicast defaultMulticast = new Transport.Multicast(Optional.empty());
        try {
            return NetworkScan.overhear(card.index(), family, Set.of(defaultMulticast.group(family)), howLong);
        } catch (EngineException e) {
            throw new InitRefusedException(
                    InitRefusal.CAN_NOT_LISTEN,
                    "can't check whether another host has the address: " + e.getMessage() + "; run it with sudo");
        }
    }

    /** Also asks for an address outside the subnets of this host, such as a provider's failover address. */
    private static boolean answers(IpAddress vip, InterfaceInfo card) {
        try {
            return vip.family() == IpFamily.IPV4
                    ? card.addresses().stream()
                            .filter(own -> own.address().family() == IpFamily.IPV4)
                            .findFirst()
                            .map(own -> ArpPing.macOf(vip, own.address(), routerMacs(vip, own), PING_TIMEOUT)
                                    .isPresent())
                            .orElse(false)
                    : vip.toInetAddress().isReachable((int) PING_TIMEOUT.toMillis());
        } catch (IOException | UncheckedIOException | SystemCallException e) {
            return false;
        }
    }

    /** A router with proxy ARP answers for every address outside the subnet. */
    private static Set<Long> routerMacs(IpAddress vip, VipAddress own) {
        return DefaultGateway.ipv4Routers().stream()
                .map(router -> IpAddress.of(router.getAddress()))
                .filter(router -> !own.networkContains(vip) && !router.equals(vip))
                .flatMap(router -> ArpPing.macOf(router, own.address(), Set.of(), PING_TIMEOUT).stream()
                        .boxed())
                .collect(Collectors.toSet());
    }
}

package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.triage.StaleNodes;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Creates the {@link HostReport} of this host, serves it to the other agents, and collects the reports of all hosts for
 * the {@link ClusterMonitor}.
 */
public final class StatusService {

    private final Supplier<Optional<AgentSnapshot>> snapshots;
    private final Supplier<HoldfastConfig> config;
    private final Supplier<MemberList> members;

    private final ClusterStatusCollector collector;

    /**
     * Creates the service.
     *
     * @param snapshots supplies this agent's status, or empty if its event loop does not respond
     */
    public StatusService(
            Supplier<Optional<AgentSnapshot>> snapshots,
            Supplier<HoldfastConfig> config,
            Peers peers,
            Supplier<MemberList> members) {
        this.members = members;
        this.snapshots = snapshots;
        this.config = config;
        this.collector = new ClusterStatusCollector(
                (agent, request) -> peers.ask(agent, request, ClusterStatusCollector.TIMEOUT));
    }

    /** Returns this agent's status, or empty if its event loop does not respond. */
    public Optional<AgentSnapshot> snapshot() {
        return snapshots.get();
    }

    /** Returns this agent's report, or empty if its event loop does not respond. */
    public Optional<HostReport> localReport() {
        return snapshot().map(this::toReport);
    }

    /** Polls all hosts, which may take seconds. */
    ClusterReport collect(AgentSnapshot status) {
        HostReport report = toReport(status);
        ClusterReport.Agent local = ClusterReport.Agent.local(Optional.of(report.withAcceptedProblems()));
        List<ClusterReport.Agent> peers = collector.collect(
                status.instances().size(), report.serviceList(), expectedPeers(status), status.plannedWork());
        List<ClusterReport.Agent> agents =
                Stream.concat(Stream.of(local), peers.stream()).toList();
        return ClusterReport.of(agents, Instant.now());
    }

    /**
     * Returns the known peers, plus the hosts that are named in the configured VRRP priorities but have never joined. A
     * peer that is only a stale entry in the Swarm's node list (see {@link StaleNodes}) is left out, so that it is not
     * reported as a failed host.
     */
    private List<PeersStatus.Peer> expectedPeers(AgentSnapshot status) {
        List<PeersStatus.Peer> known = status.peers().agents();
        Stream<PeersStatus.Peer> unknown = config.get().vrrp().nodes().stream()
                .filter(name -> status.peers().enabled()
                        && !name.equals(status.node())
                        && members.get().entry(name).isEmpty()
                        && known.stream().flatMap(peer -> peer.name().stream()).noneMatch(name::equals))
                .sorted()
                .map(PeersStatus.Peer::neverContacted);
        Optional<StaleNodes> stale = status.healing()
                .map(healing -> new StaleNodes(
                        healing.round().world(), status.plannedWork().members()));
        return Stream.concat(known.stream(), unknown)
                .filter(peer -> stale.filter(nodes -> nodes.explains(peer)).isEmpty())
                .toList();
    }

    /** Handles another agent's status request. */
    public PeerReply handleStatusRequest(PeerRequest.Status request) {
        Optional<HostReport> report = snapshot()
                .map(status -> request.services()
                        ? toReport(status)
                        : HostReport.withoutServices(status, describeNetwork(status)))
                .map(HostReport::withAcceptedProblems);
        if (report.isEmpty()) {
            return new PeerReply.NoAnswer("its event loop is not responding");
        }
        String json = ReportCodec.writeForPeer(report.get(), request.brief());
        return new PeerReply.Status(new PeerReply.Document(json), Instant.now().getEpochSecond());
    }

    private HostReport toReport(AgentSnapshot status) {
        return HostReport.of(status, describeNetwork(status));
    }

    private HostReport.Network describeNetwork(AgentSnapshot status) {
        List<InetAddress> ownAddresses = ownAddresses();
        // Strip the IPv6 scope ID: it names a local interface, which is meaningless on another host.
        List<String> addresses = ownAddresses.stream()
                .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
                .toList();
        Optional<InetAddress> swarmAddress = status.healing()
                .flatMap(healing -> healing.round().world().docker().snapshot())
                .flatMap(SwarmSnapshot::nodeIp);
        Map<String, List<String>> interfaces = addressesByInterface(config.get(), ownAddresses, swarmAddress);
        return new HostReport.Network(addresses, interfaces, Optional.of(macAddresses(interfaces.keySet())));
    }

    private static List<String> macAddresses(Set<String> interfaceNames) {
        List<String> addresses = new ArrayList<>();
        try {
            for (String name : new TreeSet<>(interfaceNames)) {
                NetworkInterface found = NetworkInterface.getByName(name);
                byte[] address = found == null ? null : found.getHardwareAddress();
                if (address != null) {
                    addresses.add(HexFormat.ofDelimiter(":").formatHex(address));
                }
            }
        } catch (SocketException e) {
            // The interface has just been removed.
        }
        return addresses;
    }

    /** Returns this host's routable addresses, without the VIPs, which move between hosts. */
    private List<InetAddress> ownAddresses() {
        Set<InetAddress> virtual = config.get().swarm().vips();
        return LocalAddresses.ofThisHost().current().stream()
                .filter(address -> !virtual.contains(address) && !isServiceAddress(address))
                .filter(address -> !address.isLinkLocalAddress() && !address.isLoopbackAddress())
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
    }

    /** Returns whether the cluster allows a service's containers to claim the address. */
    private boolean isServiceAddress(InetAddress address) {
        return members.get().allows(address);
    }

    /** Returns the names of the interfaces that VRRP runs on, assigns addresses to, or tracks. */
    private static Set<String> vrrpInterfaceNames(HoldfastConfig config) {
        Set<String> used = new HashSet<>();
        for (InstanceConfig instance : config.vrrp().instances()) {
            used.add(instance.spec().interfaceName());
            instance.spec().addresses().forEach(vip -> used.add(instance.spec().deviceOf(vip)));
            instance.track().interfaces().forEach(tracked -> used.add(tracked.name()));
        }
        config.vrrp()
                .groups()
                .forEach(group -> group.track().interfaces().forEach(tracked -> used.add(tracked.name())));
        return used;
    }

    /** Returns this host's own addresses in CIDR notation, for each interface that VRRP or the Swarm uses. */
    private static Map<String, List<String>> addressesByInterface(
            HoldfastConfig config, List<InetAddress> ownAddresses, Optional<InetAddress> swarmAddress) {
        Set<String> used = vrrpInterfaceNames(config);
        Map<String, List<String>> interfaces = new HashMap<>();
        try {
            for (NetworkInterface networkInterface :
                    NetworkInterface.networkInterfaces().toList()) {
                for (InterfaceAddress assigned : networkInterface.getInterfaceAddresses()) {
                    InetAddress address = assigned.getAddress();
                    if (ownAddresses.contains(address)
                            && (used.contains(networkInterface.getName())
                                    || swarmAddress.equals(Optional.of(address)))) {
                        interfaces
                                .computeIfAbsent(networkInterface.getName(), _ -> new ArrayList<>())
                                .add(IpAddress.of(address.getAddress()) + "/" + assigned.getNetworkPrefixLength());
                    }
                }
            }
        } catch (SocketException e) {
            // The host has no interface with an address.
        }
        return interfaces;
    }
}

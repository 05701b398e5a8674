package dev.holdfast.agent.monitoring.firewall;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which test packets {@link FirewallProbes} exchanges with another host. Targets come only from this host's own
 * configuration and networks, so a remote request cannot direct packets at an arbitrary victim.
 *
 * @param swarm the latest state of the local Docker daemon's Swarm, if known
 * @param reportedOverlayPort the overlay's port as the managers report it, for a host that cannot ask Docker
 * @param interfaces this host's network interfaces
 */
record FirewallProbePlan(
        HoldfastConfig config,
        Optional<SwarmSnapshot> swarm,
        Optional<Integer> reportedOverlayPort,
        List<InterfaceInfo> interfaces) {
    /** The largest packet of an overlay network with Docker's default MTU. */
    private static final int MAX_PACKET_BYTES = 1500;
    /** The kernel's interface index for "unspecified". */
    private static final int ANY_INTERFACE = 0;

    private static final int NO_PORT = 0;
    private static final int NO_PADDING = 0;

    /** Returns whether the address belongs to another host in a local subnet, a unicast VRRP peer, or a Swarm node. */
    boolean isAllowedTarget(InetAddress remote) {
        IpAddress address = toIpAddress(remote);
        if (isOwnAddress(address) || remote.isLoopbackAddress()) {
            return false;
        }
        Stream<String> nodeAddresses = swarm.stream()
                .flatMap(snapshot -> Stream.concat(
                        snapshot.nodes().stream().flatMap(node -> node.address().stream()),
                        Manager.endpoints(snapshot.managers()).map(Endpoint::host)));
        boolean isInLocalSubnet = interfaces.stream().anyMatch(nic -> isOnLink(nic, remote));
        boolean isUnicastPeer = config.vrrp().specs().stream()
                .anyMatch(spec -> spec.transport().peerAddresses().contains(address));
        return isInLocalSubnet || isUnicastPeer || nodeAddresses.anyMatch(address.toString()::equals);
    }

    boolean isOwnAddress(IpAddress address) {
        return interfaces.stream()
                .flatMap(nic -> nic.addresses().stream())
                .anyMatch(assigned -> assigned.address().equals(address));
    }

    /** Returns the index of the interface on which the address is a unicast peer, or {@link #ANY_INTERFACE}. */
    int ifindexOfPeer(IpAddress peer) {
        return config.vrrp().specs().stream()
                .filter(spec -> spec.transport().peerAddresses().contains(peer))
                .mapToInt(this::ifindex)
                .findFirst()
                .orElse(ANY_INTERFACE);
    }

    /** Returns the source address of this host's packets to {@code remote}. */
    InetAddress sourceAddressFor(InetAddress remote) throws IOException {
        for (InstanceSpec spec : config.vrrp().specs()) {
            Optional<IpAddress> source = spec.transport().source();
            if (source.isPresent() && spec.transport().peerAddresses().contains(toIpAddress(remote))) {
                return toScopedAddress(source.get(), ifindex(spec));
            }
        }
        try (DatagramSocket route = new DatagramSocket()) {
            // Connecting a UDP socket only performs a route lookup; nothing is sent.
            route.connect(new InetSocketAddress(remote, config.peers().listen().getPort()));
            return toScopedAddress(
                    toIpAddress(route.getLocalAddress()), remote instanceof Inet6Address ipv6 ? ipv6.getScopeId() : 0);
        }
    }

    /** Returns a test packet for each kind of traffic that must pass between the two addresses. */
    Map<RequiredTraffic, ProbePacket> packets(InetAddress local, InetAddress remote) throws IOException {
        Map<RequiredTraffic, ProbePacket> packets = vrrpPackets(local, remote);
        if (!remote.isLinkLocalAddress()) {
            packets.putAll(tcpAndUdpPackets(local, remote));
        }
        return packets;
    }

    /** Returns the VRRP test packets. Multicast is tested only on a link that the remote host shares. */
    private Map<RequiredTraffic, ProbePacket> vrrpPackets(InetAddress local, InetAddress remote) {
        Map<RequiredTraffic, ProbePacket> packets = new LinkedHashMap<>();
        for (InstanceSpec spec : config.vrrp().specs()) {
            int ifindex = ifindex(spec);
            Optional<IpAddress> source = spec.transport().source();
            boolean maySendFromLocal = source.isEmpty() || source.get().equals(toIpAddress(local));
            if (spec.transport() instanceof Transport.Multicast multicast
                    && interfaces.stream().anyMatch(nic -> nic.index() == ifindex && isOnLink(nic, remote))) {
                IpAddress unspecified = new IpAddress(spec.family(), 0, 0);
                packets.put(
                        RequiredTraffic.ofAdvertisements(spec),
                        vrrpPacket(ifindex, source.orElse(unspecified), multicast.group(spec.family())));
            } else if (spec.transport().peerAddresses().contains(toIpAddress(remote)) && maySendFromLocal) {
                packets.put(
                        RequiredTraffic.ofAdvertisements(spec),
                        vrrpPacket(ifindex, toIpAddress(local), toIpAddress(remote)));
            }
        }
        return packets;
    }

    private static ProbePacket vrrpPacket(int ifindex, IpAddress source, IpAddress destination) {
        return new ProbePacket(Linux.IPPROTO_VRRP, NO_PORT, NO_PADDING, ifindex, source, destination);
    }

    private Map<RequiredTraffic, ProbePacket> tcpAndUdpPackets(InetAddress local, InetAddress remote)
            throws IOException {
        List<RequiredTraffic> ports = new ArrayList<>(RequiredTraffic.ofAgents(
                config, listenAddress -> listenAddress.isAnyLocalAddress() || listenAddress.equals(local)));
        // The Swarm's ports are tested from the node's Swarm address, or from any address if it has none yet.
        Optional<String> swarmAddress = swarm.flatMap(SwarmSnapshot::nodeAddress);
        if (config.swarm().enabled()
                && (swarmAddress.isEmpty()
                        || swarmAddress.get().equals(toIpAddress(local).toString()))) {
            ports.addAll(swarmTraffic());
        }
        NetworkInterface nic = NetworkInterface.getByInetAddress(local);
        int maxSize = nic == null ? MAX_PACKET_BYTES : Math.min(MAX_PACKET_BYTES, nic.getMTU());
        Map<RequiredTraffic, ProbePacket> packets = new LinkedHashMap<>();
        for (RequiredTraffic traffic : ports) {
            int paddedSize = traffic.large() ? maxSize : NO_PADDING;
            packets.put(
                    traffic,
                    new ProbePacket(
                            traffic.protocol(),
                            traffic.port(),
                            paddedSize,
                            ANY_INTERFACE,
                            toIpAddress(local),
                            toIpAddress(remote)));
        }
        return packets;
    }

    /** Returns the traffic that the Swarm needs, or nothing if the Swarm is not monitored. */
    List<RequiredTraffic> swarmTraffic() {
        return config.swarm().enabled() ? RequiredTraffic.ofSwarm(overlayPort()) : List.of();
    }

    int overlayPort() {
        return swarm.flatMap(SwarmSnapshot::cluster)
                .map(ClusterFacts::overlayPort)
                .or(() -> reportedOverlayPort)
                .orElse(ClusterFacts.DEFAULT_OVERLAY_PORT);
    }

    /** Returns the index of the instance's interface, or {@link #ANY_INTERFACE} if that interface does not exist. */
    int ifindex(InstanceSpec spec) {
        return interfaces.stream()
                .filter(nic -> nic.name().equals(spec.interfaceName()))
                .mapToInt(InterfaceInfo::index)
                .findAny()
                .orElse(ANY_INTERFACE);
    }

    private static boolean isOnLink(InterfaceInfo nic, InetAddress remote) {
        return (remote instanceof Inet6Address ipv6 && ipv6.isLinkLocalAddress())
                ? ipv6.getScopeId() == nic.index()
                : nic.addresses().stream().anyMatch(own -> own.networkContains(toIpAddress(remote)));
    }

    /** Converts the address, adding the interface as the scope that an IPv6 link-local address needs. */
    static InetAddress toScopedAddress(IpAddress address, int ifindex) {
        boolean needsScope = address.family() == IpFamily.IPV6 && address.isLinkLocal();
        return needsScope ? InetAddress.ofLiteral(address + "%" + ifindex) : address.toInetAddress();
    }

    static IpAddress toIpAddress(InetAddress address) {
        return IpAddress.of(address.getAddress());
    }
}

package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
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

/** Decides which test packets this host exchanges with another. Only this host's own settings count, never a request. */
record FirewallProbePlan(HoldfastConfig config, Optional<SwarmSnapshot> swarm, List<InterfaceInfo> cards) {
    /** The largest packet of an overlay network with Docker's default MTU. */
    private static final int MAX_PACKET_BYTES = 1500;

    /** Whether the address is another host in one of this host's networks, a unicast peer, or a node of the Swarm. */
    boolean allows(InetAddress remote) {
        IpAddress address = ip(remote);
        Stream<String> nodes = swarm.stream()
                .flatMap(seen -> Stream.concat(
                        seen.nodes().stream().map(SwarmNode::address),
                        Manager.endpoints(seen.managers()).map(Endpoint::host)));
        return !isOwn(address)
                && !remote.isLoopbackAddress()
                && (cards.stream().anyMatch(card -> isOn(card, remote))
                        || config.vrrp().specs().stream()
                                .anyMatch(spec -> peers(spec).contains(address))
                        || nodes.anyMatch(address.toString()::equals));
    }

    boolean isOwn(IpAddress address) {
        return cards.stream()
                .flatMap(card -> card.addresses().stream())
                .anyMatch(each -> each.address().equals(address));
    }

    /** The interface on which that address is a unicast peer; 0 if there is none. */
    int ifindexOfPeer(IpAddress peer) {
        return config.vrrp().specs().stream()
                .filter(spec -> peers(spec).contains(peer))
                .mapToInt(this::ifindex)
                .findFirst()
                .orElse(0);
    }

    /** The address that this host uses towards the other. */
    InetAddress source(InetAddress remote) throws IOException {
        for (InstanceSpec spec : config.vrrp().specs()) {
            Optional<IpAddress> source = spec.transport().source();
            if (source.isPresent() && peers(spec).contains(ip(remote))) {
                return scoped(source.get(), ifindex(spec));
            }
        }
        try (DatagramSocket route = new DatagramSocket()) {
            // This sends nothing.
            route.connect(new InetSocketAddress(remote, config.peers().listen().getPort()));
            return scoped(ip(route.getLocalAddress()), remote instanceof Inet6Address ipv6 ? ipv6.getScopeId() : 0);
        }
    }

    /** Packets go only to the other host, or to a multicast group that it can reach itself. */
    Map<RequiredTraffic, ProbePacket> packets(InetAddress local, InetAddress remote) throws IOException {
        Map<RequiredTraffic, ProbePacket> packets = new LinkedHashMap<>();
        for (InstanceSpec spec : config.vrrp().specs()) {
            int ifindex = ifindex(spec);
            Optional<IpAddress> source = spec.transport().source();
            if (spec.transport() instanceof Transport.Multicast to
                    && cards.stream().anyMatch(card -> card.index() == ifindex && isOn(card, remote))) {
                IpAddress from = source.orElseGet(() -> new IpAddress(spec.family(), 0, 0));
                packets.put(
                        RequiredTraffic.adverts(spec),
                        new ProbePacket(Linux.IPPROTO_VRRP, 0, 0, ifindex, from, to.group(spec.family())));
            } else if (peers(spec).contains(ip(remote)) && source.stream().allMatch(ip(local)::equals)) {
                packets.put(
                        RequiredTraffic.adverts(spec),
                        new ProbePacket(Linux.IPPROTO_VRRP, 0, 0, ifindex, ip(local), ip(remote)));
            }
        }
        if (remote.isLinkLocalAddress()) {
            return packets;
        }
        List<RequiredTraffic> ports =
                new ArrayList<>(RequiredTraffic.ofAgents(config, at -> at.isAnyLocalAddress() || at.equals(local)));
        String swarmAddress = swarm.map(SwarmSnapshot::nodeAddress).orElse("");
        if (config.swarm().enabled()
                && (swarmAddress.isEmpty() || swarmAddress.equals(ip(local).toString()))) {
            ports.addAll(swarmTraffic());
        }
        NetworkInterface card = NetworkInterface.getByInetAddress(local);
        int large = card == null ? MAX_PACKET_BYTES : Math.min(MAX_PACKET_BYTES, card.getMTU());
        for (RequiredTraffic each : ports) {
            packets.put(
                    each,
                    new ProbePacket(each.protocol(), each.port(), each.large() ? large : 0, 0, ip(local), ip(remote)));
        }
        return packets;
    }

    List<RequiredTraffic> swarmTraffic() {
        int port = swarm.map(SwarmSnapshot::cluster)
                .map(ClusterFacts::dataPathPort)
                .orElse(0);
        return config.swarm().enabled()
                ? RequiredTraffic.ofSwarm(port == 0 ? RequiredTraffic.OVERLAY_PORT : port)
                : List.of();
    }

    /** 0 if the interface is missing. */
    int ifindex(InstanceSpec spec) {
        return cards.stream()
                .filter(card -> card.name().equals(spec.interfaceName()))
                .mapToInt(InterfaceInfo::index)
                .findAny()
                .orElse(0);
    }

    static List<IpAddress> peers(InstanceSpec spec) {
        return spec.transport() instanceof Transport.Unicast unicast
                ? unicast.peers().stream().map(Transport.Peer::address).toList()
                : List.of();
    }

    private static boolean isOn(InterfaceInfo card, InetAddress remote) {
        return (remote instanceof Inet6Address ipv6 && ipv6.isLinkLocalAddress())
                ? ipv6.getScopeId() == card.index()
                : card.addresses().stream().anyMatch(own -> own.networkContains(ip(remote)));
    }

    static InetAddress scoped(IpAddress address, int ifindex) {
        boolean needsScope = address.family() == IpFamily.IPV6 && address.isLinkLocal();
        return needsScope ? InetAddress.ofLiteral(address + "%" + ifindex) : address.toInetAddress();
    }

    static IpAddress ip(InetAddress address) {
        return IpAddress.of(address.getAddress());
    }
}

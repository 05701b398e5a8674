package dev.holdfast.agent.monitoring.firewall;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A kind of packet that firewalls must let through between the hosts. {@link FirewallProbes} tests each kind.
 *
 * @param purpose a description for the user
 * @param protocol the IP protocol number
 * @param port the destination port; unused for VRRP, which has no ports
 * @param group the multicast group; empty for unicast
 * @param large whether the test packet is padded to the MTU, to detect MTU mismatches
 */
public record RequiredTraffic(String purpose, int protocol, int port, Optional<String> group, boolean large) {
    private static final int MANAGER_PORT = 2377;
    private static final int GOSSIP_PORT = 7946;

    /** Returns the VRRP traffic of an instance. */
    public static RequiredTraffic ofAdvertisements(InstanceSpec spec) {
        Optional<String> group = Optional.empty();
        if (spec.transport() instanceof Transport.Multicast multicast) {
            group = Optional.of(multicast.group(spec.family()).toString());
        }
        return new RequiredTraffic("VRRP packets", Linux.IPPROTO_VRRP, /* port= */ 0, group, /* large= */ false);
    }

    /** Returns the traffic between agents, or nothing if the filter rejects the peer channel's listen address. */
    public static List<RequiredTraffic> ofAgents(HoldfastConfig config, Predicate<InetAddress> addressFilter) {
        InetSocketAddress listen = config.peers().listen();
        if (!addressFilter.test(listen.getAddress())) {
            return List.of();
        }
        return List.of(tcp("Holdfast agent packets", listen.getPort()));
    }

    /** Returns the traffic of Docker Swarm: cluster management, gossip and overlay networks. */
    public static List<RequiredTraffic> ofSwarm(int overlayPort) {
        return List.of(
                tcp("Swarm management packets", MANAGER_PORT),
                tcp("Swarm gossip packets", GOSSIP_PORT),
                udp("Swarm gossip packets", GOSSIP_PORT),
                udp("Overlay network packets", overlayPort),
                udp("Large overlay network packets", overlayPort).withLarge(true));
    }

    /** Returns whether this is the traffic of the overlay networks, whose port is configurable. */
    public boolean isOverlay() {
        return protocol == Linux.IPPROTO_UDP && port != GOSSIP_PORT;
    }

    static RequiredTraffic tcp(String purpose, int port) {
        return new RequiredTraffic(purpose, Linux.IPPROTO_TCP, port, Optional.empty(), /* large= */ false);
    }

    public static RequiredTraffic udp(String purpose, int port) {
        return new RequiredTraffic(purpose, Linux.IPPROTO_UDP, port, Optional.empty(), /* large= */ false);
    }

    RequiredTraffic withLarge(boolean large) {
        return new RequiredTraffic(purpose, protocol, port, group, large);
    }

    public boolean isVrrp() {
        return protocol == Linux.IPPROTO_VRRP;
    }

    /** Returns the key that identifies this traffic in requests between agents. */
    String id() {
        return protocol + "/" + port + "/" + (large ? "large" : group.orElse(""));
    }

    /** Returns "tcp" or "udp". Not meaningful for VRRP. */
    public String protocolName() {
        return protocol == Linux.IPPROTO_TCP ? "tcp" : "udp";
    }

    /** Returns a text such as "Swarm management packets (2377/tcp)". */
    public String describe() {
        String details = isVrrp() ? "IP protocol 112, " + group.orElse("unicast") : port + "/" + protocolName();
        return purpose + " (" + details + ")";
    }
}

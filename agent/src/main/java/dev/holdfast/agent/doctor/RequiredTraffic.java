package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A kind of packet that must pass between the hosts.
 *
 * @param purpose what needs it
 * @param protocol the number of the IP protocol
 * @param port the destination port; 0 for VRRP
 * @param group the multicast group; empty for unicast
 */
record RequiredTraffic(String purpose, int protocol, int port, String group) {
    static final int OVERLAY_PORT = 4789;
    static final String LARGE = "large packets of overlay networks";

    static RequiredTraffic adverts(InstanceSpec spec) {
        String group = spec.transport() instanceof Transport.Multicast to
                ? to.group(spec.family()).toString()
                : "";
        return new RequiredTraffic("VRRP packets", Linux.IPPROTO_VRRP, 0, group);
    }

    /** The channel's port, if it listens at a matching address. */
    static List<RequiredTraffic> ofAgents(HoldfastConfig config, Predicate<InetAddress> at) {
        return Stream.of(config.peers().listen())
                .filter(listen -> at.test(listen.getAddress()))
                .map(listen -> new RequiredTraffic("packets between agents", Linux.IPPROTO_TCP, listen.getPort(), ""))
                .toList();
    }

    static List<RequiredTraffic> ofSwarm(int overlayPort) {
        return List.of(
                new RequiredTraffic("packets for Swarm managers", Linux.IPPROTO_TCP, 2377, ""),
                new RequiredTraffic("packets between Swarm nodes", Linux.IPPROTO_TCP, 7946, ""),
                new RequiredTraffic("packets between Swarm nodes", Linux.IPPROTO_UDP, 7946, ""),
                new RequiredTraffic("packets of overlay networks", Linux.IPPROTO_UDP, overlayPort, ""),
                new RequiredTraffic(LARGE, Linux.IPPROTO_UDP, overlayPort, ""));
    }

    boolean large() {
        return purpose.equals(LARGE);
    }

    /** Identifies this traffic in requests between agents. */
    String id() {
        return protocol + "/" + port + "/" + (large() ? "large" : group);
    }

    String protocolName() {
        return protocol == Linux.IPPROTO_TCP ? "tcp" : "udp";
    }

    String text() {
        String vrrp = "IP protocol 112, " + (group.isEmpty() ? "unicast" : group);
        return purpose + " (" + (port == 0 ? vrrp : port + "/" + protocolName()) + ")";
    }
}

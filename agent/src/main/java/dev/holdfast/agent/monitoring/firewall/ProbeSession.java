package dev.holdfast.agent.monitoring.firewall;

import dev.holdfast.swarm.core.peer.PeerReply.Probed;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * One host's sockets for sending and receiving the test packets of {@link FirewallProbes}. The two hosts share a random
 * number, {@code token}, that identifies the measurement and is unrelated to the cluster token. From it, both derive
 * the same marker for each test packet, which distinguishes test packets from real traffic.
 */
final class ProbeSession implements AutoCloseable {
    /** The number of times that a packet is sent before it counts as lost. */
    static final int MAX_ATTEMPTS = 3;

    private final int token;
    private final Map<RequiredTraffic, ProbePacket> packets;
    private final Map<RequiredTraffic, ProbePacket.Listener> listeners = new HashMap<>();
    private final Map<RequiredTraffic, Integer> sendErrnos = new HashMap<>();
    private int rounds;

    /** Starts listening for the other host's test packets. */
    ProbeSession(int token, Map<RequiredTraffic, ProbePacket> packets) {
        this.token = token;
        this.packets = packets;
        try {
            packets.forEach((traffic, packet) -> listeners.put(traffic, packet.listen(marker(traffic))));
        } catch (SystemCallException e) {
            close();
            throw e;
        }
    }

    /** Sends each packet whose traffic ID is wanted. Does nothing after {@link #MAX_ATTEMPTS} calls. */
    void send(Predicate<String> wanted) {
        if (rounds++ < MAX_ATTEMPTS) {
            packets.forEach((traffic, packet) -> {
                if (wanted.test(traffic.id())) {
                    sendErrnos.put(traffic, packet.send(marker(traffic)));
                }
            });
        }
    }

    /** Returns, for each kind of traffic, whether a packet has arrived and the errno of the last send (0 for none). */
    Probed report() {
        return new Probed(listeners.entrySet().stream()
                .map(entry -> new Probed.Packet(
                        entry.getKey().id(), entry.getValue().arrived(), sendErrnos.getOrDefault(entry.getKey(), 0)))
                .toList());
    }

    private int marker(RequiredTraffic traffic) {
        return token + traffic.id().hashCode();
    }

    @Override
    public void close() {
        listeners.values().forEach(ProbePacket.Listener::close);
    }
}

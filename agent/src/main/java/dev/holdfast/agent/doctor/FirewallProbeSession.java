package dev.holdfast.agent.doctor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/** One host's side of a measurement. Both hosts derive the marks of their packets from the same token. */
final class FirewallProbeSession implements AutoCloseable {
    private final int token;
    private final Map<RequiredTraffic, ProbePacket> packets;
    private final Map<RequiredTraffic, ProbePacket.Listener> listeners = new HashMap<>();
    private final Map<RequiredTraffic, Integer> errors = new HashMap<>();
    private int rounds;

    /** Starts listening. */
    FirewallProbeSession(int token, Map<RequiredTraffic, ProbePacket> packets) {
        this.token = token;
        this.packets = packets;
        try {
            packets.forEach((traffic, packet) -> listeners.put(traffic, packet.listen(mark(traffic))));
        } catch (SystemCallException e) {
            close();
            throw e;
        }
    }

    /** Sends each wanted packet once. Does nothing after {@link FirewallProbes#TRIES} calls. */
    void send(Predicate<String> wanted) {
        if (rounds++ < FirewallProbes.TRIES) {
            packets.forEach((traffic, packet) -> {
                if (wanted.test(traffic.id())) {
                    errors.put(traffic, packet.send(mark(traffic)));
                }
            });
        }
    }

    /** For each id: whether the other host's packet has {@code arrived}, and the {@code error} of sending ours. */
    ObjectNode report() {
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        listeners.forEach((traffic, listener) -> report.putObject(traffic.id())
                .put("arrived", listener.arrived())
                .put("error", errors.getOrDefault(traffic, 0)));
        return report;
    }

    private int mark(RequiredTraffic traffic) {
        return token + traffic.id().hashCode();
    }

    @Override
    public void close() {
        listeners.values().forEach(ProbePacket.Listener::close);
    }
}

package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;

/**
 * A host or service outside the Swarm that an agent probes before it forces a new cluster. A response shows that
 * this host is not the one that is isolated from the network. The witness's location matters: one that shares a
 * switch with only this host proves little.
 */
public sealed interface Witness {

    /** What {@link #parse} accepts, for error messages. */
    String ACCEPTED = "\"gateway\", an IP address, or \"tcp:HOST:PORT\"";

    /** The default gateway of this host at the time of the probe. */
    record Gateway() implements Witness {
        @Override
        public String toString() {
            return "gateway";
        }
    }

    /** A host that answers ARP or ICMP echo. */
    record Host(InetAddress address) implements Witness {
        @Override
        public String toString() {
            return address.getHostAddress();
        }
    }

    /**
     * A service that accepts TCP connections. A refused connection does not count, because a firewall may have
     * refused it.
     */
    record Tcp(Endpoint endpoint) implements Witness {
        @Override
        public String toString() {
            return "tcp:" + endpoint;
        }
    }

    /** Parses a configured witness. The result is empty unless the text has one of the {@link #ACCEPTED} forms. */
    static Optional<Witness> parse(String text) {
        String value = text.strip();
        if (value.toLowerCase(Locale.ROOT).equals("gateway")) {
            return Optional.of(new Gateway());
        }
        if (value.toLowerCase(Locale.ROOT).startsWith("tcp:")) {
            // The default port is invalid, which makes the port mandatory.
            return Endpoint.parse(value.replaceFirst("(?i)^tcp:(//)?", ""), -1).map(Tcp::new);
        }
        return AdvertiseAddress.parseLiteral(value)
                .filter(Witness::canBeRemoteHost)
                .map(Host::new);
    }

    private static boolean canBeRemoteHost(InetAddress address) {
        return !address.isAnyLocalAddress() && !address.isLoopbackAddress() && !address.isMulticastAddress();
    }

    /** The outcome of probing a witness. */
    enum Outcome {
        /** The witness responded. */
        ANSWERED,
        /** The witness did not respond. */
        SILENT,
        /** The witness is the default gateway, but this host has none. */
        ABSENT,
        /** The witness is an address of this host, which responds even when the host is isolated. */
        SELF,
        /** The witness responded over another interface than the Swarm's, so the Swarm's network may still be down. */
        ELSEWHERE
    }

    /**
     * The result of probing one witness.
     *
     * @param detail a description for operators of how the witness responded or failed
     * @param address the probed address, if the witness could be resolved
     */
    record ProbeResult(Witness witness, Outcome outcome, String detail, Optional<InetAddress> address) {
        /** Creates a result without a probed address. */
        public ProbeResult(Witness witness, Outcome outcome, String detail) {
            this(witness, outcome, detail, Optional.empty());
        }
    }
}

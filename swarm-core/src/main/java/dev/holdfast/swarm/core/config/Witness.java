package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A host or service outside the swarm whose answer shows that this host is not cut off. Its location matters: a witness
 * on a switch with only this host proves little.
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

    /** A service that accepts a TCP connection. A refused connection does not count: firewalls on the way refuse too. */
    record Tcp(Endpoint endpoint) implements Witness {
        @Override
        public String toString() {
            return "tcp:" + endpoint;
        }
    }

    /** {@return the parsed witness, or null if the text is none of {@link #ACCEPTED}} */
    static @Nullable Witness parse(String text) {
        String value = text.strip();
        if (value.toLowerCase(Locale.ROOT).equals("gateway")) {
            return new Gateway();
        }
        if (value.toLowerCase(Locale.ROOT).startsWith("tcp:")) {
            Endpoint endpoint = Endpoint.parse(value.substring("tcp:".length()), -1);
            return endpoint == null ? null : new Tcp(endpoint);
        }
        InetAddress address = AdvertiseAddress.literal(value);
        return address == null
                        || address.isAnyLocalAddress()
                        || address.isLoopbackAddress()
                        || address.isMulticastAddress()
                ? null
                : new Host(address);
    }

    /** What came of asking a witness. */
    enum Outcome {
        /** It answered. */
        ANSWERED,
        /** It did not. */
        SILENT,
        /** There is nobody to ask: this host has no default gateway. */
        ABSENT,
        /** It is an address of this host, which answers even when the host is cut off. */
        SELF,
        /** It is reached over another interface than the Swarm's, so the Swarm's network may still be cut. */
        ELSEWHERE
    }

    /** The detail says which address was asked, and how it answered or failed. */
    record Answer(
            Witness witness,
            Outcome outcome,
            String detail,
            @Nullable InetAddress address) {
        /** An answer without the address that was asked. */
        public Answer(Witness witness, Outcome outcome, String detail) {
            this(witness, outcome, detail, null);
        }
    }
}

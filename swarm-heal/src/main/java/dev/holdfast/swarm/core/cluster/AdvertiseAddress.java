package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.Reason;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;

/**
 * The result of choosing the {@code --advertise-addr} for a forced recovery. Holdfast validates the address first,
 * because Docker stops the Swarm node before it validates the request ({@code Cluster.Init} in Moby). A bad address
 * would leave the node stopped until the daemon is restarted.
 */
public sealed interface AdvertiseAddress {

    /** An address of this host that is safe to advertise. */
    record Usable(InetAddress address) implements AdvertiseAddress {}

    /** No address is safe to advertise, so the forced recovery must not be sent. */
    record Unusable(Reason reason, String detail) implements AdvertiseAddress {}

    /**
     * Chooses the address to advertise and validates it.
     *
     * @param configured the setting {@code swarm.advertise-address}, which takes precedence
     * @param nodeAddress the address under which the Swarm lists this node
     * @param local all addresses of this host, including VIPs
     * @param vips the VIPs, which move between hosts and must never be advertised
     */
    static AdvertiseAddress choose(
            Optional<InetAddress> configured,
            Optional<String> nodeAddress,
            Set<InetAddress> local,
            Set<InetAddress> vips) {
        Optional<InetAddress> chosen = configured.or(() -> nodeAddress.flatMap(AdvertiseAddress::parseLiteral));
        if (chosen.isEmpty()) {
            return new Unusable(
                    Reason.ADVERTISE_ADDRESS_UNKNOWN,
                    "set swarm.advertise-address; the node's address in the Swarm is "
                            + nodeAddress.map(text -> "'" + text + "'").orElse("not set"));
        }
        InetAddress address = chosen.get();
        String text = address.getHostAddress();
        if (vips.contains(address)) {
            return new Unusable(Reason.ADVERTISE_ADDRESS_IS_VIP, text);
        }
        if (address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || address.isMulticastAddress()
                || (address instanceof Inet6Address && address.isLinkLocalAddress())) {
            return new Unusable(Reason.ADVERTISE_ADDRESS_UNUSABLE, text);
        }
        if (!local.contains(address)) {
            return new Unusable(Reason.ADVERTISE_ADDRESS_NOT_LOCAL, text);
        }
        return new Usable(address);
    }

    /** Parses an IP address without a DNS lookup. The result is empty if the text is not an IP literal. */
    static Optional<InetAddress> parseLiteral(String text) {
        try {
            InetAddress address = InetAddress.ofLiteral(text);
            // The JDK would read 10.0.9 as 10.0.0.9, and 070 as 70 where other programs read 56.
            boolean isUnambiguous =
                    text.indexOf(':') >= 0 || address.getHostAddress().equals(text);
            return isUnambiguous ? Optional.of(address) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}

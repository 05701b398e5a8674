package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.Reason;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The address that a force would advertise. Check it before the call: the engine stops the node before it validates the
 * address, so a bad one leaves the node stuck.
 */
public sealed interface AdvertiseAddress {

    /** A local address that stays on this host. */
    record Usable(InetAddress address) implements AdvertiseAddress {}

    /** There is no usable address; a force would do harm. */
    record Unusable(Reason reason, String detail) implements AdvertiseAddress {}

    /**
     * Chooses and checks the address. Pure.
     *
     * @param configured {@code advertise-address}, or null to take what the Swarm knows
     * @param nodeAddress the address the Swarm knows this node by, empty if none
     * @param local this host's addresses, virtual ones included
     * @param vips addresses that move between hosts
     */
    static AdvertiseAddress choose(
            @Nullable InetAddress configured, String nodeAddress, Set<InetAddress> local, Set<InetAddress> vips) {
        InetAddress address = configured != null ? configured : literal(nodeAddress);
        if (address == null) {
            return new Unusable(
                    Reason.ADVERTISE_ADDRESS_UNKNOWN,
                    "set swarm.advertise-address; the Swarm knows this node by "
                            + (nodeAddress.isEmpty() ? "no address" : "'" + nodeAddress + "'"));
        }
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

    /** {@return the parsed IP address, or null if the text is not one} */
    static @Nullable InetAddress literal(String text) {
        try {
            return text.isEmpty() ? null : InetAddress.ofLiteral(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}

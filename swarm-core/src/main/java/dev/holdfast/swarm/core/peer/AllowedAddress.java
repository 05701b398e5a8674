package dev.holdfast.swarm.core.peer;

import java.net.InetAddress;

/**
 * An address that the label {@code holdfast.address} may name. Part of the {@link MemberList}.
 *
 * @param address as {@link InetAddress#getHostAddress} writes it
 * @param routerId the virtual router id of its adverts
 * @param generation grows with each change; odd while it is allowed. The entry stays, or an old list would bring it back
 */
public record AllowedAddress(String address, int routerId, long generation) {
    /** How many may be allowed at a time. */
    public static final int MAX = 32;

    public AllowedAddress {
        address = InetAddress.ofLiteral(address).getHostAddress();
        if (routerId < 1 || routerId > 255 || generation < 1) {
            throw new IllegalArgumentException("an allowed address's router id or generation is invalid");
        }
    }

    /** {@return false if it was taken back} */
    public boolean present() {
        return generation % 2 == 1;
    }

    AllowedAddress merge(AllowedAddress other) {
        return generation > other.generation || (generation == other.generation && routerId > other.routerId)
                ? this
                : other;
    }
}

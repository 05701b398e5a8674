package dev.holdfast.swarm.core.peer;

import java.net.InetAddress;

/**
 * A VIP that the operator allows containers to claim with the label {@code holdfast.address}. Entries are replicated in
 * the {@link MemberList}. A revoked VIP remains as a tombstone, so that merging a stale list cannot allow it again.
 *
 * @param address the VIP, in the format of {@link InetAddress#getHostAddress}
 * @param routerId the VRRP virtual router ID for the VIP
 * @param generation a counter of changes, which is odd while the VIP is allowed and even once it is revoked
 */
public record AllowedAddress(String address, int routerId, long generation) {
    /** The maximum number of VIPs that are allowed at the same time. */
    public static final int MAX_ALLOWED = 32;

    /** The highest generation that is kept after a token change. It is odd, and far beyond what real changes reach. */
    private static final long GENERATION_CAP = Integer.MAX_VALUE;

    public AllowedAddress {
        address = InetAddress.ofLiteral(address).getHostAddress();
        if (routerId < 1 || routerId > 255 || generation < 1) {
            throw new IllegalArgumentException("the virtual router ID or generation of a service VIP is invalid");
        }
    }

    /** Returns whether the VIP is currently allowed. */
    public boolean isAllowed() {
        return generation % 2 == 1;
    }

    /**
     * Returns the newer of two entries for one VIP. The router ID breaks ties, so that all hosts choose the same entry.
     */
    AllowedAddress merge(AllowedAddress other) {
        if (generation != other.generation) {
            return generation > other.generation ? this : other;
        }
        return routerId > other.routerId ? this : other;
    }

    /**
     * Caps the generation. Someone with a leaked cluster token could have set it to the maximum, after which the entry
     * could never be changed again. The VIP stays allowed or revoked.
     */
    AllowedAddress withCappedGeneration() {
        long cap = isAllowed() ? GENERATION_CAP : GENERATION_CAP + 1;
        return new AllowedAddress(address, routerId, Math.min(generation, cap));
    }
}

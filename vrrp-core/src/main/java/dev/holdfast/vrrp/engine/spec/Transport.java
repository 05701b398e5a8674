package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Whether advertisements are sent by multicast or by unicast. */
public sealed interface Transport {
    /** Returns the configured source address, or empty to use the interface's first address that is not a VIP. */
    Optional<IpAddress> source();

    /** Returns the addresses of the unicast peers, or an empty list for multicast. */
    default List<IpAddress> peerAddresses() {
        return this instanceof Unicast unicast
                ? unicast.peers().stream().map(Peer::address).toList()
                : List.of();
    }

    /** Returns whether two instances with the same virtual router ID would receive each other's advertisements. */
    default boolean overlaps(Transport other) {
        return this instanceof Multicast
                ? other instanceof Multicast
                : !Collections.disjoint(peerAddresses(), other.peerAddresses());
    }

    /**
     * Sends advertisements to a multicast group.
     *
     * @param group the group, or empty for the standard one, which is 224.0.0.18 or ff02::12
     */
    record Multicast(Optional<IpAddress> source, Optional<IpAddress> group) implements Transport {
        /** Uses the standard group. */
        public Multicast(Optional<IpAddress> source) {
            this(source, Optional.empty());
        }

        /** Returns the configured group, or else the standard one of the address family. */
        public IpAddress group(IpFamily family) {
            return group.orElse(
                    switch (family) {
                        case IPV4 -> Advertisement.GROUP_IPV4;
                        case IPV6 -> Advertisement.GROUP_IPV6;
                    });
        }
    }

    /**
     * Sends an advertisement to each peer. Unlike in keepalived, an empty list does not fall back to multicast.
     *
     * @param hopLimit the TTL or hop limit to send with, 1..255
     * @param peersOnly whether to reject senders that are not peers. If false, they are accepted with any TTL
     * @param oldChecksum whether the version 3 checksum over IPv4 is computed with the multicast group instead of the
     *     peer's address, as keepalived up to 1.3.6 requires
     */
    record Unicast(Optional<IpAddress> source, List<Peer> peers, int hopLimit, boolean peersOnly, boolean oldChecksum)
            implements Transport {
        public Unicast {
            peers = List.copyOf(peers);
        }

        /** Uses peers on the same link, and rejects all other senders. */
        public Unicast(Optional<IpAddress> source, List<IpAddress> peers) {
            this(source, peers.stream().map(Peer::new).toList(), Advertisement.HOP_LIMIT, true, false);
        }
    }

    /**
     * A unicast peer.
     *
     * @param minHopLimit the lowest TTL or hop limit to accept from the peer, 0..255
     * @param maxHopLimit the highest TTL or hop limit to accept from the peer
     */
    record Peer(IpAddress address, int minHopLimit, int maxHopLimit) {
        /** Creates a peer on the same link, whose packets are rejected if they were routed (RFC 5082). */
        public Peer(IpAddress address) {
            this(address, Advertisement.HOP_LIMIT, Advertisement.HOP_LIMIT);
        }
    }
}

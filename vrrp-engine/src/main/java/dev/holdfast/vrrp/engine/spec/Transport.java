package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** How advertisements travel. */
public sealed interface Transport {
    /** The source address to send from; empty for the interface's own (its first one that is not a virtual address). */
    Optional<IpAddress> source();

    /** The addresses of the peers; none for multicast. */
    default List<IpAddress> peerAddresses() {
        return this instanceof Unicast unicast
                ? unicast.peers().stream().map(Peer::address).toList()
                : List.of();
    }

    /** Whether two instances with the same virtual router id would receive each other's advertisements. */
    default boolean overlaps(Transport other) {
        return this instanceof Multicast
                ? other instanceof Multicast
                : !Collections.disjoint(peerAddresses(), other.peerAddresses());
    }

    /**
     * To a group that all routers of the link listen to.
     *
     * @param source the address to send from
     * @param group empty for that of all VRRP routers: 224.0.0.18 or ff02::12
     */
    record Multicast(Optional<IpAddress> source, Optional<IpAddress> group) implements Transport {
        /** To the group of all VRRP routers. */
        public Multicast(Optional<IpAddress> source) {
            this(source, Optional.empty());
        }

        /** The group that is meant for a family. */
        public IpAddress group(IpFamily family) {
            return group.orElse(
                    switch (family) {
                        case IPV4 -> Advertisement.GROUP_IPV4;
                        case IPV6 -> Advertisement.GROUP_IPV6;
                    });
        }
    }

    /**
     * To each peer separately. An empty list of peers stays unicast: it never turns into multicast.
     *
     * @param source the address to send from
     * @param peers the other routers
     * @param hopLimit the TTL or hop limit to send with, 1..255
     * @param peersOnly whether to refuse senders that are not peers; if false, their advertisements may arrive with any TTL
     * @param oldChecksum whether the checksum of version 3 over IPv4 has the group in the place of the peer, as
     *     keepalived up to 1.3.6 wants it
     */
    record Unicast(Optional<IpAddress> source, List<Peer> peers, int hopLimit, boolean peersOnly, boolean oldChecksum)
            implements Transport {
        public Unicast {
            peers = List.copyOf(peers);
        }

        /** To peers on the same link. */
        public Unicast(Optional<IpAddress> source, List<IpAddress> peers) {
            this(source, peers.stream().map(Peer::new).toList(), Advertisement.HOP_LIMIT, true, false);
        }
    }

    /**
     * One of the other routers.
     *
     * @param address where it is
     * @param minHopLimit the least TTL or hop limit that its advertisements may arrive with, 0..255
     * @param maxHopLimit the largest; at least {@code minHopLimit}
     */
    record Peer(IpAddress address, int minHopLimit, int maxHopLimit) {
        /** A peer on the same link: forwarded packets are refused (RFC 5082). */
        public Peer(IpAddress address) {
            this(address, Advertisement.HOP_LIMIT, Advertisement.HOP_LIMIT);
        }
    }
}

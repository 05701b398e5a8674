package dev.holdfast.config.loader;

import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the {@code multicast} or {@code unicast} section of a VRRP instance, which determines how its advertisements
 * reach the other hosts. Multicast is the default.
 */
final class TransportReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    private static final String ACCEPTED_SOURCE =
            "one of this host's own IP addresses (not a VIP), in the same address family as the VIPs";
    private static final String ACCEPTED_PEER =
            "a list of the other routers' addresses, in the same address family as the VIPs, or of { address ="
                    + " ADDRESS, min-ttl = 0..255, max-ttl = 0..255 }";
    private static final String ACCEPTED_GROUP =
            "a multicast group: 224.0.0.0/4, or ff02::/16 and other link-local groups (ffX2::/16)";
    private static final int MAX_HOP_LIMIT = 255;

    // The scope of an IPv6 multicast address is its fourth hexadecimal digit (RFC 4291 section 2.7).
    private static final int IPV6_SCOPE_SHIFT = 48;
    private static final int IPV6_SCOPE_LINK_LOCAL = 2;

    private final ConfigReport report;

    TransportReader(ConfigReport report) {
        this.report = report;
    }

    /**
     * Reads the transport of one instance.
     *
     * @param virtualAddresses the instance's VIPs, which are invalid as a source or a peer
     */
    Transport read(HoconSection instance, IpFamily family, Set<IpAddress> virtualAddresses) {
        boolean isUnicast = instance.has("unicast");
        HoconSection multicastSection = instance.section("multicast");
        HoconSection unicastSection = instance.section("unicast");
        Transport multicast = readMulticast(multicastSection, family, virtualAddresses);
        if (!isUnicast) {
            return multicast;
        }
        if (instance.has("multicast")) {
            report.addFault(
                    FaultReason.CONFLICT, multicastSection.path(), "{...}", "either unicast or multicast, not both");
        }
        return readUnicast(unicastSection, family, virtualAddresses);
    }

    private Transport readMulticast(HoconSection section, IpFamily family, Set<IpAddress> virtualAddresses) {
        Optional<IpAddress> source = readSource(section, family, virtualAddresses);
        Optional<IpAddress> group = section.readOptional("group", ACCEPTED_GROUP, text -> parseGroup(text, family));
        section.rejectUnknownKeys();
        return new Transport.Multicast(source, group);
    }

    private Transport readUnicast(HoconSection section, IpFamily family, Set<IpAddress> virtualAddresses) {
        Optional<IpAddress> source = readSource(section, family, virtualAddresses);
        List<ListItem<Transport.Peer>> peers = section.readList(
                "peers", ACCEPTED_PEER, text -> new Transport.Peer(parseHostAddress(text)), this::readPeerObject);
        int hopLimit = section.read("ttl", ValueType.integer(1, MAX_HOP_LIMIT));
        boolean peersOnly = section.read("peers-only", ValueType.BOOLEAN);
        boolean oldChecksum = section.read("old-checksum", ValueType.BOOLEAN);
        section.rejectUnknownKeys();
        Set<IpAddress> distinctPeers = new HashSet<>();
        for (ListItem<Transport.Peer> item : peers) {
            IpAddress peer = item.value().address();
            if (peer.family() != family
                    || virtualAddresses.contains(peer)
                    || source.filter(peer::equals).isPresent()) {
                report.addFault(FaultReason.CONFLICT, item.path(), peer.toString(), ACCEPTED_PEER);
            } else if (!distinctPeers.add(peer)) {
                report.addFault(FaultReason.DUPLICATE, item.path(), peer.toString(), "each peer only once");
            }
        }
        if (!section.has("peers") || section.isEmptyList("peers")) {
            report.addWarning(
                    WarningReason.NO_PEERS,
                    section.path("peers"),
                    "no unicast peers are listed, so the instance receives no advertisements and always"
                            + " becomes MASTER");
        }
        return new Transport.Unicast(source, ListItem.values(peers), hopLimit, peersOnly, oldChecksum);
    }

    /** Reads a peer that is written as an object. Without a TTL range, only 255 (no router in between) is accepted. */
    private Optional<Transport.Peer> readPeerObject(HoconSection section) {
        Optional<IpAddress> address =
                section.readRequired("address", "the address of a host", TransportReader::parseHostAddress);
        boolean hasTtlRange = section.has("min-ttl") || section.has("max-ttl");
        int min = section.readOptional("min-ttl", ValueType.integer(0, MAX_HOP_LIMIT))
                .orElse(hasTtlRange ? 0 : MAX_HOP_LIMIT);
        int max = section.readOptional("max-ttl", ValueType.integer(0, MAX_HOP_LIMIT))
                .orElse(MAX_HOP_LIMIT);
        section.rejectUnknownKeys();
        if (min > max) {
            report.addFault(
                    FaultReason.CONFLICT,
                    section.path("max-ttl"),
                    Integer.toString(max),
                    "not less than min-ttl, which is " + min);
            return Optional.empty();
        }
        return address.map(peer -> new Transport.Peer(peer, min, max));
    }

    private Optional<IpAddress> readSource(HoconSection section, IpFamily family, Set<IpAddress> virtualAddresses) {
        Optional<IpAddress> source = section.readOptional("source", ACCEPTED_SOURCE, TransportReader::parseHostAddress);
        source.filter(address -> address.family() != family || virtualAddresses.contains(address))
                .ifPresent(address -> report.addFault(
                        FaultReason.CONFLICT, section.path("source"), address.toString(), ACCEPTED_SOURCE));
        return source;
    }

    private static IpAddress parseGroup(String text, IpFamily family) {
        IpAddress group = IpAddress.parse(text);
        // The hop limit of 255 is meaningful only for a link-local group (RFC 9568 section 5.1.2.2).
        boolean linkLocal =
                family == IpFamily.IPV4 || ((group.high() >>> IPV6_SCOPE_SHIFT) & 0xF) == IPV6_SCOPE_LINK_LOCAL;
        if (group.family() != family || !group.isMulticast() || !linkLocal) {
            throw new OutOfRangeException(ACCEPTED_GROUP + ", in the same address family as the VIPs");
        }
        return group;
    }

    private static IpAddress parseHostAddress(String text) {
        return NameRules.parseHostAddress(text, "the address of a host");
    }
}

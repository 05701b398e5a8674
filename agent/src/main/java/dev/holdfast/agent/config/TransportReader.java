package dev.holdfast.agent.config;

import dev.holdfast.agent.config.HoconSection.Placed;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads how adverts travel: {@code multicast} and {@code unicast}. */
final class TransportReader {
    private static final String SOURCE_FORM =
            "an address of this host that is not virtual, in the same family as the virtual addresses";
    private static final String PEER_FORM = "a list of the other routers' addresses, in the same family as the virtual"
            + " addresses, or of { address = ADDRESS, min-ttl = 0..255, max-ttl = 0..255 }";
    private static final String GROUP_FORM =
            "a multicast group: 224.0.0.0/4, or ff02::/16 and other link-local groups (ffX2::/16)";
    private static final int MAX_HOP_LIMIT = 255;

    private final ConfigReport report;

    TransportReader(ConfigReport report) {
        this.report = report;
    }

    /**
     * Reads the transport of one instance.
     *
     * @param virtual all its virtual addresses
     */
    Transport read(HoconSection instance, IpFamily family, Set<IpAddress> virtual) {
        boolean unicast = instance.has("unicast");
        HoconSection multicastKeys = instance.section("multicast");
        HoconSection unicastKeys = instance.section("unicast");
        Transport multicast = multicast(multicastKeys, family, virtual);
        if (!unicast) {
            return multicast;
        }
        if (instance.has("multicast")) {
            report.fault(FaultReason.CONFLICT, multicastKeys.path(), "{...}", "either unicast or multicast, not both");
        }
        return unicast(unicastKeys, family, virtual);
    }

    private Transport multicast(HoconSection keys, IpFamily family, Set<IpAddress> virtual) {
        Optional<IpAddress> source = source(keys, family, virtual);
        Optional<IpAddress> group = keys.scalar("group", GROUP_FORM, text -> group(text, family));
        keys.finish();
        return new Transport.Multicast(source, group);
    }

    private Transport unicast(HoconSection keys, IpFamily family, Set<IpAddress> virtual) {
        Optional<IpAddress> source = source(keys, family, virtual);
        List<Placed<Transport.Peer>> peers =
                keys.list("peers", PEER_FORM, text -> new Transport.Peer(hostAddress(text)), this::peerWithLimits);
        int hopLimit = keys.integer("ttl", 1, MAX_HOP_LIMIT, Advertisement.HOP_LIMIT);
        boolean peersOnly = keys.bool("peers-only", true);
        boolean oldChecksum = keys.bool("old-checksum", false);
        keys.finish();
        Set<IpAddress> seen = new HashSet<>();
        for (Placed<Transport.Peer> placed : peers) {
            IpAddress peer = placed.value().address();
            if (peer.family() != family
                    || virtual.contains(peer)
                    || source.filter(peer::equals).isPresent()) {
                report.fault(FaultReason.CONFLICT, placed.path(), peer.toString(), PEER_FORM);
            } else if (!seen.add(peer)) {
                report.fault(FaultReason.DUPLICATE, placed.path(), peer.toString(), "each peer once");
            }
        }
        if (!keys.has("peers") || keys.isEmptyList("peers")) {
            report.warn(
                    WarningReason.NO_PEERS,
                    keys.path("peers"),
                    "unicast without peers: the instance stays unicast, receives no adverts and becomes MASTER");
        }
        return new Transport.Unicast(source, Placed.values(peers), hopLimit, peersOnly, oldChecksum);
    }

    private Optional<Transport.Peer> peerWithLimits(HoconSection keys) {
        Optional<IpAddress> address = keys.required("address", "the address of a host", TransportReader::hostAddress);
        boolean ranged = keys.has("min-ttl") || keys.has("max-ttl");
        int min = keys.integer("min-ttl", 0, MAX_HOP_LIMIT, ranged ? 0 : MAX_HOP_LIMIT);
        int max = keys.integer("max-ttl", 0, MAX_HOP_LIMIT, MAX_HOP_LIMIT);
        keys.finish();
        if (min > max) {
            report.fault(
                    FaultReason.CONFLICT,
                    keys.path("max-ttl"),
                    Integer.toString(max),
                    "not less than min-ttl, which is " + min);
            return Optional.empty();
        }
        return address.map(found -> new Transport.Peer(found, min, max));
    }

    private Optional<IpAddress> source(HoconSection keys, IpFamily family, Set<IpAddress> virtual) {
        Optional<IpAddress> source = keys.scalar("source", SOURCE_FORM, TransportReader::hostAddress);
        source.filter(address -> address.family() != family || virtual.contains(address))
                .ifPresent(address ->
                        report.fault(FaultReason.CONFLICT, keys.path("source"), address.toString(), SOURCE_FORM));
        return source;
    }

    private static IpAddress group(String text, IpFamily family) {
        IpAddress group = IpAddress.parse(text);
        // The hop limit of 255 is meaningful only for a link-local group (RFC 9568 section 5.1.2.2).
        boolean linkLocal = family == IpFamily.IPV4 || (group.high() >>> 48 & 0xF) == 2;
        if (group.family() != family || !group.isMulticast() || !linkLocal) {
            throw new HoconSection.OutOfRangeException(GROUP_FORM + ", in the same family as the virtual addresses");
        }
        return group;
    }

    private static IpAddress hostAddress(String text) {
        return NameRules.hostAddress(text, "the address of a host");
    }
}

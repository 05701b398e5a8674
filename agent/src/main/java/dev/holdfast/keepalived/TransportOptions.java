package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.keepalived.Statement.Word;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts an instance's {@code unicast_} and {@code mcast_} lines to a {@code unicast} or {@code multicast} section.
 */
final class TransportOptions {
    private static final Set<String> PEER_OPTIONS = Set.of("min_ttl", "max_ttl");

    /** The suffix that keepalived ignores after a host address, usually a prefix length. */
    private static final Pattern ADDRESS_SUFFIX = Pattern.compile("[-/].*");

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final List<Peer> peers = new ArrayList<>();
    private @Nullable Source unicast;
    private @Nullable Source faultWithoutPeers;
    /** {@code unicast_src_ip} and {@code mcast_src_ip} are one setting; the last line wins. */
    private @Nullable Item sourceAddress;

    private @Nullable Item group;
    private @Nullable Item ttl;
    private @Nullable Item oldChecksum;

    /** A peer with its {@code min_ttl} and {@code max_ttl}. */
    private record Peer(String address, Map<String, String> limits, Source source) {}

    TransportOptions(Diagnostics diagnostics, ValueParser values) {
        this.diagnostics = diagnostics;
        this.values = values;
    }

    /** Reads the statement; returns false if its keyword is not handled here. */
    boolean read(Statement statement, String label) {
        switch (statement.keyword()) {
            case "unicast_src_ip", "mcast_src_ip" ->
                sourceAddress = readSource(statement, label).orElse(sourceAddress);
            case "mcast_dst_ip" -> group = values.string(statement, label).orElse(group);
            case "unicast_ttl" -> ttl = values.number(statement, label).orElse(ttl);
            case "unicast_peer" -> {
                unicast = new Source(statement.at(), label);
                readPeers(statement, label);
            }
            case "old_unicast_checksum" -> {
                // "never" is Holdfast's default, and keepalived ignores any other argument.
                if (statement.arguments().isEmpty()) {
                    oldChecksum = new Item("true", new Source(statement.at(), label));
                }
            }
            case "unicast_fault_no_peer" -> faultWithoutPeers = new Source(statement.at(), label);
            default -> {
                return false;
            }
        }
        return true;
    }

    boolean hasPeers() {
        return !peers.isEmpty();
    }

    private Optional<Item> readSource(Statement statement, String label) {
        return values.string(statement, label)
                .map(item -> new Item(
                        HoconWriter.string(
                                ADDRESS_SUFFIX.matcher(item.unquoted()).replaceFirst("")),
                        item.source()));
    }

    /** Reads a {@code unicast_peer} block, which has one peer and its options on each line. */
    private void readPeers(Statement statement, String label) {
        for (Statement entry : values.entries(statement, label)) {
            Map<String, String> limits = new HashMap<>();
            List<Word> words = entry.arguments();
            for (int i = 0; i < words.size(); i += 2) {
                String word = words.get(i).text();
                if (!PEER_OPTIONS.contains(word) || i + 1 == words.size()) {
                    diagnostics.warnNotConverted(
                            entry.at(),
                            label,
                            "only the first word of a line is a peer, as in keepalived; " + word
                                    + " and what follows it are ignored");
                    break;
                }
                limits.put(word, values.withoutComma(words.get(i + 1).text(), entry.at(), label));
            }
            peers.add(new Peer(
                    ADDRESS_SUFFIX.matcher(entry.keyword()).replaceFirst(""), limits, new Source(entry.at(), label)));
        }
    }

    private boolean isUnusable(Peer peer, IpFamily family) {
        if (isLiteral(peer.address(), family)) {
            return false;
        }
        diagnostics.warnQuirk(
                peer.source(),
                peer.address() + " receives no advertisements, as in keepalived: it is not an IP address of the"
                        + " same family");
        return true;
    }

    /**
     * Returns whether the text is an IP address of the family. A host name is not, and keepalived does not resolve it.
     */
    private static boolean isLiteral(String address, IpFamily family) {
        try {
            return IpAddress.parse(address).family() == family;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * Returns the group if it is a multicast address of the family, and link-local for IPv6. Otherwise warns and
     * returns empty.
     */
    static Optional<Item> validateGroup(Diagnostics diagnostics, Optional<Item> group, IpFamily family) {
        Optional<Item> usable = group.filter(item -> {
            String address = item.unquoted();
            return isLiteral(address, family)
                    && IpAddress.parse(address).isMulticast()
                    && (family == IpFamily.IPV4 || address.matches("(?i)ff.2:.*"));
        });
        if (usable.isEmpty()) {
            group.ifPresent(
                    item -> diagnostics.warnQuirk(
                            item.source(),
                            item.rendered()
                                    + " is ignored, as in keepalived: it is not a link-local multicast group of this address family"));
        }
        return usable;
    }

    /**
     * Writes the unicast or multicast block.
     *
     * @param family the address family of the VIPs
     * @param peersOnly whether to accept advertisements only from peers; a peer's TTL limit implies this
     */
    void write(
            HoconWriter writer,
            IpFamily family,
            List<String> virtualAddresses,
            boolean peersOnly,
            Optional<Item> globalGroup) {
        peers.removeIf(peer -> isUnusable(peer, family));
        if (peers.isEmpty() && faultWithoutPeers != null) {
            diagnostics.fault(
                    FaultReason.MISSING,
                    faultWithoutPeers,
                    "",
                    "a usable peer in unicast_peer, without which keepalived never owns the VIPs");
        } else if (peers.isEmpty() && unicast != null) {
            diagnostics.warn(
                    WarningReason.NO_PEERS,
                    unicast,
                    "there is no usable peer, so advertisements are sent by multicast, as in keepalived");
            unicast = null;
        }
        if (sourceAddress != null && !isLiteral(sourceAddress.unquoted(), family)) {
            diagnostics.warnQuirk(
                    sourceAddress.source(),
                    sourceAddress.rendered()
                            + " is ignored, as in keepalived: it is not an IP address of the same family");
            sourceAddress = null;
        }
        group = validateGroup(diagnostics, Optional.ofNullable(group), family).orElse(null);
        if (unicast != null) {
            // A list shared by all hosts includes this host, which needs no advertisement from itself.
            Set<String> seen = new HashSet<>(sourceAddress == null ? Set.of() : Set.of(sourceAddress.rendered()));
            peers.removeIf(peer -> !seen.add(HoconWriter.string(peer.address())));
            peers.removeIf(peer -> isLocal(peer, virtualAddresses));
            warnIfSet(group, "a multicast group does not apply to unicast, and keepalived ignores it too");
            writer.open("unicast", unicast);
            writer.putIfSet("source", sourceAddress);
            writer.putList("peers", peers.stream().map(this::render).toList());
            writer.putIfSet("ttl", ttl);
            writer.putIfSet("old-checksum", oldChecksum);
            // keepalived accepts any sender, so hosts that do not list each other still elect one MASTER.
            if (!peersOnly && peers.stream().allMatch(peer -> peer.limits().isEmpty())) {
                writer.put("peers-only", new Item("false", unicast));
            }
            writer.close();
            return;
        }
        warnIfSet(ttl, "without unicast_peer, advertisements are sent by multicast with a TTL of 255");
        if (sourceAddress != null && sourceAddress.source().label().endsWith("unicast_src_ip")) {
            warnIfSet(
                    sourceAddress,
                    "without unicast_peer, advertisements are sent by multicast from this address, as in"
                            + " keepalived");
        }
        if (group == null) {
            group = globalGroup.orElse(null);
        }
        if (sourceAddress != null || group != null) {
            writer.open("multicast");
            writer.putIfSet("source", sourceAddress);
            writer.putIfSet("group", group);
            writer.close();
        }
    }

    /**
     * Returns whether the peer is a VIP or a loopback address, and warns if so. Only the MASTER sends advertisements,
     * so those to such a peer would never leave the host.
     */
    private boolean isLocal(Peer peer, List<String> virtualAddresses) {
        IpAddress address = IpAddress.parse(peer.address());
        boolean local = address.toInetAddress().isLoopbackAddress()
                || virtualAddresses.stream().map(IpAddress::parse).anyMatch(address::equals);
        if (local) {
            diagnostics.warnQuirk(
                    peer.source(),
                    address + " is the MASTER itself and is ignored; list the other hosts' own addresses");
        }
        return local;
    }

    private void warnIfSet(@Nullable Item item, String why) {
        if (item != null) {
            diagnostics.warnNotConverted(item.source(), why);
        }
    }

    private Item render(Peer peer) {
        Map<String, String> limits = peer.limits();
        // keepalived checks a peer's TTL only if a limit is set, and sends over IPv6 with a hop limit of 64.
        if (limits.isEmpty()) {
            limits = Map.of("min_ttl", "0");
        }
        String text = "{ address = " + HoconWriter.quote(peer.address()) + renderLimit("min-ttl", limits.get("min_ttl"))
                + renderLimit("max-ttl", limits.get("max_ttl")) + " }";
        return new Item(text, peer.source());
    }

    private static String renderLimit(String key, @Nullable String value) {
        return Optional.ofNullable(value)
                .map(text -> ", " + key + " = " + ValueParser.number(text))
                .orElse("");
    }
}

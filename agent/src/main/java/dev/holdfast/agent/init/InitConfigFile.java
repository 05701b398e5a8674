package dev.holdfast.agent.init;

import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.config.text.Durations;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Authentication;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The configuration file that {@code holdfast init} writes.
 *
 * @param addresses the virtual address, and others of the same virtual router
 * @param interfaceName the network interface
 * @param wireless whether that interface is a Wi-Fi card
 * @param virtualRouterId 1..255
 * @param settings the settings that all hosts of the virtual router share
 * @param priorities by node; a single one is this host's
 * @param peers all hosts' addresses, as far as known
 * @param unicast whether adverts go to each of them
 * @param gateway the default gateway, which healing asks as its witness
 */
public record InitConfigFile(
        List<VipAddress> addresses,
        String interfaceName,
        boolean wireless,
        int virtualRouterId,
        ObservedAdvert.Settings settings,
        Map<String, Integer> priorities,
        List<IpAddress> peers,
        boolean unicast,
        Optional<InetAddress> gateway) {
    /** Copies the lists; the map is kept as it is, in its order. */
    public InitConfigFile {
        addresses = List.copyOf(addresses);
        peers = List.copyOf(peers);
    }

    /** The file. */
    public String text() {
        return """
                # Holdfast: one virtual address. %s
                # After a change: sudo holdfast reload

                holdfast {
                  vrrp.instances.VI_1 {
                    # The network interface.
                    interface = "%s"

                    # 1..255, the same on all nodes, and not used by another virtual router on this network.
                    virtual-router-id = %d

                    # The address that is always on one healthy node.
                    addresses = [%s]
                %s
                %s%s%s  }

                %s}
                """.formatted(
                        isForAllNodes() ? "This file is the same on all nodes." : "This file is for this node.",
                        interfaceName,
                        virtualRouterId,
                        addresses.stream()
                                .map(vip -> "\"" + vip.address() + "/" + vip.prefixLength() + "\"")
                                .collect(Collectors.joining(", ")),
                        priority(),
                        sharedSettings(),
                        unicastPeers() + wifi(),
                        swarmTracking(),
                        healing());
    }

    /** Whether all nodes can use the same file. */
    public boolean isForAllNodes() {
        return priorities.size() > 1;
    }

    private String priority() {
        if (!isForAllNodes()) {
            return """

                        # A different number on each node. When the address must move, the highest one gets it.
                        priority = %s\
                    """.formatted(priorities.values().iterator().next());
        }
        return """

                    # By host name. When the address must move, the highest one gets it.
                    priorities {
                %s
                    }\
                """.formatted(priorities.entrySet().stream()
                .map(node -> "      \"" + node.getKey() + "\" = " + node.getValue())
                .collect(Collectors.joining("\n")));
    }

    /** The shared settings that differ from the defaults. */
    private String sharedSettings() {
        List<String> lines = new ArrayList<>();
        if (settings.version() == 3 && addresses.getFirst().address().family() == IpFamily.IPV4) {
            lines.add("version = 3");
        }
        if (!settings.interval().equals(ObservedAdvert.Settings.USUAL.interval())) {
            lines.add("advert-interval = " + Durations.format(settings.interval()));
        }
        // A JSON string is valid HOCON.
        password().ifPresent(text -> lines.add("authentication.password = " + JsonCodec.verbatim(text)));
        return lines.isEmpty()
                ? ""
                : "\n    # These settings must be the same on all nodes.\n"
                        + lines.stream().map(line -> "    " + line + "\n").collect(Collectors.joining());
    }

    private Optional<String> password() {
        return settings.authentication()
                .filter(Authentication.Pass.class::isInstance)
                .map(pass -> new String(((Authentication.Pass) pass).data(), StandardCharsets.UTF_8))
                .map(text -> text.replaceFirst("\0+$", ""));
    }

    private String unicastPeers() {
        if (peers.isEmpty()) {
            return "";
        }
        String form =
                settings.hopLimit() < 255 ? "{ address = \"%s\", min-ttl = " + settings.hopLimit() + " }" : "\"%s\"";
        String list = peers.stream().map(form::formatted).collect(Collectors.joining(", "));
        return unicast ? """

                    # The addresses of all nodes: adverts go to each of them, not to a multicast group.
                    unicast.peers = [%s]
                """.formatted(list) : """

                    # If the network has no multicast, list the addresses of all nodes. Adverts then go to each of them.
                    #unicast.peers = [%s]
                """.formatted(list);
    }

    private String wifi() {
        return !wireless ? "" : """

                    # Wi-Fi loses packets, so a BACKUP waits for 8 missed adverts instead of 3. Unicast helps too: holdfast init --peers.
                    down-timer-adverts = 8
                """;
    }

    private static String swarmTracking() {
        return """

                    # Once this node is in a Swarm, the address leaves it when Docker is down, or the node is drained or not ready,
                    # or when a published port answers only on other nodes.
                    track.swarm = auto

                    # A node that comes back leaves the address where it is, because each move breaks open connections.
                    # Write true if it should return to the highest priority, or if your checks have weights.
                    preempt = false
                """;
    }

    private String healing() {
        return gateway.map(address -> """
                  # If the Swarm loses its quorum, the node that has the address heals it. A witness must first show that this node
                  # is not cut off: the default gateway, here %s. To only watch, on all hosts: sudo holdfast set policy observe
                """.formatted(address.getHostAddress())).orElse("""
                  # If the Swarm loses its quorum, the node that has the address heals it. A witness must first show that this node
                  # is not cut off. There is no default gateway here: name an address that every node reaches, or nothing is healed.
                  # For all hosts: sudo holdfast set witnesses ADDRESS
                """);
    }
}

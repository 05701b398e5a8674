package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.text.Durations;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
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
 * Renders the commented HOCON file that {@code holdfast init} writes, with a single VRRP instance.
 *
 * @param addresses the requested VIP, followed by any others of the same virtual router
 * @param wireless whether the interface is a Wi-Fi adapter
 * @param virtualRouterId the VRRP router ID, 1..255
 * @param settings the VRRP settings that must match on all hosts
 * @param priorities the VRRP priorities by host name, in output order; a single entry is this host's priority
 * @param peers the known addresses of all hosts
 * @param unicast whether advertisements are sent to the peers; if false, the peers appear only in a comment
 * @param gateway the default gateway, which is the default witness
 */
public record InitConfigFile(
        List<VipAddress> addresses,
        String interfaceName,
        boolean wireless,
        int virtualRouterId,
        ObservedAdvertisement.Settings settings,
        Map<String, Integer> priorities,
        List<IpAddress> peers,
        boolean unicast,
        Optional<InetAddress> gateway) {
    /**
     * The hop limit that VRRP prescribes. Advertisements with a lower one are rejected unless {@code min-ttl} allows
     * them.
     */
    private static final int VRRP_HOP_LIMIT = 255;

    public InitConfigFile {
        addresses = List.copyOf(addresses);
        peers = List.copyOf(peers);
    }

    /** Returns the content of the file. */
    public String text() {
        String instanceOptions =
                renderSharedSettings() + renderUnicastPeers() + renderWifiSettings() + renderSwarmTracking();
        return """
                # Holdfast configuration with one virtual IP (VIP). %s
                # After editing it, run: sudo holdfast reload

                holdfast {
                  vrrp.instances.VI_1 {
                    # The network interface for the VIP.
                    interface = "%s"

                    # A number from 1 to 255. It must be the same on all hosts, and unused by other virtual routers on this network.
                    virtual-router-id = %d

                    # The VIP, which Holdfast keeps on one healthy host.
                    addresses = [%s]
                %s
                %s  }

                %s}
                """.formatted(
                        isForAllNodes() ? "This file is the same on all hosts." : "This file is specific to this host.",
                        interfaceName,
                        virtualRouterId,
                        addresses.stream()
                                .map(vip -> "\"" + vip.address() + "/" + vip.prefixLength() + "\"")
                                .collect(Collectors.joining(", ")),
                        renderPriority(),
                        instanceOptions,
                        renderHealingComment());
    }

    /** Returns whether the file lists every node's priority, so that all nodes can use it unchanged. */
    private boolean isForAllNodes() {
        return priorities.size() > 1;
    }

    private String renderPriority() {
        if (!isForAllNodes()) {
            return """

                        # Use a different priority on each host. In a failover, the host with the highest priority takes over.
                        priority = %s\
                    """.formatted(priorities.values().iterator().next());
        }
        return """

                    # The priorities by host name. In a failover, the host with the highest priority takes over.
                    priorities {
                %s
                    }\
                """.formatted(priorities.entrySet().stream()
                .map(node -> "      \"" + node.getKey() + "\" = " + node.getValue())
                .collect(Collectors.joining("\n")));
    }

    /** Renders the shared settings that differ from the defaults. */
    private String renderSharedSettings() {
        List<String> lines = new ArrayList<>();
        // IPv6 implies version 3.
        if (settings.version() == 3 && addresses.getFirst().address().family() == IpFamily.IPV4) {
            lines.add("version = 3");
        }
        if (!settings.interval().equals(ObservedAdvertisement.Settings.DEFAULT.interval())) {
            lines.add("advert-interval = " + Durations.format(settings.interval()));
        }
        // A JSON string is valid HOCON.
        password().ifPresent(text -> lines.add("authentication.password = " + JsonCodec.writeVerbatim(text)));
        if (lines.isEmpty()) {
            return "";
        }
        return "\n    # These settings must be the same on all hosts.\n"
                + lines.stream().map(line -> "    " + line + "\n").collect(Collectors.joining());
    }

    /** Returns the VRRPv2 password, without the NUL bytes that pad it in an advertisement. */
    private Optional<String> password() {
        return settings.authentication()
                .filter(Authentication.Pass.class::isInstance)
                .map(pass -> new String(((Authentication.Pass) pass).data(), StandardCharsets.UTF_8))
                .map(text -> text.replaceFirst("\0+$", ""));
    }

    private String renderUnicastPeers() {
        if (peers.isEmpty()) {
            return "";
        }
        String peerFormat = settings.hopLimit() < VRRP_HOP_LIMIT
                ? "{ address = \"%s\", min-ttl = " + settings.hopLimit() + " }"
                : "\"%s\"";
        String peerList = peers.stream().map(peerFormat::formatted).collect(Collectors.joining(", "));
        if (unicast) {
            return """

                    # The IP addresses of all hosts. Advertisements are sent to each of them instead of to a multicast group.
                    unicast.peers = [%s]
                """.formatted(peerList);
        }
        return """

                    # If your network blocks multicast, uncomment this list of all hosts to send advertisements by unicast.
                    #unicast.peers = [%s]
                """.formatted(peerList);
    }

    private String renderWifiSettings() {
        if (!wireless) {
            return "";
        }
        return """

                    # Wi-Fi loses packets, so a BACKUP waits for %d missed advertisements instead of 3. Using unicast.peers also helps.
                    down-timer-adverts = %1$d
                """.formatted(WifiTiming.downTimerAdvertisements(settings.interval()));
    }

    private static String renderSwarmTracking() {
        return """

                    # Once this host is in a Swarm, it gives up the VIP if Docker is down, if its node is drained or not ready,
                    # or if a published port responds only on other hosts.
                    track.swarm = auto

                    # The VIP does not fail back when a host returns, because every move breaks open connections.
                    # Set this to true if the VIP should return to the host with the highest priority, or if your trackers have weights.
                    preempt = false
                """;
    }

    private String renderHealingComment() {
        if (gateway.isPresent()) {
            return """
                  # Under the default policy, guarded, the host that owns the VIP recovers a lost Swarm quorum if it reaches the witness:
                  # the default gateway, here %s. To change the policy on all hosts, run: sudo holdfast set policy guarded|manual|observe
                """.formatted(gateway.get().getHostAddress());
        }
        return """
                  # Under the default policy, guarded, the host that owns the VIP recovers a lost Swarm quorum if it reaches the witness.
                  # This host has no default gateway, so automatic recovery needs another witness that every host can reach.
                  # To set one for all hosts, run: sudo holdfast set witnesses ADDRESS
                """;
    }
}

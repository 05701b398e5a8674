package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The part of a {@link Heartbeat} that describes how well a host can serve each VIP. Agents compare these reports to
 * move a VIP to a host where the service behind it works. Lists are truncated to fit into one message.
 *
 * @param routers the VIPs that the host knows
 * @param claims the VIPs that the host's containers claim by label
 * @param webPorts the web ports that the host's standalone containers publish
 * @param paths the ports that the agents probe, according to the latest list that this host has obtained
 * @param updatingPorts the ports that an update is taking out of service; known only with a Swarm leader
 * @param portProbes the results of this host's probes of ports
 * @param overlayProbes the results of this host's tests of the overlay, by the name of the other agent
 * @param gossipPeers the addresses of the nodes whose tasks this host can find, including its own, if that is known
 */
public record AddressReport(
        List<Router> routers,
        List<Claim> claims,
        WebPorts webPorts,
        Optional<ClientPaths> paths,
        List<UpdatingPort> updatingPorts,
        List<PortProbeResult> portProbes,
        Map<String, OverlayOutcome> overlayProbes,
        Optional<Set<String>> gossipPeers) {
    /** The report of an agent that does not monitor Docker. */
    public static final AddressReport EMPTY = new AddressReport(
            List.of(),
            List.of(),
            WebPorts.NONE,
            Optional.empty(),
            List.of(),
            List.of(),
            Map.of(),
            /* gossipPeers= */ Optional.empty());
    /** The maximum number of routers, and of claims. */
    public static final int MAX_ADDRESSES = 64;
    /** The maximum number of ports that are considered for one VIP. */
    public static final int MAX_PORTS = 16;

    /** The maximum number of host addresses that one host probes, including its own. */
    public static final int MAX_PORT_PROBES = 12;

    /** The maximum number of hosts with which one host tests the overlay. */
    public static final int MAX_OVERLAY_PROBES = 16;

    /** The size of the largest Swarm in which hosts are compared by their gossip. */
    public static final int MAX_GOSSIP_PEERS = 32;

    public AddressReport {
        routers = routers.stream().limit(MAX_ADDRESSES).toList();
        claims = claims.stream().limit(MAX_ADDRESSES).toList();
        updatingPorts = updatingPorts.stream().limit(MAX_PORTS).toList();
        portProbes = portProbes.stream().limit(MAX_PORT_PROBES).toList();
        gossipPeers = gossipPeers.filter(peers -> peers.size() <= MAX_GOSSIP_PEERS);
    }

    /** Returns the lowest {@value #MAX_PORTS} distinct valid ports, in ascending order. */
    public static List<Integer> limitPorts(Stream<Integer> ports) {
        return ports.filter(AddressReport::isPort)
                .distinct()
                .sorted()
                .limit(MAX_PORTS)
                .toList();
    }

    /** Returns the host's role in the VRRP election for the VIP. */
    public ElectionRole roleFor(String address) {
        return routers.stream()
                .filter(router -> router.address().equals(address))
                .map(Router::role)
                .findFirst()
                .orElse(ElectionRole.OUT);
    }

    /** Returns the state of the host's best container for the VIP. */
    public Claimant.State claimStateFor(String address) {
        return bestState(claims.stream().filter(claim -> claim.address().equals(address)));
    }

    /** Returns the best state among the claims. The states are declared best first. */
    public static Claimant.State bestState(Stream<Claim> claims) {
        return claims.map(Claim::state).min(Comparator.naturalOrder()).orElse(Claimant.State.DOWN);
    }

    /** Returns the host's own address on the network of a VIP, where other hosts probe its ports. */
    public Optional<String> hostAddress(String address) {
        return routers.stream()
                .filter(router -> router.address().equals(address))
                .findFirst()
                .flatMap(Router::hostAddress);
    }

    /** Returns the host's own addresses in the networks of all its VIPs. */
    public Stream<String> hostAddresses() {
        return routers.stream()
                .flatMap(router -> router.hostAddress().stream())
                .distinct()
                .filter(address -> AdvertiseAddress.parseLiteral(address).isPresent());
    }

    /**
     * The virtual router for one VIP on one host.
     *
     * @param hostAddress the host's own address in the same network, if it has one
     */
    public record Router(String address, Kind kind, ElectionRole role, Optional<String> hostAddress) {}

    /** The origin of a VIP. */
    public enum Kind {
        /**
         * The VIP belongs to a configured VRRP instance with {@code track.swarm}, and containers may not claim it. It
         * always has a MASTER.
         */
        CONFIGURED,
        /** The VIP belongs to a configured VRRP instance, and containers may also claim it. */
        SHARED,
        /** The VIP exists only for containers to claim. */
        SERVICE,
        /** Containers may claim the VIP, but this host cannot create a VRRP instance for it. */
        UNUSABLE
    }

    /** A host's role in the VRRP election for a VIP. */
    public enum ElectionRole {
        /** The host is MASTER. */
        HOLDER,
        /** The host is BACKUP and ready to take over. */
        STANDBY,
        /** The host takes the VIP only if no other host does. */
        LAST_RESORT,
        /** The host does not take part in the election. */
        OUT;

        /** Returns whether other hosts can rely on this host to take the VIP. */
        public boolean isCandidate() {
            return this == HOLDER || this == STANDBY;
        }
    }

    /**
     * A container's claim to an allowed VIP. See {@link Claimant}.
     *
     * @param ports the container's TCP ports that other hosts can probe
     * @param publishedPorts its TCP and UDP ports at the VIP; empty on the host network and the ingress network
     */
    public record Claim(
            String address, String service, Claimant.State state, List<Integer> ports, List<Integer> publishedPorts) {
        public Claim {
            ports = limitPorts(ports.stream());
            publishedPorts = limitPorts(publishedPorts.stream());
        }
    }

    /**
     * The {@link Claimant#WEB_PORTS} that standalone containers publish on a host, without claiming a VIP.
     *
     * @param followed the ports of the containers that the VIPs follow
     * @param ignored the ports that answer probes, but whose container has opted out or cannot be reached at a VIP
     */
    public record WebPorts(List<Integer> followed, List<Integer> ignored) {
        public static final WebPorts NONE = new WebPorts(List.of(), List.of());

        public WebPorts {
            // Another host must not be able to make the agents probe arbitrary ports.
            followed = limitPorts(followed.stream().filter(Claimant.WEB_PORTS::contains));
            ignored = limitPorts(ignored.stream());
        }
    }

    /** A host-mode port on an agent's host, whose task a rolling update is replacing. */
    public record UpdatingPort(String agent, int port) {}

    /**
     * The ports through which traffic reaches the Swarm's services, and which the agents therefore probe. Only a
     * manager with a leader can list them, so the agents pass them on to each other.
     *
     * @param ports the services' TCP ports whose reachability decides which host should own a VIP
     * @param meshPorts those of {@code ports} that use the ingress routing mesh, plus the lowest ingress port as a
     *     sample of all other ingress ports
     * @param overlayPort the UDP port of the overlay networks; empty if no service uses one
     */
    public record ClientPaths(List<Integer> ports, List<Integer> meshPorts, Optional<Integer> overlayPort) {
        public ClientPaths {
            ports = limitPorts(ports.stream());
            meshPorts = limitPorts(meshPorts.stream());
            overlayPort = overlayPort.filter(AddressReport::isPort);
        }
    }

    /** The outcome of each probed port at one address of a host. */
    public record PortProbeResult(String hostAddress, Map<Integer, PortOutcome> ports) {
        public PortProbeResult {
            ports = new TreeMap<>(ports);
            ports.keySet().removeIf(port -> !isPort(port));
        }
    }

    private static boolean isPort(int number) {
        return number > 0 && number <= 65_535;
    }
}

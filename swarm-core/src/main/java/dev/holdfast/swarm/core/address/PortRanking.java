package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.PortProbeResult;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.swarm.core.world.AddressTracking.PortComparison;
import dev.holdfast.swarm.core.world.AddressTracking.PortStatus;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares this host with its peers by which published ports answer, for one round of {@link AddressPolicy}. Of
 * two hosts, the better host is the one that answers on the lowest port on which they differ. Each host is
 * probed by two peers, because a port with broken forwarding still answers connections from its own host.
 */
final class PortRanking {
    private static final int PROBERS_PER_HOST = 2;
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    /** Probe interval while this host is about to lose an address, so that the decision uses fresh results. */
    private static final Duration FAST_PROBE_INTERVAL = Duration.ofMillis(200);
    /**
     * How long this host must be worse than a peer before its rating drops. The delay exceeds the time for which
     * probes can disagree about a service that has stopped on all hosts.
     */
    private static final Duration FALL_DELAY = Duration.ofMillis(1500);
    /**
     * How long the ports must answer before the rating recovers, so that a crash loop does not make the address
     * flap.
     */
    private static final Duration RISE_DELAY = Duration.ofSeconds(30);
    /** How long this host waits for probe results before it assumes that no peer probes it. */
    private static final Duration PROBE_RESULT_TIMEOUT = Duration.ofSeconds(15);

    private final World world;
    private final Map<String, AddressReport> peers;
    private final List<PortProbeResult> localResults;
    private final List<PortProbeResult> allResults;
    private final @Nullable List<Integer> clusterPorts;

    PortRanking(World world, Map<String, AddressReport> peers) {
        this.world = world;
        this.peers = peers;
        this.localResults = world.result(probeQuery(world, peers)).orElse(List.of());
        this.allResults = Stream.concat(
                        localResults.stream(), peers.values().stream().flatMap(peer -> peer.portProbes().stream()))
                .toList();
        this.clusterPorts = Stream.concat(
                        Stream.ofNullable(clusterPortsFromLeader(world)),
                        peers.values().stream().flatMap(peer -> peer.ports().stream()))
                .findFirst()
                .orElse(world.addressTracking().expectedPorts().orElse(null));
    }

    /** Returns the TCP ports that should answer on every node. Only a manager with a leader knows them. */
    static @Nullable List<Integer> clusterPortsFromLeader(World world) {
        if (world.workload().isEmpty()) {
            return null;
        }
        return AddressReport.limitPorts(AddressClaims.services(world)
                .filter(service ->
                        service.wantsTasks() && service.addressLabel().isEmpty() && service.isEssential())
                .flatMap(service -> service.ports().stream()
                        .filter(port -> port.ingress() || service.replicas() == SwarmService.GLOBAL))
                .filter(port -> port.protocol().equals("tcp"))
                .map(SwarmService.PublishedPort::port));
    }

    /** Returns the request to probe the peers' ports, or empty if there is nothing to probe. */
    static Optional<PollRequest> pollRequest(World world, Map<String, AddressReport> peers) {
        boolean falling = world.addressTracking().assessments().values().stream()
                .map(AddressTracking.Assessment::portStatus)
                .anyMatch(comparison -> comparison.comparison() == PortComparison.BEHIND
                        && comparison.missingPorts().isEmpty());
        return Optional.of(probeQuery(world, peers))
                .filter(query -> !query.hosts().isEmpty())
                .map(query -> new PollRequest(query, falling ? FAST_PROBE_INTERVAL : PROBE_INTERVAL));
    }

    /** Builds the probe of the peers that follow this host in alphabetical order, wrapping around at the end. */
    private static Query.ProbePublishedPorts probeQuery(World world, Map<String, AddressReport> peers) {
        AddressTracking addressState = world.addressTracking();
        return new Query.ProbePublishedPorts(peers.entrySet().stream()
                .filter(peer -> !peer.getValue().routers().isEmpty())
                .sorted(Comparator.comparing(peer -> peer.getKey().compareTo(addressState.agentName()) < 0))
                .limit(PROBERS_PER_HOST)
                .flatMap(peer ->
                        targets(peer.getValue(), addressState.expectedPorts().orElse(List.of())))
                .toList());
    }

    /** Returns a peer's addresses in the networks of the virtual addresses, which is where clients connect. */
    private static Stream<Query.ProbePublishedPorts.Target> targets(AddressReport peer, List<Integer> clusterPorts) {
        Set<Integer> ports = new TreeSet<>(clusterPorts);
        ports.addAll(AddressReport.limitPorts(peer.claims().stream().flatMap(claim -> claim.ports().stream())));
        if (ports.isEmpty()) {
            return Stream.empty();
        }
        return peer.routers().stream()
                .flatMap(router -> router.hostAddress().stream())
                .distinct()
                .filter(address -> AdvertiseAddress.parseLiteral(address).isPresent())
                .limit(AddressReport.MAX_PORT_PROBES / PROBERS_PER_HOST)
                .map(address -> new Query.ProbePublishedPorts.Target(address, List.copyOf(ports)));
    }

    @Nullable
    List<Integer> clusterPorts() {
        return clusterPorts;
    }

    List<PortProbeResult> localProbeResults() {
        return localResults;
    }

    static PortStatus initialState(Timestamp now) {
        return new PortStatus(PortComparison.UNKNOWN, now, false, List.of());
    }

    /**
     * Compares this host with the peers that could hold the router's address, and debounces the result.
     *
     * @param ports the ports that matter for the address in ascending order, if they are known
     * @param state the state of this host's container
     * @param previous the result of the previous round
     */
    PortStatus compareWithPeers(
            Router router, @Nullable List<Integer> ports, Claimant.State state, PortStatus previous) {
        Timestamp now = world.now();
        if (router.role() == ElectionRole.OUT) {
            return initialState(now);
        }
        List<Integer> relevantPorts = Objects.requireNonNullElse(ports, List.of());
        String localAddress = router.hostAddress().orElse(null);
        SortedSet<Integer> missingPorts = new TreeSet<>();
        boolean fullyProbed = ports != null && wasProbed(localAddress, ports);
        boolean betterThanMaster = false;
        for (AddressReport peer : peers.values()) {
            ElectionRole role = peer.roleFor(router.address());
            String otherAddress = peer.hostAddress(router.address()).orElse(null);
            if (role.isCandidate() && isBetter(otherAddress, localAddress, relevantPorts)) {
                missingPorts.addAll(portsOpenOnlyAt(otherAddress, localAddress, relevantPorts));
            }
            if (role == ElectionRole.HOLDER) {
                fullyProbed &= wasProbed(otherAddress, relevantPorts);
                betterThanMaster |= isBetter(localAddress, otherAddress, relevantPorts)
                        || state.isBetterThan(peer.claimStateFor(router.address()));
            }
        }
        boolean neverInSwarm = world.docker().lastPoll().isPresent()
                && !world.persistentState().everInSwarm();
        boolean nothingToCompare = world.peers().channelDisabled() || (ports == null && neverInSwarm);
        PortComparison latest = PortComparison.UNKNOWN;
        if (!missingPorts.isEmpty()) {
            latest = PortComparison.BEHIND;
        } else if (fullyProbed || nothingToCompare) {
            latest = PortComparison.LEVEL;
        }
        return debounce(latest, List.copyOf(missingPorts), betterThanMaster, previous);
    }

    /** Keeps the previous outcome until the latest comparison has been stable for long enough. */
    private PortStatus debounce(
            PortComparison latest, List<Integer> missingPorts, boolean betterThanMaster, PortStatus previous) {
        Timestamp now = world.now();
        Timestamp since = latest == previous.comparison() ? previous.since() : now;
        Duration delay = switch (latest) {
            case BEHIND -> FALL_DELAY;
            case LEVEL -> previous.proven() && !betterThanMaster ? RISE_DELAY : Duration.ZERO;
            case UNKNOWN -> PROBE_RESULT_TIMEOUT;
        };
        if (since.isWithin(delay, now)) {
            return new PortStatus(latest, since, previous.proven(), previous.missingPorts());
        }
        return new PortStatus(latest, since, previous.proven() || missingPorts.isEmpty(), missingPorts);
    }

    boolean hasBetterPortsThan(AddressReport peer, Router router, List<Integer> ports) {
        return isBetter(
                router.hostAddress().orElse(null),
                peer.hostAddress(router.address()).orElse(null),
                ports);
    }

    private boolean isBetter(@Nullable String address, @Nullable String otherAddress, List<Integer> ports) {
        List<Integer> advantages = portsOpenOnlyAt(address, otherAddress, ports);
        List<Integer> disadvantages = portsOpenOnlyAt(otherAddress, address, ports);
        return !advantages.isEmpty() && (disadvantages.isEmpty() || advantages.getFirst() < disadvantages.getFirst());
    }

    private List<Integer> portsOpenOnlyAt(
            @Nullable String address, @Nullable String otherAddress, List<Integer> ports) {
        return ports.stream()
                .filter(port ->
                        isOpen(address, port) && !isOpen(otherAddress, port) && wasProbed(otherAddress, List.of(port)))
                .toList();
    }

    /** Returns whether any probe reached the port. One success is enough, because the other prober may be at fault. */
    private boolean isOpen(@Nullable String host, int port) {
        return allResults.stream()
                .anyMatch(result ->
                        result.hostAddress().equals(host) && result.openPorts().contains(port));
    }

    private boolean wasProbed(@Nullable String host, List<Integer> ports) {
        return ports.stream().allMatch(port -> isOpen(host, port) || hasFailedProbe(host, port));
    }

    private boolean hasFailedProbe(@Nullable String host, int port) {
        return allResults.stream()
                .anyMatch(result -> result.hostAddress().equals(host)
                        && result.closedPorts().contains(port));
    }
}

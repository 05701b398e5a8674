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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Compares this host with its peers by which published ports answer, for one round of {@link AddressPolicy}. Of two
 * hosts, the better host is the one that answers on the lowest port on which they differ. Each host is probed by two
 * peers, because a port with broken forwarding still answers connections from its own host.
 *
 * <p>Each round finds this host {@code BEHIND} a peer, {@code LEVEL} with all peers, or {@code UNKNOWN} for lack of
 * probe results. The {@link PortStatus} carries that comparison to the next round. Only after the comparison has been
 * stable for its delay does it change the two values that the rating depends on: {@code missingPorts}, and {@code
 * proven}, which means that the host has been without missing ports at least once.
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
    private static final Duration DOWNGRADE_DELAY = Duration.ofMillis(1500);

    /**
     * How long the ports must answer before the rating recovers, so that a crash loop does not make the address
     * flap.
     */
    private static final Duration RECOVERY_DELAY = Duration.ofSeconds(30);

    /** How long this host waits for probe results before it assumes that no peer probes it. */
    private static final Duration PROBE_RESULT_TIMEOUT = Duration.ofSeconds(15);

    private final World world;
    private final Map<String, AddressReport> peers;
    /** The results of this host's probes of its peers. */
    private final List<PortProbeResult> localResults;
    /** The local results plus those that the peers report, which include their probes of this host. */
    private final List<PortProbeResult> allResults;

    private final Optional<List<Integer>> clusterPorts;

    PortRanking(World world, Map<String, AddressReport> peers) {
        this.world = world;
        this.peers = peers;
        this.localResults = world.result(probeQuery(world, peers)).orElse(List.of());
        this.allResults = Stream.concat(
                        localResults.stream(), peers.values().stream().flatMap(peer -> peer.portProbes().stream()))
                .toList();
        Optional<List<Integer>> portsFromPeers =
                peers.values().stream().flatMap(peer -> peer.ports().stream()).findFirst();
        this.clusterPorts =
                clusterPortsFromLeader(world).or(() -> portsFromPeers).or(world.addressTracking()::expectedPorts);
    }

    /** Returns the TCP ports that should answer on every node. Only a manager with a leader knows them. */
    static Optional<List<Integer>> clusterPortsFromLeader(World world) {
        if (world.workload().isEmpty()) {
            return Optional.empty();
        }
        Stream<Integer> ports = AddressClaims.services(world)
                .filter(service ->
                        service.wantsTasks() && service.addressLabel().isEmpty() && service.isEssential())
                .flatMap(service -> service.ports().stream()
                        .filter(port -> port.ingress() || service.replicas() == SwarmService.GLOBAL))
                .filter(port -> port.protocol().equals("tcp"))
                .map(SwarmService.PublishedPort::port);
        return Optional.of(AddressReport.limitPorts(ports));
    }

    /** Returns the request to probe the peers' ports, or empty if there is nothing to probe. */
    static Optional<PollRequest> pollRequest(World world, Map<String, AddressReport> peers) {
        boolean aboutToBeDowngraded = world.addressTracking().assessments().values().stream()
                .map(AddressTracking.Assessment::portStatus)
                .anyMatch(status -> status.comparison() == PortComparison.BEHIND
                        && status.missingPorts().isEmpty());
        Query.ProbePublishedPorts query = probeQuery(world, peers);
        if (query.hosts().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new PollRequest(query, aboutToBeDowngraded ? FAST_PROBE_INTERVAL : PROBE_INTERVAL));
    }

    /** Builds the probe of the peers that follow this host in alphabetical order, wrapping around at the end. */
    private static Query.ProbePublishedPorts probeQuery(World world, Map<String, AddressReport> peers) {
        AddressTracking addressState = world.addressTracking();
        // AddressPolicy requests no probes before the agent has registered its name.
        String localName = addressState.agentName().orElseThrow();
        return new Query.ProbePublishedPorts(peers.entrySet().stream()
                .filter(peer -> !peer.getValue().routers().isEmpty())
                // The peers are sorted by name. This stable sort moves those before this host to the end.
                .sorted(Comparator.comparing(peer -> peer.getKey().compareTo(localName) < 0))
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

    /** Returns the ports that should answer on every node, according to the leader, a peer or an earlier round. */
    Optional<List<Integer>> clusterPorts() {
        return clusterPorts;
    }

    List<PortProbeResult> localProbeResults() {
        return localResults;
    }

    static PortStatus initialState(Timestamp now) {
        return new PortStatus(PortComparison.UNKNOWN, now, /* proven= */ false, /* missingPorts= */ List.of());
    }

    /**
     * Compares this host with the peers that could hold the router's address, and debounces the result.
     *
     * @param ports the ports that matter for the address in ascending order, if they are known
     * @param state the state of this host's container
     * @param previous the result of the previous round
     */
    PortStatus compareWithPeers(
            Router router, Optional<List<Integer>> ports, Claimant.State state, PortStatus previous) {
        Timestamp now = world.now();
        if (router.role() == ElectionRole.OUT) {
            return initialState(now);
        }
        List<Integer> relevantPorts = ports.orElse(List.of());
        List<Integer> missingPorts = findMissingPorts(router, relevantPorts);
        boolean fullyProbed = ports.isPresent() && areThisHostAndMastersProbed(router, relevantPorts);
        PortComparison latest = PortComparison.UNKNOWN;
        if (!missingPorts.isEmpty()) {
            latest = PortComparison.BEHIND;
        } else if (fullyProbed || expectsNoProbes(ports)) {
            latest = PortComparison.LEVEL;
        }
        return debounce(latest, missingPorts, isBetterThanMaster(router, relevantPorts, state), previous);
    }

    /** Returns the ports that are closed on this host, but open on a better peer that could take the address. */
    private List<Integer> findMissingPorts(Router router, List<Integer> ports) {
        ProbedPorts local = probedPortsAt(router.hostAddress());
        SortedSet<Integer> missingPorts = new TreeSet<>();
        for (AddressReport peer : peers.values()) {
            ProbedPorts remote = probedPortsAt(peer.hostAddress(router.address()));
            if (peer.roleFor(router.address()).isCandidate() && remote.isBetterThan(local, ports)) {
                missingPorts.addAll(remote.advantagesOver(local, ports));
            }
        }
        return List.copyOf(missingPorts);
    }

    private boolean areThisHostAndMastersProbed(Router router, List<Integer> ports) {
        return probedPortsAt(router.hostAddress()).covers(ports)
                && otherMasters(router)
                        .map(master -> probedPortsAt(master.hostAddress(router.address())))
                        .allMatch(probed -> probed.covers(ports));
    }

    private boolean isBetterThanMaster(Router router, List<Integer> ports, Claimant.State containerState) {
        return otherMasters(router)
                .anyMatch(master -> hasBetterPortsThan(master, router, ports)
                        || containerState.isBetterThan(master.claimStateFor(router.address())));
    }

    /** Returns the peers that are VRRP MASTER for the router's address; normally at most one. */
    private Stream<AddressReport> otherMasters(Router router) {
        return peers.values().stream().filter(peer -> peer.roleFor(router.address()) == ElectionRole.HOLDER);
    }

    /** Returns whether no probe result will ever arrive, because this host has no peers, or no ports and no Swarm. */
    private boolean expectsNoProbes(Optional<List<Integer>> ports) {
        boolean neverInSwarm = world.docker().lastPoll().isPresent()
                && !world.persistentState().everInSwarm();
        return world.peers().channelDisabled() || (ports.isEmpty() && neverInSwarm);
    }

    /** Keeps the previous outcome until the latest comparison has been stable for long enough. */
    private PortStatus debounce(
            PortComparison latest, List<Integer> missingPorts, boolean betterThanMaster, PortStatus previous) {
        Timestamp now = world.now();
        Timestamp since = latest == previous.comparison() ? previous.since() : now;
        Duration delay = switch (latest) {
            case BEHIND -> DOWNGRADE_DELAY;
            // There is no delay after a start, or if waiting would leave the address with a worse MASTER.
            case LEVEL -> previous.proven() && !betterThanMaster ? RECOVERY_DELAY : Duration.ZERO;
            case UNKNOWN -> PROBE_RESULT_TIMEOUT;
        };
        boolean stable = since.hasReachedAge(delay, now);
        if (!stable) {
            return new PortStatus(latest, since, previous.proven(), previous.missingPorts());
        }
        return new PortStatus(latest, since, previous.proven() || missingPorts.isEmpty(), missingPorts);
    }

    boolean hasBetterPortsThan(AddressReport peer, Router router, List<Integer> ports) {
        ProbedPorts remote = probedPortsAt(peer.hostAddress(router.address()));
        return probedPortsAt(router.hostAddress()).isBetterThan(remote, ports);
    }

    /** Merges all probe results for a host. A host that has no address in the network has no results. */
    private ProbedPorts probedPortsAt(Optional<String> hostAddress) {
        Set<Integer> open = new HashSet<>();
        Set<Integer> closed = new HashSet<>();
        for (PortProbeResult result : allResults) {
            if (hostAddress.equals(Optional.of(result.hostAddress()))) {
                open.addAll(result.openPorts());
                closed.addAll(result.closedPorts());
            }
        }
        // One successful probe is enough, because the other prober may be at fault.
        closed.removeAll(open);
        return new ProbedPorts(open, closed);
    }

    /** The probed ports of one host. A port that is in neither set has not been probed. */
    private record ProbedPorts(Set<Integer> open, Set<Integer> closed) {
        boolean covers(List<Integer> ports) {
            return ports.stream().allMatch(port -> open.contains(port) || closed.contains(port));
        }

        /** Returns the given ports that are open on this host and closed on the other host. */
        List<Integer> advantagesOver(ProbedPorts other, List<Integer> ports) {
            return ports.stream()
                    .filter(open::contains)
                    .filter(other.closed::contains)
                    .toList();
        }

        boolean isBetterThan(ProbedPorts other, List<Integer> ports) {
            List<Integer> advantages = advantagesOver(other, ports);
            List<Integer> disadvantages = other.advantagesOver(this, ports);
            return !advantages.isEmpty()
                    && (disadvantages.isEmpty() || advantages.getFirst() < disadvantages.getFirst());
        }
    }
}

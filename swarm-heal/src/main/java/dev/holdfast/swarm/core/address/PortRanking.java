package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.ClientPaths;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.PortProbeResult;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.peer.AddressReport.UpdatingPort;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.Query.ProbePublishedPorts.Target;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.PortComparison;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.PortStatus;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Compares this host with its peers by which published ports answer, for one round of {@link AddressPolicy}. If two
 * hosts differ, the lowest port on which they differ decides: the host that answers on it is the better one. Each host
 * is probed by two peers, because a port with broken forwarding still answers connections from its own host. See
 * {@link Measurements}.
 *
 * <p>In each round, this host is {@code BEHIND} a peer, {@code LEVEL} with all peers, or {@code UNKNOWN} because probe
 * results are missing. The {@link PortStatus} carries that comparison to the next round, so that it can be debounced.
 * The rating depends on two values, which change only after the comparison has been stable for a delay:
 * {@code missingPorts}, the ports that fail here but work on a better peer, and {@code proven}, which is true once the
 * host has had no missing ports.
 *
 * <p>A {@link Router} is this host's VRRP instance for one VIP. Its role is {@code HOLDER} while it is MASTER, and
 * {@code OUT} while it takes no part in the election.
 */
final class PortRanking {
    private static final int PROBERS_PER_HOST = 2;
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

    /** Probe interval while this host is about to lose a VIP, so that the decision uses fresh results. */
    private static final Duration FAST_PROBE_INTERVAL = Duration.ofMillis(200);

    /**
     * How long this host must be worse than a peer before its rating drops. The delay exceeds the time for which
     * probes can disagree about a service that has stopped on all hosts.
     */
    private static final Duration DOWNGRADE_DELAY = Duration.ofMillis(1500);

    /**
     * How long the ports must answer before the rating recovers, so that a crash loop does not make the VIP flap.
     */
    private static final Duration RECOVERY_DELAY = Duration.ofSeconds(30);

    /** How long this host waits for probe results before it assumes that no peer probes it. */
    private static final Duration PROBE_RESULT_TIMEOUT = Duration.ofSeconds(15);

    private final World world;
    private final Map<String, AddressReport> peers;
    /** The results of this host's probes. */
    private final List<PortProbeResult> localResults;
    /** The local results plus those that the peers report, which include their probes of this host. */
    private final Map<Endpoint, PortOutcome> outcomes;

    private final Optional<ClientPaths> paths;
    private final Optional<Timed<List<Integer>>> proxyPorts;
    private final List<UpdatingPort> updatingPorts;
    private final String localName;

    PortRanking(World world, Map<String, AddressReport> peers) {
        this.world = world;
        this.peers = peers;
        this.localResults = world.result(probeQuery(world, peers)).orElse(List.of());
        this.outcomes = Measurements.merge(Stream.concat(
                localResults.stream(), peers.values().stream().flatMap(peer -> peer.portProbes().stream())));
        this.paths = ServicePorts.paths(world);
        this.proxyPorts = StandaloneProxies.comparedPorts(world);
        this.updatingPorts = world.workload().isPresent()
                ? ServicePorts.updating(world)
                : peers.values().stream()
                        .flatMap(peer -> peer.updatingPorts().stream())
                        .toList();
        this.localName = world.addressTracking().agentName().orElseThrow();
    }

    /** Returns the request to probe the ports, or empty if there is nothing to probe. */
    static Optional<PollRequest> pollRequest(World world, Map<String, AddressReport> peers) {
        // The comparison is already BEHIND, but missingPorts stays empty until the downgrade delay has passed.
        boolean aboutToBeDowngraded = world.addressTracking().assessments().values().stream()
                .map(AddressTracking.Assessment::portStatus)
                .anyMatch(status -> status.comparison() == PortComparison.BEHIND
                        && status.missingPorts().isEmpty());
        Query.ProbePublishedPorts query = probeQuery(world, peers);
        if (query.hosts().isEmpty() && query.own().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new PollRequest(query, aboutToBeDowngraded ? FAST_PROBE_INTERVAL : PROBE_INTERVAL));
    }

    /** Builds the probe of this host, and of the peers that follow it in alphabetical order, wrapping around. */
    private static Query.ProbePublishedPorts probeQuery(World world, Map<String, AddressReport> peers) {
        AddressTracking local = world.addressTracking();
        // AddressPolicy requests no probes before the agent has registered its name.
        String localName = local.agentName().orElseThrow();
        List<Target> others = peers.entrySet().stream()
                .filter(peer -> !peer.getValue().routers().isEmpty())
                // The peers are sorted by name. This stable sort moves those before this host to the end.
                .sorted(Comparator.comparing(peer -> peer.getKey().compareTo(localName) < 0))
                .limit(PROBERS_PER_HOST)
                .flatMap(peer -> targets(peer.getValue(), local.comparedPorts()))
                .toList();
        List<Integer> meshPorts =
                local.report().paths().map(ClientPaths::meshPorts).orElse(List.of());
        List<Integer> ownPorts = Stream.concat(local.comparedPorts().stream(), meshPorts.stream())
                .toList();
        return new Query.ProbePublishedPorts(
                others, targets(local.report(), ownPorts).toList(), meshPorts);
    }

    /** Returns a host's addresses in the networks of the VIPs, which is where clients connect. */
    private static Stream<Target> targets(AddressReport host, List<Integer> clusterPorts) {
        Set<Integer> ports = new TreeSet<>(clusterPorts);
        ports.addAll(AddressReport.limitPorts(host.claims().stream().flatMap(claim -> claim.ports().stream())));
        if (ports.isEmpty()) {
            return Stream.empty();
        }
        // This host and the peers that it probes each get an equal share of the limit on probed addresses.
        return host.hostAddresses()
                .limit(AddressReport.MAX_PORT_PROBES / (PROBERS_PER_HOST + 1))
                .map(address -> new Target(address, List.copyOf(ports)));
    }

    Optional<ClientPaths> paths() {
        return paths;
    }

    Optional<Timed<List<Integer>>> proxyPorts() {
        return proxyPorts;
    }

    /** Returns the ports that count for a VIP that no container claims, if they are known. */
    Optional<List<Integer>> clusterPorts() {
        return proxyPorts.map(Timed::value).or(() -> paths.map(ClientPaths::ports));
    }

    List<PortProbeResult> localProbeResults() {
        return localResults;
    }

    /**
     * Returns the status of a host that has not been compared yet. Such a host counts as worse than its peers from the
     * start, so that its first downgrade is not delayed any further.
     */
    static PortStatus initialState(Timestamp now) {
        return new PortStatus(
                PortComparison.UNKNOWN,
                now,
                /* proven= */ false,
                /* missingPorts= */ List.of(),
                /* worseSince= */ Optional.of(now));
    }

    /**
     * Compares this host with the peers that could own the router's VIP, and debounces the result.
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
        boolean betterThanMaster = isBetterThanMaster(router, relevantPorts, state);
        ProbedPorts local = portsOf(localName, router);
        // A MASTER that has no container is not probed on the ports of this host's container, so its results are not
        // required if this host is known to be better.
        boolean fullyProbed = ports.isPresent()
                && local.covers(relevantPorts)
                && (betterThanMaster
                        || otherMasters(router)
                                .allMatch(master -> portsOf(master, router).covers(relevantPorts)));
        PortComparison latest = PortComparison.UNKNOWN;
        if (!missingPorts.isEmpty()) {
            latest = PortComparison.BEHIND;
        } else if (fullyProbed || expectsNoProbes(ports)) {
            latest = PortComparison.LEVEL;
        }
        // A returning peer often answers on its ports before it is ready to take over the VIP. Start the downgrade
        // delay as soon as any peer is better, so that the handover can follow without another wait.
        boolean worse =
                peers.keySet().stream().anyMatch(peer -> portsOf(peer, router).isBetterThan(local, relevantPorts));
        Optional<Timestamp> worseSince = Optional.empty();
        if (worse) {
            worseSince = Optional.of(previous.worseSince().orElse(now));
        } else if (!fullyProbed) {
            // Results are missing for a moment whenever the probed ports change. That must not restart the delay.
            worseSince = previous.worseSince();
        }
        return debounce(latest, missingPorts, worseSince, betterThanMaster, previous);
    }

    /** Returns the ports that fail on this host, but work on a better peer that could take the VIP. */
    private List<Integer> findMissingPorts(Router router, List<Integer> ports) {
        ProbedPorts local = portsOf(localName, router);
        SortedSet<Integer> missingPorts = new TreeSet<>();
        peers.forEach((name, peer) -> {
            ProbedPorts remote = portsOf(name, router);
            if (peer.roleFor(router.address()).isCandidate() && remote.isBetterThan(local, ports)) {
                missingPorts.addAll(remote.advantagesOver(local, ports));
            }
        });
        return List.copyOf(missingPorts);
    }

    private boolean isBetterThanMaster(Router router, List<Integer> ports, Claimant.State containerState) {
        return otherMasters(router)
                .anyMatch(master -> hasBetterPortsThan(master, router, ports)
                        || containerState.isBetterThan(reportOf(master).claimStateFor(router.address())));
    }

    /** Returns the peers that are VRRP MASTER for the router's VIP; normally at most one. */
    private Stream<String> otherMasters(Router router) {
        return peers.keySet().stream().filter(peer -> reportOf(peer).roleFor(router.address()) == ElectionRole.HOLDER);
    }

    private AddressReport reportOf(String host) {
        return host.equals(localName)
                ? world.addressTracking().report()
                : peers.getOrDefault(host, AddressReport.EMPTY);
    }

    /** Returns whether no probe result will ever arrive, because this host has no peers, or no ports and no Swarm. */
    private boolean expectsNoProbes(Optional<List<Integer>> ports) {
        boolean neverInSwarm = world.docker().lastPoll().isPresent()
                && !world.persistentState().everInSwarm();
        return world.peers().channelDisabled() || (ports.isEmpty() && neverInSwarm);
    }

    /** Keeps the previous outcome until the latest comparison has been stable for long enough. */
    private PortStatus debounce(
            PortComparison latest,
            List<Integer> missingPorts,
            Optional<Timestamp> worseSince,
            boolean betterThanMaster,
            PortStatus previous) {
        Timestamp now = world.now();
        Timestamp since = latest == previous.comparison() ? previous.since() : now;
        boolean stable = switch (latest) {
            case BEHIND -> worseSince.orElse(since).hasReachedAge(DOWNGRADE_DELAY, now) || isUpdatingHere(missingPorts);
            // There is no delay after a start, or if waiting would leave the VIP with a worse MASTER.
            case LEVEL -> !previous.proven() || betterThanMaster || since.hasReachedAge(RECOVERY_DELAY, now);
            case UNKNOWN -> since.hasReachedAge(PROBE_RESULT_TIMEOUT, now);
        };
        if (!stable) {
            return new PortStatus(latest, since, previous.proven(), previous.missingPorts(), worseSince);
        }
        return new PortStatus(latest, since, previous.proven() || missingPorts.isEmpty(), missingPorts, worseSince);
    }

    boolean hasBetterPortsThan(String peer, Router router, List<Integer> ports) {
        return portsOf(localName, router).isBetterThan(portsOf(peer, router), ports);
    }

    /** Returns whether an update is replacing this host's task at one of the ports. */
    private boolean isUpdatingHere(List<Integer> ports) {
        return ports.stream().anyMatch(port -> isUpdating(localName, port));
    }

    private boolean isUpdating(String host, int port) {
        return updatingPorts.contains(new UpdatingPort(host, port));
    }

    /**
     * Returns whether the port belongs to a container that claims a different VIP, or that no VIP follows. For example,
     * the web interface of a DNS server with its own VIP must not be mistaken for the cluster's reverse proxy.
     */
    private boolean servesOtherAddress(String host, int port, Router router) {
        List<String> addresses = reportOf(host).claims().stream()
                .filter(claim -> claim.ports().contains(port))
                .map(AddressReport.Claim::address)
                .toList();
        return addresses.isEmpty()
                ? reportOf(host).webPorts().ignored().contains(port)
                : !addresses.contains(router.address());
    }

    /** Returns why the ports count as failed on this host, to be followed by their numbers. */
    String describeFailure(Router router, List<Integer> ports) {
        if (isUpdatingHere(ports)) {
            return "a service update is replacing its task on ";
        }
        Optional<PortOutcome> outcome =
                router.hostAddress().map(address -> outcomes.get(new Endpoint(address, ports.getFirst())));
        return switch (outcome.orElse(PortOutcome.SILENT)) {
            case PLACEHOLDER -> "Docker's firewall rules are missing for ";
            case LOSSY, OPEN -> "many connections are failing on ";
            case REFUSED, SILENT -> "the other hosts cannot connect to it on ";
        };
    }

    /** Grades the probed ports of a host. A host that has no address in the network has no results. */
    private ProbedPorts portsOf(String host, Router router) {
        Optional<String> hostAddress = reportOf(host).hostAddress(router.address());
        Map<Integer, Grade> grades = new HashMap<>();
        outcomes.forEach((port, outcome) -> {
            if (hostAddress.isPresent() && hostAddress.get().equals(port.host())) {
                boolean serves = outcome.answers()
                        && !isUpdating(host, port.port())
                        && !servesOtherAddress(host, port.port(), router);
                grades.put(port.port(), serves ? gradeOfOpen(port) : Grade.CLOSED);
            }
        });
        return new ProbedPorts(grades);
    }

    /**
     * Grades a port that currently answers, by its recent failures. Failures that not all probing hosts saw are
     * ignored.
     */
    private Grade gradeOfOpen(Endpoint port) {
        return world.measurements()
                .failuresOf(port)
                .filter(failures -> failures.unaffected().isEmpty())
                .map(failures -> failures.isLossy() ? Grade.LOSSY : Grade.RECENTLY_FAILED)
                .orElse(Grade.CLEAN);
    }

    /** How well a port works, from best to worst. */
    private enum Grade {
        CLEAN,
        RECENTLY_FAILED,
        LOSSY,
        CLOSED;

        /**
         * Returns whether this grade is clearly better than the other. Packet loss in the routing mesh affects all
         * hosts, but they become {@code LOSSY} one after another. To avoid a pointless failover in the meantime, only a
         * {@code CLEAN} port beats a {@code LOSSY} one.
         */
        boolean beats(Grade other) {
            return other == CLOSED ? this != CLOSED : other == LOSSY && this == CLEAN;
        }
    }

    /** The grades of one host's ports. A port without a grade has not been probed. */
    private record ProbedPorts(Map<Integer, Grade> grades) {

        boolean covers(List<Integer> ports) {
            return grades.keySet().containsAll(ports);
        }

        /** Returns the given ports that work better on this host than on the other host. */
        List<Integer> advantagesOver(ProbedPorts other, List<Integer> ports) {
            return ports.stream()
                    .filter(port -> {
                        Grade here = grades.get(port);
                        Grade there = other.grades.get(port);
                        return here != null && there != null && here.beats(there);
                    })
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

package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Claim;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.recovery.RejoinGossipRule;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Assessment;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.PortComparison;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.PortStatus;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * Rates how well this host can serve each VIP, so that VRRP moves a VIP to a host that answers its clients. The rating
 * depends on the containers that claim the VIP ({@link AddressClaims}), on the overlay networks
 * ({@link OverlayRanking} and {@link GossipRanking}), and on the published ports ({@link PortRanking}).
 *
 * <p>The reconciler evaluates the policy in every round. The policy changes nothing in Docker, so it also works on
 * workers and without a quorum.
 *
 * <p>The three criteria apply in that order, and the first that finds a fault sets the rating:
 *
 * <ul>
 *   <li>{@code FIT}: the host takes part in the VRRP election as usual.
 *   <li>{@code UNPROVEN}: its ports have not been confirmed yet, so it does not preempt the MASTER.
 *   <li>{@code OUTDONE}: it gets the lowest priority, and owns the VIP only as a last resort.
 *   <li>{@code UNFIT}: it must not own the VIP.
 * </ul>
 *
 * <p>A {@code CONFIGURED} VIP comes from the configuration file, a {@code SERVICE} VIP exists only for containers to
 * claim, and a {@code SHARED} VIP is both. A {@link Router} is this host's VRRP instance for one VIP. Its role is
 * {@code HOLDER} while it is MASTER, and {@code OUT} while it takes no part in the election.
 */
public final class AddressPolicy {
    /**
     * How long the MASTER keeps a VIP while the last container for that VIP is being replaced. Releasing the VIP would
     * add three seconds for a new election.
     */
    private static final Duration REPLACEMENT_TIMEOUT = Duration.ofSeconds(5);

    /** How long a peer's agent is assumed to be restarting after it has announced its shutdown. */
    private static final Duration AGENT_RESTART_TIME = Duration.ofSeconds(30);

    /** Minimum time between handovers, long enough for a handover to show up in the peers' reports. */
    private static final Duration HANDOVER_INTERVAL = Duration.ofSeconds(5);

    /** How long Docker is polled more often after a node event. */
    private static final Duration FAST_POLL_WINDOW = Duration.ofSeconds(10);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(2);

    private static final String ISOLATED = "it is isolated from the overlay networks";

    private final World world;
    private final AddressClaims claims;
    private final StandaloneProxies proxies;
    private final PortRanking ports;
    private final Map<String, AddressReport> peers;
    private final Optional<Set<String>> gossipPeers;

    private AddressPolicy(World world) {
        this.world = world;
        this.peers = Measurements.peerReports(world);
        this.gossipPeers = GossipRanking.localPeers(world);
        this.claims = new AddressClaims(world);
        this.proxies = new StandaloneProxies(world, claims.containers());
        this.ports = new PortRanking(world, probedPeers(world));
    }

    /** Returns this host's rating for each VIP, and the report to send to its peers. */
    public static AddressTracking evaluate(World world) {
        return isAgentRegistered(world) ? new AddressPolicy(world).evaluate() : world.addressTracking();
    }

    /**
     * Returns the VIPs that this host owns and that no possible successor could serve as well, because the successors
     * lack a container or an open port.
     */
    public static List<String> servedOnlyHere(World world) {
        return world.addressTracking().routers().stream()
                .filter(router -> router.role() == ElectionRole.HOLDER
                        && new AddressPolicy(world).servesBetterThanAllPeers(router))
                .map(Router::address)
                .toList();
    }

    private boolean servesBetterThanAllPeers(Router router) {
        List<Integer> clusterPorts = ports.clusterPorts().orElse(List.of());
        boolean followsContainers = !claims.localClaims(router).isEmpty();
        List<Map.Entry<String, AddressReport>> successors = peers.entrySet().stream()
                .filter(peer -> peer.getValue().roleFor(router.address()) != ElectionRole.OUT)
                .toList();
        return !successors.isEmpty()
                && successors.stream()
                        .allMatch(peer -> followsContainers
                                ? peer.getValue().claimStateFor(router.address()) == State.DOWN
                                : ports.hasBetterPortsThan(peer.getKey(), router, clusterPorts));
    }

    /**
     * Returns whether the agent has registered its name and its VRRP routers, which it does shortly after it starts.
     */
    private static boolean isAgentRegistered(World world) {
        return world.addressTracking().agentName().isPresent();
    }

    /** Returns the queries whose results {@link #evaluate} depends on. */
    public static List<PollRequest> pollRequests(World world) {
        if (!isAgentRegistered(world)) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>(ClaimPolling.pollRequests(world));
        PortRanking.pollRequest(world, probedPeers(world)).ifPresent(requests::add);
        OverlayRanking.pollRequest(world).ifPresent(requests::add);
        GossipRanking.pollRequest(world).ifPresent(requests::add);
        // The track.swarm check changes state after a number of polls, so faster polling detects a drain sooner.
        if (ClaimPolling.hasRecentEvent(world, Query.EventType.NODE, FAST_POLL_WINDOW)) {
            requests.add(new PollRequest(new Query.PollDocker(), FAST_POLL_INTERVAL));
        }
        return List.copyOf(requests);
    }

    /**
     * Returns the peers whose ports are probed. Besides the reporting peers, these include the peers whose agent may be
     * restarting, which are listed as taking no part in the election. Because their ports are still probed, a host that
     * runs the only web server gets the VIP back as soon as its agent reports again.
     */
    private static SortedMap<String, AddressReport> probedPeers(World world) {
        SortedMap<String, AddressReport> peers = Measurements.peerReports(world);
        for (KnownPeers.Peer peer : world.peers().all()) {
            if (peer.shutDownAt()
                    .filter(time -> time.isYoungerThan(AGENT_RESTART_TIME, world.now()))
                    .isPresent()) {
                List<Router> routers = peer.report().serving().routers().stream()
                        .map(router ->
                                new Router(router.address(), router.kind(), ElectionRole.OUT, router.hostAddress()))
                        .toList();
                peers.put(
                        peer.name(),
                        new AddressReport(
                                routers,
                                List.of(),
                                AddressReport.WebPorts.NONE,
                                Optional.empty(),
                                List.of(),
                                List.of(),
                                Map.of(),
                                /* gossipPeers= */ Optional.empty()));
            }
        }
        return peers;
    }

    private AddressTracking evaluate() {
        AddressTracking previous = world.addressTracking();
        Map<String, Assessment> assessments = new HashMap<>();
        List<Claim> localClaims = new ArrayList<>();
        for (Router router : previous.routers()) {
            Assessment previousAssessment = previous.assessments().getOrDefault(router.address(), initialAssessment());
            localClaims.addAll(claims.localClaims(router));
            assessments.put(router.address(), assess(router, previousAssessment));
        }
        return new AddressTracking(
                previous.agentName(),
                previous.routers(),
                claims.containers(),
                ports.proxyPorts(),
                proxies.expectedToRun(),
                Map.copyOf(assessments),
                new AddressReport(
                        previous.routers(),
                        localClaims,
                        proxies.webPorts(),
                        ports.paths(),
                        ServicePorts.updating(world),
                        ports.localProbeResults(),
                        OverlayRanking.localResults(world),
                        gossipPeers));
    }

    private Assessment initialAssessment() {
        return new Assessment(
                Fitness.UNPROVEN,
                /* explanation= */ "",
                /* lastHandover= */ Optional.empty(),
                /* lastClaimed= */ Optional.empty(),
                PortRanking.initialState(world.now()));
    }

    /**
     * The rating of this host for one VIP.
     *
     * @param explanation the cause of the rating, for users
     * @param handOver whether this host should hand the VIP over if it is the MASTER
     */
    private record Verdict(Fitness fitness, String explanation, boolean handOver) {}

    /** Rates this host, and adds the state that the next round needs. */
    private Assessment assess(Router router, Assessment previousAssessment) {
        List<Claim> localClaims = claims.localClaims(router);
        // The VIP counts as claimed for a few seconds after its last container has gone, to bridge a replacement.
        Optional<Timestamp> lastClaimed = !localClaims.isEmpty() || isClaimedOnPeer(router)
                ? Optional.of(world.now())
                : previousAssessment.lastClaimed().filter(time -> time.isYoungerThan(REPLACEMENT_TIMEOUT, world.now()));
        State state = AddressReport.bestState(localClaims.stream());
        List<Integer> claimedPorts =
                AddressReport.limitPorts(localClaims.stream().flatMap(claim -> claim.ports().stream()));
        // A claimed VIP is judged by the ports of its containers, and any other VIP by the ports of the whole Swarm.
        Optional<List<Integer>> relevantPorts =
                lastClaimed.isPresent() ? Optional.of(claimedPorts) : ports.clusterPorts();
        PortStatus portStatus = ports.compareWithPeers(router, relevantPorts, state, previousAssessment.portStatus());
        Verdict verdict = rateByContainers(router, state, claimedPorts, lastClaimed.isPresent(), previousAssessment)
                .or(() -> rateByGossip(router))
                .or(() -> rateByKnownFaults(router, relevantPorts.orElse(List.of()), lastClaimed.isPresent()))
                .orElseGet(() -> rateByPorts(router, portStatus));
        // The agent starts a handover whenever lastHandover changes.
        Optional<Timestamp> lastHandover = previousAssessment.lastHandover();
        if (isHandoverDue(router, verdict, previousAssessment)) {
            lastHandover = Optional.of(world.now());
        }
        return new Assessment(verdict.fitness(), verdict.explanation(), lastHandover, lastClaimed, portStatus);
    }

    private boolean isClaimedOnPeer(Router router) {
        return router.kind() != Kind.CONFIGURED
                && peers.values().stream().anyMatch(peer -> peer.claimStateFor(router.address()) != State.DOWN);
    }

    /** Returns whether to start a handover now. While the rating stays the same, it is retried at an interval. */
    private boolean isHandoverDue(Router router, Verdict verdict, Assessment previous) {
        if (!verdict.handOver() || router.role() != ElectionRole.HOLDER) {
            return false;
        }
        boolean fitnessChanged = verdict.fitness() != previous.fitness();
        boolean handedOverRecently = previous.lastHandover().isPresent()
                && previous.lastHandover().get().isYoungerThan(HANDOVER_INTERVAL, world.now());
        return fitnessChanged || !handedOverRecently;
    }

    /**
     * Rates this host by the state of its container. A container that runs but is not ready loses the VIP only to a
     * better container. Returns empty if the container gives no reason to lower the rating.
     */
    private Optional<Verdict> rateByContainers(
            Router router,
            State state,
            List<Integer> claimedPorts,
            boolean recentlyClaimed,
            Assessment previousAssessment) {
        if (router.kind() == Kind.CONFIGURED || state == State.READY) {
            return Optional.empty();
        }
        // A SHARED VIP also comes from the configuration file, so it must keep a MASTER even if no container runs.
        boolean needsContainer = router.kind() != Kind.SHARED;
        // Without a container, this host must release the VIP. The exception is a MASTER that has no successor and
        // whose container may just be being replaced; see REPLACEMENT_TIMEOUT.
        if (needsContainer && state == State.DOWN && !(recentlyClaimed && hasNoSuccessor(router))) {
            return Optional.of(new Verdict(Fitness.UNFIT, describe(state), /* handOver= */ false));
        }
        if (needsContainer && (state == State.DOWN || peers.isEmpty())) {
            // No successor is known, but a host whose reports are missing may be one. So this host offers the VIP once,
            // when it stops being FIT, and leaves it to VRRP to find a successor.
            boolean wasFit = previousAssessment.fitness() == Fitness.FIT;
            return Optional.of(new Verdict(Fitness.OUTDONE, describe(state), /* handOver= */ wasFit));
        }
        // Right after the agent starts, the state is DOWN only because Docker has not been asked yet.
        boolean containersQueried = world.result(new Query.ListClaimants()).isPresent();
        if (hasBetterPeer(router, state, claimedPorts) && containersQueried) {
            return Optional.of(new Verdict(Fitness.OUTDONE, describe(state), /* handOver= */ true));
        }
        return Optional.empty();
    }

    /** Returns whether a peer that could take the VIP has a better container, and ports that are no worse. */
    private boolean hasBetterPeer(Router router, State localState, List<Integer> claimedPorts) {
        return peers.entrySet().stream()
                .anyMatch(
                        peer -> peer.getValue().claimStateFor(router.address()).isBetterThan(localState)
                                && peer.getValue().roleFor(router.address()).isCandidate()
                                && !ports.hasBetterPortsThan(peer.getKey(), router, claimedPorts));
    }

    /**
     * Lowers the rating of a node that a forced recovery on another host has isolated from the overlay networks. A
     * proxy on such a node still accepts connections, but cannot reach the restarted services. The rating drops only
     * once the recovering manager could take over the VIP, with ports that are no worse.
     */
    private Optional<Verdict> rateByGossip(Router router) {
        List<Integer> clusterPorts = ports.clusterPorts().orElse(List.of());
        Optional<Heartbeat> recoveringManager = RejoinGossipRule.findRecoveringManagerMissingFromGossip(world);
        if (recoveringManager.isEmpty() || router.kind() != Kind.CONFIGURED || clusterPorts.isEmpty()) {
            return Optional.empty();
        }
        AddressReport managerReport = recoveringManager.get().serving();
        if (managerReport.roleFor(router.address()) == ElectionRole.OUT
                || ports.hasBetterPortsThan(recoveringManager.get().agent(), router, clusterPorts)) {
            return Optional.empty();
        }
        return Optional.of(new Verdict(Fitness.OUTDONE, ISOLATED, /* handOver= */ true));
    }

    /**
     * Lowers the rating of a host whose ports accept connections that it cannot serve, provided that a peer without the
     * fault could take over the VIP. If there are no ports or claims to compare, the rating stays, because there is no
     * evidence that the peer would serve clients any better.
     */
    private Optional<Verdict> rateByKnownFaults(Router router, List<Integer> relevantPorts, boolean claimed) {
        if (!claimed && relevantPorts.isEmpty()) {
            return Optional.empty();
        }
        AddressReport local = world.addressTracking().report();
        boolean losesPackets = local.overlayProbes().containsValue(OverlayOutcome.LOST);
        boolean isPaused =
                world.containers().stream().anyMatch(task -> !Collections.disjoint(task.pausedPorts(), relevantPorts));
        for (Map.Entry<String, AddressReport> peer : peers.entrySet()) {
            String fault;
            if (isPaused) {
                fault = "its container is paused";
            } else if (losesPackets && OverlayRanking.isBetterThanThisHost(peer.getKey(), world)) {
                fault = "its overlay network traffic is being dropped";
            } else if (GossipRanking.isBetter(peer.getValue().gossipPeers(), gossipPeers)
                    && !GossipRanking.runsAllBackends(world)) {
                fault = ISOLATED;
            } else {
                continue;
            }
            boolean peerHasWorseContainer = local.claimStateFor(router.address())
                    .isBetterThan(peer.getValue().claimStateFor(router.address()));
            if (peer.getValue().roleFor(router.address()).isCandidate()
                    && !peerHasWorseContainer
                    && !ports.hasBetterPortsThan(peer.getKey(), router, relevantPorts)) {
                return Optional.of(new Verdict(Fitness.OUTDONE, fault, /* handOver= */ true));
            }
        }
        return Optional.empty();
    }

    /** Returns whether this host is MASTER, and no other host could take the VIP. */
    private boolean hasNoSuccessor(Router router) {
        return router.role() == ElectionRole.HOLDER
                && peers.values().stream().allMatch(peer -> peer.roleFor(router.address()) == ElectionRole.OUT);
    }

    private static String describe(State state) {
        return switch (state) {
            case READY -> "its container is ready";
            case STARTING -> "its container has not passed its health check yet";
            case UNHEALTHY -> "its container is failing its health check";
            case STOPPING -> "its container is stopping, or Docker is not responding";
            case MISBOUND -> "its container publishes its main port on another address";
            case DOWN -> "it runs no container for this VIP";
        };
    }

    private Verdict rateByPorts(Router router, PortStatus portStatus) {
        if (!portStatus.missingPorts().isEmpty()) {
            String portList = portStatus.missingPorts().stream()
                    .map(port -> "port " + port)
                    .collect(Collectors.joining(", "));
            String cause = ports.describeFailure(router, portStatus.missingPorts());
            boolean stillWorse = portStatus.comparison() == PortComparison.BEHIND;
            return new Verdict(Fitness.OUTDONE, cause + portList, /* handOver= */ stillWorse);
        }
        if (portStatus.proven() || router.kind() == Kind.SERVICE) {
            return new Verdict(Fitness.FIT, "it is ready to serve clients", /* handOver= */ false);
        }
        return new Verdict(Fitness.UNPROVEN, "its published ports have not responded yet", /* handOver= */ false);
    }
}

package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.StableSince;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Schedules the checks of published ports and overlay networks that {@link ServiceHealth} evaluates. They run often
 * only after a change or while they fail.
 */
public final class ServiceCheckSchedule {

    /** The queries that make up one complete check of the networks. */
    public static final List<Query<?>> QUERIES =
            List.of(new Query.InspectOverlay(), new Query.FindReachableNodes(), new Query.CheckStandaloneContainers());

    /** Time for a change to propagate to all Docker daemons. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(15);

    /** While a check fails, its interval is the time since the nodes last changed, divided by this number. */
    private static final int BACKOFF_DIVISOR = 4;

    private static final Duration MAX_RECHECK_INTERVAL = Duration.ofMinutes(1);
    /** Interval for a worker's gossip peers, and for this node's gossip port while it is open. */
    private static final Duration GOSSIP_INTERVAL = Duration.ofSeconds(15);

    /** Interval for a port that has begun to fail, and for a result that predates a change to the services. */
    private static final Duration FAST_INTERVAL = Duration.ofSeconds(5);

    /** Interval for the published ports. A failure is confirmed within a minute. */
    private static final Duration PORT_INTERVAL = Duration.ofSeconds(30);

    /** Interval for a manager's gossip peers. A blocked port causes an alert within two minutes. */
    private static final Duration MANAGER_GOSSIP_INTERVAL = Duration.ofSeconds(30);

    /**
     * Interval for the standalone containers while they come and go, or fail their check. It is shorter than the delay
     * of an alert, so that a single unlucky result cannot cause one.
     */
    private static final Duration CONTAINER_INTERVAL = Duration.ofSeconds(30);

    /** Interval for the standalone containers otherwise, because a task on another host can take their address. */
    private static final Duration IDLE_CONTAINER_INTERVAL = Duration.ofMinutes(2);

    /** Interval while all checks pass. A short partition can go unnoticed and still break DNS and overlay networks. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(10);

    private ServiceCheckSchedule() {}

    /** Returns the queries to poll now, each with its interval. A worker checks only its gossip and its containers. */
    public static List<PollRequest> pollRequests(World world) {
        SwarmSnapshot snapshot = world.docker().snapshotWithLeader().orElse(null);
        if (snapshot == null && !world.docker().is(SwarmState.WORKER)) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>();
        boolean gossipPortOpen = world.result(new Query.CheckGossipPort()).orElse(false);
        requests.add(new PollRequest(new Query.CheckGossipPort(), gossipPortOpen ? GOSSIP_INTERVAL : FAST_INTERVAL));

        if (world.workload().isPresent()) {
            requests.add(new PollRequest(new Query.ProbeServicePorts(), portInterval(world)));
            requests.add(new PollRequest(new Query.ListOverlayNetworks(), IDLE_INTERVAL));
            requests.add(new PollRequest(new Query.ListLocalSubnets(), IDLE_INTERVAL));
        }
        Duration nodesStableFor = world.now()
                .since(world.transientState().stableSince().readyNodes().unchangedSince());
        // The checks pause after a change of the nodes. The result of a query that is no longer polled is discarded,
        // so the pause also removes the results from before the change.
        boolean settled = nodesStableFor.compareTo(SETTLE_TIME) >= 0;
        if (checksGossip(world)) {
            requests.add(new PollRequest(
                    new Query.ListGossipPeers(), snapshot == null ? GOSSIP_INTERVAL : MANAGER_GOSSIP_INTERVAL));
            requests.add(new PollRequest(new Query.CheckStandaloneContainers(), containerInterval(world)));
        }
        if (snapshot != null && settled) {
            Duration interval = hasFault(world, snapshot) ? recheckInterval(nodesStableFor) : IDLE_INTERVAL;
            QUERIES.forEach(
                    query -> requests.add(new PollRequest(query, isOutdated(query, world) ? FAST_INTERVAL : interval)));
        }
        return List.copyOf(requests);
    }

    /** Returns whether the gossip peers are being polled, which a manager suspends after a change of the nodes. */
    public static boolean checksGossip(World world) {
        Timestamp nodesChangedAt =
                world.transientState().stableSince().readyNodes().unchangedSince();
        return world.docker().is(SwarmState.WORKER)
                || (world.docker().snapshotWithLeader().isPresent()
                        && nodesChangedAt.hasReachedAge(SETTLE_TIME, world.now()));
    }

    /**
     * Returns the interval for the published ports. It is short after a change of the nodes or services, and while a
     * port has begun to fail but does not count as down yet.
     */
    private static Duration portInterval(World world) {
        StableSince stable = world.transientState().stableSince();
        boolean changed = Timestamp.later(
                        stable.readyNodes().unchangedSince(),
                        stable.runningServices().unchangedSince())
                .isYoungerThan(SETTLE_TIME, world.now());
        boolean undecided = world.result(new Query.ProbeServicePorts()).orElse(Map.of()).keySet().stream()
                .flatMap(port -> world.measurements().failuresOf(port).stream())
                .anyMatch(failures -> !failures.isDown());
        return changed || undecided ? FAST_INTERVAL : PORT_INTERVAL;
    }

    private static Duration containerInterval(World world) {
        Query.CheckStandaloneContainers query = new Query.CheckStandaloneContainers();
        Timestamp lastEvent = world.queryResults().lastEvents().get(Query.EventType.CONTAINER);
        boolean changed = lastEvent != null && hasNotRunSince(query, lastEvent, world);
        boolean fails = world.result(query).orElse(List.of()).stream().anyMatch(check -> !check.isOk());
        return changed || fails ? CONTAINER_INTERVAL : IDLE_CONTAINER_INTERVAL;
    }

    private static Duration recheckInterval(Duration nodesStableFor) {
        long seconds = nodesStableFor.toSeconds() / BACKOFF_DIVISOR;
        return Duration.ofSeconds(Math.clamp(seconds, SETTLE_TIME.toSeconds(), MAX_RECHECK_INTERVAL.toSeconds()));
    }

    /** Returns whether a check has failed or has no result. */
    private static boolean hasFault(World world, SwarmSnapshot snapshot) {
        return world.successfulResult(new Query.InspectOverlay()).isEmpty()
                || !NetworkCheck.checkAll(world, snapshot).stream().allMatch(CheckResult::isOk);
    }

    /** Returns whether the query's result predates a change of the gossip peers or of the running services. */
    private static boolean isOutdated(Query<?> query, World world) {
        Timestamp settledAt = world.transientState()
                .stableSince()
                .runningServices()
                .unchangedSince()
                .plus(SETTLE_TIME);
        boolean hasSettled = !world.now().isBefore(settledAt);
        return (hasSettled && hasNotRunSince(query, settledAt, world)) || haveGossipPeersChanged(world);
    }

    /** A blocked gossip port changes no node or service, but the hosts drop each other as peers within seconds. */
    private static boolean haveGossipPeersChanged(World world) {
        Optional<Set<String>> checked =
                world.successfulResult(new Query.InspectOverlay()).map(Overlay::peers);
        Optional<Set<String>> current = world.successfulResult(new Query.ListGossipPeers());
        return checked.isPresent() && current.isPresent() && !checked.equals(current);
    }

    private static boolean hasNotRunSince(Query<?> query, Timestamp time, World world) {
        return world.queryResults()
                .get(query)
                .map(result -> result.requestedAt().isBefore(time))
                .orElse(true);
    }
}

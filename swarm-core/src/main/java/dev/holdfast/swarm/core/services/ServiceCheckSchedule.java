package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.StableSince;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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
    /** Interval for this node's gossip port while it is open. */
    private static final Duration GOSSIP_PORT_INTERVAL = Duration.ofSeconds(15);

    /** Interval for a port that has begun to fail, and for a result that predates a change to the services. */
    private static final Duration FAST_INTERVAL = Duration.ofSeconds(5);

    /** Interval for the published ports. A failure is confirmed within a minute. */
    private static final Duration PORT_INTERVAL = Duration.ofSeconds(30);

    /** Interval while all checks pass. A short partition can go unnoticed and still break DNS and overlay networks. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(10);

    private ServiceCheckSchedule() {}

    /** Returns the queries to poll now, each with its interval. A worker checks only its own gossip. */
    public static List<PollRequest> pollRequests(World world) {
        SwarmSnapshot snapshot = world.docker().snapshotWithLeader().orElse(null);
        if (snapshot == null && !world.docker().is(SwarmState.WORKER)) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>();
        boolean gossipPortOpen = world.result(new Query.CheckGossipPort()).orElse(false);
        requests.add(
                new PollRequest(new Query.CheckGossipPort(), gossipPortOpen ? GOSSIP_PORT_INTERVAL : FAST_INTERVAL));
        if (snapshot == null) {
            requests.add(new PollRequest(new Query.ListGossipPeers(), GOSSIP_PORT_INTERVAL));
        }
        if (world.workload().isPresent()) {
            requests.add(new PollRequest(new Query.ProbeServicePorts(), portInterval(world)));
            requests.add(new PollRequest(new Query.ListOverlayNetworks(), IDLE_INTERVAL));
            requests.add(new PollRequest(new Query.ListLocalSubnets(), IDLE_INTERVAL));
        }
        Duration nodesStableFor = world.now()
                .since(world.transientState().stableSince().readyNodes().unchangedSince());
        // The checks pause after a change of the nodes. The result of a query that is no longer polled is discarded,
        // so the pause also removes the results from before the change.
        if (snapshot != null && nodesStableFor.compareTo(SETTLE_TIME) >= 0) {
            Duration interval = hasFault(world, snapshot) ? recheckInterval(nodesStableFor) : IDLE_INTERVAL;
            QUERIES.forEach(
                    query -> requests.add(new PollRequest(query, isOutdated(query, world) ? FAST_INTERVAL : interval)));
        }
        return List.copyOf(requests);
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

    private static Duration recheckInterval(Duration nodesStableFor) {
        long seconds = nodesStableFor.toSeconds() / BACKOFF_DIVISOR;
        return Duration.ofSeconds(Math.clamp(seconds, SETTLE_TIME.toSeconds(), MAX_RECHECK_INTERVAL.toSeconds()));
    }

    /** Returns whether a check has failed or has no result. */
    private static boolean hasFault(World world, SwarmSnapshot snapshot) {
        return world.successfulResult(new Query.InspectOverlay()).isEmpty()
                || !NetworkCheck.checkAll(world, snapshot).stream().allMatch(CheckResult::isOk)
                || world.result(new Query.CheckStandaloneContainers())
                        .map(checks -> checks.stream().anyMatch(check -> !check.isOk()))
                        .orElse(true);
    }

    /** Returns whether the set of running services has changed and settled since the query last ran. */
    private static boolean isOutdated(Query<?> query, World world) {
        Timestamp settledAt = world.transientState()
                .stableSince()
                .runningServices()
                .unchangedSince()
                .plus(SETTLE_TIME);
        boolean hasSettled = !world.now().isBefore(settledAt);
        return hasSettled && hasNotRunSince(query, settledAt, world);
    }

    private static boolean hasNotRunSince(Query<?> query, Timestamp time, World world) {
        return world.queryResults()
                .get(query)
                .map(result -> result.requestedAt().isBefore(time))
                .orElse(true);
    }
}

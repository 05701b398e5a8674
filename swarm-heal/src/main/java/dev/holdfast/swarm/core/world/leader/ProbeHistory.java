package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The results of probing the other managers since the leader was lost. The conditions for forcing a new cluster use it
 * to distinguish managers that are really down from managers that are flapping or hidden by the network.
 *
 * <p>A <em>detour</em> is a route to a manager that does not use the Swarm's network interface. While the Swarm has a
 * leader, probes only record which detours work. Once the leader is lost or its loss is suspected, each probe updates
 * the manager's history. That history is discarded when the leader is back or the probing stops.
 *
 * @param managers the history of each manager that is being probed
 * @param provenDetours the detours that worked while the Swarm had a leader
 * @param oneWayPartitionAt when a {@link OneWayPartition} was last detected: VRRP advertisements came from a router
 *     that this host cannot reach
 * @param partitionFoundByThisRun whether such advertisements have arrived since the agent started, as opposed to the
 *     router being remembered from an earlier run
 */
@RecordBuilder
public record ProbeHistory(
        Map<Endpoint, ManagerHistory> managers,
        Set<Route> provenDetours,
        Optional<Timestamp> oneWayPartitionAt,
        boolean partitionFoundByThisRun)
        implements ProbeHistoryBuilder.With {
    public static final ProbeHistory EMPTY = new ProbeHistory(Map.of(), Set.of(), Optional.empty(), false);

    /** The shortest gap that counts as an outage. It is longer than the gap that a lost packet causes. */
    static final Duration MIN_OUTAGE = Duration.ofSeconds(5);

    /** The route to a manager. Interface and source address are absent if the kernel has no route. */
    public record Route(Endpoint manager, Optional<String> interfaceName, Optional<InetAddress> source) {}

    /**
     * The result of probing one manager.
     *
     * @param direct the result of this host's own connection attempt
     * @param reachedBy the other agents that reached the manager (indirect probes, as in the SWIM protocol)
     * @param detour the route to the manager, if it does not use the Swarm's interface
     */
    public record ProbeResult(ProbeOutcome direct, List<String> reachedBy, Optional<Route> detour) {
        /** Returns whether this host or another agent reached the manager. */
        public boolean isReachable() {
            return direct == ProbeOutcome.ANSWERS || !reachedBy.isEmpty();
        }
    }

    /**
     * The probe history of one manager.
     *
     * @param probedAt when the manager was last probed
     * @param reachedAt when the manager was last reached
     * @param unreachableSince when the current series of failed probes began; empty if the latest probe succeeded
     * @param returnedAt when the manager was reached again after being unreachable for at least {@code MIN_OUTAGE}
     * @param hiddenAt when a firewall or a route last seemed to hide the manager
     * @param reachedBy the peer that last reached the manager; absent if this agent reached it directly
     */
    public record ManagerHistory(
            Optional<Timestamp> probedAt,
            Optional<Timestamp> reachedAt,
            Optional<Timestamp> unreachableSince,
            Optional<Timestamp> returnedAt,
            Optional<Timestamp> hiddenAt,
            Optional<String> reachedBy) {
        private static final ManagerHistory NEVER_PROBED = new ManagerHistory(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());

        public boolean wasReachedWithin(Duration duration, Timestamp now) {
            return reachedAt.isPresent() && reachedAt.get().isYoungerThan(duration, now);
        }

        private ManagerHistory update(ProbeResult probe, boolean overUnprovenDetour, Timestamp at) {
            if (probe.isReachable()) {
                return withSuccess(probe, at);
            }
            boolean seemsHidden = overUnprovenDetour || probe.direct() == ProbeOutcome.HIDDEN;
            return withFailure(seemsHidden, at);
        }

        private ManagerHistory withSuccess(ProbeResult probe, Timestamp at) {
            Optional<Timestamp> now = Optional.of(at);
            boolean endsOutage =
                    unreachableSince.isPresent() && unreachableSince.get().hasReachedAge(MIN_OUTAGE, at);
            boolean reachedDirectly = probe.direct() == ProbeOutcome.ANSWERS;
            Optional<String> peer = reachedDirectly
                    ? Optional.empty()
                    : Optional.of(probe.reachedBy().getFirst());
            return new ManagerHistory(
                    /* probedAt= */ now,
                    /* reachedAt= */ now,
                    /* unreachableSince= */ Optional.empty(),
                    endsOutage ? now : returnedAt,
                    /* hiddenAt= */ Optional.empty(),
                    /* reachedBy= */ peer);
        }

        private ManagerHistory withFailure(boolean seemsHidden, Timestamp at) {
            Optional<Timestamp> now = Optional.of(at);
            // During a long gap between probes, such as a suspend of this host, the manager may have been up.
            boolean noGap = probedAt.isPresent() && probedAt.get().isFresh(SwarmSnapshot.MAX_AGE, at);
            boolean outageContinues = noGap && unreachableSince.isPresent();
            return new ManagerHistory(
                    now,
                    reachedAt,
                    outageContinues ? unreachableSince : now,
                    returnedAt,
                    seemsHidden ? now : hiddenAt,
                    reachedBy);
        }
    }

    public ProbeHistory update(Observation observation, World world) {
        if (observation instanceof Observation.RoundCompleted round && !managers.isEmpty()) {
            return retainProbedManagers(round.activeQueries(), world);
        }
        if (observation instanceof Observation.QueryCompleted<?> completed) {
            if (completed.query() instanceof Query.ProbeManager(Endpoint manager)
                    && completed.value() instanceof ProbeResult probe) {
                if (SuspectedQuorumLoss.hasLeaderAndNoSuspectedLoss(world)) {
                    return withDetourIfProven(probe);
                }
                return withProbe(manager, probe, completed.requestedAt());
            }
            if (completed.value() instanceof OneWayPartition.UnreachableRouters routers && routers.hasAny()) {
                return withOneWayPartition(routers, completed.requestedAt());
            }
        }
        return this;
    }

    private ProbeHistory withOneWayPartition(OneWayPartition.UnreachableRouters routers, Timestamp at) {
        boolean advertisementsArriveNow = !routers.advertising().isEmpty();
        return withOneWayPartitionAt(Optional.of(at))
                .withPartitionFoundByThisRun(partitionFoundByThisRun || advertisementsArriveNow);
    }

    private ProbeHistory withDetourIfProven(ProbeResult probe) {
        if (probe.detour().isEmpty() || probe.direct() != ProbeOutcome.ANSWERS) {
            return this;
        }
        Set<Route> detours = new HashSet<>(provenDetours);
        detours.add(probe.detour().get());
        return withProvenDetours(Set.copyOf(detours));
    }

    private ProbeHistory withProbe(Endpoint manager, ProbeResult probe, Timestamp at) {
        Optional<Route> detour = probe.detour();
        // Only the Swarm's interface is known to work. A failed probe over an untested bridge or VPN proves nothing.
        boolean overUnprovenDetour = detour.isPresent() && !provenDetours.contains(detour.get());
        Map<Endpoint, ManagerHistory> next = new HashMap<>(managers);
        next.put(
                manager,
                managers.getOrDefault(manager, ManagerHistory.NEVER_PROBED).update(probe, overUnprovenDetour, at));
        return withManagers(Collections.unmodifiableMap(next));
    }

    private ProbeHistory retainProbedManagers(Set<Query.Key> activeQueries, World world) {
        boolean leaderIsBack = SuspectedQuorumLoss.hasLeaderAndNoSuspectedLoss(world);
        Map<Endpoint, ManagerHistory> next = new HashMap<>(managers);
        next.keySet()
                .removeIf(manager -> leaderIsBack || !activeQueries.contains(new Query.ProbeManager(manager).key()));
        return withManagers(Collections.unmodifiableMap(next));
    }
}

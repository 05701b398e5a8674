package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.FenceChecks;
import dev.holdfast.swarm.core.world.leader.LeaderWait;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.leader.SignsOfLife;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.NodeTimers;
import dev.holdfast.swarm.core.world.nodes.StableSince;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.ServiceHomes;
import dev.holdfast.swarm.core.world.services.SlowStarts;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The part of the {@link World} that is accumulated from observations and lost when the agent restarts. Most of it
 * measures how long a condition has held. Its counterpart on disk is {@link PersistentState}.
 *
 * @param startedAt when the agent started
 * @param leaderWait how long the Swarm has been without a leader
 * @param probeHistory the results of probing the other managers
 * @param fenceChecks the results of the fence check
 * @param operatorRequest the phase of a running {@code holdfast heal now}
 * @param pendingActions the actions that the rules propose, each with the time at which its uninterrupted proposal
 *     began
 * @param refusals the reasons why rules refuse to act, each with the time at which the refusal began
 * @param addressTracking how well this host can serve its VIPs
 * @param measurements the results of probing the published ports
 * @param signsOfLife when nodes and services were last known to be alive
 * @param nodeTimers how long each node has had its health and membership
 * @param stableSince how long the nodes and services have been unchanged
 * @param quarantine which old managers this host blocks, and why
 * @param seenInGossip for each agent that has run a forced recovery, when its host was last seen among this daemon's
 *     gossip peers while that agent had a leader and was running no cluster-wide action
 * @param droppedFromGossip whether this daemon had {@linkplain Gossip#hasDroppedItself dropped itself} when it last
 *     listed any gossip peer
 * @param seenWithContainers for each node that Holdfast has paused or drained (cordoned), by node id, when its agent
 *     last reported a running service container
 * @param serviceHomes where each stateful service belonged before the latest listing
 * @param slowStarts how long tasks have been starting without ever running
 * @param swarmTooLarge see {@link World#isSwarmTooLarge}
 */
public record TransientState(
        Timestamp startedAt,
        LeaderWait leaderWait,
        ProbeHistory probeHistory,
        FenceChecks fenceChecks,
        OperatorRequest operatorRequest,
        List<Timed<Plan.Act>> pendingActions,
        Map<Reason, Timestamp> refusals,
        AddressTracking addressTracking,
        Measurements measurements,
        SignsOfLife signsOfLife,
        NodeTimers nodeTimers,
        StableSince stableSince,
        QuarantineTracking quarantine,
        Map<String, Timestamp> seenInGossip,
        boolean droppedFromGossip,
        Map<String, Timestamp> seenWithContainers,
        ServiceHomes serviceHomes,
        SlowStarts slowStarts,
        boolean swarmTooLarge) {

    static TransientState initial(Timestamp now) {
        return new TransientState(
                now,
                LeaderWait.initial(now),
                ProbeHistory.EMPTY,
                FenceChecks.NONE,
                OperatorRequest.IDLE,
                List.of(),
                Map.of(),
                AddressTracking.INITIAL,
                Measurements.initial(now),
                SignsOfLife.EMPTY,
                NodeTimers.initial(now),
                StableSince.initial(now),
                QuarantineTracking.INITIAL,
                Map.of(),
                /* droppedFromGossip= */ false,
                Map.of(),
                ServiceHomes.initial(now),
                SlowStarts.EMPTY,
                /* swarmTooLarge= */ false);
    }

    /** Returns when a rule began to propose the action, or {@code now} if the proposal is new. */
    public Timestamp pendingSince(Plan.Act act, Timestamp now) {
        return pendingActions.stream()
                .filter(pending -> pending.value().isSameDecision(act))
                .map(Timed::unchangedSince)
                .findFirst()
                .orElse(now);
    }

    /** Returns the state after an observation. The query results in {@code world} already include it. */
    TransientState update(Observation observation, World world) {
        boolean listsGossip =
                observation.asResultOf(new Query.ListGossipPeers()).isPresent();
        boolean listsServices = observation.asResultOf(new Query.ListServices()).isPresent();
        return new TransientState(
                startedAt,
                leaderWait.update(observation, world),
                probeHistory.update(observation, world),
                fenceChecks.update(observation, world),
                operatorRequest.update(observation),
                updatePendingActions(observation, world.now()),
                updateRefusals(observation, world.now()),
                addressTracking.update(observation),
                measurements.update(observation, world),
                signsOfLife.update(observation, world),
                nodeTimers.update(observation),
                stableSince.update(observation, world),
                observation instanceof Observation.QuarantineChanged changed ? changed.tracking() : quarantine,
                listsGossip ? updateSeenInGossip(world) : seenInGossip,
                listsGossip ? isStillDropped(world.gossip()) : droppedFromGossip,
                listsServices ? updateSeenWithContainers(world) : seenWithContainers,
                listsServices ? serviceHomes.update(world) : serviceHomes,
                listsServices ? slowStarts.update(world) : slowStarts,
                world.isSwarmTooLarge());
    }

    /**
     * Returns whether this daemon has dropped itself from the gossip. Once such a daemon has lost the other nodes too,
     * it lists no peers at all, so an empty list keeps the previous answer.
     */
    private boolean isStillDropped(Gossip gossip) {
        return gossip.peers().isEmpty() ? droppedFromGossip : gossip.hasDroppedItself();
    }

    private List<Timed<Plan.Act>> updatePendingActions(Observation observation, Timestamp now) {
        if (!(observation instanceof Observation.RoundCompleted round)) {
            return pendingActions;
        }
        if (round.pendingActions().isEmpty()) {
            return List.of();
        }
        return round.pendingActions().stream()
                .map(act -> new Timed<>(act, now, now, pendingSince(act, now)))
                .toList();
    }

    private Map<Reason, Timestamp> updateRefusals(Observation observation, Timestamp now) {
        if (!(observation instanceof Observation.RoundCompleted round)
                || round.refusals().equals(refusals.keySet())) {
            return refusals;
        }
        return round.refusals().stream()
                .collect(Collectors.toMap(reason -> reason, reason -> refusals.getOrDefault(reason, now)));
    }

    private Map<String, Timestamp> updateSeenWithContainers(World world) {
        Map<String, Timestamp> seen = new HashMap<>(seenWithContainers);
        world.nodes().stream()
                .filter(SwarmNode::isCordoned)
                .filter(node -> !world.runningServicesOn(node).orElse(Set.of()).isEmpty())
                .forEach(node -> seen.put(node.id(), world.now()));
        return seen;
    }

    private Map<String, Timestamp> updateSeenInGossip(World world) {

        Map<String, Timestamp> seen = new HashMap<>(seenInGossip);
        world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report ->
                        report.seesLeader() && report.healing().intent().isEmpty())
                // Only record sightings after a forced recovery. This host's monotonic clock stops while it is
                // suspended, so an earlier sighting could otherwise be mistaken for a later one.
                .filter(report -> report.healing().forces().secondsSinceForce().isPresent())
                .filter(report -> world.gossip().membershipOf(report.swarm().nodeAddress()) == Gossip.Membership.MEMBER)
                .forEach(report -> seen.put(report.agent(), world.now()));
        return seen;
    }
}

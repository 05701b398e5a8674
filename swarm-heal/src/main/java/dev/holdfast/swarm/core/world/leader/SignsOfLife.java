package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Records, while the Swarm has no leader, when each node was last reachable and each service was last reported running.
 * This debounces the probes: one lost packet must not make a service appear down and so trigger a recovery.
 *
 * @param lastSeen the time of the latest sign of life, by node id or service id
 */
public record SignsOfLife(Map<String, Timestamp> lastSeen) {

    public static final SignsOfLife EMPTY = new SignsOfLife(Map.of());

    /** Returns whether the node or service has shown a sign of life within {@code swarm.heal.hold}. */
    public boolean isAlive(String id, World world) {
        Timestamp seenAt = lastSeen.get(id);
        return seenAt != null && seenAt.isYoungerThan(world.config().heal().recoveryDelay(), world.now());
    }

    public SignsOfLife update(Observation observation, World world) {
        if (SuspectedQuorumLoss.hasLeaderAndNoSuspectedLoss(world)) {
            return EMPTY;
        }
        return observation
                .asResultOf(new Query.FindReachableNodes())
                .map(completed -> refresh(completed.value(), world))
                .orElse(this);
    }

    private SignsOfLife refresh(Set<String> reachableNodeIds, World world) {
        Map<String, Timestamp> next = new HashMap<>(lastSeen);
        next.keySet().removeIf(id -> !isAlive(id, world));
        reachableNodeIds.forEach(id -> next.put(id, world.now()));
        for (Heartbeat report : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            if (report.containers().runningServices().isPresent()) {
                report.containers().runningServices().get().forEach(id -> next.put(id, world.now()));
            }
        }
        return new SignsOfLife(next);
    }
}

package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The input of the {@link QuarantineMachine}.
 *
 * @param own this agent's own report
 * @param activity what is happening to this host's node
 * @param minEpochToJoin the epoch below which a rejoin still rejects a side; empty unless the node is rejoining
 * @param awaitedForcers the forcers for which returning managers have to wait: this node until its recovery has
 *     restarted Docker, or another node that still decides about its own quarantine
 * @param swarmPort the port on which this host's manager listens
 * @param listedNodes the IDs of all nodes that this node's leader lists; empty without a leader
 * @param readyAddresses the addresses of the nodes that this node's leader lists as ready
 * @param others the recent reports of other agents, with verified signatures
 * @param probes the latest probe of each blocked manager's Swarm port
 * @param yieldObstacle why this side may yield only if an operator says so
 */
public record Evidence(
        Timestamp now,
        ManagerReport own,
        Activity activity,
        Optional<Long> minEpochToJoin,
        Set<String> awaitedForcers,
        int swarmPort,
        Optional<Set<String>> listedNodes,
        Set<String> readyAddresses,
        List<ManagerReport> others,
        Map<Endpoint, Timed<PortOutcome>> probes,
        Optional<String> yieldObstacle) {

    /** The states of this host's node that matter to a quarantine. */
    public enum Activity {
        /** The agent is forcing a new cluster. */
        FORCING,
        /** The manager is running and has no leader, and no forced recovery can still be taking effect. */
        LEADERLESS,
        /** The agent has taken the node out of the Swarm in order to join again. */
        REJOINING,
        /** Someone else has taken the node out of the Swarm. */
        OUTSIDE_SWARM,
        /** Docker reports the node's ID. */
        IN_SWARM,
        UNKNOWN
    }

    /** Returns the report of the manager's node, or else of whatever node its host has now. */
    Optional<ManagerReport> findReport(OldManager manager) {
        return others.stream()
                .filter(report -> report.isFrom(manager.id()))
                .findFirst()
                .or(() -> others.stream()
                        .filter(report -> report.isFromHostAt(manager.endpoint()))
                        .findFirst());
    }

    /** Returns whether this node is rejoining, and is not waiting for a higher epoch than the report's. */
    boolean mayJoin(ManagerReport report) {
        return minEpochToJoin.filter(epoch -> report.epoch() >= epoch).isPresent();
    }

    /**
     * Returns whether it is too early to let in the managers that have nothing to lose. A forcer cannot evict them while
     * it restarts Docker, so they would elect a leader and accept changes, which it would then discard. As long as they
     * wait, they copy the fork and block each other. One that boots without an agent cannot, which ends the wait.
     */
    boolean awaitsForcerOf(Fork fork) {
        return awaitedForcers.contains(fork.forcerId()) && !fork.hasUnreportedBoot();
    }

    /** Returns whether the manager's host has a ready node in this node's Swarm, which it gets when it is evicted. */
    boolean isReady(OldManager manager) {
        return !Collections.disjoint(manager.addresses(), readyAddresses);
    }

    List<ManagerReport> rivalsOf(Fork fork) {
        return others.stream().filter(report -> fork.isRival(report, own)).toList();
    }
}

package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.util.List;
import java.util.Optional;

/**
 * Evidence that another part of the Swarm has had a leader, and so newer Raft state, while this manager had none. A
 * forced recovery on this node would revive outdated Raft state, so the agent first waits for the manager with the
 * newer state to return.
 *
 * @param agent the agent whose report is the evidence
 */
public record NewerStateEvidence(String agent, Kind kind) {

    /** What the agent's report shows. */
    public enum Kind {
        /** The agent's Raft state stems from a forced recovery that this node has missed. */
        LATER_FORCE,
        /** The agent's manager has discarded its Raft state, so it must have met a leader that this node has not. */
        STATE_DISCARDED
    }

    public String describe() {
        return switch (kind) {
            case LATER_FORCE -> agent + " has since forced a new cluster";
            case STATE_DISCARDED -> "a newer leader has made " + agent + " discard its Swarm state";
        };
    }

    /** Searches the reports of the other agents (the peers) for evidence. */
    static Optional<NewerStateEvidence> find(World world) {
        return findLaterForce(world).or(() -> findDiscardedState(world));
    }

    private static Optional<NewerStateEvidence> findLaterForce(World world) {
        // The epoch counts the forced recoveries in the history of a Raft state.
        long ownEpoch = world.stateVersion().epoch();
        return world.peers().all().stream()
                .filter(peer -> peer.report().stateVersion().epoch() > ownEpoch
                        && hasDivergedState(peer, world.docker())
                        && world.isSameCluster(peer.report()))
                .map(peer -> new NewerStateEvidence(peer.name(), Kind.LATER_FORCE))
                .findFirst();
    }

    private static Optional<NewerStateEvidence> findDiscardedState(World world) {
        return world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> hasDiscardedState(report)
                        && wasManager(report, world.membership().views()))
                .map(report -> new NewerStateEvidence(report.agent(), Kind.STATE_DISCARDED))
                .findFirst();
    }

    /**
     * Returns whether a peer's higher epoch really means different Raft state. Agents learn a new epoch some seconds
     * apart. If their common leader fails in between, their epochs differ although their state is the same.
     */
    private static boolean hasDivergedState(KnownPeers.Peer peer, DockerState docker) {
        boolean reportedLongAfterLeaderLoss =
                docker.leaderSeenAt().hasReachedAge(SwarmSnapshot.MAX_AGE, peer.reportedAt());
        Optional<String> peersLeader = peer.report().swarm().leaderId();
        boolean followsOtherLeader = peersLeader.isPresent() && !docker.wasLastLeader(peersLeader.get());
        return reportedLongAfterLeaderLoss || followsOtherLeader;
    }

    /**
     * Returns whether the peer has discarded its Raft state. Only a leader can cause that, by making the node a
     * worker; the node then has no state version until it follows a leader again.
     */
    private static boolean hasDiscardedState(Heartbeat report) {
        boolean hadLeaderBefore = report.swarm().clusterId().isPresent();
        boolean hasNoState = !report.seesLeader() && report.stateVersion().equals(StateVersion.INITIAL);
        return report.isIn(SwarmState.WORKER) || (hadLeaderBefore && hasNoState);
    }

    /** Returns whether the peer's node is a manager according to every known list of managers. */
    private static boolean wasManager(Heartbeat report, List<List<Manager>> views) {
        if (report.nodeId().isEmpty()) {
            // A Docker daemon that fails to rejoin forgets its node id.
            return report.isIn(SwarmState.BROKEN);
        }
        return !views.isEmpty()
                && views.stream()
                        .allMatch(view -> view.stream().map(Manager::id).anyMatch(report::isFromNode));
    }
}

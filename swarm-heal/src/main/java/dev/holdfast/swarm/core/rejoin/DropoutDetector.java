package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.NodeRoles;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Determines for {@link RejoinRule} whether this manager has dropped out of its Swarm and must leave and join again.
 * The local Docker daemon cannot know that, so the detector asks the agents that have a leader how their leader lists
 * this node.
 *
 * <p>Each forced recovery increments the cluster's <em>epoch</em>. A <em>fork</em> is a copy of the Raft state that is
 * still in use after another manager has forced a new cluster, as in a split-brain. A manager can drop out in two ways:
 *
 * <ol>
 *   <li>The local manager no longer runs, and Docker reports a worker or a broken node. The node rejoins, unless it was
 *       demoted or removed on purpose ({@link #interpretStatus}).
 *   <li>The local manager runs, but another agent has a different leader. The node rejoins if its Raft state is the
 *       older fork, if it loses the tie-break between two forks, or if its address has changed
 *       ({@link #compareRaftStates}).
 * </ol>
 *
 * @param snapshot the latest state of the local Docker daemon
 * @param leaderReports the reports of the agents that have a leader of this cluster
 * @param agentsToAsk one agent for each leader other than this node's, highest epoch first
 */
record DropoutDetector(World world, SwarmSnapshot snapshot, LeaderReports leaderReports, List<Heartbeat> agentsToAsk) {

    /** Docker starts the manager of a node with that role within seconds, if it is going to at all. */
    private static final Duration MANAGER_START_TIMEOUT = Duration.ofMinutes(5);

    /** The result of the detection. */
    sealed interface Verdict {}

    /** The node must not leave now; the plan gives the reason. */
    record Stay(Plan plan) implements Verdict {}

    /** The node has dropped out, according to the named agent. */
    record MustRejoin(Reason cause, String agent) implements Verdict {
        /**
         * Returns whether the node has a Raft state that is older than the other one, or that has lost the tie-break.
         */
        boolean isFork() {
            return cause == Reason.SPLIT_BRAIN_STALE || cause == Reason.SPLIT_BRAIN_BOTH_FORCED;
        }
    }

    /**
     * Creates a detector. It has agents to ask only if this node is or was a manager, and a peer reports a leader that
     * this node does not follow.
     */
    static DropoutDetector of(World world, SwarmSnapshot snapshot) {
        NodeRoles roles = world.persistentState().nodeRoles();
        boolean mayHaveDroppedOut = switch (snapshot.state()) {
            case WORKER, BROKEN -> roles.wasManager();
            // Docker cannot leave the Swarm until its manager has stopped.
            case HAS_LEADER, NO_LEADER, ELECTING -> !snapshot.isManagerStopping();
            case DOCKER_DOWN, STARTING, LOCKED, INACTIVE -> false;
        };
        LeaderReports leaderReports = roles.ownNode()
                .filter(_ -> mayHaveDroppedOut && isOtherLeaderReported(world))
                .map(node -> LeaderReports.of(world, node))
                .orElse(new LeaderReports(List.of()));
        if (leaderReports.reports().isEmpty()) {
            return new DropoutDetector(world, snapshot, leaderReports, List.of());
        }
        Optional<String> ownLeaderId = world.docker()
                .snapshotWithLeader()
                .flatMap(SwarmSnapshot::leader)
                .map(Manager::id);
        return new DropoutDetector(world, snapshot, leaderReports, leaderReports.representatives(ownLeaderId));
    }

    /** Returns this node as it was last known. It is known whenever there are {@link #agentsToAsk}. */
    OwnNode ownNode() {
        return world.persistentState().nodeRoles().ownNode().orElseThrow();
    }

    private static boolean isOtherLeaderReported(World world) {
        return world.peers().all().stream()
                .map(KnownPeers.Peer::report)
                .anyMatch(report -> report.seesLeader() && !hasSameLeader(report, world.docker()));
    }

    private static boolean hasSameLeader(Heartbeat report, DockerState docker) {
        return docker.is(SwarmState.HAS_LEADER)
                && report.swarm().leaderId().filter(docker::wasLastLeader).isPresent();
    }

    /** Returns the query that asks the peer how its leader lists this node. */
    Query.AskPeer nodeStatusQuery(Heartbeat peer) {
        return new Query.AskPeer(
                peer.agent(), new PeerRequest.Standing(ownNode().id()));
    }

    Verdict verdict() {
        if (agentsToAsk.isEmpty() && world.hasLeader()) {
            return new Stay(Plan.nothingToDo());
        }
        boolean repliesPending = agentsToAsk.stream()
                .anyMatch(peer -> world.result(nodeStatusQuery(peer)).isEmpty());
        if (repliesPending) {
            return new Stay(new Plan.Wait(Reason.STALE_EVIDENCE, world.now()));
        }
        List<Heartbeat> decidingAgents = selectDecidingAgents();
        return switch (snapshot.state()) {
            case DOCKER_DOWN, STARTING, LOCKED -> notReady();
            case INACTIVE ->
                world.persistentState().nodeRoles().ownNode().isEmpty()
                        ? new Stay(new Plan.Nothing(Reason.NEVER_A_MANAGER))
                        : nothingToDo(Reason.REMOVED_BY_OPERATOR, "it is not part of a Swarm");
            case WORKER, BROKEN -> verdictForStoppedManager(decidingAgents);
            case ELECTING, NO_LEADER, HAS_LEADER -> verdictForRunningManager(decidingAgents);
        };
    }

    /** Returns the agents whose replies count. A reply that this node is a working member overrides the rest. */
    private List<Heartbeat> selectDecidingAgents() {
        for (Heartbeat agent : agentsToAsk) {
            Optional<NodeStatus> status = reportedStatus(agent);
            if (status.isPresent() && status.get().isWorkingMember()) {
                return List.of(agent);
            }
        }
        return agentsToAsk;
    }

    /** Decides for a node whose manager no longer runs. The node rejoins only if every reply gives a reason to. */
    private Verdict verdictForStoppedManager(List<Heartbeat> agents) {
        List<Verdict> verdicts = new ArrayList<>();
        for (Heartbeat agent : agents) {
            Verdict verdict = reportedStatus(agent)
                    .map(status -> interpretStatus(agent, status))
                    .orElseGet(this::verdictWithoutReply);
            if (verdict instanceof Stay) {
                return verdict;
            }
            verdicts.add(verdict);
        }
        return verdicts.isEmpty() ? verdictWithoutReply() : verdicts.getFirst();
    }

    /** Decides for a running manager. Only the reply of the first agent, which has the highest epoch, counts. */
    private Verdict verdictForRunningManager(List<Heartbeat> agents) {
        if (!agents.isEmpty()) {
            Heartbeat agent = agents.getFirst();
            Optional<NodeStatus> status = reportedStatus(agent);
            if (status.isPresent()) {
                return compareRaftStates(agent, status.get());
            }
        }
        return world.hasLeader() ? new Stay(Plan.nothingToDo()) : notReady();
    }

    /** Returns how the agent's leader lists this node, or empty without a valid reply for this cluster. */
    private Optional<NodeStatus> reportedStatus(Heartbeat agent) {
        PeerReply reply = world.result(nodeStatusQuery(agent)).orElse(null);
        if (reply instanceof PeerReply.Standing(Optional<String> clusterId, NodeStatus status)
                && clusterId.equals(ownNode().clusterId())) {
            return Optional.of(status);
        }
        return Optional.empty();
    }

    /** Explains why a node stays although its manager no longer runs: no agent with a leader has replied. */
    private Verdict verdictWithoutReply() {
        if (snapshot.state() == SwarmState.BROKEN && snapshot.nodeId().isEmpty()) {
            return refuse(Reason.NODE_ID_LOST, snapshot.detail());
        }
        if (!world.persistentState().nodeRoles().wasManager()) {
            return new Stay(new Plan.Nothing(Reason.NEVER_A_MANAGER));
        }
        boolean hasPeerChannel = world.peers().memberCount() != 0;
        return refuse(hasPeerChannel ? Reason.NO_PEER_SEES_LEADER : Reason.PEER_CHANNEL_MISSING, snapshot.detail());
    }

    /** Decides for a node whose manager no longer runs, by how the peer's leader lists the node. */
    private Verdict interpretStatus(Heartbeat peer, NodeStatus status) {
        boolean broken = snapshot.state() == SwarmState.BROKEN;
        return switch (status.kind()) {
            case REACHABLE -> nothingToDo(Reason.REACHABLE_FROM_LEADER, describeSource(peer));
            // Roles never change by accident, so an operator has demoted the node, and it stays a worker.
            case WORKER -> nothingToDo(Reason.REMOVED_BY_OPERATOR, describeSource(peer));
            case MANAGER_NOT_IN_RAFT ->
                new MustRejoin(broken ? Reason.ERROR : Reason.MANAGER_NOT_IN_RAFT, peer.agent());
            case ABSENT -> {
                // A forced recovery may have continued from an old Raft state that never contained this node. If there
                // was none, the node can only have been removed on purpose.
                boolean forcedSince = peer.stateVersion().epoch() > ownNode().epoch();
                if (forcedSince && !status.demoted()) {
                    yield new MustRejoin(Reason.EVICTED, peer.agent());
                }
                yield nothingToDo(Reason.REMOVED_BY_OPERATOR, "it is no longer listed, " + describeSource(peer));
            }
            case UNREACHABLE -> {
                // A broken node cannot start Raft again. Any other node may be about to do so, unless it has discarded
                // its state for a forced cluster that has since yielded to this leader.
                if (broken || world.docker().lastPoll().orElseThrow().wasUnchangedFor(MANAGER_START_TIMEOUT)) {
                    yield new MustRejoin(broken ? Reason.ERROR : Reason.MANAGER_NOT_IN_RAFT, peer.agent());
                }
                yield new Stay(new Plan.Wait(Reason.GRACE, "this node is still a Raft member", world.now()));
            }
        };
    }

    /** Decides for a running manager, by comparing its epoch with the peer's. */
    private Verdict compareRaftStates(Heartbeat peer, NodeStatus status) {
        if (status.kind() == NodeStatus.Kind.REACHABLE) {
            return new Stay(Plan.nothingToDo());
        }
        if (isDecidedByQuarantine(peer)) {
            return nothingToDo(Reason.QUARANTINE_DECIDES, peer.agent() + " is on the other side");
        }
        long ownEpoch = world.stateVersion().epoch();
        long peerEpoch = peer.stateVersion().epoch();
        if (peerEpoch > ownEpoch) {
            return verdictForOlderFork(peer);
        }
        if (!world.hasLeader()) {
            // Equal epochs mean that no new cluster was forced, so the leader has every change that this node has.
            boolean cutOffByNewAddress = peerEpoch == ownEpoch
                    && snapshot.state() == SwarmState.NO_LEADER
                    && !status.isWorkingMember()
                    && RejoinRule.findNewAddress(world, ownNode()).isPresent();
            return cutOffByNewAddress ? new MustRejoin(Reason.ADDRESS_CHANGED, peer.agent()) : notReady();
        }
        if (peerEpoch < ownEpoch) {
            return nothingToDo(Reason.NOTHING_TO_REPAIR, peer.agent() + " has older Swarm state");
        }
        // Both sides have a leader and the same epoch. Unless that epoch is 0, two hosts have forced independently.
        if (ownEpoch > 0 && losesTieBreak(peer, status)) {
            return new MustRejoin(Reason.SPLIT_BRAIN_BOTH_FORCED, peer.agent());
        }
        return refuse(Reason.SPLIT_BRAIN_TIED, peer.agent() + " is on the other side");
    }

    /** Returns whether a quarantine compares the two sides. The epoch alone would always favor the forced one. */
    private boolean isDecidedByQuarantine(Heartbeat peer) {
        Quarantine.Phase own = world.quarantine().phase();
        ForceReport other = peer.healing().forces();
        return own == Quarantine.Phase.ACTIVE
                || other.isQuarantine(Quarantine.Phase.ACTIVE)
                || (own == Quarantine.Phase.WATCHING && other.isQuarantine(Quarantine.Phase.WATCHING));
    }

    /**
     * Decides for a manager with an outdated fork. It rejoins, unless its fork is a working quorum of several managers,
     * which is abandoned only with the setting {@code rejoin = force}.
     */
    private Verdict verdictForOlderFork(Heartbeat peer) {
        // Unreachable managers count too: they may return soon.
        int managers = snapshot.managers().size();
        boolean isWorkingQuorum = world.hasLeader() && managers > 1;
        if (isWorkingQuorum && world.config().heal().rejoin() != HealConfig.RejoinMode.FORCE) {
            return refuse(
                    Reason.SPLIT_BRAIN_HAS_QUORUM, managers + " managers; newer state exists, " + describeSource(peer));
        }
        return new MustRejoin(Reason.SPLIT_BRAIN_STALE, peer.agent());
    }

    /**
     * Breaks the tie between two forks with the same epoch, so that they never both leave. A single manager loses
     * against several managers, or against a single manager with a smaller node id.
     */
    private boolean losesTieBreak(Heartbeat other, NodeStatus status) {
        // If the other Raft group still contains this node, only this node has forced a new cluster, and Docker will
        // discard the other state by itself.
        boolean removedByOtherForce = status.kind() == NodeStatus.Kind.MANAGER_NOT_IN_RAFT
                || (status.kind() == NodeStatus.Kind.ABSENT && !status.demoted());
        boolean otherHasSmallerId = SwarmNode.ID_ORDER.compare(other.swarm().leaderId(), snapshot.nodeId()) < 0;
        boolean otherWins = leaderReports.hasSeveralManagers(other) || otherHasSmallerId;
        return world.docker().isSoleManager() && removedByOtherForce && otherWins;
    }

    private Verdict notReady() {
        return nothingToDo(Reason.DOCKER_NOT_READY, snapshot.state().name());
    }

    private static Verdict nothingToDo(Reason reason, String detail) {
        return new Stay(new Plan.Nothing(reason, detail));
    }

    private static Verdict refuse(Reason reason, String detail) {
        return new Stay(new Plan.Refuse(reason, detail));
    }

    /** Names the agent that a statement comes from, because this host cannot verify the statement. */
    private static String describeSource(Heartbeat peer) {
        return "according to " + peer.agent();
    }
}

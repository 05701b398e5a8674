package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.time.Timed;
import java.util.List;
import java.util.Optional;

/**
 * The part of the {@link World} that survives a restart of the agent: facts that Docker forgets, or reports only while
 * the Swarm has a leader.
 *
 * <p>The state is written to disk whenever it changes. It must therefore contain nothing that changes in an idle
 * cluster, no secrets, and no monotonic timestamps. Rules must remain safe if the file is lost.
 *
 * @param everInSwarm whether this host has ever been observed as part of a Swarm
 * @param dataFolder Docker's data root
 * @param knownManagers the managers that the last leader listed
 * @param raftState the identity and version of this node's Raft state
 * @param foreignForce the latest forced recovery that an operator or a script ran
 * @param oneWayPartition the VRRP routers that this host received advertisements from but could not reach
 * @param taskMap which services ran on which nodes
 * @param nodeRoles the last known role of each node
 * @param loadBalancerGossip the overlay load balancers that other nodes no longer know
 * @param lostManagers the managers that this node's quorum has lost
 * @param partition the managers that may have formed their own cluster behind a partition
 */
public record PersistentState(
        boolean everInSwarm,
        String dataFolder,
        KnownManagers knownManagers,
        RaftState raftState,
        Optional<ForeignForce> foreignForce,
        OneWayPartition oneWayPartition,
        TaskMap taskMap,
        NodeRoles nodeRoles,
        LoadBalancerGossip loadBalancerGossip,
        LostManagers lostManagers,
        PartitionDetector.Saved partition) {

    public static final PersistentState INITIAL = new PersistentState(
            /* everInSwarm= */ false,
            "/var/lib/docker",
            KnownManagers.INITIAL,
            RaftState.INITIAL,
            Optional.empty(),
            OneWayPartition.EMPTY,
            TaskMap.EMPTY,
            NodeRoles.INITIAL,
            LoadBalancerGossip.EMPTY,
            LostManagers.INITIAL,
            PartitionDetector.Saved.INITIAL);

    /** Returns the state after an observation. The query results in {@code world} already include it. */
    PersistentState update(Observation observation, World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        if (!(observation instanceof Observation.QueryCompleted<?> completed) || poll.isEmpty()) {
            return this;
        }
        boolean isPoll = completed.query() instanceof Query.PollDocker;
        SwarmSnapshot snapshot = poll.get().value().snapshot();
        // A locked node is in a Swarm, although Docker reports no id for it.
        boolean inSwarm = snapshot.nodeId().isPresent() || snapshot.state() == SwarmState.LOCKED;
        List<Manager> previousManagers = knownManagers.managersFor(snapshot.nodeId());
        LeaderWait previousWait = world.transientState().leaderWait();
        long previousEpoch = raftState.version().epoch();
        Optional<ForeignForce> detected = ForeignForceDetector.detect(previousManagers, previousWait, poll.get())
                .filter(_ -> !ForeignForceDetector.mayBeOwnForce(previousEpoch, world));
        PersistentState next = new PersistentState(
                everInSwarm || inSwarm,
                poll.get().value().dataFolder().orElse(dataFolder),
                isPoll ? knownManagers.update(snapshot) : knownManagers,
                isPoll ? raftState.update(poll.get(), detected.isPresent(), world) : raftState,
                isPoll ? detected.or(() -> ForeignForceDetector.findLatest(foreignForce, world)) : foreignForce,
                oneWayPartition.update(observation, world),
                taskMap.update(completed.query(), world),
                nodeRoles.update(completed, snapshot, world),
                loadBalancerGossip.update(observation, world),
                lostManagers.update(completed, snapshot, world),
                world.transientState().partition().toSaved(partition));
        // Reusing the instance speeds up the comparison with the saved state in every reconciliation round.
        return isPoll && next.equals(this) ? this : next;
    }
}

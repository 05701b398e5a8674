package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.leader.ForeignForceDetector;
import dev.holdfast.swarm.core.world.leader.LeaderWait;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.RaftState;
import dev.holdfast.swarm.core.world.nodes.KnownManagers;
import dev.holdfast.swarm.core.world.nodes.NodeRoles;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.KnownVolumes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.core.world.traffic.LoadBalancerGossip;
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
 * @param foreignForce the latest {@code docker swarm init --force-new-cluster} that an operator or a script ran, rather
 *     than an agent
 * @param oneWayPartition the hosts that this host could not reach although their VRRP advertisements arrived
 * @param taskMap where each service ran, and where its data is
 * @param nodeRoles the last known role of each node
 * @param loadBalancerGossip which of this node's overlay load balancers the other nodes have forgotten because of a
 *     forced recovery
 * @param proxies see {@link World#standaloneProxies}
 * @param knownVolumes empty until this host has listed the Swarm's services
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

        List<String> proxies,
        Optional<KnownVolumes> knownVolumes) {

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
            List.of(),
            Optional.empty());

    /**
     * Returns the state after an observation. Only query results change the state, and only once Docker has been
     * polled.
     *
     * @param observation the event to apply
     * @param world a world that already has the observation's query result, but still the previous persistent and
     *     transient state
     */
    PersistentState update(Observation observation, World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        if (!(observation instanceof Observation.QueryCompleted<?> completed) || poll.isEmpty()) {
            return this;
        }
        boolean isPoll = completed.query() instanceof Query.PollDocker;
        SwarmSnapshot snapshot = poll.get().value().snapshot();
        // A locked node is in a Swarm, although Docker reports no id for it.
        boolean inSwarm = snapshot.nodeId().isPresent() || snapshot.state() == SwarmState.LOCKED;
        // Compare the poll with the previous state to detect a forced recovery that the agent did not run. The
        // detection has no side effects, and its result is used only if this observation is the poll.
        List<Manager> previousManagers = knownManagers.managersFor(snapshot.nodeId());
        LeaderWait previousWait = world.transientState().leaderWait();
        long previousEpoch = raftState.version().epoch();
        Optional<ForeignForce> newForce = ForeignForceDetector.detect(previousManagers, previousWait, poll.get());
        if (newForce.isPresent() && ForeignForceDetector.mayBeOwnForce(previousEpoch, world)) {
            newForce = Optional.empty();
        }
        TaskMap nextTaskMap = taskMap.update(completed.query(), world);
        PersistentState next = new PersistentState(
                everInSwarm || inSwarm,
                poll.get().value().dataFolder().orElse(dataFolder),
                // These three components change only with a new poll of Docker.
                isPoll ? knownManagers.update(snapshot) : knownManagers,
                isPoll ? raftState.update(poll.get(), newForce.isPresent(), world) : raftState,
                isPoll ? newForce.or(() -> ForeignForceDetector.findLatest(foreignForce, world)) : foreignForce,
                // The remaining components depend on other queries too, and select the relevant results themselves.
                oneWayPartition.update(observation, world),
                nextTaskMap,
                nodeRoles.update(completed, snapshot, world),
                loadBalancerGossip.update(observation, world),
                world.standaloneProxies(),
                KnownVolumes.update(knownVolumes, completed.query(), nextTaskMap, world));
        // Every reconciliation round compares this state with the saved one, which is fastest if both are the same
        // instance. Reusing the instance is only an optimization, and takes a comparison itself, so it is tried only
        // after a poll.
        return isPoll && next.equals(this) ? this : next;
    }
}

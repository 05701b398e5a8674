package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.RaftState;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The input of a {@link ManualRepair}: what the agent knows about this node besides Docker's latest state.
 *
 * @param self this node in the list of managers; empty if it is not known as a manager
 * @param otherManagers the other managers, as the last leader listed them
 * @param agentWithLeader the name of another agent that reports a leader of this cluster while this node has
 *     none
 * @param agentWithNewerState the name of another agent whose manager runs without a leader and may have a newer
 *     Raft state
 * @param addressChange present if this host no longer has the address by which the Swarm knows it
 * @param missingRaftEntries how many Raft entries this agent has seen that the log on disk lacks, as after a
 *     restore from a backup
 * @param forceFailed whether the last forced recovery failed and the node has not recovered
 * @param diskFull whether Docker's disk has no room for another Raft log file
 * @param liveRestore whether Docker has {@code live-restore} enabled; newer daemons accept it on a reload even in a
 *     Swarm, but then refuse to start a Swarm node ({@code Config.IsSwarmCompatible} in Moby)
 * @param dataDirectory Docker's data directory ({@code data-root})
 */
record RepairEvidence(
        Optional<Manager> self,
        List<Manager> otherManagers,
        Optional<String> agentWithLeader,
        Optional<String> agentWithNewerState,
        Optional<LocalFacts.AddressChange> addressChange,
        long missingRaftEntries,
        boolean forceFailed,
        boolean diskFull,
        boolean liveRestore,
        String dataDirectory) {
    /**
     * After a forced recovery, Docker can report the node as a worker for most of a minute before it becomes leader.
     */
    private static final Duration FORCE_SETTLE_TIME = Duration.ofMinutes(2);

    /** Size of the Raft log file that a manager allocates when it starts. */
    private static final long RAFT_FILE_BYTES = 64_000_000;

    /**
     * Returns true if there is certainly nothing to diagnose. This is a fast path, because the diagnosis runs
     * several times in each reconciliation round.
     */
    static boolean hasNoSymptoms(World world) {
        DockerState.PollResult poll = world.docker().lastPoll().orElseThrow().value();
        LocalFacts local = LocalFacts.of(world);
        if (poll.snapshot().state().isOutOfOrder()) {
            // A stopped or broken node can be diagnosed only from a recognized error message.
            return poll.snapshot().dockerFault().isEmpty();
        }
        return !poll.liveRestore()
                && local.addressChange().isEmpty()
                && !isDiskFull(local)
                && world.persistentState().raftState().countMissingEntries(local.lastIndex()) == 0
                && !hasLastForceFailed(world);
    }

    static RepairEvidence of(World world) {
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElseThrow();
        LocalFacts local = LocalFacts.of(world);
        RaftState raftState = world.persistentState().raftState();
        long missingRaftEntries =
                world.docker().is(SwarmState.NO_LEADER) ? raftState.countMissingEntries(local.lastIndex()) : 0;
        boolean hasRaftLog = local.lastIndex().isPresent();
        // A node counts as stuck once its state has not changed for a while. An inactive node counts at once if it
        // still has Raft data, and never otherwise, because it has then left the Swarm on purpose.
        boolean seemsStuck =
                world.docker().is(SwarmState.INACTIVE) ? hasRaftLog : poll.wasUnchangedFor(FORCE_SETTLE_TIME);
        boolean forceFailed = hasLastForceFailed(world) && seemsStuck;
        boolean diskFull = isDiskFull(local);
        return new RepairEvidence(
                world.ownManager(),
                world.otherManagers(),
                findAgentIfLeaderless(world, Heartbeat::seesLeader),
                findAgentIfLeaderless(
                        world,
                        report -> report.runsWithoutLeader() && mayBeNewer(report.stateVersion(), raftState.version())),
                local.addressChange(),
                missingRaftEntries,
                forceFailed,
                diskFull,
                poll.value().liveRestore(),
                world.persistentState().dataFolder());
    }

    private static boolean isDiskFull(LocalFacts local) {
        return local.freeBytes().filter(free -> free < RAFT_FILE_BYTES).isPresent();
    }

    /**
     * Returns whether the other state may be at least as new as the local one. The Raft index is also compared on its
     * own, because the other agent may have missed that a forced recovery raised the epoch.
     */
    private static boolean mayBeNewer(StateVersion other, StateVersion own) {
        return other.compareTo(own) >= 0 || other.index() >= own.index();
    }

    /** Returns whether the last forced recovery failed and Docker has not reported a leader since. */
    private static boolean hasLastForceFailed(World world) {
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(last ->
                        last.failed() && !last.endedAt().isBefore(world.docker().leaderSeenAt()))
                .isPresent();
    }

    private static Optional<String> findAgentIfLeaderless(World world, Predicate<Heartbeat> filter) {
        if (world.hasLeader()) {
            return Optional.empty();
        }
        return world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(filter)
                .map(Heartbeat::agent)
                .findFirst();
    }
}

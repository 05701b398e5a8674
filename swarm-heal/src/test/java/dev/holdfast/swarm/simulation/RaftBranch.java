package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group of the simulated Swarm, with its committed state and its leader. Each forced recovery forks a new branch
 * from the recovering manager's state. Several branches can be alive during a partition, but the changes of only one
 * survive. {@link SimulatedRaft} updates the fields; times are simulated milliseconds.
 */
final class RaftBranch {
    private final Optional<RaftBranch> parent;

    /** The daemon that created this branch by forcing a new cluster; empty for the initial branch. */
    final Optional<SimulatedDocker> forcedDaemon;

    final long createdAt;

    RaftStore store;

    /** Whether an operator, rather than an agent, forced the new cluster. */
    boolean forcedByOperator;

    @Nullable
    SimulatedDocker leader;

    /** The members that the leader reaches, as a {@link Bits} set. */
    int reachableMemberSet;

    /** When a daemon on this branch was last seen not to be running. */
    long interruptedAt = Simulation.LONG_AGO;

    /** When this branch last had a leader with a quorum. */
    long lastQuorumAt;

    /** When the current election completes; empty while no election is in progress. */
    OptionalLong electionEndsAt = OptionalLong.empty();

    /** A former leader that has lost its quorum, and does not notice that before {@link #staleLeaderUntil}. */
    @Nullable
    SimulatedDocker staleLeader;

    long staleLeaderUntil;

    /** When the leader will mark each disconnected node as down, by node ID. */
    final Map<String, Long> heartbeatDeadlines = new HashMap<>();

    /** Maps the ID of a new task to the ID of the old task that must end first. An election clears the map. */
    final Map<String, String> taskPredecessors = new HashMap<>();

    /** The IDs of the pending tasks that the current leader has dropped from its queue. */
    final Set<String> strandedTasks = new HashSet<>();

    /** The hosts that an operator has drained on this branch. */
    final Set<SimulatedHost> drainedByOperator = new HashSet<>();

    static RaftBranch initial(RaftStore store) {
        return new RaftBranch(Optional.empty(), Optional.empty(), store, 0);
    }

    /** Creates the branch that results from forcing the given daemon. */
    RaftBranch fork(SimulatedDocker forced, RaftStore forcedStore, long now) {
        return new RaftBranch(Optional.of(this), Optional.of(forced), forcedStore, now);
    }

    private RaftBranch(Optional<RaftBranch> parent, Optional<SimulatedDocker> forcedDaemon, RaftStore store, long now) {
        this.parent = parent;
        this.forcedDaemon = forcedDaemon;
        this.store = store;
        this.createdAt = now;
        this.lastQuorumAt = now;
        store.nodes().stream()
                .filter(node -> node.isDrainedByOperator() && node.isCurrent())
                .forEach(node -> drainedByOperator.add(node.host()));
    }

    /** Returns whether this branch was forked from the other branch, directly or through other branches. */
    boolean descendsFrom(RaftBranch other) {
        return parent.isPresent() && (parent.get() == other || parent.get().descendsFrom(other));
    }
}

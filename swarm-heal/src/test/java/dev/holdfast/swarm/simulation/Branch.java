package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group of the simulated Swarm, with its committed state and its leader. Each force
 * ({@code docker swarm init --force-new-cluster}) forks a new branch from the forced manager's state. Several
 * branches can be alive during a partition, but the changes of only one survive. {@link Raft} updates the
 * fields; times are simulated milliseconds.
 */
final class Branch {
    private final Optional<Branch> parent;

    /** The daemon whose force created this branch; empty for the initial branch. */
    final Optional<Docker> root;

    final long bornAt;

    Store store;

    /** Whether an operator, rather than an agent, issued the force. */
    boolean byHand;

    @Nullable
    Docker leader;

    /** The members that the leader reaches, as a {@link Bits} set. */
    int reached;

    /** When this branch last had a leader with a quorum. */
    long ledAt;

    /** When the current election completes; empty while no election is in progress. */
    OptionalLong electsAt = OptionalLong.empty();

    /** A former leader that has lost its quorum, and does not notice that before {@link #deposedUntil}. */
    @Nullable
    Docker deposed;

    long deposedUntil;

    /** When the leader will mark each disconnected node as down, by node ID. */
    final Map<String, Long> downAt = new HashMap<>();

    /** Maps the ID of a new task to the ID of the old task that must end first. An election clears the map. */
    final Map<String, String> awaited = new HashMap<>();

    /** The hosts that an operator has drained on this branch. */
    final Set<Host> drained = new HashSet<>();

    static Branch initial(Store store) {
        return new Branch(Optional.empty(), Optional.empty(), store, 0);
    }

    /** Creates the branch that results from forcing the given daemon. */
    Branch fork(Docker forced, Store forcedStore, long now) {
        return new Branch(Optional.of(this), Optional.of(forced), forcedStore, now);
    }

    private Branch(Optional<Branch> parent, Optional<Docker> forcedDaemon, Store store, long now) {
        this.parent = parent;
        this.root = forcedDaemon;
        this.store = store;
        this.bornAt = now;
        this.ledAt = now;
        store.nodes().stream()
                .filter(node -> node.isDrainedByOperator() && node.isCurrent())
                .forEach(node -> drained.add(node.host()));
    }

    /** Returns whether this branch was forked from the other branch, directly or through several forces. */
    boolean follows(Branch other) {
        return parent.isPresent() && (parent.get() == other || parent.get().follows(other));
    }
}

package dev.holdfast.swarm.world;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** One history of the Swarm, kept by a raft group. A force begins another one: what the old group decides from then on is lost, or what the new one does. */
final class Branch {
    final Branch parent;

    /** Who was forced, null for the first. */
    final Docker root;

    /** When that force ended. */
    final long bornAt;

    Store store;

    /** Whether an operator made the force that began it. */
    boolean byHand;

    /** Null while there is none. */
    Docker leader;

    /** The members that the leader reaches, as bits. */
    int reached;

    /** When there was last a leader with a quorum. */
    long ledAt;

    /** When the members that could will elect one, 0 if none can. */
    long electsAt;

    /** The last leader, which has lost its quorum; until then it has not noticed. */
    Docker deposed;

    long deposedUntil;

    /** When the leader gives up each node that it does not hear, by id. */
    final Map<String, Long> downAt = new HashMap<>();

    /** The old task whose end each new one waits for, by id. A new leader forgets these waits. */
    final Map<String, String> awaited = new HashMap<>();

    /** The hosts that an operator has drained in this history. */
    final Set<Host> drained = new HashSet<>();

    Branch(Branch parent, Docker root, Store store, long now) {
        this.parent = parent;
        this.root = root;
        this.store = store;
        this.bornAt = now;
        this.ledAt = now;
        store.nodes().stream()
                .filter(node -> node.isDrainedByOperator() && node.id().equals(node.host().docker.nodeId))
                .forEach(node -> drained.add(node.host()));
    }

    /** {@return whether this history comes from that one, by one force or several} */
    boolean follows(Branch other) {
        for (Branch b = parent; b != null; b = b.parent) {
            if (b == other) {
                return true;
            }
        }
        return false;
    }
}

package dev.holdfast.swarm.core.peer;

/**
 * How new a manager's copy of the cluster is. Of two copies that are no longer in touch, the greater one has the newer state.
 *
 * @param epoch the number of the last force, by any agent, in this copy's history; 0 before the first
 * @param index the greatest index of raft that this node's engine showed while it had a leader; 0 if it never did
 */
public record StateVersion(long epoch, long index) implements Comparable<StateVersion> {

    /** Nothing is known. */
    public static final StateVersion NONE = new StateVersion(0, 0);

    /** The greatest epoch that an agent adopts, so that adding one cannot overflow. */
    public static final long MAX_EPOCH = 1L << 53;

    public StateVersion {
        if (epoch < 0 || index < 0) {
            throw new IllegalArgumentException("epoch and index are 0 or more, not " + epoch + " and " + index);
        }
    }

    @Override
    public int compareTo(StateVersion other) {
        return epoch == other.epoch ? Long.compare(index, other.index) : Long.compare(epoch, other.epoch);
    }
}

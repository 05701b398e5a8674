package dev.holdfast.swarm.core.peer;

/**
 * The version of a manager's Raft state. Agents compare versions to find which of two disconnected managers has the
 * newer state. The epoch is compared first, because Raft indexes diverge after a forced recovery.
 *
 * @param epoch the sequence number of the last forced recovery, by any agent, in this state's history; 0 before the
 *     first
 * @param index the highest Raft index that this node reported while it had a leader; 0 if it never had one
 */
public record StateVersion(long epoch, long index) implements Comparable<StateVersion> {

    /** The lowest version, which a node has before it first sees a leader. */
    public static final StateVersion INITIAL = new StateVersion(0, 0);

    /** The greatest epoch that an agent adopts, so that adding one cannot overflow. */
    public static final long MAX_EPOCH = 1L << 53;

    public StateVersion {
        if (epoch < 0 || index < 0) {
            throw new IllegalArgumentException(
                    "epoch and index must not be negative, but are " + epoch + " and " + index);
        }
    }

    @Override
    public int compareTo(StateVersion other) {
        return epoch == other.epoch ? Long.compare(index, other.index) : Long.compare(epoch, other.epoch);
    }
}

package dev.holdfast.swarm.core.cluster;

/**
 * The position of an entry in a Raft log. Positions are ordered as in Raft's elections, by term and then by index,
 * because an isolated leader can have a longer log than the majority that has replaced it.
 */
public record LogPosition(long term, long index) implements Comparable<LogPosition> {

    public boolean isAfter(LogPosition other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(LogPosition other) {
        return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
    }
}

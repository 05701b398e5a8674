package dev.holdfast.swarm.simulation;

import java.util.stream.IntStream;

/**
 * Operations on a set of host numbers that is stored in an {@code int}, with bit n for host n. The simulation
 * uses bit sets for speed, because it recomputes which hosts reach each other in every simulated second.
 */
public final class Bits {

    static final int EMPTY = 0;

    private Bits() {}

    static int of(int host) {
        return 1 << host;
    }

    static boolean contains(int set, int host) {
        return (set >> host & 1) != 0;
    }

    static int without(int set, int host) {
        return set & ~of(host);
    }

    static int count(int set) {
        return Integer.bitCount(set);
    }

    /** Returns the set of hosts 1 to {@code last}, inclusive. */
    static int upTo(int last) {
        return (2 << last) - 2;
    }

    /** Returns the hosts of the set in ascending order. */
    public static IntStream stream(int set) {
        return IntStream.range(0, Integer.SIZE).filter(host -> contains(set, host));
    }
}

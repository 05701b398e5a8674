package dev.holdfast.swarm.simulation;

import java.util.List;

/**
 * Simulates TCP's retransmission backoff on the connections between managers, for {@link SimulatedRaft}. The longer
 * packets are lost, the longer TCP waits before it retransmits. A connection therefore stays stalled for a while after
 * the network has recovered, unless an agent resets it. Times are in milliseconds, and arrays are indexed by host
 * number, starting at 1.
 */
final class StalledConnections {
    private static final long MAX_BACKOFF = 120_000;
    private static final long GROWTH_PER_SECOND = 500;
    private static final long DECAY_PER_SECOND = 1000;

    /** The backoff above which a connection counts as stalled. */
    private static final long STALL_THRESHOLD = 2000;

    private final List<SimulatedHost> hosts;

    /** For each pair of hosts, how long their connection would remain stalled if the network recovered now. */
    private final long[][] backoff;

    /** For each host, the {@link Bits} set of hosts to which its connection is stalled. */
    private final int[] stalled;

    StalledConnections(List<SimulatedHost> hosts) {
        this.hosts = hosts;
        this.stalled = new int[hosts.size() + 1];
        this.backoff = new long[stalled.length][stalled.length];
    }

    /** Advances by one second. The backoff grows while packets are lost, and runs down afterward. */
    void tick() {
        for (SimulatedHost from : hosts) {
            stalled[from.id] = Bits.EMPTY;
            for (SimulatedHost to : hosts) {
                boolean open = from.docker.isActiveManager() && to.docker.isActiveManager();
                long change = from.reaches(to) ? -DECAY_PER_SECOND : GROWTH_PER_SECOND;
                backoff[from.id][to.id] = open ? Math.clamp(backoff[from.id][to.id] + change, 0, MAX_BACKOFF) : 0;
                if (backoff[from.id][to.id] > STALL_THRESHOLD) {
                    stalled[from.id] |= Bits.of(to.id);
                }
            }
        }
    }

    boolean isStalled(SimulatedHost from, SimulatedHost to) {
        return Bits.contains(stalled[from.id], to.id);
    }

    /** Returns the {@link Bits} set of hosts to which the host's connection is stalled. */
    int stalledFrom(SimulatedHost host) {
        return stalled[host.id];
    }

    /** Clears the backoff in both directions, so that the stall ends with the next tick. */
    void reset(SimulatedHost from, SimulatedHost to) {
        backoff[from.id][to.id] = 0;
        backoff[to.id][from.id] = 0;
    }
}

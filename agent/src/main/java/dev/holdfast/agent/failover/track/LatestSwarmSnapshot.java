package dev.holdfast.agent.failover.track;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the latest snapshot of the Swarm from the reconciler to each {@link SwarmProbe}. The reconciler, the control
 * loop of self-healing, polls Docker anyway, so the probes need not do so themselves. This class is thread-safe.
 */
public final class LatestSwarmSnapshot {
    private final BooleanSupplier othersLeadOrCanHeal;
    private final BooleanSupplier shouldNotPreempt;
    private @Nullable Poll latest;

    /**
     * The result of one poll of the local Docker daemon, with the context needed to evaluate it.
     *
     * @param beforeFirstSwarm whether this host has never been in a Swarm
     * @param inDifferentSwarm whether the other hosts have a working Swarm, and this host is in a different one
     * @param othersLeadOrCanHeal whether another agent sees a Swarm leader, or is MASTER and able to recover the Swarm
     * @param shouldNotPreempt whether this host, while it sees no leader, should leave the VIP to another MASTER
     */
    record Poll(
            SwarmSnapshot snapshot,
            boolean beforeFirstSwarm,
            boolean inDifferentSwarm,
            BooleanSupplier othersLeadOrCanHeal,
            BooleanSupplier shouldNotPreempt) {}

    /** Creates an empty holder. The arguments are passed on in each {@link Poll}. */
    public LatestSwarmSnapshot(BooleanSupplier othersLeadOrCanHeal, BooleanSupplier shouldNotPreempt) {
        this.othersLeadOrCanHeal = othersLeadOrCanHeal;
        this.shouldNotPreempt = shouldNotPreempt;
    }

    /**
     * Records a new snapshot. Never blocks for long.
     *
     * @param everInSwarm whether this host was ever seen in a Swarm
     * @param inDifferentSwarm see {@link Poll}
     */
    public synchronized void update(SwarmSnapshot snapshot, boolean everInSwarm, boolean inDifferentSwarm) {
        Poll poll = new Poll(snapshot, !everInSwarm, inDifferentSwarm, othersLeadOrCanHeal, shouldNotPreempt);
        if (!poll.equals(latest)) {
            latest = poll;
            notifyAll();
        }
    }

    /** Returns the latest snapshot, or empty before the first poll. */
    public synchronized Optional<SwarmSnapshot> latest() {
        return Optional.ofNullable(latest).map(Poll::snapshot);
    }

    /**
     * Waits for a poll other than {@code previous}, and returns the previous one again after the timeout. The wait for
     * the very first poll has no timeout.
     */
    synchronized Poll awaitNewer(Optional<Poll> previous, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (latest == null) {
            wait();
        }
        while (previous.isPresent() && previous.get().equals(latest) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return latest;
    }
}

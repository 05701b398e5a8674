package dev.holdfast.agent.track;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Shares the healer's latest Swarm snapshot, so that trackers do not poll Docker again. */
public final class LatestSwarmSnapshot {
    private final BooleanSupplier othersLeadOrCanHeal;
    private final BooleanSupplier isInDoubt;
    private @Nullable Poll latest;

    /**
     * The result of one poll of the local Docker engine.
     *
     * @param beforeFirstSwarm whether this host has not been in a Swarm yet
     * @param othersLeadOrCanHeal whether another agent sees a leader, or is MASTER and can heal
     * @param isInDoubt whether this host would be of no use as MASTER while it has no leader
     */
    record Poll(
            SwarmSnapshot snapshot,
            boolean beforeFirstSwarm,
            BooleanSupplier othersLeadOrCanHeal,
            BooleanSupplier isInDoubt) {}

    /** Both questions are described at {@link Poll}. */
    public LatestSwarmSnapshot(BooleanSupplier othersLeadOrCanHeal, BooleanSupplier isInDoubt) {
        this.othersLeadOrCanHeal = othersLeadOrCanHeal;
        this.isInDoubt = isInDoubt;
    }

    /**
     * Records a new snapshot. Never blocks for long.
     *
     * @param everInSwarm whether this host was ever seen in a Swarm
     */
    public synchronized void polled(SwarmSnapshot snapshot, boolean everInSwarm) {
        Poll poll = new Poll(snapshot, !everInSwarm, othersLeadOrCanHeal, isInDoubt);
        if (!poll.equals(latest)) {
            latest = poll;
            notifyAll();
        }
    }

    /** The latest snapshot; empty before the first poll. */
    public synchronized Optional<SwarmSnapshot> latest() {
        return Optional.ofNullable(latest).map(Poll::snapshot);
    }

    /** {@return a result that is newer than the given one, or that one after the time limit} Waits for the first without a limit. */
    synchronized Poll awaitNewer(@Nullable Poll previous, Duration limit) throws InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        while (latest == null) {
            wait();
        }
        while (latest.equals(previous) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return latest;
    }
}

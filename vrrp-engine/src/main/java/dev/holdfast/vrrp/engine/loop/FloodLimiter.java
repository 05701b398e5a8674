package dev.holdfast.vrrp.engine.loop;

/**
 * Detects a packet flood on a socket, and makes the kernel drop the packets for two seconds, which costs much less CPU
 * time than reading them. Legitimate packets are still received between these pauses. Use it only on the event loop.
 */
public final class FloodLimiter {
    /** The packet rate that counts as a flood. It is several times what 255 instances announce in a failover. */
    public static final int MAX_PER_SECOND = 4096;

    static final long BLOCK_NANOS = 2_000_000_000L;
    private static final long SECOND = 1_000_000_000L;

    private final Timers.Timer unblockTimer;
    private final Runnable block;
    private final Runnable unblock;
    private long secondEnds = Long.MIN_VALUE;
    private int count;
    private long unblockAtNanos = Long.MAX_VALUE;

    /**
     * @param block makes the kernel drop the flood; called again if the flood continues
     * @param unblock undoes it
     */
    public FloodLimiter(Timers timers, Runnable block, Runnable unblock) {
        this.unblockTimer = timers.create(() -> unblockAtNanos, this::endBlock);
        this.block = block;
        this.unblock = unblock;
    }

    /** Counts one packet towards the limit. */
    public void countPacket(long now) {
        if (now >= secondEnds) {
            secondEnds = now + SECOND;
            count = 0;
        }
        if (++count > MAX_PER_SECOND) {
            count = 0;
            if (unblockAtNanos == Long.MAX_VALUE) {
                unblockAtNanos = now + BLOCK_NANOS;
                unblockTimer.update();
            }
            block.run();
        }
    }

    private void endBlock(long now) {
        unblockAtNanos = Long.MAX_VALUE;
        secondEnds = now;
        unblock.run();
    }
}

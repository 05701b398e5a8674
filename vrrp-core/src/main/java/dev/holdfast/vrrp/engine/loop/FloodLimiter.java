package dev.holdfast.vrrp.engine.loop;

/**
 * Detects a packet flood on a socket, and makes the kernel drop the packets for two seconds, which costs much less CPU
 * time than reading them. Legitimate packets are still received between these pauses. Use it only on the event loop.
 */
public final class FloodLimiter {
    /** The packet rate that counts as a flood. It is several times what 255 instances announce in a failover. */
    public static final int MAX_PER_SECOND = 4096;

    static final long BLOCK_NANOS = 2_000_000_000L;
    private static final long WINDOW_NANOS = 1_000_000_000L;

    private final Timers.Timer unblockTimer;
    private final Runnable block;
    private final Runnable unblock;
    private long windowEndsAtNanos = Long.MIN_VALUE;
    private int packetsInWindow;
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
        if (now >= windowEndsAtNanos) {
            windowEndsAtNanos = now + WINDOW_NANOS;
            packetsInWindow = 0;
        }
        if (++packetsInWindow > MAX_PER_SECOND) {
            packetsInWindow = 0;
            boolean isBlocked = unblockAtNanos != Long.MAX_VALUE;
            if (!isBlocked) {
                unblockAtNanos = now + BLOCK_NANOS;
                unblockTimer.update();
            }
            block.run();
        }
    }

    private void endBlock(long now) {
        unblockAtNanos = Long.MAX_VALUE;
        windowEndsAtNanos = now;
        unblock.run();
    }
}

package dev.holdfast.vrrp.engine.loop;

/**
 * Detects a packet flood on a socket and makes the kernel drop the packets for a moment, which costs much less than
 * reading them. Lasting traffic is still seen between the pauses. Use it only on the event loop.
 */
public final class FloodLimiter extends DeadlineQueue.Entry {
    /** Several times what 255 instances announce at a take-over. */
    public static final int MOST_PER_SECOND = 4096;

    static final long SHUT_NANOS = 2_000_000_000L;
    private static final long SECOND = 1_000_000_000L;

    private final DeadlineQueue deadlines;
    private final Runnable shut;
    private final Runnable open;
    private long secondEnds = Long.MIN_VALUE;
    private int count;
    private long opensAt = Long.MAX_VALUE;

    /**
     * @param shut makes the kernel drop the flood; called again if the flood continues
     * @param open undoes it
     */
    public FloodLimiter(DeadlineQueue deadlines, Runnable shut, Runnable open) {
        this.deadlines = deadlines;
        this.shut = shut;
        this.open = open;
    }

    /** Counts one packet towards the limit. */
    public void passed(long now) {
        if (now >= secondEnds) {
            secondEnds = now + SECOND;
            count = 0;
        }
        if (++count > MOST_PER_SECOND) {
            count = 0;
            if (opensAt == Long.MAX_VALUE) {
                opensAt = now + SHUT_NANOS;
                deadlines.update(this);
            }
            shut.run();
        }
    }

    @Override
    protected long deadlineNanos() {
        return opensAt;
    }

    @Override
    protected void expire(long now) {
        opensAt = Long.MAX_VALUE;
        secondEnds = now;
        open.run();
    }
}

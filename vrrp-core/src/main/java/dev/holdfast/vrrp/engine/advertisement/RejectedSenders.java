package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers the hosts whose advertisements were rejected most recently, and why. It uses fixed arrays, so that a packet
 * flood allocates no memory.
 */
public final class RejectedSenders {
    /** The maximum number of senders. Beyond it, the oldest entry is replaced. */
    private static final int MAX_SENDERS = 8;

    private final long[] high = new long[MAX_SENDERS];
    private final long[] low = new long[MAX_SENDERS];
    private final long[] atNanos = new long[MAX_SENDERS];
    private final RejectReason[] reasons = new RejectReason[MAX_SENDERS];
    private int size;

    /** Records the sender of a rejected advertisement. */
    public void remember(long now, RejectReason reason, long sourceHigh, long sourceLow) {
        int index = size;
        for (int i = 0; i < size; i++) {
            if (high[i] == sourceHigh && low[i] == sourceLow) {
                index = i;
                break;
            }
        }
        if (index == MAX_SENDERS) {
            index = oldest();
        } else if (index == size) {
            size++;
        }
        high[index] = sourceHigh;
        low[index] = sourceLow;
        atNanos[index] = now;
        reasons[index] = reason;
    }

    private int oldest() {
        int oldest = 0;
        for (int i = 1; i < MAX_SENDERS; i++) {
            if (atNanos[i] - atNanos[oldest] < 0) {
                oldest = i;
            }
        }
        return oldest;
    }

    /** Returns the senders that were rejected within the last {@code nanos} nanoseconds. */
    public List<RejectedSender> within(long nanos, long now, IpFamily family) {
        List<RejectedSender> senders = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            if (now - atNanos[i] <= nanos) {
                senders.add(new RejectedSender(new IpAddress(family, high[i], low[i]), reasons[i]));
            }
        }
        return senders;
    }
}

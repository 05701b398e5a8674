package dev.holdfast.vrrp.wire;

/**
 * The last sequence of each sender. Used only after a valid HMAC, so that nobody without a key can fill it; when it is
 * full, the sender that has been silent for longest is forgotten. Does not allocate.
 */
final class ReplayGuard {
    /** More routers than a virtual router ever has. */
    static final int SENDERS = 32;

    private final long[] high = new long[SENDERS];
    private final long[] low = new long[SENDERS];
    private final long[] lastSequence = new long[SENDERS];
    /** The use counter at each slot's last use; 0: the slot is empty. */
    private final long[] lastUse = new long[SENDERS];

    private long useCounter;

    /**
     * Whether the sequence is later than the sender's last one; if so, stores it.
     *
     * @param windowSeconds a stored sequence further than this from now is ignored: the window refuses its replay
     *     anyway, and a sender that has corrected its clock must be accepted. {@link HmacSettings#MONOTONIC}: it never
     *     expires
     */
    boolean advances(long senderHigh, long senderLow, long sequence, int windowSeconds, long utcSeconds) {
        int slot = 0;
        for (int i = 0; i < SENDERS; i++) {
            if (lastUse[i] != 0 && high[i] == senderHigh && low[i] == senderLow) {
                slot = i;
                break;
            }
            if (lastUse[i] < lastUse[slot]) {
                slot = i;
            }
        }
        boolean known = lastUse[slot] != 0 && high[slot] == senderHigh && low[slot] == senderLow;
        if (known
                && !HmacTrailer.isAfter(sequence, lastSequence[slot])
                && isWithinWindow(lastSequence[slot], windowSeconds, utcSeconds)) {
            return false;
        }
        high[slot] = senderHigh;
        low[slot] = senderLow;
        lastSequence[slot] = sequence;
        lastUse[slot] = ++useCounter;
        return true;
    }

    private static boolean isWithinWindow(long remembered, int windowSeconds, long utcSeconds) {
        return windowSeconds == HmacSettings.MONOTONIC
                || Math.abs((long) HmacTrailer.ageSeconds(remembered, utcSeconds)) <= windowSeconds;
    }
}

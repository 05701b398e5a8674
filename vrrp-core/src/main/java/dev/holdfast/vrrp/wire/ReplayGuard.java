package dev.holdfast.vrrp.wire;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects replayed packets. A sender's sequence numbers always increase, so a packet is a replay if its number is not
 * higher than the last one that was accepted from that sender.
 *
 * <p>Only pass in packets with a valid HMAC. Otherwise, an attacker without a key could store a high sequence number
 * for a real sender, or evict that sender by inventing others.
 */
final class ReplayGuard {
    /** The number of senders that are remembered, which is more than any virtual router has. */
    static final int MAX_SENDERS = 32;

    /** The known senders, least recently accepted first. Unlike a map, a list needs no key object for each packet. */
    private final List<Sender> senders = new ArrayList<>();

    /** A sender, identified by 128 bits such as its IP address, and its last accepted sequence number. */
    private static final class Sender {
        private final long idHigh;
        private final long idLow;
        private long lastSequence;

        Sender(long idHigh, long idLow) {
            this.idHigh = idHigh;
            this.idLow = idLow;
        }
    }

    /**
     * Records a packet's sequence number, unless the packet is a replay.
     *
     * @param windowSeconds how far a packet's timestamp may differ from the local time, or {@link
     *     HmacSettings#MONOTONIC} if timestamps are not checked
     * @param utcSeconds the local time, in seconds since 1970
     * @return true if the packet is new, and false if it is a replay
     */
    boolean accept(long senderHigh, long senderLow, long sequence, int windowSeconds, long utcSeconds) {
        Sender sender = find(senderHigh, senderLow);
        if (sender == null) {
            sender = new Sender(senderHigh, senderLow);
        } else if (HmacTrailer.isAfter(sequence, sender.lastSequence)
                || hasExpired(sender.lastSequence, windowSeconds, utcSeconds)) {
            senders.remove(sender);
        } else {
            return false;
        }
        sender.lastSequence = sequence;
        if (senders.size() == MAX_SENDERS) {
            senders.removeFirst();
        }
        senders.add(sender);
        return true;
    }

    private @Nullable Sender find(long idHigh, long idLow) {
        for (int i = 0; i < senders.size(); i++) {
            Sender sender = senders.get(i);
            if (sender.idHigh == idHigh && sender.idLow == idLow) {
                return sender;
            }
        }
        return null;
    }

    /**
     * Returns whether the timestamp in a stored sequence number is outside the time window. Such a number no longer
     * applies, so that a sender is accepted again after its clock was set back. This is safe, because the caller
     * rejects a replay of the packet with that number as stale.
     */
    private static boolean hasExpired(long sequence, int windowSeconds, long utcSeconds) {
        return windowSeconds != HmacSettings.MONOTONIC
                && Math.abs((long) HmacTrailer.ageSeconds(sequence, utcSeconds)) > windowSeconds;
    }
}

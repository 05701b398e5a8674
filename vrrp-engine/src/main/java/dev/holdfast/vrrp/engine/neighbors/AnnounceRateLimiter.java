package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.loop.Timers;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends the announcements of all instances within the host's rate limit and the interfaces' intervals. Waiting
 * announcements keep their order, but new ones go before repetitions. None is dropped.
 */
public final class AnnounceRateLimiter {
    /** The smallest limit: one gratuitous ARP is two frames, and half of the limit goes at once. */
    public static final int MIN_PER_SECOND = 10;

    public static final int MAX_PER_SECOND = 100_000;

    /** Enough for 250 IPv4 addresses at once, and far below the rate limits of switches. */
    public static final int DEFAULT_PER_SECOND = 1000;

    /** Sends announcements. The methods return the number of frames, or 0 if the announcement is out of date. */
    interface Sender {
        /** Announces an address. */
        int send(VipAddress vip);

        /** Announces an address after a wait, during which the state may have changed. */
        int sendQueued(VipAddress vip);
    }

    /** One address to be announced for one instance. */
    record Announcement(Sender sender, VipAddress vip, long intervalNanos) {}

    private record QueueKey(String interfaceName, IpFamily family) {}

    /** Gratuitous ARP, or neighbor advertisements, on one interface. */
    private static final class InterfaceQueue {
        private final ArrayDeque<Announcement> initial = new ArrayDeque<>();
        private final ArrayDeque<Announcement> repetitions = new ArrayDeque<>();
        private long freeAtNanos = Long.MIN_VALUE;

        boolean isEmpty() {
            return initial.isEmpty() && repetitions.isEmpty();
        }
    }

    /**
     * Refreshes never end, so they are spread out. Hundreds of addresses would otherwise load every host on the
     * segment.
     */
    private static final long REFRESH_NANOS = 20_000_000;

    private final Timers.Timer timer;
    private final TokenBucket tokens = new TokenBucket(DEFAULT_PER_SECOND);
    private final Map<QueueKey, InterfaceQueue> queues = new LinkedHashMap<>();
    private long refreshedUntilNanos = Long.MIN_VALUE;

    /** Starts with the default rate limit. */
    public AnnounceRateLimiter(Timers timers) {
        this.timer = timers.create(this::deadlineNanos, this::sendDue);
    }

    /**
     * Sets the limit for this host.
     *
     * @throws IllegalArgumentException if it is out of range, see {@link TokenBucket}
     */
    public void limit(int framesPerSecond) {
        tokens.limit(framesPerSecond);
        timer.update();
    }

    /** Announces at once if the limits allow it, else queues. Call it during a turn of an instance that is MASTER. */
    void announce(long now, boolean initial, String interfaceName, Announcement announcement) {
        InterfaceQueue queue = queues.computeIfAbsent(
                new QueueKey(interfaceName, announcement.vip().address().family()), _ -> new InterfaceQueue());
        boolean first = initial ? queue.initial.isEmpty() : queue.isEmpty();
        if (first && queue.freeAtNanos <= now && tokens.readyNanos() <= now) {
            sent(now, queue, announcement, announcement.sender().send(announcement.vip()));
        } else {
            (initial ? queue.initial : queue.repetitions).add(announcement);
            timer.update();
        }
    }

    /**
     * Reserves a time for an instance's refresh.
     *
     * @return now, or a time after earlier reservations
     */
    long reserveRefresh(long now, int addresses) {
        long turn = Math.max(now, refreshedUntilNanos);
        refreshedUntilNanos = turn + addresses * REFRESH_NANOS;
        return turn;
    }

    private void sent(long now, InterfaceQueue queue, Announcement announcement, int frames) {
        if (frames > 0) {
            tokens.spend(now, frames);
            queue.freeAtNanos = now + announcement.intervalNanos();
        }
    }

    /** Drops the queued announcements of an instance. */
    void forget(Sender sender) {
        for (InterfaceQueue queue : queues.values()) {
            queue.initial.removeIf(waiting -> waiting.sender().equals(sender));
            queue.repetitions.removeIf(waiting -> waiting.sender().equals(sender));
        }
    }

    /** Whether an instance has queued announcements. */
    boolean hasQueued(Sender sender) {
        return queues.values().stream()
                .anyMatch(queue -> contains(queue.initial, sender) || contains(queue.repetitions, sender));
    }

    private static boolean contains(Collection<Announcement> queue, Sender sender) {
        return queue.stream().anyMatch(waiting -> waiting.sender().equals(sender));
    }

    private long deadlineNanos() {
        long free = Long.MAX_VALUE;
        for (InterfaceQueue queue : queues.values()) {
            if (!queue.isEmpty()) {
                free = Math.min(free, queue.freeAtNanos);
            }
        }
        return free == Long.MAX_VALUE ? free : Math.max(free, tokens.readyNanos());
    }

    private void sendDue(long now) {
        while (tokens.readyNanos() <= now) {
            InterfaceQueue queue = next(now, true);
            boolean initial = queue != null;
            if (queue == null) {
                queue = next(now, false);
            }
            if (queue == null) {
                return;
            }
            Announcement waiting = (initial ? queue.initial : queue.repetitions).remove();
            sent(now, queue, waiting, waiting.sender().sendQueued(waiting.vip()));
        }
    }

    private @Nullable InterfaceQueue next(long now, boolean initial) {
        for (InterfaceQueue queue : queues.values()) {
            if (queue.freeAtNanos <= now && !(initial ? queue.initial : queue.repetitions).isEmpty()) {
                return queue;
            }
        }
        return null;
    }

    /**
     * A token bucket that limits frames per second. Half of the limit may go at once, and refills evenly within a second.
     * Pure; times in nanoseconds.
     */
    static final class TokenBucket {
        /** A gratuitous ARP: a request and a reply. */
        static final int MAX_FRAMES_PER_ANNOUNCEMENT = 2;

        private static final long SECOND = 1_000_000_000;

        private long frameNanos;

        /** When the budget is full again. */
        private long spentUntilNanos = Long.MIN_VALUE / 2;

        /** @throws IllegalArgumentException if the limit is not {@link AnnounceRateLimiter#MIN_PER_SECOND}..{@link AnnounceRateLimiter#MAX_PER_SECOND} */
        TokenBucket(int perSecond) {
            limit(perSecond);
        }

        /**
         * Changes the limit.
         *
         * @throws IllegalArgumentException as the constructor
         */
        void limit(int perSecond) {
            if (perSecond < MIN_PER_SECOND || perSecond > MAX_PER_SECOND) {
                throw new IllegalArgumentException("announcements per second must be " + MIN_PER_SECOND + ".."
                        + MAX_PER_SECOND + ", not " + perSecond);
            }
            frameNanos = 2 * SECOND / perSecond;
        }

        /** The earliest time at which {@link #MAX_FRAMES_PER_ANNOUNCEMENT} frames may go. */
        long readyNanos() {
            return spentUntilNanos + MAX_FRAMES_PER_ANNOUNCEMENT * frameNanos - SECOND;
        }

        /** Takes tokens for sent frames. */
        void spend(long now, int frames) {
            spentUntilNanos = Math.max(spentUntilNanos, now) + frames * frameNanos;
        }
    }
}

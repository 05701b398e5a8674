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
 * Applies the host-wide rate limit, and each interface's minimum interval, to the announcements of all instances. An
 * announcement that exceeds a limit is queued and never dropped. Initial announcements are sent before repetitions.
 */
public final class AnnounceRateLimiter {
    /** The lowest limit. Half of it is available as a burst, which must fit a gratuitous ARP of two frames. */
    public static final int MIN_PER_SECOND = 10;

    public static final int MAX_PER_SECOND = 100_000;

    /** The default limit, which allows a burst for 250 IPv4 addresses, and is far below the rate limits of switches. */
    public static final int DEFAULT_PER_SECOND = 1000;

    /** Sends announcements. The methods return the number of frames, or 0 if the announcement is out of date. */
    interface Sender {
        /** Announces an address. */
        int send(VipAddress vip);

        /** Announces an address that has been queued, unless the instance is no longer MASTER. */
        int sendQueued(VipAddress vip);
    }

    /** An announcement of one VIP, and the minimum time until the next one on its interface. */
    record Announcement(Sender sender, VipAddress vip, long intervalNanos) {}

    private record QueueKey(String interfaceName, IpFamily family) {}

    /** The queued announcements of one address family on one interface. */
    private static final class InterfaceQueue {
        private final ArrayDeque<Announcement> initial = new ArrayDeque<>();
        private final ArrayDeque<Announcement> repetitions = new ArrayDeque<>();
        private long freeAtNanos = Long.MIN_VALUE;

        ArrayDeque<Announcement> waiting(boolean isInitial) {
            return isInitial ? initial : repetitions;
        }

        boolean isEmpty() {
            return initial.isEmpty() && repetitions.isEmpty();
        }
    }

    /**
     * The time that is reserved for refreshing one address. Refreshes repeat indefinitely, so hundreds of addresses
     * would otherwise put a constant load on every host in the network.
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

    /**
     * Sends an announcement immediately if the limits allow it, and otherwise queues it. Only a MASTER may call this.
     */
    void announce(long now, boolean initial, String interfaceName, Announcement announcement) {
        InterfaceQueue queue = queues.computeIfAbsent(
                new QueueKey(interfaceName, announcement.vip().address().family()), _ -> new InterfaceQueue());
        boolean isNextInLine = initial ? queue.initial.isEmpty() : queue.isEmpty();
        if (isNextInLine && queue.freeAtNanos <= now && tokens.readyNanos() <= now) {
            recordSent(now, queue, announcement, announcement.sender().send(announcement.vip()));
        } else {
            queue.waiting(initial).add(announcement);
            timer.update();
        }
    }

    /**
     * Reserves a time for an instance's refresh.
     *
     * @return now, or a time after earlier reservations
     */
    long reserveRefresh(long now, int addresses) {
        long reservedAt = Math.max(now, refreshedUntilNanos);
        refreshedUntilNanos = reservedAt + addresses * REFRESH_NANOS;
        return reservedAt;
    }

    private void recordSent(long now, InterfaceQueue queue, Announcement announcement, int frames) {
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

    /** Returns whether an instance has queued announcements. */
    boolean hasQueued(Sender sender) {
        return queues.values().stream()
                .anyMatch(queue -> contains(queue.initial, sender) || contains(queue.repetitions, sender));
    }

    private static boolean contains(Collection<Announcement> queue, Sender sender) {
        return queue.stream().anyMatch(waiting -> waiting.sender().equals(sender));
    }

    private long deadlineNanos() {
        long earliestFreeAt = Long.MAX_VALUE;
        for (InterfaceQueue queue : queues.values()) {
            if (!queue.isEmpty()) {
                earliestFreeAt = Math.min(earliestFreeAt, queue.freeAtNanos);
            }
        }
        return earliestFreeAt == Long.MAX_VALUE ? earliestFreeAt : Math.max(earliestFreeAt, tokens.readyNanos());
    }

    private void sendDue(long now) {
        while (tokens.readyNanos() <= now) {
            InterfaceQueue queue = findReadyQueue(now, /* initial= */ true);
            boolean initial = queue != null;
            if (queue == null) {
                queue = findReadyQueue(now, /* initial= */ false);
            }
            if (queue == null) {
                return;
            }
            Announcement waiting = queue.waiting(initial).remove();
            recordSent(now, queue, waiting, waiting.sender().sendQueued(waiting.vip()));
        }
    }

    private @Nullable InterfaceQueue findReadyQueue(long now, boolean initial) {
        for (InterfaceQueue queue : queues.values()) {
            if (queue.freeAtNanos <= now && !queue.waiting(initial).isEmpty()) {
                return queue;
            }
        }
        return null;
    }

    /**
     * A token bucket that limits the frames per second. Its capacity and its refill per second are each half of the
     * limit, so that no second exceeds the limit. All times are in nanoseconds.
     */
    static final class TokenBucket {
        /** A gratuitous ARP: a request and a reply. */
        static final int MAX_FRAMES_PER_ANNOUNCEMENT = 2;

        private static final long SECOND = 1_000_000_000;

        private long refillNanosPerFrame;

        /** When the bucket will be full again. It starts far in the past, with room to subtract without overflow. */
        private long spentUntilNanos = Long.MIN_VALUE / 2;

        /**
         * @throws IllegalArgumentException if the limit is not {@link AnnounceRateLimiter#MIN_PER_SECOND}..{@link
         *     AnnounceRateLimiter#MAX_PER_SECOND}
         */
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
            refillNanosPerFrame = 2 * SECOND / perSecond;
        }

        /** Returns the earliest time at which {@link #MAX_FRAMES_PER_ANNOUNCEMENT} frames may be sent. */
        long readyNanos() {
            return spentUntilNanos + MAX_FRAMES_PER_ANNOUNCEMENT * refillNanosPerFrame - SECOND;
        }

        /** Takes tokens for sent frames. */
        void spend(long now, int frames) {
            spentUntilNanos = Math.max(spentUntilNanos, now) + frames * refillNanosPerFrame;
        }
    }
}

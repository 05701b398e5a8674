package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.loop.Timers;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the host-wide rate limits, and each interface's minimum interval, to the announcements and conflict probes of
 * all instances. One that exceeds a limit is queued and never dropped, and the queues are served by {@link Priority}.
 */
public final class AnnounceRateLimiter {
    /** The lowest limit. Half of it is available as a burst, which must fit a gratuitous ARP of two frames. */
    public static final int MIN_PER_SECOND = 10;

    public static final int MAX_PER_SECOND = 100_000;

    /** The default limit for all frames, which allows a burst for 250 IPv4 addresses. */
    public static final int DEFAULT_PER_SECOND = 1000;

    /**
     * The limit for ARP frames, apart from the first announcement of each VIP. With dynamic ARP inspection, Cisco switches
     * disable a port that sends more than 15 per second, which includes the kernel's own. The limit applies to the whole
     * host, because VLANs and macvlans share a port.
     */
    private static final int ARP_PER_SECOND = 12;

    /** The order in which queued frames are sent. */
    enum Priority {
        /** The first announcement of a VIP, without which clients cannot reach it. It is exempt from the ARP limit. */
        FIRST,
        /** A response to a change, such as another host's claim. It is not queued a second time while it is waiting. */
        URGENT,
        /** A repetition, a refresh or a routine probe. */
        ROUTINE
    }

    /** Sends announcements or probes. The methods return the number of frames, or 0 if the announcement is out of date. */
    interface Sender {
        /** Announces an address. */
        int send(VipAddress vip);

        /** Announces an address that has been queued, unless the instance is no longer MASTER. */
        int sendQueued(VipAddress vip);
    }

    /**
     * An announcement or a probe of one VIP.
     *
     * @param intervalNanos the minimum time until the next one on its interface. A user who sets it has chosen the pace, so
     *     the ARP limit only applies if it is 0
     */
    record Announcement(Sender sender, VipAddress vip, long intervalNanos) {
        static Announcement of(Sender sender, VipAddress vip, InstanceSpec spec) {
            Duration interval = switch (vip.address().family()) {
                case IPV4 -> spec.announcements().arpInterval();
                case IPV6 -> spec.announcements().naInterval();
            };
            return new Announcement(sender, vip, interval.toNanos());
        }

        boolean hasArpLimit() {
            return intervalNanos == 0 && vip.address().family() == IpFamily.IPV4;
        }
    }

    private record QueueKey(String interfaceName, IpFamily family) {}

    /** The queued announcements of one address family on one interface. */
    private static final class InterfaceQueue {
        private final Map<Priority, ArrayDeque<Announcement>> byPriority = new EnumMap<>(Priority.class);
        private long freeAtNanos = Long.MIN_VALUE;

        ArrayDeque<Announcement> waiting(Priority priority) {
            return byPriority.computeIfAbsent(priority, _ -> new ArrayDeque<>());
        }

        /** Returns the highest priority that has a queued announcement, or null if the queue is empty. */
        @Nullable
        Priority next() {
            for (Priority priority : PRIORITIES) {
                if (!waiting(priority).isEmpty()) {
                    return priority;
                }
            }
            return null;
        }
    }

    private static final List<Priority> PRIORITIES = List.of(Priority.values());

    /**
     * The time that is reserved for refreshing one address. Refreshes repeat indefinitely, so hundreds of addresses
     * would otherwise put a constant load on every host in the network.
     */
    private static final long REFRESH_NANOS = 20_000_000;

    private final Timers.Timer timer;
    private final TokenBucket tokens = new TokenBucket(DEFAULT_PER_SECOND);
    private final TokenBucket arpTokens = new TokenBucket(ARP_PER_SECOND);

    /** A queue moves to the end when it has been served, so that the interfaces take turns. */
    private final SequencedMap<QueueKey, InterfaceQueue> queues = new LinkedHashMap<>();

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
    void announce(long now, Priority priority, String interfaceName, Announcement announcement) {
        InterfaceQueue queue = queues.computeIfAbsent(
                new QueueKey(interfaceName, announcement.vip().address().family()), _ -> new InterfaceQueue());
        Priority next = queue.next();
        boolean isNextInLine = next == null || priority.compareTo(next) < 0;
        if (isNextInLine && readyNanos(queue, priority, announcement) <= now) {
            recordSent(now, queue, announcement, announcement.sender().send(announcement.vip()));
        } else if (priority != Priority.URGENT || !queue.waiting(priority).contains(announcement)) {
            queue.waiting(priority).add(announcement);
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
            if (announcement.hasArpLimit()) {
                arpTokens.spend(now, frames);
            }
            queue.freeAtNanos = now + announcement.intervalNanos();
        }
    }

    /** Drops the queued announcements of a sender. */
    void forget(Sender sender) {
        allWaiting().forEach(waiting -> waiting.removeIf(each -> each.sender().equals(sender)));
    }

    /** Drops the queued repetitions of a sender. */
    void forgetRoutine(Sender sender) {
        queues.values()
                .forEach(queue -> queue.waiting(Priority.ROUTINE)
                        .removeIf(each -> each.sender().equals(sender)));
    }

    /** Returns whether a sender has queued announcements. */
    boolean hasQueued(Sender sender) {
        return allWaiting()
                .flatMap(Collection::stream)
                .anyMatch(each -> each.sender().equals(sender));
    }

    private Stream<ArrayDeque<Announcement>> allWaiting() {
        return queues.values().stream().flatMap(queue -> queue.byPriority.values().stream());
    }

    /** Returns the earliest time at which the limits allow an announcement. */
    private long readyNanos(InterfaceQueue queue, Priority priority, Announcement announcement) {
        long ready = Math.max(queue.freeAtNanos, tokens.readyNanos());
        return priority != Priority.FIRST && announcement.hasArpLimit()
                ? Math.max(ready, arpTokens.readyNanos())
                : ready;
    }

    private long readyNanos(InterfaceQueue queue) {
        Priority next = queue.next();
        return next == null
                ? Long.MAX_VALUE
                : readyNanos(queue, next, queue.waiting(next).getFirst());
    }

    private long deadlineNanos() {
        long earliest = Long.MAX_VALUE;
        for (InterfaceQueue queue : queues.values()) {
            earliest = Math.min(earliest, readyNanos(queue));
        }
        return earliest;
    }

    private void sendDue(long now) {
        while (sendNext(now)) {}
    }

    /** Sends the queued announcement with the highest priority that the limits allow, if there is one. */
    private boolean sendNext(long now) {
        for (Priority priority : PRIORITIES) {
            for (var entry : queues.entrySet()) {
                InterfaceQueue queue = entry.getValue();
                if (queue.next() == priority && readyNanos(queue) <= now) {
                    queues.putLast(entry.getKey(), queue);
                    Announcement waiting = queue.waiting(priority).remove();
                    recordSent(now, queue, waiting, waiting.sender().sendQueued(waiting.vip()));
                    return true;
                }
            }
        }
        return false;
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

        /** Takes tokens for sent frames. Frames that did not wait for their tokens leave a debt of at most a second. */
        void spend(long now, int frames) {
            spentUntilNanos = Math.min(Math.max(spentUntilNanos, now) + frames * refillNanosPerFrame, now + 2 * SECOND);
        }
    }
}

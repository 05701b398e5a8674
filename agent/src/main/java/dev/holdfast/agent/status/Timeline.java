package dev.holdfast.agent.status;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.vrrp.engine.ffi.BootClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Recent events on this host. The list is bounded and only in memory. */
public final class Timeline {
    /** The maximum number of entries. The oldest are dropped first. */
    public static final int CAPACITY = 200;

    /** A smaller difference is only the delay between reading the two clocks. */
    private static final Duration MIN_CLOCK_STEP = Duration.ofSeconds(1);

    private final InstantSource clock;
    private final LongSupplier monotonic;
    private Deque<Entry> entries = new ArrayDeque<>();
    private Instant origin;

    /** What an entry is about. */
    public enum Kind implements LabelledEnum {
        /** An instance entered a state. */
        INSTANCE,
        /** A sync group entered a state. */
        GROUP,
        /** Another host holds a virtual address too, or no longer. */
        CONFLICT,
        /** This node sees the Swarm in another state. */
        SWARM,
        /** Healing changed its plan, or made a force call. */
        HEALING;
    }

    /**
     * Something that happened.
     *
     * @param at when (wall clock)
     * @param kind what it is about
     * @param subject the instance's or group's name; empty for the Swarm
     * @param what the state entered, or the decision
     * @param reason why, in words or by its name; may be empty
     * @param detail what exactly; may be empty
     */
    public record Entry(Instant at, Kind kind, String subject, String what, String reason, String detail) {
        private Entry movedBy(Duration time) {
            return new Entry(at.plus(time), kind, subject, what, reason, detail);
        }
    }

    /** Creates an empty timeline. Its monotonic clock keeps counting while the host is suspended, like the wall clock. */
    public Timeline() {
        this(InstantSource.system(), BootClock::nanos);
    }

    Timeline(InstantSource clock, LongSupplier monotonic) {
        this.clock = clock;
        this.monotonic = monotonic;
        this.origin = originNow();
    }

    /** The wall clock time at which the monotonic clock was zero. */
    private Instant originNow() {
        return clock.instant().minusNanos(monotonic.getAsLong());
    }

    /** Shifts all entries when the wall clock is set. A host without a hardware clock boots with an old time. */
    private void adjustToClockStep() {
        Duration moved = Duration.between(origin, originNow());
        if (moved.abs().compareTo(MIN_CLOCK_STEP) >= 0) {
            origin = origin.plus(moved);
            entries = entries.stream()
                    .map(entry -> entry.movedBy(moved))
                    .collect(Collectors.toCollection(ArrayDeque::new));
        }
    }

    /** Remembers something that happens now. Never blocks for long; may be called on the event loop. */
    public synchronized void add(Kind kind, String subject, String what, String reason, String detail) {
        adjustToClockStep();
        if (entries.size() == CAPACITY) {
            entries.removeLast();
        }
        entries.addFirst(new Entry(clock.instant(), kind, subject, what, reason, detail));
    }

    /** The newest first. */
    public synchronized List<Entry> latest() {
        adjustToClockStep();
        return List.copyOf(entries);
    }
}

package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** The advertisement that an instance heard last. Remembering one allocates nothing. */
public final class LastAdvertisement {
    private final IpFamily family;
    private boolean received;
    private long atNanos;
    private long high;
    private long low;
    private int priority;
    private long count;
    private long resignations;

    /** Starts with no advertisement heard. */
    public LastAdvertisement(IpFamily family) {
        this.family = family;
    }

    /** Records the time, sender and priority of an advertisement. */
    public void remember(long at, long sourceHigh, long sourceLow, int advertised) {
        received = true;
        atNanos = at;
        high = sourceHigh;
        low = sourceLow;
        priority = advertised;
        count++;
        if (advertised == 0) {
            resignations++;
        }
    }

    /** Whether that address sent the last one. */
    public boolean isFrom(long sourceHigh, long sourceLow) {
        return received && high == sourceHigh && low == sourceLow;
    }

    /** How many so far. */
    public long count() {
        return count;
    }

    /** How many of them were of priority 0. */
    public long resignations() {
        return resignations;
    }

    /** The priority in it; 0 before the first. */
    public int priority() {
        return priority;
    }

    /** Who sent it. */
    public IpAddress from() {
        return new IpAddress(family, high, low);
    }

    /** Who sent it, if there was one. */
    public Optional<IpAddress> sender() {
        return received ? Optional.of(from()) : Optional.empty();
    }

    /** Who sent it, if it came after that time. */
    public Optional<IpAddress> senderSince(long nanos) {
        return sender().filter(_ -> atNanos - nanos > 0);
    }

    /** How long ago it came. */
    public Duration age(long now) {
        return Duration.ofNanos(now - atNanos);
    }

    /** Describes the advertisement's part in a transition; empty if it had none. */
    public String detail(TransitionReason why, long now) {
        return switch (why) {
            case HIGHER_PRIORITY, HIGHER_ADDRESS, NOT_HEARD, PREEMPTED_LOWER_PRIORITY ->
                from() + " has priority " + priority;
            case HANDED_OVER -> from() + " took over with priority " + priority;
            case MASTER_RESIGNED -> from() + " resigned";
            case MASTER_DOWN ->
                received
                        ? String.format(Locale.ROOT, "%s was last heard %.2f s ago", from(), (now - atNanos) / 1e9)
                        : "no other host is advertising";
            default -> "";
        };
    }
}

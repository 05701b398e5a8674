package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** The last advertisement that an instance has accepted, and the count of all accepted advertisements. */
public final class LastAdvertisement {
    private final IpFamily family;
    private boolean received;
    private long atNanos;
    private long senderHigh;
    private long senderLow;
    private int priority;
    private long count;
    private long resignations;

    public LastAdvertisement(IpFamily family) {
        this.family = family;
    }

    /** Records the time, sender and priority of an advertisement. */
    public void remember(long at, long sourceHigh, long sourceLow, int advertisedPriority) {
        received = true;
        atNanos = at;
        senderHigh = sourceHigh;
        senderLow = sourceLow;
        priority = advertisedPriority;
        count++;
        if (advertisedPriority == 0) {
            resignations++;
        }
    }

    /** Returns whether the last advertisement came from this address. */
    public boolean isFrom(long sourceHigh, long sourceLow) {
        return received && senderHigh == sourceHigh && senderLow == sourceLow;
    }

    /** Returns the number of accepted advertisements. */
    public long count() {
        return count;
    }

    /** Returns how many of the accepted advertisements had priority 0. */
    public long resignations() {
        return resignations;
    }

    /** Returns the priority in the last advertisement, or 0 if there was none. */
    public int priority() {
        return priority;
    }

    /** Returns the sender, or the unspecified address if there was no advertisement. */
    public IpAddress from() {
        return new IpAddress(family, senderHigh, senderLow);
    }

    /** Returns the sender, or empty if there was no advertisement. */
    public Optional<IpAddress> sender() {
        return received ? Optional.of(from()) : Optional.empty();
    }

    /** Returns the sender, or empty if no advertisement has arrived since the given time. */
    public Optional<IpAddress> senderSince(long nanos) {
        return atNanos - nanos > 0 ? sender() : Optional.empty();
    }

    /** Returns the time since the last advertisement. */
    public Duration age(long now) {
        return Duration.ofNanos(now - atNanos);
    }

    /** Describes how the advertisement led to a transition, or returns an empty string if it played no part. */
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

package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.DeadlineQueue;
import dev.holdfast.vrrp.wire.IpFamily;
import java.util.List;

/**
 * Rehearses a take-over just before the real one, to warm the CPU caches. The rehearsal is reset later. Use it only on
 * the event loop.
 */
final class LastRehearsal extends DeadlineQueue.Entry implements AutoCloseable {
    /** After the take-over and what it brings with it, and before the next can come: the least Master_Down is over 30 ms. */
    private static final long GIVE_BACK_NANOS = 20_000_000;

    private final DeadlineQueue deadlines;
    private final List<Rehearsal> rehearsals = Rehearsal.open();
    private long giveBackAt = Long.MAX_VALUE;

    /** @throws dev.holdfast.vrrp.engine.ffi.SystemCallException if the kernel refuses a socket */
    LastRehearsal(DeadlineQueue deadlines) {
        this.deadlines = deadlines;
    }

    /**
     * Rehearses for an imminent take-over. One rehearsal serves several simultaneous take-overs.
     *
     * @return whether it ran
     */
    boolean play(IpFamily family, long now) {
        for (Rehearsal rehearsal : rehearsals) {
            if (rehearsal.family() == family && rehearsal.takeOver()) {
                giveBackAt = now + GIVE_BACK_NANOS;
                deadlines.update(this);
                return true;
            }
        }
        return false;
    }

    @Override
    protected long deadlineNanos() {
        return giveBackAt;
    }

    @Override
    protected void expire(long now) {
        giveBackAt = Long.MAX_VALUE;
        for (Rehearsal rehearsal : rehearsals) {
            rehearsal.giveBack();
        }
    }

    @Override
    public void close() {
        deadlines.remove(this);
        rehearsals.forEach(Rehearsal::close);
    }
}

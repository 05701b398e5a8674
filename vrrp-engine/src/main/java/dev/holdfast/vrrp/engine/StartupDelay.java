package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.Timers;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The period after startup in which all instances only listen for advertisements. Use it only on the event loop. */
final class StartupDelay {
    private final Timers.Timer timer;
    private final Runnable onEnd;
    private long firstNanos;
    private long beginAtNanos;
    private boolean started;
    private boolean over;

    /** @param onEnd runs when the delay ends, unless it was zero from the start */
    StartupDelay(Timers timers, Runnable onEnd) {
        this.timer = timers.create(this::deadlineNanos, _ -> end());
        this.onEnd = onEnd;
    }

    /**
     * Sets the delay, which is measured from the first call. A reload can change it as long as it has not ended.
     *
     * @return whether the delay has ended
     */
    boolean set(Duration delay, long now) {
        boolean waiting = started && !over;
        if (!started) {
            started = true;
            firstNanos = now;
        }
        if (!over) {
            beginAtNanos = firstNanos + delay.toNanos();
            timer.update();
            over = beginAtNanos <= now;
        }
        if (waiting && over) {
            onEnd.run();
        }
        return over;
    }

    /** Returns when the delay ends, or empty if it is not running. */
    Optional<Instant> endsAt(long now) {
        return started && !over ? Optional.of(Instant.now().plusNanos(beginAtNanos - now)) : Optional.empty();
    }

    private long deadlineNanos() {
        return started && !over ? beginAtNanos : Long.MAX_VALUE;
    }

    private void end() {
        over = true;
        onEnd.run();
    }
}

package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.Timers;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The period after startup in which all instances only listen for advertisements. Use it only on the event loop. */
final class StartupDelay {
    private final Timers.Timer timer;
    private final Runnable onEnd;
    private long startedAtNanos;
    private long endsAtNanos;
    private boolean started;
    private boolean ended;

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
        boolean wasRunning = isRunning();
        if (!started) {
            started = true;
            startedAtNanos = now;
        }
        if (!ended) {
            endsAtNanos = startedAtNanos + delay.toNanos();
            timer.update();
            ended = endsAtNanos <= now;
        }
        if (wasRunning && ended) {
            onEnd.run();
        }
        return ended;
    }

    /** Returns when the delay ends, or empty if it is not running. */
    Optional<Instant> endsAt(long now) {
        return isRunning() ? Optional.of(Instant.now().plusNanos(endsAtNanos - now)) : Optional.empty();
    }

    private boolean isRunning() {
        return started && !ended;
    }

    private long deadlineNanos() {
        return isRunning() ? endsAtNanos : Long.MAX_VALUE;
    }

    private void end() {
        ended = true;
        onEnd.run();
    }
}

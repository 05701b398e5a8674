package dev.holdfast.vrrp.engine.loop;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Timers that only fire when a test advances the time. */
public final class ManualTimers implements Timers {
    private final Set<LongConsumer> scheduled = new LinkedHashSet<>();

    @Override
    public Timer create(LongSupplier deadline, LongConsumer action) {
        LongConsumer fireIfDue = now -> {
            if (deadline.getAsLong() <= now) {
                action.accept(now);
            }
        };
        return new Timer() {
            @Override
            public void update() {
                scheduled.add(fireIfDue);
            }

            @Override
            public void cancel() {
                scheduled.remove(fireIfDue);
            }
        };
    }

    /** Fires the timers that are due at the given time. */
    public void advanceTo(long now) {
        List.copyOf(scheduled).forEach(timer -> timer.accept(now));
    }
}

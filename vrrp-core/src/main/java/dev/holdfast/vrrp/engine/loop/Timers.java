package dev.holdfast.vrrp.engine.loop;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Creates timers that run on the event loop. All times are nanoseconds of {@link EngineLoop#now}. */
@FunctionalInterface
public interface Timers {
    /**
     * A timer that reads its deadline from its owner, so that the deadline is stored in only one place. Use it only on
     * the event loop.
     */
    interface Timer {
        /**
         * Schedules the timer. Call this when the deadline is new or has moved to an earlier time. The timer notices by
         * itself when the deadline is postponed, withdrawn, or changed by the timer's action.
         */
        void update();

        /** Stops the timer until the next {@link #update}. */
        void cancel();
    }

    /**
     * Creates a timer that is not scheduled yet.
     *
     * @param deadline returns when the action is due, or {@link Long#MAX_VALUE} for never
     * @param action receives the current time, which is never before the deadline
     */
    Timer create(LongSupplier deadline, LongConsumer action);
}

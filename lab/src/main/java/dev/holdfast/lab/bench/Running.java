package dev.holdfast.lab.bench;

import dev.holdfast.lab.LabException;
import dev.holdfast.lab.LabProcess;
import java.time.Duration;

/** A running {@link Contender}. */
interface Running extends AutoCloseable {
    Duration STOP_LIMIT = Duration.ofSeconds(20);

    /** Returns the main process. Any helper processes are its descendants. */
    LabProcess process();

    /**
     * Returns how often the program reports that its instances have entered a state since it started.
     *
     * @param state {@code MASTER}, {@code BACKUP} or {@code FAULT}
     */
    int timesEntered(String state);

    /** Returns the CPU time and memory of the process and its descendants. */
    default Usage usage() {
        if (!process().isAlive()) {
            throw new LabException(
                    process().name() + " has exited: " + process().log());
        }
        return Usage.of(process().pid());
    }

    /** Stops the program gracefully, so that it removes its VIPs. */
    default void stop() {
        process().signal("TERM");
        process().awaitExit(STOP_LIMIT);
    }

    @Override
    default void close() {
        process().close();
    }
}

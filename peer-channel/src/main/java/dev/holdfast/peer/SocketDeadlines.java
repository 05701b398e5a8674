package dev.holdfast.peer;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Closes a socket at a deadline. A read time-out does not stop a sender that sends one byte at a time. */
final class SocketDeadlines implements AutoCloseable {
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("peer-deadlines").factory());

    SocketDeadlines() {
        timer.setRemoveOnCancelPolicy(true);
    }

    /** A deadline that runs until it is closed. */
    static final class Deadline implements AutoCloseable {
        private volatile boolean expired;
        private volatile Future<?> task = java.util.concurrent.CompletableFuture.completedFuture(null);

        /** {@return whether it expired and closed the socket} */
        boolean expired() {
            return expired;
        }

        @Override
        public void close() {
            task.cancel(false);
        }
    }

    Deadline start(Closeable socket, Duration limit) {
        Deadline deadline = new Deadline();
        try {
            deadline.task = timer.schedule(
                    () -> {
                        deadline.expired = true;
                        close(socket);
                    },
                    limit.toMillis(),
                    TimeUnit.MILLISECONDS);
        } catch (java.util.concurrent.RejectedExecutionException e) {
            // The channel is being closed, and this socket with it.
            close(socket);
        }
        return deadline;
    }

    static void close(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // Nothing more to do.
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}

package dev.holdfast.swarm.host;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;

/** Runs work that blocks. A simulation runs it on its own clock. */
public interface Threads {

    /** Starts a task, and does not wait for it. */
    void start(Runnable task);

    /** {@return the result for each item, in their order} They are worked on at the same time. */
    <T, R> List<R> map(List<T> items, Function<T, R> work);

    /** {@return the items that pass, in their order} They are tested at the same time. */
    default <T> List<T> filter(List<T> items, Predicate<T> test) {
        return map(items, item -> Optional.of(item).filter(test)).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /** {@return the threads of a pool} An interrupt or its shutdown ends the work with a {@link CancellationException}. */
    static Threads of(ExecutorService pool) {
        return new Threads() {
            // A Swarm can have thousands of ports to try.
            private static final int MAX_AT_ONCE = 32;

            @Override
            public void start(Runnable task) {
                pool.execute(task);
            }

            @Override
            public <T, R> List<R> map(List<T> items, Function<T, R> work) {
                Semaphore room = new Semaphore(MAX_AT_ONCE);
                List<CompletableFuture<R>> results = new ArrayList<>();
                try {
                    for (T item : items) {
                        room.acquire();
                        results.add(CompletableFuture.supplyAsync(() -> work.apply(item), pool)
                                .whenComplete((_, _) -> room.release()));
                    }
                    room.acquire(MAX_AT_ONCE);
                } catch (InterruptedException | RejectedExecutionException e) {
                    Thread.currentThread().interrupt();
                    throw new CancellationException("the agent stops");
                }
                return results.stream().map(CompletableFuture::join).toList();
            }
        };
    }
}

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

/**
 * Runs blocking work, such as probes and Docker requests, concurrently. The simulation replaces it with a
 * deterministic implementation.
 */
public interface Threads {

    /** Starts a task, and does not wait for it. */
    void start(Runnable task);

    /** Applies the function to all items concurrently, and returns the results in the order of the items. */
    <T, R> List<R> map(List<T> items, Function<T, R> work);

    /** Tests all items concurrently, and returns the matching ones in their original order. */
    default <T> List<T> filter(List<T> items, Predicate<T> test) {
        return map(items, item -> test.test(item) ? Optional.of(item) : Optional.<T>empty()).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /**
     * Returns an implementation that uses the pool. If the caller is interrupted or the pool is shut down,
     * {@link #map} throws a {@link CancellationException}.
     */
    static Threads of(ExecutorService pool) {
        return new Threads() {
            // Concurrency is limited because a Swarm can have thousands of ports to probe.
            private static final int MAX_CONCURRENCY = 32;

            @Override
            public void start(Runnable task) {
                pool.execute(task);
            }

            @Override
            public <T, R> List<R> map(List<T> items, Function<T, R> work) {
                Semaphore permits = new Semaphore(MAX_CONCURRENCY);
                List<CompletableFuture<R>> results = new ArrayList<>();
                try {
                    for (T item : items) {
                        permits.acquire();
                        results.add(CompletableFuture.supplyAsync(() -> work.apply(item), pool)
                                .whenComplete((_, _) -> permits.release()));
                    }
                    // Acquiring all permits waits, interruptibly, until every task has finished.
                    permits.acquire(MAX_CONCURRENCY);
                } catch (InterruptedException | RejectedExecutionException e) {
                    Thread.currentThread().interrupt();
                    throw new CancellationException("the agent is stopping");
                }
                return results.stream().map(CompletableFuture::join).toList();
            }
        };
    }
}

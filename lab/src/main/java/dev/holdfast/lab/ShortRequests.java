package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A client that requests a page about 200 times per second, each time on a new connection, and never retries. */
public final class ShortRequests implements AutoCloseable {
    private static final Duration PERIOD = Duration.ofMillis(5);
    /** TCP retransmits a lost SYN after one second. The timeout is shorter, so that such a request counts as failed. */
    private static final Duration LIMIT = Duration.ofMillis(900);

    private final AtomicLong served = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong longestGapNanos = new AtomicLong();
    private final AtomicLong servedAtNanos = new AtomicLong(System.nanoTime());
    private volatile String page = "";
    private volatile boolean closed;

    /** Starts sending requests to port 80 of the address. */
    public ShortRequests(Host client, String address) {
        InetSocketAddress server = new InetSocketAddress(InetAddress.ofLiteral(address), 80);
        // Threads inherit the network namespace. The pool keeps a hung request from delaying the next one.
        client.call(() -> Thread.ofPlatform().daemon().start(() -> {
            try (ExecutorService threads = Executors.newCachedThreadPool()) {
                while (!closed) {
                    threads.execute(() -> sendRequest(server));
                    LockSupport.parkNanos(PERIOD.toNanos());
                }
            }
        }));
    }

    private void sendRequest(InetSocketAddress server) {
        try {
            String body = Http.get(server, "/", LIMIT).body().strip();
            long now = System.nanoTime();
            longestGapNanos.accumulateAndGet(now - servedAtNanos.getAndSet(now), Math::max);
            page = body;
            served.incrementAndGet();
        } catch (IOException e) {
            failed.incrementAndGet();
        }
    }

    /** The numbers of successful and failed requests in a period, and the longest time between two successes. */
    public record Tally(long served, long failed, Duration longestGap) {}

    /** Runs the event, and returns what the client experienced from its start until the service was stable again. */
    public Tally during(Runnable event) {
        awaitResponses();
        long servedBefore = served.get();
        long failedBefore = failed.get();
        longestGapNanos.set(0);
        event.run();
        awaitResponses();
        return new Tally(
                served.get() - servedBefore, failed.get() - failedBefore, Duration.ofNanos(longestGapNanos.get()));
    }

    /** Waits for two timeouts' worth of successes, so that earlier requests have either completed or failed. */
    private void awaitResponses() {
        long enough = served.get() + 2 * LIMIT.dividedBy(PERIOD);
        waitFor("the client to be served", Duration.ofMinutes(1)).until(() -> served.get() >= enough);
    }

    /** {@return the body of the most recent response} */
    public String page() {
        return page;
    }

    @Override
    public void close() {
        closed = true;
    }
}

package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A client that sends one request per second to a service of the {@link LosslessCluster}, through the VIP, and records
 * which ones were acknowledged. For a database, each request is a write.
 */
final class RecordingClient implements AutoCloseable {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final Host host;
    private final String service;
    private final String protocol;
    private final AtomicInteger misdirected = new AtomicInteger();
    private final Queue<Receipt> receipts = new ConcurrentLinkedQueue<>();
    private volatile boolean running = true;

    private record Receipt(String request, Instant at) {}

    /** Starts sending requests. */
    RecordingClient(Host host, String service, String protocol) {
        this.protocol = protocol;
        this.host = host;
        this.service = service;
        Thread.ofPlatform().daemon().name("lab-client").start(this::sendUntilClosed);
    }

    private void sendUntilClosed() {
        for (int number = 0; running; number++) {
            // The proxy appends a slash to the request, and the service echoes what it has recorded.
            String request = host.name() + "-" + number;
            String path = WebPages.ASK + service + "/cgi-bin/write?" + request;
            String reply = WebPages.read(host, AgentCluster.VIP, path);
            if (reply.equals(protocol + " " + request + "/")) {
                receipts.add(new Receipt(request + "/", Instant.now()));
            } else if (reply.endsWith(" " + request + "/")) {
                misdirected.incrementAndGet();
            }
            LockSupport.parkNanos(PERIOD.toNanos());
        }
    }

    Host host() {
        return host;
    }

    String service() {
        return service;
    }

    /** Returns the acknowledged requests, as the service has recorded them. */
    List<String> acknowledged() {
        return receipts.stream().map(Receipt::request).toList();
    }

    /** Returns how many requests were answered by a service with another protocol. */
    int misdirected() {
        return misdirected.get();
    }

    /** Waits until one more request has been acknowledged. */
    void awaitServed(Duration limit) {
        int before = receipts.size();
        waitFor(service + " to serve " + host, limit).until(() -> receipts.size() > before);
    }

    /** Returns the longest time without an acknowledged request, from the given time until now. */
    Duration longestOutageSince(Instant since) {
        Duration longest = Duration.ZERO;
        Instant previous = since;
        Stream<Instant> served = receipts.stream().map(Receipt::at).filter(since::isBefore);
        for (Instant at : Stream.concat(served, Stream.of(Instant.now())).toList()) {
            if (previous.until(at).compareTo(longest) > 0) {
                longest = previous.until(at);
            }
            previous = at;
        }
        return longest;
    }

    @Override
    public String toString() {
        return service + " from " + host;
    }

    @Override
    public void close() {
        running = false;
    }
}

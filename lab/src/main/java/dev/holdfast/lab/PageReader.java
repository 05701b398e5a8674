package dev.holdfast.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/** A client that requests a web page periodically, each time on a new connection, and measures the outages. */
public final class PageReader implements AutoCloseable {
    /**
     * The request timeout. TCP retransmits a lost SYN after one second, so with a longer timeout, a request that began
     * during an outage could still succeed.
     */
    private static final Duration LIMIT = Duration.ofMillis(900);

    private final InetSocketAddress server;
    private final String path;
    private final Duration period;
    private final ConcurrentSkipListMap<Integer, Reading> readings = new ConcurrentSkipListMap<>();
    private volatile boolean running = true;

    /**
     * The result of one request.
     *
     * @param begun when the request started
     * @param good whether the whole page arrived within 0.9 s, with status 200
     */
    record Reading(Instant begun, boolean good) {}

    /**
     * How long the page was unavailable. Each gap is measured from the last good reading before it to the first one
     * after it, so that it is never underestimated.
     *
     * @param total the sum of all gaps
     * @param longest the longest gap
     */
    public record Outage(Duration total, Duration longest) {
        static Outage of(List<Reading> readings) {
            Duration total = Duration.ZERO;
            Duration longest = Duration.ZERO;
            Instant lastGood =
                    readings.isEmpty() ? Instant.EPOCH : readings.getFirst().begun();
            boolean gap = false;
            for (int i = 0; i < readings.size(); i++) {
                Reading reading = readings.get(i);
                gap |= !reading.good();
                // A good reading ends the current gap. So does the last reading, if the page is still unavailable.
                if (reading.good() || i == readings.size() - 1) {
                    Duration length = gap ? Duration.between(lastGood, reading.begun()) : Duration.ZERO;
                    total = total.plus(length);
                    longest = length.compareTo(longest) > 0 ? length : longest;
                    lastGood = reading.begun();
                    gap = false;
                }
            }
            return new Outage(total, longest);
        }
    }

    /**
     * Starts reading in the background.
     *
     * @param client the host that sends the requests
     * @param ip the server's address, which is queried on port 80
     * @param path the path of the page
     * @param period the interval between requests, regardless of whether the previous one has completed
     */
    public PageReader(Host client, String ip, String path, Duration period) {
        this.server = new InetSocketAddress(InetAddress.ofLiteral(ip), 80);
        this.path = path;
        this.period = period;
        // A thread inherits the network namespace of the thread that starts it.
        client.call(() -> Thread.ofPlatform().daemon().name("lab-reader").start(this::readUntilClosed));
    }

    private void readUntilClosed() {
        long next = System.nanoTime();
        for (int i = 0; running; i++) {
            int number = i;
            Thread.ofPlatform().daemon().name("lab-reading").start(() -> read(number));
            next += period.toNanos();
            LockSupport.parkNanos(next - System.nanoTime());
        }
    }

    private void read(int number) {
        Instant begun = Instant.now();
        boolean good;
        try {
            Http.Response response = Http.get(server, path, LIMIT);
            good = response.status() == 200
                    && !response.body().isBlank()
                    && Duration.between(begun, Instant.now()).compareTo(LIMIT) <= 0;
        } catch (IOException e) {
            good = false;
        }
        readings.put(number, new Reading(begun, good));
    }

    /** Returns whether the most recent completed request succeeded. */
    public boolean lastReadSucceeded() {
        var last = readings.lastEntry();
        return last != null && last.getValue().good();
    }

    /** Returns whether any request that began in this interval succeeded. */
    public boolean succeededBetween(Instant from, Instant to) {
        return readings.values().stream()
                .anyMatch(reading -> reading.good()
                        && reading.begun().isAfter(from)
                        && reading.begun().isBefore(to));
    }

    /** Returns the outage according to the requests that began in this interval. */
    public Outage outageBetween(Instant from, Instant to) {
        List<Reading> inRange = new ArrayList<>(readings.values());
        inRange.removeIf(
                reading -> reading.begun().isBefore(from) || reading.begun().isAfter(to));
        return Outage.of(inRange);
    }

    @Override
    public void close() {
        running = false;
    }
}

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

/** A client that reads a web page again and again, each time over a new connection, and notes when it went without. */
public final class PageReader implements AutoCloseable {
    /** Below the second after which TCP asks again by itself: each reading tells of the moment it began in. */
    private static final Duration LIMIT = Duration.ofMillis(900);

    private final InetSocketAddress server;
    private final String path;
    private final Duration period;
    private final ConcurrentSkipListMap<Integer, Reading> readings = new ConcurrentSkipListMap<>();
    private volatile boolean running = true;

    /**
     * One try.
     *
     * @param begun when
     * @param good whether the whole page came within 0.9 s, with status 200
     */
    record Reading(Instant begun, boolean good) {}

    /**
     * How long a client went without its page. Each gap reaches from the last good reading before it to the first one after it, so
     * that it is never shorter than it was.
     *
     * @param total all gaps together
     * @param longest the longest one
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
     * Starts reading.
     *
     * @param client the host to read from
     * @param ip whom to ask, at port 80
     * @param path of the page
     * @param period from one reading to the next, whatever becomes of the first
     */
    public PageReader(Host client, String ip, String path, Duration period) {
        this.server = new InetSocketAddress(InetAddress.ofLiteral(ip), 80);
        this.path = path;
        this.period = period;
        // A thread lives in the network namespace of the one that started it.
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

    /** Whether the latest reading brought the page. */
    public boolean lastReadSucceeded() {
        var last = readings.lastEntry();
        return last != null && last.getValue().good();
    }

    /** Whether a reading that began in this time brought the page. */
    public boolean succeededBetween(Instant from, Instant to) {
        return readings.values().stream()
                .anyMatch(reading -> reading.good()
                        && reading.begun().isAfter(from)
                        && reading.begun().isBefore(to));
    }

    /** How long it went without the page among the readings that began in this time. */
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

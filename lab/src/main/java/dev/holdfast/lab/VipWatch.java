package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records which hosts own a VIP, and when. It follows the kernel's address events instead of polling, so it detects
 * even the briefest period in which two hosts own the VIP.
 */
public final class VipWatch implements AutoCloseable {
    private static final Pattern EVENT = Pattern.compile("^\\[(\\S+)\\] (Deleted )?.*\\sinet6? ([^/\\s]+)[/\\s].*$");

    private final String ip;
    private final Instant started = Instant.now();
    private final Map<Host, LabProcess> monitors = new LinkedHashMap<>();
    private final List<Host> initialOwners = new ArrayList<>();

    VipWatch(String ip, List<Host> hosts) {
        this.ip = ip;
        for (Host host : hosts) {
            monitors.put(
                    host,
                    host.start(
                            "monitor" + System.nanoTime(),
                            "sh",
                            "-c",
                            // ip timestamps an event when it reads it, so request real-time priority to keep that
                            // accurate on a busy machine. Monitor all interfaces, because one that is deleted and
                            // recreated gets a new index.
                            "chrt --rr --pid 1 $$; exec ip -o -ts monitor address"));
        }
        for (Host host : hosts) {
            // The monitor only reports changes. Read the initial state after it is listening, so that none is missed.
            awaitListening(host);
            if (host.holds(ip)) {
                initialOwners.add(host);
            }
        }
    }

    private void awaitListening(Host host) {
        LabProcess monitor = monitors.get(host);
        if (monitor == null) {
            throw new LabException("no monitor on " + host);
        }
        // /proc/net/netlink lists the host's netlink sockets. The port ID of a process's first socket is its PID.
        waitFor("the address monitor of " + host)
                .until(() -> host.exec("cat", "/proc/net/netlink")
                        .lines()
                        .anyMatch(line -> line.strip().split("\\s+", -1)[2].equals(Long.toString(monitor.pid()))));
    }

    /**
     * A period during which one host owned the VIP.
     *
     * @param host the owner
     * @param from the start of the period
     * @param to the end of the period, or empty if the host still owns the VIP
     */
    public record Ownership(Host host, Instant from, Optional<Instant> to) {
        private Duration overlap(Ownership other, Instant since, Instant now) {
            Instant start = latest(since, latest(from, other.from));
            Instant end = earliest(to.orElse(now), other.to.orElse(now));
            return end.isAfter(start) ? Duration.between(start, end) : Duration.ZERO;
        }

        private static Instant latest(Instant a, Instant b) {
            return a.isAfter(b) ? a : b;
        }

        private static Instant earliest(Instant a, Instant b) {
            return a.isBefore(b) ? a : b;
        }

        @Override
        public String toString() {
            return host + " " + from + " .. " + to.map(Instant::toString).orElse("now");
        }
    }

    /** Returns all periods of ownership so far, ordered by their start. */
    public List<Ownership> ownerships() {
        List<Ownership> all = new ArrayList<>();
        monitors.forEach((host, monitor) -> {
            Instant since = initialOwners.contains(host) ? started : null;
            for (LabProcess.Line line : monitor.lines()) {
                Matcher event = EVENT.matcher(line.text());
                if (!event.matches() || !event.group(3).equals(ip)) {
                    continue;
                }
                Instant at = LocalDateTime.parse(event.group(1)).toInstant(ZoneOffset.UTC);
                boolean gone = event.group(2) != null;
                if (!gone && since == null) {
                    since = at;
                } else if (gone && since != null) {
                    all.add(new Ownership(host, since, Optional.of(at)));
                    since = null;
                }
            }
            if (since != null) {
                all.add(new Ownership(host, since, Optional.empty()));
            }
        });
        all.sort(Comparator.comparing(Ownership::from));
        return all;
    }

    /** Returns when the host first acquired the VIP at or after the given time, if it has. */
    public Optional<Instant> takenBy(Host host, Instant atOrAfter) {
        return ownerships().stream()
                .filter(ownership ->
                        ownership.host() == host && !ownership.from().isBefore(atOrAfter))
                .map(Ownership::from)
                .findFirst();
    }

    /**
     * Waits until the host acquires the VIP at or after the given time.
     *
     * @return the time at which it acquired the VIP
     */
    public Instant awaitTakenBy(Host host, Instant atOrAfter, Duration limit) {
        return waitFor(host + " to acquire " + ip, limit)
                .until(() -> takenBy(host, atOrAfter).orElse(null), notNullValue());
    }

    /** Returns the longest period since the given time during which two hosts owned the VIP simultaneously. */
    public Duration longestOverlapSince(Instant since) {
        Instant now = Instant.now();
        List<Ownership> all = ownerships();
        Duration longest = Duration.ZERO;
        for (int i = 0; i < all.size(); i++) {
            for (int j = i + 1; j < all.size(); j++) {
                if (all.get(i).host() != all.get(j).host()) {
                    Duration overlap = all.get(i).overlap(all.get(j), since, now);
                    longest = overlap.compareTo(longest) > 0 ? overlap : longest;
                }
            }
        }
        return longest;
    }

    @Override
    public void close() {
        monitors.values().forEach(LabProcess::close);
    }
}

package dev.holdfast.lab;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * A client that asks the virtual address 1000 times a second and notes who answered. A gap is the time from the last
 * question that was answered to the next one that was: what a user of the address would have noticed.
 */
public final class Probe implements AutoCloseable {
    private static final long PERIOD_NANOS = 1_000_000;

    private final InetSocketAddress target;
    private final DatagramSocket socket;
    private final Map<String, String> hostByAddress;
    private final List<Echo> echoes = new ArrayList<>();
    private final Map<Integer, Request> requests = new ConcurrentHashMap<>();
    private final ConcurrentSkipListMap<Integer, String> responders = new ConcurrentSkipListMap<>();
    private volatile boolean running = true;

    /** It left between these two moments, which lie apart where a busy machine stopped the sender in the middle. */
    private record Request(Instant before, Instant after) {}

    /**
     * Starts it.
     *
     * @param client the host to ask from
     * @param ip the virtual address
     * @param servers the hosts that may hold it; they answer on a UDP port of the lab's
     */
    public Probe(Host client, String ip, List<Host> servers) {
        target = new InetSocketAddress(InetAddress.ofLiteral(ip), Echo.PORT);
        hostByAddress = servers.stream().collect(Collectors.toUnmodifiableMap(Host::address, Host::name));
        servers.forEach(server -> echoes.add(new Echo(server)));
        socket = client.call(() -> new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 0)));
        Thread.ofPlatform().daemon().name("lab-probe-ask").start(this::sendRequests);
        Thread.ofPlatform().daemon().name("lab-probe-hear").start(this::receiveReplies);
    }

    private void sendRequests() {
        long next = System.nanoTime();
        ByteBuffer payload = ByteBuffer.allocate(4);
        for (int request = 0; running; request++) {
            payload.putInt(0, request);
            Instant before = Instant.now();
            try {
                socket.send(new DatagramPacket(payload.array(), 4, target));
            } catch (IOException e) {
                // Nobody has the address: an unanswered question like any other.
            }
            requests.put(request, new Request(before, Instant.now()));
            next += PERIOD_NANOS;
            long wait = next - System.nanoTime();
            if (wait > 0) {
                LockSupport.parkNanos(wait);
            } else {
                // The machine was busy: do not catch up with a burst, the questions carry their own times.
                next = System.nanoTime();
            }
        }
    }

    private void receiveReplies() {
        DatagramPacket packet = new DatagramPacket(new byte[64], 64);
        while (running) {
            try {
                socket.receive(packet);
                String address = packet.getAddress().getHostAddress();
                responders.put(
                        ByteBuffer.wrap(packet.getData()).getInt(0), hostByAddress.getOrDefault(address, address));
            } catch (IOException e) {
                // Closed, or told that nobody has the address: the loop's condition decides.
            }
        }
    }

    /**
     * A time without answers, never shorter than it was.
     *
     * @param from right before the last answered question was asked
     * @param to right after the next answered question was asked; the present moment if there is none yet
     * @param before who answered before; empty at the beginning
     * @param after who answered after; empty if nobody has yet
     */
    public record Gap(Instant from, Instant to, Optional<String> before, Optional<String> after) {
        /** Its length. */
        public Duration length() {
            return Duration.between(from, to);
        }
    }

    /** Who answered most recently, if anybody did within the last 100 questions. */
    public Optional<String> currentResponder() {
        Map.Entry<Integer, String> last = responders.lastEntry();
        return last != null && requests.size() - last.getKey() < 100 ? Optional.of(last.getValue()) : Optional.empty();
    }

    /** The longest gap that ended at or after that moment, the one that still lasts included. */
    public Gap longestGapSince(Instant since) {
        return gapsSince(since).stream()
                .reduce(new Gap(since, since, Optional.empty(), Optional.empty()), Probe::longer);
    }

    /** All gaps that ended at or after that moment, oldest first. The last one still lasts. */
    List<Gap> gapsSince(Instant since) {
        // Before the answers are read: on a busy machine this thread may stall afterwards.
        Instant now = Instant.now();
        List<Gap> gaps = new ArrayList<>();
        Instant previous = null;
        String before = null;
        for (Map.Entry<Integer, String> reply : responders.entrySet()) {
            Request request = requests.get(reply.getKey());
            if (request == null) {
                continue;
            }
            Instant to = request.after();
            if (!to.isBefore(since) && previous != null) {
                gaps.add(new Gap(previous, to, Optional.ofNullable(before), Optional.of(reply.getValue())));
            }
            previous = request.before();
            before = reply.getValue();
        }
        Instant lastReply = previous == null ? since : previous;
        gaps.add(new Gap(lastReply, now, Optional.ofNullable(before), Optional.empty()));
        return gaps;
    }

    private static Gap longer(Gap a, Gap b) {
        return b.length().compareTo(a.length()) > 0 ? b : a;
    }

    /** How many of the questions asked since then have no answer, those after the last answered one aside. */
    public int lostSince(Instant since) {
        if (responders.isEmpty()) {
            return 0;
        }
        int lastAnswered = responders.lastKey();
        return (int) requests.entrySet().stream()
                .filter(request -> request.getKey() < lastAnswered
                        && !request.getValue().before().isBefore(since)
                        && !responders.containsKey(request.getKey()))
                .count();
    }

    /** How many questions were asked. */
    public int requestCount() {
        return requests.size();
    }

    /** How many of them were answered. */
    public int replyCount() {
        return responders.size();
    }

    @Override
    public void close() {
        running = false;
        socket.close();
        echoes.forEach(Echo::close);
    }
}

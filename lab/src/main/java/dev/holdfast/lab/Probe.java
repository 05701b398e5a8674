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
 * A client that sends 1,000 UDP requests per second to a VIP, and records which host replies. A gap is the time between
 * two consecutive requests that were answered, which is the outage that a user of the VIP would notice.
 */
public final class Probe implements AutoCloseable {
    private static final long PERIOD_NANOS = 1_000_000;

    private final InetSocketAddress target;
    private final DatagramSocket socket;
    private final Map<String, String> hostByAddress;
    private final List<Echo> echoes = new ArrayList<>();
    /** All requests so far, by sequence number. */
    private final Map<Integer, Request> requests = new ConcurrentHashMap<>();
    /** The name of the host that answered each request, by sequence number. */
    private final ConcurrentSkipListMap<Integer, String> responders = new ConcurrentSkipListMap<>();

    private volatile boolean running = true;

    /** The times just before and after a request was sent. They differ noticeably if the sender was preempted. */
    private record Request(Instant before, Instant after) {}

    /**
     * Starts probing in the background.
     *
     * @param client the host that sends the requests
     * @param ip the VIP
     * @param servers the hosts that may own the VIP, each of which gets an {@link Echo} server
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
                // No host owns the VIP. This counts as an unanswered request.
            }
            requests.put(request, new Request(before, Instant.now()));
            next += PERIOD_NANOS;
            long wait = next - System.nanoTime();
            if (wait > 0) {
                LockSupport.parkNanos(wait);
            } else {
                // The machine was busy. There is no need to catch up with a burst, because each request has its own
                // timestamps.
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
                // Either the socket was closed, which ends the loop, or an ICMP error reported the VIP as unreachable.
            }
        }
    }

    /**
     * A period without replies. Its bounds are chosen so that it is never underestimated.
     *
     * @param from just before the last answered request was sent
     * @param to just after the next answered request was sent, or the current time if there is none yet
     * @param before the host that replied before the gap, if any
     * @param after the host that replied after the gap, if any
     */
    public record Gap(Instant from, Instant to, Optional<String> before, Optional<String> after) {
        public Duration length() {
            return Duration.between(from, to);
        }
    }

    /** Returns the host that replied most recently, or empty if none of the last 100 requests was answered. */
    public Optional<String> currentResponder() {
        Map.Entry<Integer, String> last = responders.lastEntry();
        return last != null && requests.size() - last.getKey() < 100 ? Optional.of(last.getValue()) : Optional.empty();
    }

    /** Returns the longest gap that ended at or after the given time, including the gap that is still open. */
    public Gap longestGapSince(Instant since) {
        return gapsSince(since).stream()
                .reduce(new Gap(since, since, Optional.empty(), Optional.empty()), Probe::longer);
    }

    /** Returns the gaps that ended at or after the given time, oldest first. The last one is still open. */
    List<Gap> gapsSince(Instant since) {
        // Read the clock before the replies. Otherwise, a stall of this thread in between would look like a gap.
        Instant now = Instant.now();
        List<Gap> gaps = new ArrayList<>();
        Instant previous = null;
        String before = null;
        for (Map.Entry<Integer, String> reply : responders.entrySet()) {
            Request request = requests.get(reply.getKey());
            // A reply can arrive before the sending thread has recorded its request.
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

    /**
     * Counts the unanswered requests since the given time. Requests after the last answered one are ignored, because
     * their replies may still arrive.
     */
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

    public int requestCount() {
        return requests.size();
    }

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

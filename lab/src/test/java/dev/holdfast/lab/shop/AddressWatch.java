package dev.holdfast.lab.shop;

import dev.holdfast.lab.Host;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Measures how long a VIP is unavailable although a host could serve it. That is the case while a client gets no
 * response at the VIP, but does get one at a host's own address.
 */
final class AddressWatch implements AutoCloseable {
    private static final Duration PERIOD = Duration.ofMillis(200);
    private static final int TIMEOUT_MILLIS = 400;

    /** A query for the A record of "nas" (RFC 1035, section 4.1). */
    private static final byte[] DNS_QUERY = HexFormat.of().parseHex("000101000001000000000000036e61730000010001");

    private final String address;
    private final Set<String> answering = new HashSet<>();
    private Optional<Instant> awaySince = Optional.empty();
    private Duration longest = Duration.ZERO;
    private volatile boolean running = true;

    /** Sends one request over a new socket, and throws if there is no response. */
    interface Request {
        void send(InetAddress server) throws IOException;
    }

    AddressWatch(Host client, String address, List<Host> hosts, Request request) {
        this.address = address;
        Stream.concat(Stream.of(address), hosts.stream().map(Host::address))
                .forEach(target ->
                        client.call(() -> Thread.ofPlatform().daemon().start(() -> poll(target, request))));
    }

    static void http(InetAddress server) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(server, 80), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            if (socket.getInputStream().readAllBytes().length == 0) {
                throw new IOException("no page");
            }
        }
    }

    static void dns(InetAddress server) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(server, 53));
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.send(new DatagramPacket(DNS_QUERY, DNS_QUERY.length));
            socket.receive(new DatagramPacket(new byte[512], 512));
        }
    }

    private void poll(String target, Request request) {
        while (running) {
            try {
                request.send(InetAddress.ofLiteral(target));
                record(target, true);
            } catch (IOException e) {
                record(target, false);
            }
            LockSupport.parkNanos(PERIOD.toNanos());
        }
    }

    private synchronized void record(String target, boolean answered) {
        Instant now = Instant.now();
        awaySince.ifPresent(since -> longest = Collections.max(List.of(longest, since.until(now))));
        var _ = answered ? answering.add(target) : answering.remove(target);
        boolean away = !answering.isEmpty() && !answering.contains(address);
        awaySince = away ? Optional.of(awaySince.orElse(now)) : Optional.empty();
    }

    /** Returns whether the VIP and exactly the given number of hosts respond. */
    synchronized boolean isServedBy(int hosts) {
        return answering.contains(address) && answering.size() == hosts + 1;
    }

    /** Returns the longest time that the VIP was unavailable since the previous call. */
    synchronized Duration takeLongest() {
        Duration result = longest;
        longest = Duration.ZERO;
        return result;
    }

    @Override
    public void close() {
        running = false;
    }
}

package dev.holdfast.lab;

import dev.holdfast.peer.Insider;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.neighbors.NeighborSendSocket;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.Ipv4Header;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/** Attacks an agent in the ways that any host on its network could. Each attack continues until {@link #close}. */
final class Attacker implements AutoCloseable {
    private static final int HTTP_PORT = 9651;
    private static final int CHANNEL_PORT = 9652;

    /** How many connections one thread leaves open. */
    private static final int OPEN = 200;

    /** The delay between packets in microseconds, if other tests run concurrently. */
    private static final long BETWEEN_PACKETS = 500;

    /** The same delay for connections and messages, which cost the agent more CPU time than packets. */
    private static final long BETWEEN_MESSAGES = 250_000;

    private final boolean alone;

    private final Host host;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean closed;

    /** One iteration of an attack. */
    private interface Action {
        void run() throws IOException;
    }

    /**
     * Creates an attacker that is idle until an attack is started.
     *
     * @param alone whether it may use all cores, instead of leaving some to concurrent tests
     */
    Attacker(Host host, boolean alone) {
        this.host = host;
        this.alone = alone;
    }

    /** Opens HTTP connections, half of which never finish their headers, while the rest never read the response. */
    void hostileClients(Host victim, int connections) {
        byte[] header = ("X: " + "x".repeat(370_000)).getBytes(StandardCharsets.US_ASCII);
        for (int i = 0; i < connections; i++) {
            String path = List.of("/metrics", "/api/v1/status", "/api/v1/cluster", "/api/v1/events", "/")
                    .get(i % 5);
            byte[] request = ("GET " + path + " HTTP/1.1\r\n").getBytes(StandardCharsets.US_ASCII);
            boolean reads = i % 2 == 0;
            begin(() -> {
                try (Socket socket = new Socket()) {
                    socket.setReceiveBufferSize(1024);
                    socket.setSoTimeout(2_000);
                    socket.connect(new InetSocketAddress(InetAddress.ofLiteral(victim.address()), HTTP_PORT), 2_000);
                    socket.getOutputStream().write(request);
                    socket.getOutputStream().write(reads ? header : new byte[] {'\r', '\n'});
                    pause(reads ? 10 : 5_000);
                }
            });
        }
    }

    /** Sends requests to the world-writable status socket, each with a long, unique field name. */
    void newFieldNames(Path socket) {
        AtomicInteger serial = new AtomicInteger();
        begin(() -> {
            try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
                channel.write(StandardCharsets.UTF_8.encode(
                        "{\"€" + serial.incrementAndGet() + "x".repeat(4_000) + "\": 1}\n"));
                channel.read(ByteBuffer.allocate(1024));
            }
        });
    }

    /** Floods the network with ARP claims to the address, each from a different MAC address. */
    void arpFlood(String address) {
        // The bridge's forwarding table is unbounded. Millions of entries would stall the kernel that all hosts share,
        // even during the next test.
        host.link().stopLearning();
        Thread flood = new Thread(() -> host.call(() -> {
            try (Arena arena = Arena.ofConfined();
                    NeighborSendSocket socket = new NeighborSendSocket(new Libc(arena), arena)) {
                int ifindex = NetworkInterface.getByName(host.interfaceName()).getIndex();
                IpAddress vip = IpAddress.parse(address);
                ByteBuffer mac = ByteBuffer.allocate(6).put((byte) 2);
                for (int i = 0; !closed; i++) {
                    socket.announce(ifindex, mac.putInt(1, i).array(), vip);
                    throttle(BETWEEN_PACKETS);
                }
                return true;
            }
        }));
        start(flood);
    }

    /**
     * Floods the network with an advertisement whose signature is valid except for the HMAC, which is the most
     * expensive kind to reject.
     */
    void advertisementFlood(byte[] unsigned, int keyId) {
        start(new Thread(() -> host.call(() -> {
            int ifindex = NetworkInterface.getByName(host.interfaceName()).getIndex();
            try (Arena arena = Arena.ofConfined();
                    RawSocket socket = RawSocket.open(new Libc(arena), IpFamily.IPV4, ifindex)) {
                long group = Advertisement.GROUP_IPV4.low();
                byte[] advertisement = ByteBuffer.allocate(unsigned.length + 28)
                        .put(unsigned)
                        .put((byte) 1)
                        .put((byte) keyId)
                        .array();
                MemorySegment datagram = arena.allocate(Ipv4Header.MIN_LENGTH + advertisement.length);
                Ipv4Header.write(
                        datagram.asByteBuffer(),
                        0,
                        255,
                        IpAddress.parse(host.address()).low(),
                        group);
                datagram.asByteBuffer().put(Ipv4Header.MIN_LENGTH, advertisement);
                MemorySegment message = Layouts.message(arena, datagram, Layouts.sockaddrIn(arena, group));
                Libc libc = new Libc(arena);
                while (!closed) {
                    datagram.asByteBuffer().putInt(Ipv4Header.MIN_LENGTH + unsigned.length + 4, (int)
                            (System.currentTimeMillis() / 1000));
                    libc.sendmsg(socket.fd(), message, 0);
                    throttle(BETWEEN_PACKETS);
                }
            }
            return true;
        })));
    }

    /** Keeps opening connections to the peer channel, each of which sends the given bytes and then goes idle. */
    void connections(String address, byte[] payload) {
        Deque<Socket> open = new ArrayDeque<>();
        begin(() -> {
            if (open.size() >= OPEN) {
                open.remove().close();
            }
            Socket socket = new Socket();
            open.add(socket);
            socket.setSoLinger(true, 0);
            socket.connect(channel(address), 2_000);
            socket.getOutputStream().write(payload);
        });
    }

    /** Returns a TLS ClientHello, which makes the agent do expensive work before it can authenticate the sender. */
    static byte[] hello() {
        try {
            SSLEngine engine = SSLContext.getDefault().createSSLEngine();
            engine.setUseClientMode(true);
            engine.setEnabledProtocols(new String[] {"TLSv1.3"});
            ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
            engine.wrap(ByteBuffer.allocate(0), hello);
            return Arrays.copyOf(hello.array(), hello.position());
        } catch (GeneralSecurityException | SSLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the start of a TLS handshake message that declares the maximum length and is never completed. */
    static byte[] endlessRecord() {
        byte[] record = new byte[1 << 20];
        System.arraycopy(new byte[] {0x16, 3, 1, 0x40, 0, 1, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF}, 0, record, 0, 9);
        return record;
    }

    /** Sends a ClientHello one byte at a time, for as long as the agent keeps the connection open. */
    void slowHandshakes(String address) {
        byte[] hello = hello();
        begin(() -> {
            try (Socket socket = new Socket()) {
                socket.connect(channel(address), 2_000);
                for (byte next : hello) {
                    socket.getOutputStream().write(next);
                    pause(100);
                }
            }
        });
    }

    /**
     * Performs complete handshakes. If the secret is right, it then sends the message repeatedly without reading the
     * replies, and replaces {@code SERIAL} in it with a new number each time.
     */
    void handshakes(String address, String secret, String message) {
        Insider insider = new Insider("x" + threads.size(), secret);
        begin(() -> {
            try (Socket socket = new Socket()) {
                socket.setSoTimeout(5_000);
                socket.connect(channel(address), 2_000);
                SSLSocket tls = insider.handshake(socket, channel(address));
                while (!closed && !message.isEmpty()) {
                    Insider.send(tls, message.replace("SERIAL", Long.toString(System.nanoTime())));
                    throttle(BETWEEN_MESSAGES);
                }
            }
        });
    }

    /**
     * Keeps replacing the configuration file with something unusable, corrupting the state files, and making the agent
     * reload.
     */
    void files(AgentProcess agent) {
        String directory = agent.host().directory().toString();
        begin(() -> {
            for (String command : List.of(
                    "mkfifo holdfast.conf",
                    "ln -s /dev/zero holdfast.conf",
                    "mkdir holdfast.conf",
                    "head -c 3000000 /dev/urandom > holdfast.conf",
                    "echo 'holdfast {' > holdfast.conf",
                    "true")) {
                Command.run("sh", "-c", """
                        cd "$1" && rm -rf holdfast.conf && %s
                        find state -type f -exec sh -c 'head -c 1000 /dev/urandom > "$1"' sh {} ';'
                        """.formatted(command), "sh", directory);
                agent.process().signal("HUP");
                pause(3_000);
            }
        });
    }

    private static InetSocketAddress channel(String address) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), CHANNEL_PORT);
    }

    private void begin(Action action) {
        start(new Thread(() -> host.call(() -> {
            while (!closed) {
                try {
                    throttle(BETWEEN_MESSAGES);
                    action.run();
                } catch (IOException e) {
                    // The connection was refused or closed, so try again.
                    pause(10);
                }
            }
            return true;
        })));
    }

    private void start(Thread thread) {
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void throttle(long micros) {
        if (!alone) {
            LockSupport.parkNanos(micros * 1_000);
        }
    }

    private void pause(long millis) {
        long end = System.nanoTime() + millis * 1_000_000;
        while (!closed && System.nanoTime() < end) {
            LockSupport.parkNanos(10_000_000);
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            for (Thread thread : threads) {
                thread.join(5_000);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    Host host() {
        return host;
    }
}

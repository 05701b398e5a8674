package dev.holdfast.peer;

import static dev.holdfast.peer.ChannelFixture.SECRET;
import static dev.holdfast.peer.ChannelFixture.TIMEOUT;
import static dev.holdfast.peer.ChannelFixture.await;
import static dev.holdfast.peer.ChannelFixture.awaitConnected;
import static dev.holdfast.peer.ChannelFixture.awaitRefusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.peer.ChannelFixture.Agent;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests that a channel refuses and counts hostile or foreign connections. Before each test, agent "a" connects
 * to agent "b". The test then attacks, usually "b", and afterwards "a" must still get responses.
 *
 * <p>After the TLS handshake, a frame consists of a 4-byte length, a 4-byte id and UTF-8 text. The length includes
 * the id.
 */
@Timeout(120)
class HostilePeersTest {
    /** The first byte of a TLS handshake record. Two bytes of version and two of length follow. */
    private static final byte TLS_HANDSHAKE = 0x16;

    private static final byte TLS_MAJOR_VERSION = 3;
    private static final int FRAME_ID_BYTES = 4;

    /** The timeouts are short, because several tests wait for them. */
    private static final PeerLimits LIMITS = ChannelFixture.limits(Duration.ofMillis(1), Duration.ofSeconds(3));

    private final ChannelFixture fixture = new ChannelFixture(LIMITS);
    private Agent a;
    private Agent b;

    @BeforeEach
    void connect() {
        a = fixture.startAgent("a", SECRET);
        b = fixture.startAgent("b", SECRET);
        a.connect(b);
        awaitConnected(a, "b");
    }

    @AfterEach
    void verifyLegitimatePeerStillWorks() throws Exception {
        await(
                "b's answer",
                () -> a.request("b", "still there?").equals(new ChannelResponse.Success("a asked b: still there?")));
        await("only a to be left", () -> b.incomingConnections() == 1);
        fixture.close();
    }

    private static byte[] handshakeHeader(int minorVersion, int length) {
        return new byte[] {TLS_HANDSHAKE, TLS_MAJOR_VERSION, (byte) minorVersion, (byte) (length >> 8), (byte) length};
    }

    private Socket connectPlain() throws IOException {
        Socket socket = new Socket();
        fixture.closeLater(socket);
        socket.connect(b.address());
        return socket;
    }

    /** Opens a TLS connection to "b" with the correct secret. */
    private SSLSocket connectAuthenticated() throws IOException {
        SSLSocket socket = new RawTlsClient(SECRET).connect(b.address());
        fixture.closeLater(socket);
        return socket;
    }

    /** Reads until the server closes the connection. Returns false if that does not happen in time. */
    private static boolean awaitClosedByServer(Socket socket) {
        try {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            while (socket.getInputStream().read() >= 0) {
                // Discard remaining output, such as a TLS alert.
            }
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET / HTTP/1.1\r\nHost: b\r\n\r\n", "SSH-2.0-x\r\n", "\0\0\0\0\0\0"})
    void refusesPlainTextAsNotTls(String text) throws Exception {
        Socket socket = connectPlain();
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        assertThat(awaitClosedByServer(socket)).isTrue();
        awaitRefusal(b, PeerRefusal.NOT_TLS);
    }

    @Test
    void closesConnectionsThatSendRandomHandshakeBytes() throws Exception {
        Random random = new Random(7);
        for (int i = 0; i < 40; i++) {
            byte[] bytes = new byte[3 + random.nextInt(400)];
            random.nextBytes(bytes);
            bytes[0] = TLS_HANDSHAKE;
            bytes[1] = TLS_MAJOR_VERSION;
            // Connect sequentially, to stay below the limit for unauthenticated connections.
            try (Socket socket = connectPlain()) {
                socket.getOutputStream().write(bytes);
                socket.shutdownOutput();
                assertThat(awaitClosedByServer(socket)).isTrue();
            }
        }
        assertThat(b.refusalCount(PeerRefusal.HANDSHAKE_FAILED) + b.refusalCount(PeerRefusal.CONNECTION_CLOSED))
                .isPositive();
    }

    @Test
    void refusesOversizedHandshake() throws Exception {
        Socket socket = connectPlain();
        socket.getOutputStream().write(handshakeHeader(/* minorVersion= */ 3, 2 * PeerConnection.MAX_HANDSHAKE_BYTES));
        socket.getOutputStream().write(new byte[PeerConnection.MAX_HANDSHAKE_BYTES]);
        assertThat(awaitClosedByServer(socket)).isTrue();
        awaitRefusal(b, PeerRefusal.TOO_LARGE);
    }

    @Test
    void refusesReplayOfRecordedConnection() throws Exception {
        TcpProxy proxy = new TcpProxy(b.address());
        fixture.closeLater(proxy);
        Agent c = fixture.startAgent("c", SECRET);
        c.channel().connect(List.of(proxy.address()));
        awaitConnected(c, "b");
        assertThat(c.request("b", "force!")).isInstanceOf(ChannelResponse.Success.class);
        byte[] recorded = proxy.recorded();
        c.channel().close();

        Socket socket = connectPlain();
        socket.getOutputStream().write(recorded);
        assertThat(awaitClosedByServer(socket)).isTrue();
        awaitRefusal(b, PeerRefusal.HANDSHAKE_FAILED);
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.3, WRONG_TOKEN", "TLSv1.2, HANDSHAKE_FAILED"})
    void refusesClientWithoutCertificateOrWithOldTls(String protocol, PeerRefusal refusal) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new TrustAllManager()}, null);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket()) {
            socket.connect(b.address());
            socket.setEnabledProtocols(new String[] {protocol});
            assertThatThrownBy(() -> {
                        socket.startHandshake();
                        // In TLS 1.3, the client learns of a rejection only when it reads.
                        if (socket.getInputStream().read() < 0) {
                            throw new EOFException();
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
        awaitRefusal(b, refusal);
    }

    /** The certificate is checked on another thread, which may finish after the connection has gone. */
    @Test
    void logsNoStackTraceForClientsThatLeaveBeforeTheirRefusal() throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X509Certificate foreign = TlsIdentity.selfSigned(keys, new X500Principal("CN=c"), BigInteger.ONE);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                TlsIdentity.keyManagers(keys.getPrivate(), foreign), new TrustManager[] {new TrustAllManager()}, null);
        Logger netty = (Logger) LoggerFactory.getLogger("io.netty");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        netty.addAppender(log);
        try {
            for (int i = 0; i < 100; i++) {
                try (Socket socket = connectPlain()) {
                    ((SSLSocket) context.getSocketFactory().createSocket(socket, "b", 0, /* autoClose= */ false))
                            .startHandshake();
                } catch (IOException e) {
                    // This time, the server rejected the client before it disconnected.
                }
                await("only a to be left", () -> b.incomingConnections() == 1);
            }
        } finally {
            netty.detachAppender(log);
        }
        assertThat(log.list).isEmpty();
    }

    private static final class TrustAllManager extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    @Test
    void refusesOversizedFrameFromItsLengthPrefix() throws Exception {
        for (int length : new int[] {Integer.MAX_VALUE, -1, LIMITS.maxFrameBytes() + FRAME_ID_BYTES + 1}) {
            long before = b.refusalCount(PeerRefusal.TOO_LARGE);
            SSLSocket socket = connectAuthenticated();
            new DataOutputStream(socket.getOutputStream()).writeInt(length);
            assertThat(awaitClosedByServer(socket)).isTrue();
            await("the refusal of " + length, () -> b.refusalCount(PeerRefusal.TOO_LARGE) > before);
        }
    }

    @Test
    void refusesShortOrNonUtf8Frames() throws Exception {
        byte[] shorterThanId = {0, 0, 0, 3, 1, 1, 1};
        byte[] invalidUtf8 = {0, 0, 0, 5, 0, 0, 0, 1, (byte) 0xFF};
        for (byte[] frame : List.of(shorterThanId, invalidUtf8)) {
            long before = b.refusalCount(PeerRefusal.MALFORMED);
            SSLSocket socket = connectAuthenticated();
            socket.getOutputStream().write(frame);
            assertThat(awaitClosedByServer(socket)).isTrue();
            await("the refusal", () -> b.refusalCount(PeerRefusal.MALFORMED) > before);
        }
    }

    /** A slowloris attack defeats a read timeout, so the deadline must cover the whole handshake. */
    @Test
    void timesOutHandshakeSentByteByByte() throws Exception {
        Socket socket = connectPlain();
        sendSlowly(socket, handshakeHeader(/* minorVersion= */ 1, /* length= */ 512));
        awaitRefusal(b, PeerRefusal.TOO_SLOW);
        assertThat(awaitClosedByServer(socket)).isTrue();
    }

    @Test
    void timesOutRequestSentByteByByte() throws Exception {
        SSLSocket socket = connectAuthenticated();
        byte[] lengthOfLargeFrame = {0, 0, 0x7F, 0};
        sendSlowly(socket, lengthOfLargeFrame);
        awaitRefusal(b, PeerRefusal.TOO_SLOW);
        assertThat(awaitClosedByServer(socket)).isTrue();
    }

    /** Sends the bytes and then zeros, one every 20 ms, until the connection ends. */
    private static void sendSlowly(Socket socket, byte[] first) {
        Thread.startVirtualThread(() -> {
            try {
                OutputStream out = socket.getOutputStream();
                for (int i = 0; ; i++) {
                    out.write(i < first.length ? first[i] : 0);
                    out.flush();
                    Thread.sleep(20);
                }
            } catch (IOException | InterruptedException e) {
                // The server has closed the connection, as expected.
            }
        });
    }

    @Test
    void closesConnectionThatSendsNothing() throws Exception {
        Socket socket = connectPlain();
        assertThat(awaitClosedByServer(socket)).isTrue();
        awaitRefusal(b, PeerRefusal.TOO_SLOW);
    }

    @Test
    void disconnectsClientThatNeverReadsResponses() throws Exception {
        Agent chatty = fixture.startAgent("chatty", LIMITS, (from, request) -> "x".repeat(60_000), SECRET);
        SSLSocket socket = new RawTlsClient(SECRET).connect(chatty.address());
        fixture.closeLater(socket);
        Thread.startVirtualThread(() -> {
            try {
                DataOutputStream out = new DataOutputStream(socket.getOutputStream());
                // Send empty requests forever, until the unread responses fill the socket buffers.
                for (int i = 1; ; i++) {
                    out.writeInt(FRAME_ID_BYTES);
                    out.writeInt(i);
                }
            } catch (IOException e) {
                // Closed by the other side.
            }
        });
        await("the client to be disconnected", () -> chatty.incomingConnections() == 0);
        a.connect(b, chatty);
        awaitConnected(a, "chatty");
        assertThat(a.request("chatty", "x")).isInstanceOf(ChannelResponse.Success.class);
    }

    @Test
    void boundsConnectionFloodAndKeepsServingPeer() throws Exception {
        List<Socket> sockets = new ArrayList<>();
        int peakConnections = 0;
        for (int i = 0; i < 2000; i++) {
            await("a place in the backlog", () -> tryConnect(sockets));
            peakConnections = Math.max(peakConnections, b.incomingConnections());
            if (i % 500 == 0) {
                await("b's answer", () -> a.request("b", "x") instanceof ChannelResponse.Success);
            }
        }
        for (Socket socket : sockets) {
            socket.close();
        }
        // The one authenticated connection is from "a".
        assertThat(peakConnections).isLessThanOrEqualTo(1 + LIMITS.maxPendingHandshakes());
        assertThat(b.refusalCount(PeerRefusal.TOO_MANY)).isPositive();
    }

    /**
     * Tries to connect with a short timeout. A full backlog drops the SYN, and the kernel would retry only after a
     * second.
     */
    private boolean tryConnect(List<Socket> sockets) {
        Socket socket = new Socket();
        sockets.add(socket);
        try {
            socket.connect(b.address(), 50);
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            // The server evicted the connection before connect() returned.
        }
        return true;
    }

    /** Any unprivileged user on a peer's host can open connections from that peer's address. */
    @Test
    void admitsPeerDuringFloodFromItsOwnAddress() throws Exception {
        AtomicBoolean finished = new AtomicBoolean();
        fixture.closeLater(() -> finished.set(true));
        // This makes the loopback address, where the flood comes from, a known peer address for "b".
        b.connect(a);
        awaitConnected(b, "a");
        for (int i = 0; i < 3 * LIMITS.maxConnectionsPerAddress(); i++) {
            Thread.startVirtualThread(() -> {
                while (!finished.get()) {
                    try (Socket socket = new Socket()) {
                        socket.connect(b.address(), 1000);
                        var _ = socket.getInputStream().read();
                        Thread.sleep(50);
                    } catch (IOException e) {
                        // The connection was evicted; reconnect.
                    } catch (InterruptedException e) {
                        return;
                    }
                }
            });
        }
        awaitRefusal(b, PeerRefusal.TOO_MANY);
        Agent c = fixture.startAgent("c", SECRET);
        c.connect(b);
        awaitConnected(c, "b");
        c.channel().close();
        finished.set(true);
    }

    @Test
    void refusesNonTlsServerWithoutQuotingIt() throws Exception {
        try (ServerSocket mailServer = new ServerSocket(0)) {
            Thread.startVirtualThread(() -> {
                try {
                    while (true) {
                        Socket socket = mailServer.accept();
                        fixture.closeLater(socket);
                        socket.getOutputStream().write("220 mail ready\r\n".getBytes(StandardCharsets.US_ASCII));
                    }
                } catch (IOException e) {
                    // The test is over.
                }
            });
            Agent c = fixture.startAgent("c", SECRET);
            c.channel()
                    .connect(List.of(
                            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), mailServer.getLocalPort())));
            awaitRefusal(c, PeerRefusal.NOT_TLS);
            assertThat(c.channel().peers())
                    .as("text from the foreign server")
                    .allMatch(peer -> peer.detail().isEmpty());
            assertThat(c.channel().peers()).noneMatch(PeerState::connected);
            c.channel().close();
        }
    }
}

package dev.holdfast.peer;

import static dev.holdfast.peer.ChannelFixture.OTHER_SECRET;
import static dev.holdfast.peer.ChannelFixture.SECRET;
import static dev.holdfast.peer.ChannelFixture.TIMEOUT;
import static dev.holdfast.peer.ChannelFixture.await;
import static dev.holdfast.peer.ChannelFixture.awaitConnected;
import static dev.holdfast.peer.ChannelFixture.awaitRefusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.peer.ChannelFixture.Agent;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.net.Listener;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests well-behaved channels on the loopback interface: authentication, secret rotation, reconnects and limits.
 * {@link HostilePeersTest} covers attacks.
 *
 * <p>An agent signs its certificate with its first secret, and accepts all its secrets. Unless a test passes a
 * handler, an agent responds with "CALLER asked NAME: REQUEST".
 */
class PeerChannelTest {
    /** The timeouts are long, because a JVM's first handshake takes seconds on a busy machine. */
    private static final PeerLimits LIMITS = ChannelFixture.limits(Duration.ofMillis(1), TIMEOUT);

    private final ChannelFixture fixture = new ChannelFixture(LIMITS);

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    @Test
    void exchangesRequestsWithSameSecret() {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        a.connect(b);
        b.connect(a);
        awaitConnected(a, "b");
        awaitConnected(b, "a");

        assertThat(a.request("b", "state?")).isEqualTo(new ChannelResponse.Success("a asked b: state?"));
        assertThat(b.request("a", "état? ✓")).isEqualTo(new ChannelResponse.Success("b asked a: état? ✓"));
        assertThat(a.counters().snapshot().values()).containsOnly(0L);
    }

    @Test
    void notifiesListenerOnceRequestsCanBeSent() {
        Agent a = fixture.startAgent("a", SECRET);
        CompletableFuture<ChannelResponse> response = new CompletableFuture<>();
        a.channel().setConnectListener(() -> response.complete(a.request("b", "state?")));

        a.connect(fixture.startAgent("b", SECRET));

        assertThat(response).succeedsWithin(TIMEOUT).isEqualTo(new ChannelResponse.Success("a asked b: state?"));
    }

    @Test
    void refusesDifferentSecretOnBothSides() {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", OTHER_SECRET);
        a.connect(b);

        awaitRefusal(a, PeerRefusal.WRONG_TOKEN);
        awaitRefusal(b, PeerRefusal.WRONG_TOKEN);
        assertThat(a.channel().peers()).singleElement().satisfies(peer -> {
            assertThat(peer.connected()).isFalse();
            assertThat(peer.name()).isEmpty();
            assertThat(peer.refusal()).contains(PeerRefusal.WRONG_TOKEN);
        });
        assertThat(a.request("b", "state?"))
                .isInstanceOfSatisfying(
                        ChannelResponse.Failure.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.UNREACHABLE));
    }

    /** Agent "a" trusts "b", but signs its own certificate with a secret that "b" does not know. */
    @Test
    void reportsWrongTokenWhenOnlyServerRejects() {
        Agent a = fixture.startAgent("a", OTHER_SECRET, SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        a.connect(b);
        awaitRefusal(b, PeerRefusal.WRONG_TOKEN);
        awaitRefusal(a, PeerRefusal.WRONG_TOKEN);
    }

    /** A rotation has three steps. During each step, hosts that have taken it must connect to hosts that have not. */
    @ParameterizedTest
    @MethodSource("rotationSteps")
    void connectsDuringEachStepOfSecretRotation(List<ClusterSecret> before, List<ClusterSecret> after) {
        Agent a = fixture.startAgent("a", before.toArray(ClusterSecret[]::new));
        Agent b = fixture.startAgent("b", after.toArray(ClusterSecret[]::new));
        a.connect(b);
        b.connect(a);
        awaitConnected(a, "b");
        awaitConnected(b, "a");
        assertThat(a.refusalCount(PeerRefusal.WRONG_TOKEN)).isZero();
        assertThat(b.refusalCount(PeerRefusal.WRONG_TOKEN)).isZero();
    }

    static Stream<Arguments> rotationSteps() {
        ClusterSecret oldSecret = SECRET;
        ClusterSecret newSecret = OTHER_SECRET;
        return Stream.of(
                Arguments.argumentSet("accept the new secret", List.of(oldSecret), List.of(oldSecret, newSecret)),
                Arguments.argumentSet(
                        "sign with the new secret", List.of(oldSecret, newSecret), List.of(newSecret, oldSecret)),
                Arguments.argumentSet("drop the old secret", List.of(newSecret, oldSecret), List.of(newSecret)));
    }

    @Test
    void neverResumesTlsSessions() {
        Agent b = fixture.startAgent("b", SECRET);
        RawTlsClient client = new RawTlsClient(SECRET);
        for (int i = 0; i < 3; i++) {
            assertThat(client.resumesSession(b.address())).isFalse();
        }
    }

    @Test
    void refusesConnectionToItself() {
        Agent a = fixture.startAgent("a", SECRET);
        a.connect(a);
        awaitRefusal(a, PeerRefusal.SELF);
        assertThat(a.channel().peers()).noneMatch(PeerState::connected);
    }

    @Test
    void refusesPeerWithOwnName() {
        Agent a = fixture.startAgent("same", SECRET);
        Agent b = fixture.startAgent("same", SECRET);
        a.connect(b);
        awaitRefusal(a, PeerRefusal.NAME_TAKEN);
        assertThat(a.channel().peers()).noneMatch(PeerState::connected);
    }

    @Test
    void connectsToOnlyOneOfTwoPeersWithSameName() {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b1 = fixture.startAgent("b", SECRET);
        Agent b2 = fixture.startAgent("b", SECRET);
        a.connect(b1, b2);
        awaitRefusal(a, PeerRefusal.NAME_TAKEN);
        awaitConnected(a, "b");
        assertThat(a.channel().peers()).filteredOn(PeerState::connected).hasSize(1);
    }

    @Test
    void keepsOneConnectionToPeerWithTwoAddresses() throws Exception {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        TcpProxy proxy = new TcpProxy(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(b.address(), proxy.address()));
        await(
                "both addresses to count as connected",
                () -> a.channel().peers().stream().filter(PeerState::connected).count() == 2);
        await("the second connection to be closed", () -> b.incomingConnections() == 1);
        assertThat(a.request("b", "x")).isInstanceOf(ChannelResponse.Success.class);
        assertThat(a.refusalCount(PeerRefusal.NAME_TAKEN)).isZero();
    }

    @Test
    void reconnectsAfterPeerRestarts() {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        a.connect(b);
        awaitConnected(a, "b");
        int port = b.address().getPort();
        b.channel().close();
        await("b's end", () -> a.channel().peers().stream().noneMatch(PeerState::connected));
        assertThat(a.request("b", "x")).isInstanceOf(ChannelResponse.Failure.class);

        fixture.startAgent("b", port, LIMITS, (from, request) -> "again", SECRET);
        awaitConnected(a, "b");
        assertThat(a.request("b", "x")).isEqualTo(new ChannelResponse.Success("again"));
    }

    /** Simulates a pulled cable: the peer sends neither data nor a TCP reset. */
    @Test
    void disconnectsFromUnresponsivePeer() throws Exception {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        TcpProxy proxy = new TcpProxy(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(proxy.address()));
        awaitConnected(a, "b");
        proxy.freeze();
        await("a to give b up", () -> {
            var _ = a.channel().request("b", "x", Duration.ofMillis(100));
            return a.channel().peers().stream().noneMatch(PeerState::connected);
        });
    }

    @Test
    void failsRequestWhenConnectionBreaksMidResponse() throws Exception {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", LIMITS, (from, request) -> "x".repeat(50_000), SECRET);
        TcpProxy proxy = new TcpProxy(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(proxy.address()));
        awaitConnected(a, "b");
        proxy.cutAfter(20_000);
        assertThat(a.request("b", "x"))
                .isInstanceOfSatisfying(
                        ChannelResponse.Failure.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.CONNECTION_CLOSED));
    }

    @Test
    void doesNotBlockRequestsBehindSlowOne() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent(
                "b",
                LIMITS,
                (from, request) -> {
                    if (request.equals("slow")) {
                        try {
                            release.await();
                        } catch (InterruptedException e) {
                            Thread.currentThread().interrupt();
                        }
                    }
                    return request;
                },
                SECRET);
        a.connect(b);
        awaitConnected(a, "b");
        assertThat(a.channel().request("b", "slow", Duration.ofMillis(800)))
                .isInstanceOfSatisfying(
                        ChannelResponse.Failure.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.TOO_SLOW));
        // Retry, because on a busy machine the timeout above may have caused a reconnect.
        await("the quick answer", () -> a.request("b", "quick").equals(new ChannelResponse.Success("quick")));
        release.countDown();
    }

    @Test
    void limitsConcurrentRequestsPerConnection() {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger peak = new AtomicInteger();
        CountDownLatch release = new CountDownLatch(1);
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent(
                "b",
                LIMITS,
                (from, request) -> {
                    peak.accumulateAndGet(running.incrementAndGet(), Math::max);
                    try {
                        var _ = release.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    running.decrementAndGet();
                    return "";
                },
                SECRET);
        a.connect(b);
        awaitConnected(a, "b");
        List<Thread> callers = Stream.generate(() -> Thread.startVirtualThread(() -> a.request("b", "x")))
                .limit(10)
                .toList();
        await("the limit to be reached", () -> peak.get() == LIMITS.maxRequestsPerConnection());
        release.countDown();
        await("all answers", () -> callers.stream().noneMatch(Thread::isAlive));
        assertThat(peak).hasValue(LIMITS.maxRequestsPerConnection());
    }

    @Test
    void rejectsOversizedRequestAndKeepsConnection() {
        Agent a = fixture.startAgent("a", SECRET);
        Agent b = fixture.startAgent("b", SECRET);
        a.connect(b);
        awaitConnected(a, "b");
        assertThat(a.request("b", "x".repeat(LIMITS.maxFrameBytes() + 1)))
                .isInstanceOfSatisfying(
                        ChannelResponse.Failure.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.TOO_LARGE));
        assertThat(a.request("b", "x")).isInstanceOf(ChannelResponse.Success.class);
    }

    @Test
    void transfersConcurrentMessagesOfMaximumSize() throws Exception {
        Agent a = fixture.startAgent("a", SECRET);
        a.connect(fixture.startAgent("b", LIMITS, (from, request) -> request, SECRET));
        awaitConnected(a, "b");
        // Each "é" takes two bytes in UTF-8.
        String longest = "é".repeat(LIMITS.maxFrameBytes() / 2);
        var answers = Stream.generate(
                        () -> CompletableFuture.supplyAsync(() -> a.request("b", longest), Thread::startVirtualThread))
                .limit(16)
                .toList();
        assertThat(answers).map(CompletableFuture::join).containsOnly(new ChannelResponse.Success(longest));
    }

    /** A configuration reload closes the port and binds it again immediately. */
    @Test
    void releasesPortBeforeCloseReturns() throws Exception {
        SocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.77"), 0);
        // The first pass picks a free port. Each later pass throws if that port is still bound.
        for (int i = 0; i < 100; i++) {
            try (Listener listener = new Listener(address, 1, _ -> {})) {
                address = listener.address();
            }
        }
    }

    @Test
    void retriesBindWhilePortIsInUse() throws Exception {
        Agent a = fixture.startAgent("a", SECRET);
        int port = a.address().getPort();
        Agent b = fixture.startAgent("b", port, LIMITS, (from, request) -> "b", SECRET);
        assertThat(b.channel().listenError().orElseThrow()).contains("cannot listen on 127.0.0.1:" + port);
        a.channel().close();
        await("b to listen", () -> b.channel().listenError().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "too short", "hex:00", "hex:0", "hex:zz"})
    void doesNotQuoteInvalidSecretInError(String text) {
        assertThatThrownBy(() -> ClusterSecret.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasNoCause()
                .satisfies(e -> assertThat(text.isEmpty()
                                || !String.valueOf(e.getMessage()).contains(text))
                        .isTrue());
    }

    @Test
    void limitsSecretLength() {
        assertThat(ClusterSecret.parse("x".repeat(ClusterSecret.MAX_LENGTH)))
                .isEqualTo(ClusterSecret.parse("hex:" + "78".repeat(ClusterSecret.MAX_LENGTH)));
        assertThatThrownBy(() -> ClusterSecret.parse("x".repeat(ClusterSecret.MAX_LENGTH + 1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ClusterSecret.parse("x".repeat(ClusterSecret.MIN_LENGTH - 1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void masksSecretInToString() {
        assertThat(SECRET).hasToString("ClusterSecret[********]").isNotEqualTo(OTHER_SECRET);
    }
}

package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
 */
class PeerChannelTest {
    private final Rig fixture = new Rig();

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    @Test
    void exchangesRequestsWithSameSecret() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        a.connect(b);
        b.connect(a);
        Rig.awaitConnected(a, "b");
        Rig.awaitConnected(b, "a");

        assertThat(a.ask("b", "state?")).isEqualTo(new ChannelResponse.Answer("a asked b: state?"));
        assertThat(b.ask("a", "état? ✓")).isEqualTo(new ChannelResponse.Answer("b asked a: état? ✓"));
        assertThat(a.counters().all().values()).containsOnly(0L);
    }

    @Test
    void refusesDifferentSecretOnBothSides() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.NEW);
        a.connect(b);

        Rig.awaitRefusal(a, PeerRefusal.WRONG_TOKEN);
        Rig.awaitRefusal(b, PeerRefusal.WRONG_TOKEN);
        assertThat(a.channel().peers()).singleElement().satisfies(peer -> {
            assertThat(peer.connected()).isFalse();
            assertThat(peer.name()).isNull();
            assertThat(peer.refusal()).isEqualTo(PeerRefusal.WRONG_TOKEN);
        });
        assertThat(a.ask("b", "state?"))
                .isInstanceOfSatisfying(
                        ChannelResponse.None.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.UNREACHABLE));
    }

    /** Agent "a" trusts "b", but signs its own certificate with a secret that "b" does not know. */
    @Test
    void reportsWrongTokenWhenOnlyServerRejects() {
        Rig.Agent a = fixture.agent("a", Rig.NEW, Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        a.connect(b);
        Rig.awaitRefusal(b, PeerRefusal.WRONG_TOKEN);
        Rig.awaitRefusal(a, PeerRefusal.WRONG_TOKEN);
    }

    /** A rotation has three steps. During each step, hosts that have taken it must connect to hosts that have not. */
    @ParameterizedTest
    @MethodSource("rotationSteps")
    void connectsDuringEachStepOfSecretRotation(List<ClusterSecret> before, List<ClusterSecret> after) {
        Rig.Agent a = fixture.agent("a", before.toArray(ClusterSecret[]::new));
        Rig.Agent b = fixture.agent("b", after.toArray(ClusterSecret[]::new));
        a.connect(b);
        b.connect(a);
        Rig.awaitConnected(a, "b");
        Rig.awaitConnected(b, "a");
        assertThat(a.refused(PeerRefusal.WRONG_TOKEN)).isZero();
        assertThat(b.refused(PeerRefusal.WRONG_TOKEN)).isZero();
    }

    static Stream<Arguments> rotationSteps() {
        ClusterSecret oldSecret = Rig.OLD;
        ClusterSecret newSecret = Rig.NEW;
        return Stream.of(
                Arguments.argumentSet("accept the new secret", List.of(oldSecret), List.of(oldSecret, newSecret)),
                Arguments.argumentSet(
                        "sign with the new secret", List.of(oldSecret, newSecret), List.of(newSecret, oldSecret)),
                Arguments.argumentSet("drop the old secret", List.of(newSecret, oldSecret), List.of(newSecret)));
    }

    @Test
    void neverResumesTlsSessions() {
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        Raw client = new Raw(Rig.OLD);
        for (int i = 0; i < 3; i++) {
            assertThat(client.resumes(b.address())).isFalse();
        }
    }

    @Test
    void refusesConnectionToItself() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        a.connect(a);
        Rig.awaitRefusal(a, PeerRefusal.SELF);
        assertThat(a.channel().peers()).noneMatch(PeerState::connected);
    }

    @Test
    void refusesPeerWithOwnName() {
        Rig.Agent a = fixture.agent("same", Rig.OLD);
        Rig.Agent b = fixture.agent("same", Rig.OLD);
        a.connect(b);
        Rig.awaitRefusal(a, PeerRefusal.NAME_TAKEN);
        assertThat(a.channel().peers()).noneMatch(PeerState::connected);
    }

    @Test
    void connectsToOnlyOneOfTwoPeersWithSameName() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b1 = fixture.agent("b", Rig.OLD);
        Rig.Agent b2 = fixture.agent("b", Rig.OLD);
        a.connect(b1, b2);
        Rig.awaitRefusal(a, PeerRefusal.NAME_TAKEN);
        Rig.awaitConnected(a, "b");
        assertThat(a.channel().peers()).filteredOn(PeerState::connected).hasSize(1);
    }

    @Test
    void keepsOneConnectionToPeerWithTwoAddresses() throws Exception {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        Relay proxy = new Relay(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(b.address(), proxy.address()));
        Rig.await(
                "both addresses to count as connected",
                () -> a.channel().peers().stream().filter(PeerState::connected).count() == 2);
        Rig.await("the second connection to be closed", () -> b.channel().connections() == 1);
        assertThat(a.ask("b", "x")).isInstanceOf(ChannelResponse.Answer.class);
        assertThat(a.refused(PeerRefusal.NAME_TAKEN)).isZero();
    }

    @Test
    void reconnectsAfterPeerRestarts() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        a.connect(b);
        Rig.awaitConnected(a, "b");
        int port = b.channel().port();
        b.channel().close();
        Rig.await("b's end", () -> a.channel().peers().stream().noneMatch(PeerState::connected));
        assertThat(a.ask("b", "x")).isInstanceOf(ChannelResponse.None.class);

        fixture.agent("b", port, Rig.LIMITS, (from, request) -> "again", Rig.OLD);
        Rig.awaitConnected(a, "b");
        assertThat(a.ask("b", "x")).isEqualTo(new ChannelResponse.Answer("again"));
    }

    /** Simulates a pulled cable: the peer sends neither data nor a TCP reset. */
    @Test
    void disconnectsFromUnresponsivePeer() throws Exception {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        Relay proxy = new Relay(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(proxy.address()));
        Rig.awaitConnected(a, "b");
        proxy.freeze();
        Rig.await("a to give b up", () -> {
            var _ = a.channel().ask("b", "x", Duration.ofMillis(100));
            return a.channel().peers().stream().noneMatch(PeerState::connected);
        });
    }

    @Test
    void failsRequestWhenConnectionBreaksMidResponse() throws Exception {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.LIMITS, (from, request) -> "x".repeat(50_000), Rig.OLD);
        Relay proxy = new Relay(b.address());
        fixture.closeLater(proxy);
        a.channel().connect(List.of(proxy.address()));
        Rig.awaitConnected(a, "b");
        proxy.cutAfter(20_000);
        assertThat(a.ask("b", "x"))
                .isInstanceOfSatisfying(
                        ChannelResponse.None.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.CUT_OFF));
    }

    @Test
    void doesNotBlockRequestsBehindSlowOne() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent(
                "b",
                Rig.LIMITS,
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
                Rig.OLD);
        a.connect(b);
        Rig.awaitConnected(a, "b");
        assertThat(a.channel().ask("b", "slow", Duration.ofMillis(800)))
                .isInstanceOfSatisfying(
                        ChannelResponse.None.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.TOO_SLOW));
        // Retry, because on a busy machine the timeout above may have caused a reconnect.
        Rig.await("the quick answer", () -> a.ask("b", "quick").equals(new ChannelResponse.Answer("quick")));
        release.countDown();
    }

    @Test
    void limitsConcurrentRequestsPerConnection() {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger peak = new AtomicInteger();
        CountDownLatch release = new CountDownLatch(1);
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent(
                "b",
                Rig.LIMITS,
                (from, request) -> {
                    peak.accumulateAndGet(running.incrementAndGet(), Math::max);
                    try {
                        var _ = release.await(Rig.SOON.toSeconds(), TimeUnit.SECONDS);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    running.decrementAndGet();
                    return "";
                },
                Rig.OLD);
        a.connect(b);
        Rig.awaitConnected(a, "b");
        List<Thread> callers = Stream.generate(() -> Thread.startVirtualThread(() -> a.ask("b", "x")))
                .limit(10)
                .toList();
        Rig.await("two at once", () -> peak.get() == 2);
        release.countDown();
        Rig.await("all answers", () -> callers.stream().noneMatch(Thread::isAlive));
        assertThat(peak).hasValue(Rig.LIMITS.requestsPerConnection());
    }

    @Test
    void rejectsOversizedRequestAndKeepsConnection() {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        Rig.Agent b = fixture.agent("b", Rig.OLD);
        a.connect(b);
        Rig.awaitConnected(a, "b");
        assertThat(a.ask("b", "x".repeat(Rig.LIMITS.frameBytes() + 1)))
                .isInstanceOfSatisfying(
                        ChannelResponse.None.class,
                        failure -> assertThat(failure.reason()).isEqualTo(PeerRefusal.TOO_LARGE));
        assertThat(a.ask("b", "x")).isInstanceOf(ChannelResponse.Answer.class);
    }

    @Test
    void transfersConcurrentMessagesOfMaximumSize() throws Exception {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        a.connect(fixture.agent("b", Rig.LIMITS, (from, request) -> request, Rig.OLD));
        Rig.awaitConnected(a, "b");
        String longest = "é".repeat(Rig.LIMITS.frameBytes() / 2);
        var answers = Stream.generate(
                        () -> CompletableFuture.supplyAsync(() -> a.ask("b", longest), Thread::startVirtualThread))
                .limit(16)
                .toList();
        assertThat(answers).map(CompletableFuture::join).containsOnly(new ChannelResponse.Answer(longest));
    }

    /** A configuration reload closes the port and binds it again immediately. */
    @Test
    void releasesPortBeforeCloseReturns() throws Exception {
        SocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.77"), 0);
        for (int i = 0; i < 100; i++) {
            try (Listener listener = new Listener(address, 1, _ -> {})) {
                address = listener.address();
            }
        }
    }

    @Test
    void retriesBindWhilePortIsInUse() throws Exception {
        Rig.Agent a = fixture.agent("a", Rig.OLD);
        int port = a.channel().port();
        Rig.Agent b = fixture.agent("b", port, Rig.LIMITS, (from, request) -> "b", Rig.OLD);
        assertThat(b.channel().fault()).contains("cannot listen at 127.0.0.1:" + port);
        a.channel().close();
        Rig.await("b to listen", () -> b.channel().fault().isEmpty());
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
    void limitsSecretLengthAndMasksToString() {
        assertThat(ClusterSecret.parse("x".repeat(1024))).isEqualTo(ClusterSecret.parse("hex:" + "78".repeat(1024)));
        assertThatThrownBy(() -> ClusterSecret.parse("x".repeat(1025))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ClusterSecret.parse("x".repeat(31))).isInstanceOf(IllegalArgumentException.class);
        assertThat(Rig.OLD).hasToString("ClusterSecret[********]").isNotEqualTo(Rig.NEW);
    }
}

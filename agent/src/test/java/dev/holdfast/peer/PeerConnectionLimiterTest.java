package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.peer.PeerConnectionLimiter.Slot;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that connections are bounded, and that a flood cannot displace a real peer. Unauthenticated connections
 * wait in pools that evict at random when full. Peer addresses, unknown addresses and prioritized connections have
 * separate pools.
 */
class PeerConnectionLimiterTest {
    private static final int FLOOD_SIZE = 1000;
    private static final InetAddress PEER = InetAddress.ofLiteral("10.0.0.2");

    private final PeerConnectionLimiter limiter = new PeerConnectionLimiter(PeerLimits.DEFAULT);
    private final AtomicInteger evictions = new AtomicInteger();

    private Slot admitFromPeerAddress() {
        return limiter.admit(PEER, /* isPeerAddress= */ true, evictions::incrementAndGet);
    }

    private Slot admitFromUnknownAddress(String address) {
        return limiter.admit(InetAddress.ofLiteral(address), /* isPeerAddress= */ false, evictions::incrementAndGet);
    }

    private List<Slot> floodFromUnknownAddresses() {
        List<Slot> slots = new ArrayList<>();
        for (int i = 0; i < FLOOD_SIZE; i++) {
            slots.add(admitFromUnknownAddress("192.0.2." + i % 250));
        }
        return slots;
    }

    @Test
    void admitsPeerDuringFloodFromUnknownAddresses() {
        List<Slot> flood = floodFromUnknownAddresses();
        assertThat(limiter.connectionCount()).isEqualTo(PeerLimits.DEFAULT.maxPendingHandshakes());
        assertThat(evictions).hasValue(FLOOD_SIZE - PeerLimits.DEFAULT.maxPendingHandshakes());
        Slot peer = admitFromPeerAddress();
        assertThat(evictions).hasValue(FLOOD_SIZE - PeerLimits.DEFAULT.maxPendingHandshakes());
        assertThat(peer.markAuthenticated()).isTrue();
        flood.forEach(Slot::close);
        peer.close();
        assertThat(limiter.connectionCount()).isZero();
    }

    /**
     * Any user on a peer's host can connect from the peer's address. Eviction is random, so the peer usually
     * survives the few connections that arrive before it is prioritized, and is safe afterwards.
     */
    @Test
    void usuallyAdmitsPeerDuringFloodFromItsOwnAddress() {
        int admitted = 0;
        for (int round = 0; round < 1000; round++) {
            Slot peer = admitFromPeerAddress();
            for (int i = 0; i < 8; i++) {
                admitFromPeerAddress();
            }
            peer.prioritize();
            for (int i = 0; i < FLOOD_SIZE; i++) {
                admitFromPeerAddress();
            }
            if (peer.markAuthenticated()) {
                admitted++;
                peer.close();
            }
        }
        // In a full pool of 32, the peer survives 8 evictions with probability (31/32)^8: about 776 of 1000 rounds.
        assertThat(admitted).isGreaterThan(600);
        assertThat(limiter.connectionCount()).isLessThanOrEqualTo(PeerLimits.DEFAULT.maxPendingHandshakes());
    }

    @Test
    void limitsAuthenticatedConnectionsPerAddress() {
        List<Slot> slots = new ArrayList<>();
        for (int i = 0; i < PeerLimits.DEFAULT.maxConnectionsPerAddress(); i++) {
            Slot slot = admitFromPeerAddress();
            assertThat(slot.markAuthenticated()).isTrue();
            slots.add(slot);
        }
        Slot excess = admitFromPeerAddress();
        assertThat(excess.markAuthenticated()).isFalse();
        slots.getFirst().close();
        assertThat(excess.markAuthenticated()).isTrue();
    }

    @Test
    void limitsAuthenticatedConnectionsInTotal() {
        int authenticated = 0;
        for (int i = 0; i < FLOOD_SIZE; i++) {
            if (!admitFromUnknownAddress("198.51.100." + i % 250).markAuthenticated()) {
                break;
            }
            authenticated++;
        }
        assertThat(authenticated).isEqualTo(PeerLimits.DEFAULT.maxConnections());
    }

    @Test
    void limitsHandshakeRate() throws Exception {
        long start = System.nanoTime();
        int handshakes = 5;
        for (int i = 0; i < handshakes; i++) {
            try (Slot slot = admitFromPeerAddress()) {
                ChannelFixture.await("a handshake permit", slot::tryStartHandshake);
            }
        }
        assertThat(Duration.ofNanos(System.nanoTime() - start))
                .isGreaterThanOrEqualTo(PeerLimits.DEFAULT.handshakeInterval().multipliedBy(handshakes - 1));
    }

    @Test
    @Timeout(60)
    void limitsHandshakeRateSeparatelyForEachPool() throws Exception {
        PeerConnectionLimiter slowLimiter = new PeerConnectionLimiter(
                ChannelFixture.limits(/* handshakeInterval= */ Duration.ofHours(1), ChannelFixture.TIMEOUT));
        assertThat(slowLimiter.admit(PEER, /* isPeerAddress= */ true, () -> {}).tryStartHandshake())
                .isTrue();
        assertThat(slowLimiter
                        .admit(InetAddress.ofLiteral("192.0.2.1"), /* isPeerAddress= */ false, () -> {})
                        .tryStartHandshake())
                .isTrue();
        Slot peer = slowLimiter.admit(PEER, /* isPeerAddress= */ true, () -> {});
        peer.prioritize();
        assertThat(peer.tryStartHandshake()).isTrue();
        assertThat(peer.markAuthenticated()).isTrue();
    }
}

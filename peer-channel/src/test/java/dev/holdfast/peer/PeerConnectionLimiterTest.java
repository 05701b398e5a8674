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

/** Places are few, and strangers can't take those of peers. */
class PeerConnectionLimiterTest {
    private static final InetAddress PEER = InetAddress.ofLiteral("10.0.0.2");

    private final PeerConnectionLimiter admission = new PeerConnectionLimiter(PeerLimits.DEFAULT);
    private final AtomicInteger turnedOut = new AtomicInteger();

    private Slot enter(InetAddress address, boolean expected) {
        return admission.enter(address, expected, turnedOut::incrementAndGet);
    }

    private List<Slot> strangers() {
        List<Slot> places = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            places.add(enter(InetAddress.ofLiteral("192.0.2." + i % 250), false));
        }
        return places;
    }

    @Test
    void strangersFromAnywhereAreBoundedAndKeepNoPeerOut() {
        List<Slot> strangers = strangers();
        assertThat(admission.connections()).isEqualTo(PeerLimits.DEFAULT.handshakes());
        assertThat(turnedOut).hasValue(1000 - PeerLimits.DEFAULT.handshakes());
        Slot peer = enter(PEER, true);
        assertThat(turnedOut).hasValue(1000 - PeerLimits.DEFAULT.handshakes());
        assertThat(peer.markAuthenticated()).isTrue();
        strangers.forEach(Slot::close);
        peer.close();
        assertThat(admission.connections()).isZero();
    }

    /** An ordinary user of the peer's host can connect from its address as well. */
    @Test
    void whoeverFillsThePlacesOfAPeersAddressDoesNotKeepItOut() {
        int in = 0;
        for (int round = 0; round < 1000; round++) {
            Slot peer = enter(PEER, true);
            for (int i = 0; i < 8; i++) {
                enter(PEER, true);
            }
            peer.knock();
            for (int i = 0; i < 1000; i++) {
                enter(PEER, true);
            }
            if (peer.markAuthenticated()) {
                in++;
                peer.close();
            }
        }
        assertThat(in).isGreaterThan(600);
        assertThat(admission.connections()).isLessThanOrEqualTo(PeerLimits.DEFAULT.handshakes());
    }

    @Test
    void oneAddressHasFewPlacesForThoseThatHaveProvenThemselves() {
        List<Slot> places = new ArrayList<>();
        for (int i = 0; i < PeerLimits.DEFAULT.connectionsPerAddress(); i++) {
            Slot place = enter(PEER, true);
            assertThat(place.markAuthenticated()).isTrue();
            places.add(place);
        }
        Slot more = enter(PEER, true);
        assertThat(more.markAuthenticated()).isFalse();
        places.getFirst().close();
        assertThat(more.markAuthenticated()).isTrue();
    }

    @Test
    void whoeverHasProvenItselfTakesNoStrangersPlaceAndIsBoundedToo() {
        int proven = 0;
        for (int i = 0; i < 1000; i++) {
            if (!enter(InetAddress.ofLiteral("198.51.100." + i % 250), false).markAuthenticated()) {
                break;
            }
            proven++;
        }
        assertThat(proven).isEqualTo(PeerLimits.DEFAULT.connections());
    }

    /** Each costs the processor some milliseconds, and nobody has proven anything yet. */
    @Test
    void anAddressHasItsHandshakesOneAfterTheOtherAndHoldsUpNoOther() throws Exception {
        long start = System.nanoTime();
        for (int i = 0; i < 5; i++) {
            try (Slot place = enter(PEER, true)) {
                Rig.await("its turn", place::takeTurn);
            }
        }
        assertThat(Duration.ofNanos(System.nanoTime() - start))
                .isGreaterThanOrEqualTo(PeerLimits.DEFAULT.handshakeInterval().multipliedBy(4));
    }

    @Test
    @Timeout(60)
    void nobodyWaitsForHandshakesFromElsewhereNorAPeerForItsHostsUsers() throws Exception {
        Duration any = Duration.ofSeconds(1);
        PeerConnectionLimiter slow = new PeerConnectionLimiter(
                new PeerLimits(128, 8, 32, Duration.ofHours(1), 4, 1024, any, any, any, any, any, any));
        assertThat(slow.enter(PEER, true, () -> {}).takeTurn()).isTrue();
        assertThat(slow.enter(InetAddress.ofLiteral("192.0.2.1"), false, () -> {})
                        .takeTurn())
                .isTrue();
        Slot peer = slow.enter(PEER, true, () -> {});
        peer.knock();
        assertThat(peer.takeTurn()).isTrue();
        assertThat(peer.markAuthenticated()).isTrue();
    }
}

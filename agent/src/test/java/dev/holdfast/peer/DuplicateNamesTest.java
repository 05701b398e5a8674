package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import java.math.BigInteger;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DuplicateNamesTest {
    private static final AuthenticatedPeer FIRST = new AuthenticatedPeer("a", BigInteger.ONE);
    private static final AuthenticatedPeer SECOND = new AuthenticatedPeer("a", BigInteger.TWO);
    private static final InetAddress HERE = InetAddress.ofLiteral("10.0.0.1");
    private static final InetAddress THERE = InetAddress.ofLiteral("10.0.0.2");

    private final DuplicateNames names = new DuplicateNames();

    @Test
    void reportsTwoProcessesWhileBothAreHeard() {
        names.record(FIRST, HERE, 1);
        names.record(SECOND, THERE, 2);
        names.record(FIRST, HERE, 3);
        assertThat(names.find(3)).isEqualTo(Map.of("a", Set.of(HERE, THERE)));

        long later = Duration.ofSeconds(21).toNanos();
        names.record(FIRST, HERE, later);
        assertThat(names.find(later)).isEmpty();
    }

    @Test
    void acceptsOneProcessAtTwoAddresses() {
        names.record(FIRST, HERE, 1);
        names.record(FIRST, THERE, 2);
        names.record(FIRST, HERE, 3);
        assertThat(names.find(3)).isEmpty();
    }

    @Test
    void acceptsARestartAtAnotherAddress() {
        names.record(FIRST, HERE, 1);
        names.record(SECOND, THERE, 2);
        names.record(SECOND, THERE, 3);
        assertThat(names.find(3)).isEmpty();
    }
}

package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AddressConflictDetectorTest {
    private static final IpAddress VIP = IpAddress.parse("10.77.0.100");
    private static final long SECOND = 1_000_000_000;
    private final AddressConflictDetector watch = new AddressConflictDetector();

    private boolean claim(double second, long mac) {
        return watch.claimed((long) (second * SECOND), VIP, mac, "mac " + mac, SECOND) != null;
    }

    @Test
    void ignoresOverlapDuringFailover() {
        assertThat(claim(1.0, 7)).isFalse();
        assertThat(claim(2.5, 7)).isFalse();
        assertThat(claim(4.0, 7)).isFalse();
        assertThat(watch.current()).isEmpty();
        assertThat(watch.count()).isZero();
    }

    @Test
    void ignoresRepeatedBriefOverlaps() {
        for (int second = 1; second < 60; second += 7) {
            assertThat(claim(second, 7)).isFalse();
            assertThat(claim(second + 0.9, 7)).isFalse();
        }
    }

    @Test
    void reportsConflictOnceAfterThreeAdvertisements() {
        claim(1.0, 7);
        assertThat(claim(4.1, 7)).isTrue();
        assertThat(claim(7, 7)).isFalse();
        assertThat(watch.current()).singleElement().hasToString("10.77.0.100 is also in use by mac 7");
        assertThat(watch.count()).isEqualTo(1);
    }

    @Test
    void reportsFurtherHostInSameConflict() {
        claim(1.0, 7);
        claim(4.1, 7);
        assertThat(claim(5, 8)).isTrue();
        assertThat(watch.current()).singleElement().returns("mac 8", VipConflict::mac);
    }

    @Test
    void limitsReportsOfForgedHosts() {
        claim(1.0, 7);
        claim(3.0, 7);
        long listener = LongStream.range(0, 10_000).filter(mac -> claim(5, mac)).count();
        assertThat(listener).isBetween(2L, 10L);
        assertThat(watch.current()).singleElement().returns("mac 9999", VipConflict::mac);
    }

    @Test
    void endsConflictAfterUnansweredProbes() {
        claim(1.0, 7);
        claim(4.1, 7);
        assertThat(watch.ended(5 * SECOND)).isEmpty();
        assertThat(watch.ended(15 * SECOND)).hasSize(1);
        assertThat(watch.ended(16 * SECOND)).isEmpty();
        assertThat(watch.current()).isEmpty();
    }

    @Test
    void treatsDistantClaimsAsSeparateFailovers() {
        claim(1.0, 7);
        assertThat(claim(60, 7)).isFalse();
        assertThat(claim(61, 7)).isFalse();
    }

    @Test
    void remembersOnlyRecentClaims() {
        assertThat(watch.isClaimed(SECOND, VIP)).isFalse();
        claim(1.0, 7);
        assertThat(watch.isClaimed(2 * SECOND, VIP)).isTrue();
        assertThat(watch.isClaimed(60 * SECOND, VIP)).isFalse();
        assertThat(watch.hasActiveConflict(2 * SECOND)).isFalse();
        claim(4.1, 7);
        assertThat(watch.hasActiveConflict(7 * SECOND)).isTrue();
    }

    @Test
    void resumesAnnouncementsAfterOneUnansweredProbe() {
        claim(1.0, 7);
        claim(4.1, 7);
        assertThat(watch.hasActiveConflict(8 * SECOND)).isFalse();
        assertThat(watch.current()).hasSize(1);
    }

    @Test
    void clearsConflictAndClaimsWhenRoleIsLost() {
        claim(1.0, 7);
        claim(4.1, 7);
        assertThat(watch.leave()).hasSize(1);
        assertThat(claim(5, 7)).isFalse();
        assertThat(watch.current()).isEmpty();
    }
}

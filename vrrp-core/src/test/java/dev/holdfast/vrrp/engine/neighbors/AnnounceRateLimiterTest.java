package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.loop.ManualTimers;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Announcement;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Priority;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AnnounceRateLimiterTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final ManualTimers timers = new ManualTimers();
    private final AnnounceRateLimiter rateLimiter = new AnnounceRateLimiter(timers);

    private record Frame(long atNanos, VipAddress vip) {}

    private final List<Frame> frames = new ArrayList<>();
    private long now;

    private final AnnounceRateLimiter.Sender sender = new AnnounceRateLimiter.Sender() {
        @Override
        public int send(VipAddress vip) {
            frames.addAll(Collections.nCopies(2, new Frame(now, vip)));
            return 2;
        }

        @Override
        public int sendQueued(VipAddress vip) {
            return send(vip);
        }
    };

    private static VipAddress vip(int number) {
        return VipAddress.parse("10.77.0." + number + "/24");
    }

    private void announce(Priority priority, String device, int vip, long intervalNanos) {
        rateLimiter.announce(now, priority, device, new Announcement(sender, vip(vip), intervalNanos));
    }

    private void pass(long nanos) {
        for (long end = now + nanos; now < end; now += SECOND / 100) {
            timers.advanceTo(now);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 40})
    void sendsFirstAnnouncementsAtOnceAndStaysBelowFifteenArpFramesPerSecondAfterward(int vips) {
        for (Priority priority : List.of(Priority.FIRST, Priority.URGENT, Priority.ROUTINE, Priority.ROUTINE)) {
            IntStream.rangeClosed(1, vips).forEach(vip -> announce(priority, "eth0." + vip % 2, vip, 0));
            pass(SECOND / 10);
        }
        pass(60 * SECOND);

        assertThat(frames).hasSize(8 * vips);
        assertThat(frames.subList(0, 2 * vips)).allMatch(frame -> frame.atNanos() == 0);
        for (int i = Math.max(14, 2 * vips); i < frames.size(); i++) {
            assertThat(frames.get(i).atNanos() - frames.get(i - 14).atNanos()).isGreaterThan(SECOND);
        }
    }

    @Test
    void sendsUrgentAnnouncementOnceAndBeforeBacklog() {
        IntStream.range(0, 50).forEach(_ -> announce(Priority.ROUTINE, "eth0", 1, 0));
        frames.clear();
        IntStream.range(0, 50).forEach(_ -> announce(Priority.URGENT, "eth1", 2, 0));
        pass(5 * SECOND);
        assertThat(frames.getFirst().vip()).isEqualTo(vip(2));
        assertThat(frames).filteredOn(frame -> frame.vip().equals(vip(2))).hasSize(2);
    }

    @Test
    void servesInterfacesInTurn() {
        IntStream.range(0, 50).forEach(_ -> announce(Priority.ROUTINE, "eth0", 1, 0));
        announce(Priority.ROUTINE, "eth1", 2, 0);
        pass(SECOND);
        assertThat(frames).extracting(Frame::vip).contains(vip(2));
    }

    @Test
    void followsConfiguredIntervalInsteadOfArpLimit() {
        IntStream.range(0, 50).forEach(_ -> announce(Priority.ROUTINE, "eth0", 1, SECOND / 100));
        pass(SECOND);
        assertThat(frames).hasSize(100);
    }

    @Test
    void refreshesFiftyAddressesPerSecondAtAnyCount() {
        for (int i = 0; i < 255; i++) {
            assertThat(rateLimiter.reserveRefresh(SECOND, 1)).isEqualTo(SECOND + i * SECOND / 50);
        }
        assertThat(rateLimiter.reserveRefresh(7 * SECOND, 100)).isEqualTo(7 * SECOND);
        assertThat(rateLimiter.reserveRefresh(7 * SECOND, 1)).isEqualTo(9 * SECOND);
    }
}

package dev.holdfast.vrrp.election;

import static dev.holdfast.vrrp.election.VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS;
import static dev.holdfast.vrrp.election.VirtualRouter.LINGER_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.election.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.election.VrrpAction.Announce;
import dev.holdfast.vrrp.election.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.election.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.election.VrrpAction.StateChanged;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the period between a planned resignation and the release of the VIPs. The router has priority 200, and sends
 * version 3 advertisements every second.
 */
class HandoverTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MILLI = 1_000_000L;
    /** A monotonic clock has an arbitrary origin. This one stays negative throughout the tests. */
    private static final long T0 = -100 * SECOND;

    private static final long WAIT = 255 * SECOND / 256 + SECOND / 4;
    private static final IpAddress OWN = IpAddress.parse("10.0.0.5");
    private static final IpAddress SUCCESSOR = IpAddress.parse("10.0.0.4");
    private static final SendAdvertisement RESIGN = new SendAdvertisement(0);
    private static final SendAdvertisement ADVERTISEMENT = new SendAdvertisement(200);
    private static final ReleaseAddresses RELEASE = new ReleaseAddresses();

    private final List<VrrpAction> actions = new ArrayList<>();
    private final VirtualRouter router = new VirtualRouter(settings(200), actions::add);

    private static RouterSettings settings(int priority) {
        return TestSettings.of(VrrpVersion.V3, OWN, priority, SECOND, true, 0, VrrpState.BACKUP);
    }

    /** Makes the router MASTER, and tells it to hand over or to leave at T0. */
    private void begin(boolean leaves) {
        router.start(T0 - 10 * SECOND);
        long due = router.deadlineNanos();
        router.timerExpired(due);
        for (long at = due + SECOND; at < T0; at += SECOND) {
            router.timerExpired(router.deadlineNanos());
        }
        actions.clear();
        if (leaves) {
            router.leave(T0);
        } else {
            router.handOver(T0);
        }
        assertThat(take()).containsExactly(RESIGN);
    }

    private void hear(long at, int priority) {
        router.advertisementReceived(at, priority, SUCCESSOR.family(), SUCCESSOR.high(), SUCCESSOR.low(), SECOND);
    }

    private List<VrrpAction> take() {
        List<VrrpAction> taken = List.copyOf(actions);
        actions.clear();
        return taken;
    }

    private static StateChanged changed(VrrpState to, TransitionReason reason) {
        return new StateChanged(VrrpState.MASTER, to, reason);
    }

    @Test
    void staysBackupAfterHandoverFollowingStall() {
        router.start(T0);
        router.timerExpired(router.deadlineNanos());
        long awake = router.deadlineNanos() + 10 * SECOND;
        router.handOver(awake);
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        for (int i = 0; i < 10; i++) {
            hear(awake + i * SECOND, 100);
        }
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        router.timerExpired(router.deadlineNanos());
        assertThat(router.state()).as("no other router is advertising").isEqualTo(VrrpState.MASTER);
    }

    @Test
    void holdsAddressesUntilSuccessorAnnouncesThem() {
        begin(false);
        assertThat(router.isHandingOver()).isTrue();

        hear(T0 + 600 * MILLI, 100);
        assertThat(take()).containsExactly(changed(VrrpState.BACKUP, TransitionReason.HANDED_OVER));
        assertThat(router.holdsAddresses()).isTrue();
        assertThat(router.isHandingOver()).isFalse();

        router.successorAnnounced(T0 + 610 * MILLI);
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 610 * MILLI + LINGER_NANOS);
        router.timerExpired(router.deadlineNanos() - 1);
        assertThat(take()).isEmpty();
        router.timerExpired(router.deadlineNanos());
        assertThat(take()).containsExactly(RELEASE);
        assertThat(router.holdsAddresses()).isFalse();
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 600 * MILLI + 3 * SECOND + 56 * SECOND / 256);
    }

    @Test
    void repeatedAnnouncementDoesNotDelayRelease() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        router.successorAnnounced(T0 + 610 * MILLI);
        router.successorAnnounced(T0 + 700 * MILLI);

        assertThat(router.deadlineNanos()).isEqualTo(T0 + 610 * MILLI + LINGER_NANOS);
    }

    @Test
    void lingersFromAdvertisementIfAnnouncementCameFirst() {
        begin(false);
        router.successorAnnounced(T0 + 600 * MILLI);
        assertThat(take()).isEmpty();
        hear(T0 + 605 * MILLI, 100);

        assertThat(router.deadlineNanos()).isEqualTo(T0 + 605 * MILLI + LINGER_NANOS);
    }

    @Test
    void releasesAddressesIfAnnouncementIsLost() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);

        assertThat(router.deadlineNanos()).isEqualTo(T0 + 600 * MILLI + ANNOUNCEMENT_TIMEOUT_NANOS);
        hear(T0 + 2 * SECOND, 100);
        assertThat(take())
                .as("any event after the deadline first releases the VIPs")
                .containsExactly(changed(VrrpState.BACKUP, TransitionReason.HANDED_OVER), RELEASE);
    }

    @Test
    void ignoresAnnouncementWithoutAdvertisement() {
        begin(false);
        router.successorAnnounced(T0 + 600 * MILLI);

        assertThat(router.isHandingOver()).isTrue();
        assertThat(router.deadlineNanos()).isEqualTo(T0 + WAIT);
    }

    @Test
    void ignoresResignationOfAnotherRouter() {
        begin(false);
        hear(T0 + 100 * MILLI, 0);

        assertThat(take()).isEmpty();
        assertThat(router.isHandingOver()).isTrue();
    }

    @Test
    void resignsTwiceThenStaysMasterWithoutSuccessor() {
        begin(false);
        router.timerExpired(T0 + WAIT);
        assertThat(take()).containsExactly(RESIGN);
        router.timerExpired(T0 + 2 * WAIT);

        assertThat(take()).containsExactly(ADVERTISEMENT, new AcquireAddresses(), new Announce());
        assertThat(router.isHandingOver()).isFalse();
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 2 * WAIT + SECOND);
    }

    @Test
    void acceptsSuccessorAfterSecondResignation() {
        begin(false);
        router.timerExpired(T0 + WAIT);
        router.timerExpired(T0 + 2 * WAIT);
        take();
        router.handOver(T0 + 5 * SECOND);
        hear(T0 + 6 * SECOND, 100);

        assertThat(take()).containsExactly(RESIGN, changed(VrrpState.BACKUP, TransitionReason.HANDED_OVER));
    }

    @Test
    void stopsOnReleaseWhenLeaving() {
        begin(true);
        hear(T0 + 600 * MILLI, 100);
        assertThat(take()).containsExactly(changed(VrrpState.INIT, TransitionReason.STOPPED));
        assertThat(router.holdsAddresses()).isTrue();
        router.successorAnnounced(T0 + 600 * MILLI);
        router.timerExpired(T0 + 600 * MILLI + LINGER_NANOS);

        assertThat(take()).containsExactly(RELEASE);
        assertThat(router.deadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void stopsAfterTwoWaitsWhenLeavingWithoutSuccessor() {
        begin(true);
        router.timerExpired(T0 + WAIT);
        router.timerExpired(T0 + 2 * WAIT);

        assertThat(take()).containsExactly(RESIGN, changed(VrrpState.INIT, TransitionReason.STOPPED), RELEASE);
    }

    @Test
    void leavesDuringHandoverWithoutResigningAgain() {
        begin(false);
        router.leave(T0 + 100 * MILLI);
        router.handOver(T0 + 200 * MILLI);
        assertThat(take()).isEmpty();
        hear(T0 + 600 * MILLI, 100);

        assertThat(take()).containsExactly(changed(VrrpState.INIT, TransitionReason.STOPPED));
    }

    @Test
    void lingersWhenLeavingAfterSuccessorAppeared() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        take();
        router.leave(T0 + 610 * MILLI);
        assertThat(take())
                .containsExactly(new StateChanged(VrrpState.BACKUP, VrrpState.INIT, TransitionReason.STOPPED));
        assertThat(router.holdsAddresses()).isTrue();
        router.timerExpired(router.deadlineNanos());

        assertThat(take()).containsExactly(RELEASE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasesImmediatelyOnStop(boolean followed) {
        begin(false);
        if (followed) {
            hear(T0 + 600 * MILLI, 100);
        }
        router.stop(T0 + 610 * MILLI);

        assertThat(take()).contains(RELEASE).doesNotContain(RESIGN);
        assertThat(router.holdsAddresses()).isFalse();
        assertThat(router.state()).isEqualTo(VrrpState.INIT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasesImmediatelyOnFault(boolean followed) {
        begin(false);
        if (followed) {
            hear(T0 + 600 * MILLI, 100);
            take();
        }
        router.faultRaised(T0 + 610 * MILLI, TransitionReason.TRACKER_FAILED);

        assertThat(take())
                .containsExactly(
                        new StateChanged(
                                followed ? VrrpState.BACKUP : VrrpState.MASTER,
                                VrrpState.FAULT,
                                TransitionReason.TRACKER_FAILED),
                        RELEASE);
    }

    @Test
    void stopsOnFaultWhileLeaving() {
        begin(true);
        router.faultRaised(T0 + 610 * MILLI, TransitionReason.TRACKER_FAILED);

        assertThat(take()).containsExactly(changed(VrrpState.INIT, TransitionReason.STOPPED), RELEASE);
    }

    @Test
    void followsLowerPriorityUntilItIsSilent() {
        begin(false);
        for (int i = 0; i < 20; i++) {
            hear(T0 + (600 + 1000 * i) * MILLI, 100);
            router.timerExpired(T0 + (1200 + 1000 * i) * MILLI);
        }
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(router.isPreemptionSuspended()).isTrue();
        take();

        router.timerExpired(router.deadlineNanos());
        assertThat(take())
                .first()
                .isEqualTo(new StateChanged(VrrpState.BACKUP, VrrpState.MASTER, TransitionReason.MASTER_DOWN));
        assertThat(router.isPreemptionSuspended()).isFalse();
    }

    @Test
    void followsLowerPriorityUntilItResigns() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        hear(T0 + 5 * SECOND / 2, 0);
        hear(T0 + 5 * SECOND / 2 + 1, 50);

        assertThat(router.isPreemptionSuspended()).isFalse();
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 5 * SECOND / 2 + 56 * SECOND / 256);
    }

    @Test
    void followsLowerPriorityUntilReload() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        router.resumePreemption(T0 + SECOND);
        hear(T0 + 1600 * MILLI, 100);
        hear(T0 + 2600 * MILLI, 100);
        hear(T0 + 3600 * MILLI, 100);
        take();
        router.timerExpired(T0 + 4 * SECOND);

        assertThat(take())
                .first()
                .isEqualTo(new StateChanged(
                        VrrpState.BACKUP, VrrpState.MASTER, TransitionReason.PREEMPTED_LOWER_PRIORITY));
    }

    @Test
    void staysBackupAfterFaultClears() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        router.faultRaised(T0 + SECOND, TransitionReason.TRACKER_FAILED);
        router.priorityChanged(T0 + SECOND, 255);
        router.faultCleared(T0 + 2 * SECOND);
        assertThat(router.state())
                .as("stays BACKUP even with the owner's priority")
                .isEqualTo(VrrpState.BACKUP);
        for (int i = 2; i < 20; i++) {
            hear(T0 + i * SECOND + 600 * MILLI, 100);
            router.timerExpired(T0 + (i + 1) * SECOND);
        }

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void keepsAddressesWhenRetakingRoleFromSuccessor() {
        begin(false);
        hear(T0 + 600 * MILLI, 100);
        hear(T0 + 610 * MILLI, 0);
        take();
        router.timerExpired(T0 + 610 * MILLI + 56 * SECOND / 256);

        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
        assertThat(take()).doesNotContain(RELEASE);
        router.timerExpired(T0 + 600 * MILLI + ANNOUNCEMENT_TIMEOUT_NANOS);
        assertThat(take()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, INIT, STOPPED", "false, BACKUP, STALLED"})
    void givesUpRoleAfterStallDuringHandover(boolean leaves, VrrpState to, TransitionReason reason) {
        begin(leaves);
        router.timerExpired(T0 + WAIT + router.masterDownNanos() + 1);

        assertThat(take()).containsExactly(changed(to, reason), RELEASE);
    }

    @Test
    void doesNotAdvertiseChangedValuesDuringHandover() {
        begin(false);
        router.priorityChanged(T0 + 1, 150);
        router.reconfigure(T0 + 2, settings(120));

        assertThat(take()).isEmpty();
        assertThat(router.effectivePriority()).isEqualTo(120);
    }

    @Test
    void groupMemberLeavesOnceAnotherHasSuccessor() {
        begin(false);
        router.becomeBackup(T0 + 700 * MILLI);
        assertThat(take()).isEmpty();
        router.timerExpired(T0 + WAIT);
        router.timerExpired(T0 + 2 * WAIT);

        assertThat(take()).containsExactly(RESIGN, changed(VrrpState.BACKUP, TransitionReason.SYNC_GROUP), RELEASE);
    }
}

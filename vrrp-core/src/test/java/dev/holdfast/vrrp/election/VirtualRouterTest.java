package dev.holdfast.vrrp.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import dev.holdfast.vrrp.election.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.election.VrrpAction.StateChanged;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests sequences of events. {@link VirtualRouterTableTest} covers single transitions. */
class VirtualRouterTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MILLI = 1_000_000L;
    private static final long T0 = 77 * SECOND;
    private static final IpAddress OWN = IpAddress.parse("10.0.0.5");
    private static final IpAddress OTHER = IpAddress.parse("10.0.0.9");

    private final List<VrrpAction> actions = new ArrayList<>();

    @Test
    void higherPriorityPreempts() {
        VirtualRouter router = started(v3(150));
        for (int i = 1; i <= 3; i++) {
            advertisement(router, T0 + i * SECOND, 100, SECOND);
        }
        long due = T0 + 3 * SECOND + 106 * SECOND / 256;
        assertThat(router.deadlineNanos()).isEqualTo(due);

        router.timerExpired(due);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.PREEMPTED_LOWER_PRIORITY);
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "3, 0", "6, 0"})
    void sendsFinalAdvertisementUnlessTheWinnerHasAMuchLongerInterval(int winnerSeconds, int advertisements) {
        VirtualRouter router = started(v3(100));
        long takeover = router.deadlineNanos();
        router.timerExpired(takeover);
        actions.clear();

        advertisement(router, takeover + MILLI, 150, winnerSeconds * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(actions)
                .filteredOn(VrrpAction.SendAdvertisement.class::isInstance)
                .hasSize(advertisements);
    }

    @Test
    void staysBackupUntilHealthIsKnownOrMasterIsGone() {
        VirtualRouter router = started(v3(150));
        router.setInDoubt(true);
        for (int i = 1; i <= 20; i++) {
            advertisement(router, T0 + i * SECOND, 100, SECOND);
            router.timerExpired(T0 + i * SECOND + SECOND / 2);
        }
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);

        router.timerExpired(router.deadlineNanos());
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void takesOverAfterLowerBackupWhileHealthIsUnknown(int lastAdvertisement) {
        VirtualRouter doubting = started(v3(150));
        VirtualRouter healthy = started(v3(80));
        doubting.setInDoubt(true);
        for (VirtualRouter router : List.of(doubting, healthy)) {
            advertisement(router, T0 + SECOND, 100, SECOND);
            advertisement(router, T0 + 2 * SECOND, lastAdvertisement, SECOND);
        }
        assertThat(doubting.deadlineNanos() - healthy.deadlineNanos())
                .isCloseTo(79 * SECOND / 256 + 106 * (SECOND / 5) / 256, within(1L));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 110})
    void lastResortsTakeOverInOrderOfConfiguredPriority(int lastAdvertisement) {
        VirtualRouter first = started(v3(100));
        VirtualRouter second = started(v3(90));
        for (VirtualRouter router : List.of(first, second)) {
            router.setInDoubt(true);
            router.priorityChanged(T0, 1);
            advertisement(router, T0 + SECOND, 110, SECOND);
            advertisement(router, T0 + 2 * SECOND, lastAdvertisement, SECOND);
        }
        assertThat(second.deadlineNanos() - first.deadlineNanos()).isEqualTo(7_812_500);
    }

    @Test
    void unheardMasterYieldsUntilRivalIsGone() {
        VirtualRouter router = started(v3(150));
        router.timerExpired(router.deadlineNanos());
        long now = router.deadlineNanos();
        router.setCanSend(false);
        advertisement(router, now, 100, SECOND);
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.NOT_HEARD);
        for (int i = 1; i <= 20; i++) {
            advertisement(router, now + i * SECOND, 100, SECOND);
            router.timerExpired(now + i * SECOND + SECOND / 2);
        }
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);

        router.timerExpired(router.deadlineNanos());
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void waitsForConfiguredNumberOfMissedAdvertisements() {
        VirtualRouter router = started(
                new RouterSettings(VrrpVersion.V3, OWN, 100, SECOND, true, 0, VrrpState.BACKUP, false, true, 10));
        advertisement(router, T0, 200, SECOND / 10);

        assertThat(router.deadlineNanos()).isEqualTo(T0 + SECOND + 156 * (SECOND / 10) / 256);
    }

    @Test
    void longerDownTimerDoesNotDelayStallDetection() {
        VirtualRouter router = started(
                new RouterSettings(VrrpVersion.V3, OWN, 100, SECOND, true, 0, VrrpState.BACKUP, false, true, 10));
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 10 * SECOND + 156 * SECOND / 256);
        assertThat(router.masterDownNanos()).isEqualTo(router.deadlineNanos() - T0);
        router.timerExpired(router.deadlineNanos());
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);

        router.timerExpired(router.deadlineNanos() + 4 * SECOND);
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.STALLED);
    }

    @Test
    void takesOverSkewTimeAfterResignation() {
        VirtualRouter router = started(v3(100));
        advertisement(router, T0 + SECOND, 200, SECOND / 10);
        advertisement(router, T0 + SECOND + MILLI, 0, SECOND);
        // The skew time is based on the previously adopted interval, because a resignation's interval is ignored.
        long due = T0 + SECOND + MILLI + 156 * (SECOND / 10) / 256;
        assertThat(router.deadlineNanos()).isEqualTo(due);

        router.timerExpired(due);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
    }

    @Test
    void staysBackupIfSuccessorIsHeardAfterResignation() {
        VirtualRouter router = started(v3(100));
        advertisement(router, T0, 200, SECOND);
        advertisement(router, T0 + 1, 0, SECOND);
        advertisement(router, T0 + 2, 150, SECOND);

        router.timerExpired(T0 + SECOND);
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);

        router.timerExpired(router.deadlineNanos());
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
    }

    @Test
    void leavesLiveMasterAloneWithoutPreemption() {
        VirtualRouter router = started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, false, 0, VrrpState.BACKUP));
        for (int i = 1; i <= 20; i++) {
            advertisement(router, T0 + i * SECOND, 100, SECOND);
            router.timerExpired(T0 + i * SECOND + SECOND / 2);
        }

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 23 * SECOND + 106 * SECOND / 256);
    }

    @Test
    void replacesSilentMasterWithoutPreemption() {
        VirtualRouter router = started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, false, 0, VrrpState.BACKUP));
        advertisement(router, T0, 100, SECOND);

        router.timerExpired(T0 + 4 * SECOND);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
    }

    @Test
    void resolvesTwoMastersWithoutPreemption() {
        RouterSettings settings = TestSettings.of(VrrpVersion.V3, OWN, 100, SECOND, false, 0, VrrpState.BACKUP);
        VirtualRouter router = started(settings);
        router.timerExpired(T0 + 4 * SECOND);

        advertisement(router, T0 + 5 * SECOND, 101, SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void preferredHolderPreemptsDespitePreemptSetting() {
        // keepalived clears nopreempt and preempt_delay of an instance with initial state MASTER.
        VirtualRouter router =
                started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, false, 60 * SECOND, VrrpState.MASTER));
        advertisement(router, T0 + 3 * SECOND, 100, SECOND);

        router.timerExpired(T0 + 4 * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void listensFirstDespiteInitialStateMaster() {
        VirtualRouter router = started(TestSettings.of(VrrpVersion.V2, OWN, 100, SECOND, true, 0, VrrpState.MASTER));

        // keepalived 2.2.7, state MASTER, priority 100: first advertisement 3.6094 s after the start.
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(router.deadlineNanos() - T0).isEqualTo(3_609_375_000L);
    }

    @Test
    void preemptsOnlyAfterDelayAndDownTimer() {
        VirtualRouter router =
                started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, true, 5 * SECOND, VrrpState.BACKUP));
        long now = T0;
        while (router.state() == VrrpState.BACKUP) {
            now += SECOND;
            advertisement(router, now, 100, SECOND);
            router.timerExpired(now + SECOND / 2);
        }

        // The MASTER is first heard at 1 s, so the delay ends at 6 s. The last advertisement that counts arrives at 5
        // s, and is followed by three intervals and 0.41 s of skew time.
        assertThat(now + SECOND / 2).isEqualTo(T0 + 8 * SECOND + SECOND / 2);
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.PREEMPTED_LOWER_PRIORITY);
    }

    @Test
    void replacesSilentMasterDuringPreemptDelay() {
        VirtualRouter router =
                started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, true, 1000 * SECOND, VrrpState.BACKUP));
        advertisement(router, T0 + SECOND, 100, SECOND);

        router.timerExpired(T0 + 5 * SECOND);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
    }

    @Test
    void higherPriorityRestartsPreemptDelay() {
        VirtualRouter router =
                started(TestSettings.of(VrrpVersion.V3, OWN, 150, SECOND, true, 5 * SECOND, VrrpState.BACKUP));
        advertisement(router, T0, 100, SECOND);
        advertisement(router, T0 + 4 * SECOND, 200, SECOND);
        advertisement(router, T0 + 5 * SECOND, 100, SECOND);
        advertisement(router, T0 + 6 * SECOND, 100, SECOND);

        assertThat(router.deadlineNanos()).isEqualTo(T0 + 9 * SECOND + 106 * SECOND / 256);
    }

    @Test
    void ownerBecomesMasterAtStartAndAfterFault() {
        VirtualRouter router =
                started(TestSettings.of(VrrpVersion.V2, OWN, 255, SECOND, false, 9 * SECOND, VrrpState.BACKUP));
        assertThat(actions)
                .containsExactly(
                        new StateChanged(VrrpState.INIT, VrrpState.MASTER, TransitionReason.ADDRESS_OWNER),
                        new SendAdvertisement(255),
                        new VrrpAction.AcquireAddresses(),
                        new VrrpAction.Announce());

        router.faultRaised(T0 + 1, TransitionReason.INTERFACE_DOWN);
        router.faultCleared(T0 + 2);

        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void yieldedOwnerStaysBackupOnReload() {
        RouterSettings owner = TestSettings.of(VrrpVersion.V3, OWN, 255, SECOND, true, 0, VrrpState.BACKUP);
        VirtualRouter router = started(owner);
        advertisement(router, T0 + 1, 255, SECOND);
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.HIGHER_ADDRESS);

        router.reconfigure(T0 + 2, TestSettings.of(VrrpVersion.V3, OWN, 255, SECOND, true, SECOND, VrrpState.BACKUP));

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void version3UsesMastersInterval() {
        VirtualRouter router = started(v3(100));

        advertisement(router, T0, 200, 4 * SECOND);
        assertThat(router.deadlineNanos() - T0).isEqualTo(4 * 3_609_375_000L);
        assertThat(router.masterDownNanos()).isEqualTo(4 * 3_609_375_000L);

        router.timerExpired(router.deadlineNanos());
        assertThat(router.activeIntervalNanos()).isEqualTo(SECOND);
    }

    @Test
    void version2UsesOwnInterval() {
        VirtualRouter router = started(TestSettings.of(VrrpVersion.V2, OWN, 100, SECOND, true, 0, VrrpState.BACKUP));

        advertisement(router, T0, 200, 4 * SECOND);

        assertThat(router.deadlineNanos() - T0).isEqualTo(3_609_375_000L);
    }

    @Test
    void forgetsAdvertisementsHeardBeforeFault() {
        VirtualRouter router = started(v3(100));
        advertisement(router, T0, 200, 40 * SECOND);
        router.faultRaised(T0 + 1, TransitionReason.TRACKER_FAILED);

        router.faultCleared(T0 + 2);

        assertThat(router.deadlineNanos() - (T0 + 2)).isEqualTo(3_609_375_000L);
    }

    @Test
    void keepsFaultRaisedBeforeStart() {
        VirtualRouter router = new VirtualRouter(v3(100), actions::add);
        router.faultRaised(T0, TransitionReason.INTERFACE_DOWN);

        router.start(T0 + 1);
        assertThat(lastChange())
                .isEqualTo(new StateChanged(VrrpState.INIT, VrrpState.FAULT, TransitionReason.INTERFACE_DOWN));

        router.faultCleared(T0 + 2);
        assertThat(lastChange())
                .isEqualTo(new StateChanged(VrrpState.FAULT, VrrpState.BACKUP, TransitionReason.FAULT_CLEARED));
    }

    @Test
    void avoidsAdvertisementStormWithRival() {
        VirtualRouter router = started(v3(100));
        router.timerExpired(T0 + 4 * SECOND);
        actions.clear();
        for (int i = 0; i < 1000; i++) {
            advertisement(router, T0 + 4 * SECOND + i * MILLI, 50, SECOND);
        }

        assertThat(actions).filteredOn(new SendAdvertisement(100)::equals).hasSize(2);
        assertThat(actions).filteredOn(new VrrpAction.Announce()::equals).hasSize(1000);
    }

    @Test
    void answersEachPeriodicAdvertisementOfFasterRival() {
        VirtualRouter router = started(v3(100));
        router.timerExpired(T0 + 4 * SECOND);
        actions.clear();
        for (int i = 0; i < 100; i++) {
            advertisement(router, T0 + 4 * SECOND + i * 10L * MILLI, 50, 10 * MILLI);
        }

        assertThat(actions).filteredOn(new SendAdvertisement(100)::equals).hasSize(100);
    }

    @Test
    void ownerListensAfterStall() {
        VirtualRouter router = started(v3(255));
        long down = 3 * SECOND + SECOND / 256;
        actions.clear();

        router.timerExpired(T0 + 10 * SECOND);
        assertThat(actions)
                .containsExactly(
                        new StateChanged(VrrpState.MASTER, VrrpState.BACKUP, TransitionReason.STALLED),
                        new VrrpAction.ReleaseAddresses());
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 10 * SECOND + down);

        advertisement(router, T0 + 11 * SECOND, 100, SECOND);
        router.timerExpired(T0 + 10 * SECOND + down);
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void stalledMasterYieldsToSuccessorWithoutAdvertisement() {
        VirtualRouter router = started(TestSettings.of(VrrpVersion.V3, OWN, 100, SECOND, false, 0, VrrpState.BACKUP));
        router.timerExpired(T0 + 4 * SECOND);
        actions.clear();

        // The successor's advertisements were queued in the socket, so the router sees them first when it resumes.
        for (int i = 0; i < 3; i++) {
            advertisement(router, T0 + 20 * SECOND, 50, SECOND);
        }
        router.timerExpired(T0 + 20 * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(actions).filteredOn(SendAdvertisement.class::isInstance).isEmpty();
        assertThat(lastChange().reason()).isEqualTo(TransitionReason.STALLED);
    }

    @Test
    void takesOverEvenIfTimerIsAlwaysLate() {
        VirtualRouter router = started(v3(100));

        router.timerExpired(router.deadlineNanos() + 2 * SECOND);
        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);

        router.timerExpired(router.deadlineNanos() + 2 * SECOND);
        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void listensAgainAfterStallIfAdvertisementCameInBetween() {
        VirtualRouter router = started(v3(100));
        router.timerExpired(router.deadlineNanos() + 2 * SECOND);
        advertisement(router, router.deadlineNanos() - 1, 200, SECOND);

        router.timerExpired(router.deadlineNanos() + 2 * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void measuresStallFromLastAdvertisementSent() {
        VirtualRouter router = started(v3(255));
        // The timer is nearly one interval late, so the advertisement goes out 0.9 s after it was due.
        router.timerExpired(T0 + SECOND + 900 * MILLI);

        router.timerExpired(T0 + SECOND + 900 * MILLI + 3 * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.MASTER);
    }

    @ParameterizedTest
    @CsvSource({
        "false, false,  99, 'SendAdvertisement Announce'",
        "false, false, 100, 'StateChanged ReleaseAddresses'",
        "false, false, 101, 'StateChanged ReleaseAddresses'",
        "false, false,   0, 'SendAdvertisement'",
        "true,  false,  99, 'Announce'",
        "true,  false, 101, 'StateChanged ReleaseAddresses'",
        "true,  false,   0, 'SendAdvertisement'",
        "false, true,   99, 'SendAdvertisement Announce'",
        "false, true,  100, 'SendAdvertisement StateChanged ReleaseAddresses'",
        "false, true,  101, 'SendAdvertisement StateChanged ReleaseAddresses'",
        "true,  true,   99, 'Announce'"
    })
    void answersRivalMastersAsConfigured(
            boolean noAdvertisement, boolean sendAdvertisement, int priority, String expected) {
        VirtualRouter router = started(TestSettings.of(
                VrrpVersion.V3, OWN, 100, SECOND, true, 0, VrrpState.BACKUP, noAdvertisement, sendAdvertisement));
        router.timerExpired(router.deadlineNanos());
        actions.clear();

        advertisement(router, T0 + 4 * SECOND, priority, SECOND);

        assertThat(actions)
                .extracting(action -> action.getClass().getSimpleName())
                .containsExactly(expected.split(" "));
    }

    @Test
    void restartsAfterStop() {
        VirtualRouter router = started(v3(100));
        router.timerExpired(T0 + 4 * SECOND);
        router.stop(T0 + 5 * SECOND);
        router.stop(T0 + 5 * SECOND);

        router.start(T0 + 6 * SECOND);

        assertThat(router.state()).isEqualTo(VrrpState.BACKUP);
        assertThat(router.deadlineNanos()).isEqualTo(T0 + 6 * SECOND + 3_609_375_000L);
        assertThat(actions).filteredOn(new SendAdvertisement(0)::equals).hasSize(1);
    }

    @Test
    void takesOverWhenPriorityRisesAboveMaster() {
        VirtualRouter router = started(v3(90));
        advertisement(router, T0, 100, SECOND);
        router.priorityChanged(T0 + 1, 110);
        for (int i = 1; i <= 3; i++) {
            advertisement(router, T0 + i * SECOND, 100, SECOND);
        }

        router.timerExpired(T0 + 3 * SECOND + 146 * SECOND / 256);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.PREEMPTED_LOWER_PRIORITY);
        assertThat(actions).contains(new SendAdvertisement(110));
    }

    @Test
    void keepsTrackerWeightAcrossReload() {
        VirtualRouter router = started(v3(100));
        router.priorityChanged(T0, 80);

        router.reconfigure(T0 + 1, TestSettings.of(VrrpVersion.V3, OWN, 100, SECOND, false, 0, VrrpState.BACKUP));
        assertThat(router.effectivePriority()).isEqualTo(80);

        router.reconfigure(T0 + 2, v3(120));
        assertThat(router.effectivePriority()).isEqualTo(120);
    }

    @Test
    void waitsForSlowerMasterAfterReloadToShorterInterval() {
        VirtualRouter router = started(v3(100));
        advertisement(router, T0, 200, 2 * SECOND);

        router.reconfigure(T0 + 1, TestSettings.of(VrrpVersion.V3, OWN, 100, SECOND / 10, true, 0, VrrpState.BACKUP));

        assertThat(router.deadlineNanos() - (T0 + 1)).isEqualTo(2 * 3_609_375_000L);
    }

    @Test
    void priorityHigherByOneWinsAt10Millis() {
        RouterSettings ten = TestSettings.of(VrrpVersion.V3, OWN, 100, 10 * MILLI, true, 0, VrrpState.BACKUP);
        VirtualRouter lower = started(ten);
        VirtualRouter higher =
                started(TestSettings.of(VrrpVersion.V3, OTHER, 101, 10 * MILLI, true, 0, VrrpState.BACKUP));

        assertThat(lower.deadlineNanos() - higher.deadlineNanos()).isBetween(39_062L, 39_063L);
    }

    @Test
    void lateTimersCauseNoDrift() {
        VirtualRouter router = started(v3(255));
        long due = router.deadlineNanos();
        for (int i = 0; i < 100; i++) {
            router.timerExpired(router.deadlineNanos() + 3 * MILLI);
        }

        assertThat(router.deadlineNanos()).isEqualTo(due + 100 * SECOND);
    }

    @Test
    void comparesAddressesAsUnsigned() {
        VirtualRouter low = started(
                TestSettings.of(VrrpVersion.V3, IpAddress.parse("fe80::1"), 255, SECOND, true, 0, VrrpState.BACKUP));
        IpAddress highest = IpAddress.parse("fe80::ffff:ffff:ffff:ffff");

        low.advertisementReceived(T0 + 1, 255, IpFamily.IPV6, highest.high(), highest.low(), SECOND);

        assertThat(lastChange().reason()).isEqualTo(TransitionReason.HIGHER_ADDRESS);
    }

    @ParameterizedTest
    @CsvSource({
        "V3, 0,   1000000000, 0, BACKUP, 'priority must be 1..255, not 0'",
        "V3, 256, 1000000000, 0, BACKUP, 'priority must be 1..255, not 256'",
        "V3, 100, 5000000, 0, BACKUP, 'in steps of 10 ms'",
        "V2, 100, 100000000, 0, BACKUP, 'whole seconds'",
        "V3, 100, 1000000000, -1, BACKUP, 'preempt delay must be 0..1000 s'",
        "V3, 100, 1000000000, 1000000000001, BACKUP, 'preempt delay must be 0..1000 s'",
        "V3, 100, 1000000000, 0, FAULT, 'initial state must be BACKUP or MASTER, not FAULT'"
    })
    void rejectsSettingsOutOfRange(
            VrrpVersion version, int priority, long interval, long delay, VrrpState initial, String accepted) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestSettings.of(version, OWN, priority, interval, true, delay, initial))
                .withMessageContaining(accepted);
    }

    @Test
    void rejectsVersion2OverIpv6() {
        IpAddress ipv6 = IpAddress.parse("fe80::1");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestSettings.of(VrrpVersion.V2, ipv6, 100, SECOND, true, 0, VrrpState.BACKUP));
    }

    @Test
    void rejectsPriorityOutOfRange() {
        VirtualRouter router = started(v3(100));

        assertThatIllegalArgumentException().isThrownBy(() -> router.priorityChanged(T0, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> router.priorityChanged(T0, 256));
        assertThat(router.effectivePriority()).isEqualTo(100);
    }

    private VirtualRouter started(RouterSettings settings) {
        VirtualRouter router = new VirtualRouter(settings, actions::add);
        router.start(T0);
        return router;
    }

    private static RouterSettings v3(int priority) {
        return TestSettings.of(VrrpVersion.V3, OWN, priority, SECOND, true, 0, VrrpState.BACKUP);
    }

    private static void advertisement(VirtualRouter router, long now, int priority, long interval) {
        router.advertisementReceived(now, priority, OTHER.family(), OTHER.high(), OTHER.low(), interval);
    }

    private StateChanged lastChange() {
        return actions.stream()
                .filter(StateChanged.class::isInstance)
                .map(StateChanged.class::cast)
                .reduce((_, last) -> last)
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"3, 1500, BACKUP", "15, 1500, MASTER", "15, 2900, MASTER", "15, 3200, BACKUP", "100, 3200, BACKUP"})
    void longerDownTimerToleratesStallOfThreeSeconds(int advertisements, long stallMillis, VrrpState expected) {
        VirtualRouter stalled = new VirtualRouter(
                new RouterSettings(
                        VrrpVersion.V3,
                        IpAddress.parse("10.0.0.1"),
                        100,
                        200_000_000,
                        false,
                        0,
                        VrrpState.BACKUP,
                        false,
                        true,
                        advertisements),
                _ -> {});
        stalled.start(0);
        long elected = stalled.deadlineNanos();
        stalled.timerExpired(elected);

        stalled.timerExpired(elected + stallMillis * 1_000_000);

        assertThat(stalled.state()).isEqualTo(expected);
    }
}

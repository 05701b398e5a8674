package dev.holdfast.vrrp.election;

import static dev.holdfast.vrrp.election.TransitionReason.ADDRESS_OWNER;
import static dev.holdfast.vrrp.election.TransitionReason.FAULT_CLEARED;
import static dev.holdfast.vrrp.election.TransitionReason.HIGHER_ADDRESS;
import static dev.holdfast.vrrp.election.TransitionReason.HIGHER_PRIORITY;
import static dev.holdfast.vrrp.election.TransitionReason.INTERFACE_DOWN;
import static dev.holdfast.vrrp.election.TransitionReason.MASTER_DOWN;
import static dev.holdfast.vrrp.election.TransitionReason.STALLED;
import static dev.holdfast.vrrp.election.TransitionReason.STARTED;
import static dev.holdfast.vrrp.election.TransitionReason.STOPPED;
import static dev.holdfast.vrrp.election.TransitionReason.TRACKER_FAILED;
import static dev.holdfast.vrrp.election.VrrpState.BACKUP;
import static dev.holdfast.vrrp.election.VrrpState.FAULT;
import static dev.holdfast.vrrp.election.VrrpState.INIT;
import static dev.holdfast.vrrp.election.VrrpState.MASTER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.election.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.election.VrrpAction.Announce;
import dev.holdfast.vrrp.election.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.election.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.election.VrrpAction.StateChanged;
import dev.holdfast.vrrp.election.VrrpEvent.AdvertisementReceived;
import dev.holdfast.vrrp.election.VrrpEvent.FaultCleared;
import dev.holdfast.vrrp.election.VrrpEvent.FaultRaised;
import dev.holdfast.vrrp.election.VrrpEvent.Handover;
import dev.holdfast.vrrp.election.VrrpEvent.Leave;
import dev.holdfast.vrrp.election.VrrpEvent.PriorityChanged;
import dev.holdfast.vrrp.election.VrrpEvent.Reconfigured;
import dev.holdfast.vrrp.election.VrrpEvent.ResumePreemption;
import dev.holdfast.vrrp.election.VrrpEvent.Start;
import dev.holdfast.vrrp.election.VrrpEvent.Stop;
import dev.holdfast.vrrp.election.VrrpEvent.SuccessorAnnounced;
import dev.holdfast.vrrp.election.VrrpEvent.TimerExpired;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Tests every event in every state, and checks the next state, the actions and the next deadline. The router uses
 * version 3, priority 100, an interval of one second, the address 10.0.0.5 and preemption.
 */
class VirtualRouterTableTest {
    /** A monotonic clock has an arbitrary origin. This one crosses zero during the tests. */
    private static final long T0 = -2_000_000_000L;

    private static final long SECOND = 1_000_000_000L;
    private static final long SKEW = 609_375_000L;
    private static final long MASTER_DOWN_TIME = 3 * SECOND + SKEW;
    private static final long STALL_TIME = MASTER_DOWN_TIME + 1;
    /** How long a handover waits for a successor: the longest Skew_Time plus a margin for network delay. */
    private static final long SUCCESSOR_TIME = 255 * SECOND / 256 + SECOND / 4;

    private static final long NEVER = Long.MIN_VALUE;

    private static final IpAddress LOWER = IpAddress.parse("10.0.0.4");
    private static final IpAddress OWN = IpAddress.parse("10.0.0.5");
    private static final IpAddress HIGHER = IpAddress.parse("10.0.0.6");

    private static final SendAdvertisement ADVERTISEMENT = new SendAdvertisement(100);
    private static final SendAdvertisement RESIGN = new SendAdvertisement(0);
    private static final AcquireAddresses ACQUIRE = new AcquireAddresses();
    private static final ReleaseAddresses RELEASE = new ReleaseAddresses();
    private static final Announce ANNOUNCE = new Announce();

    private static final RouterSettings SETTINGS = TestSettings.of(VrrpVersion.V3, OWN, 100, SECOND, true, 0, BACKUP);

    private static final RouterSettings SLOWER = TestSettings.of(VrrpVersion.V3, OWN, 100, 2 * SECOND, true, 0, BACKUP);
    private static final RouterSettings STRONGER = TestSettings.of(VrrpVersion.V3, OWN, 200, SECOND, true, 0, BACKUP);
    private static final RouterSettings OWNER = TestSettings.of(VrrpVersion.V3, OWN, 255, SECOND, true, 0, BACKUP);

    /**
     * One transition.
     *
     * @param from the state before the event
     * @param after the time from entering that state to the event, in nanoseconds
     * @param event the event
     * @param to the expected state
     * @param due the expected time from the event to the next deadline, in nanoseconds, or NEVER
     * @param actions the expected actions
     */
    record Row(VrrpState from, long after, VrrpEvent event, VrrpState to, long due, List<VrrpAction> actions) {
        @Override
        public String toString() {
            return from + " + " + event + " after " + after / 1_000_000 + " ms -> " + to;
        }
    }

    static final List<Row> ROWS = List.of(
            row(INIT, 0, new Start(), BACKUP, MASTER_DOWN_TIME, changed(INIT, BACKUP, STARTED)),
            row(INIT, 0, advertisement(0, HIGHER), INIT, NEVER),
            row(INIT, 0, advertisement(200, HIGHER), INIT, NEVER),
            row(INIT, 0, advertisement(50, HIGHER), INIT, NEVER),
            row(INIT, 0, new TimerExpired(), INIT, NEVER),
            row(INIT, 0, new PriorityChanged(50), INIT, NEVER),
            row(INIT, 0, new PriorityChanged(255), INIT, NEVER),
            row(INIT, 0, new FaultRaised(TRACKER_FAILED), INIT, NEVER),
            row(INIT, 0, new FaultCleared(), INIT, NEVER),
            row(INIT, 0, new Reconfigured(SLOWER), INIT, NEVER),
            row(INIT, 0, new Stop(), INIT, NEVER),
            row(INIT, 0, new Leave(), INIT, NEVER),
            row(INIT, 0, new Handover(), INIT, NEVER),
            row(INIT, 0, new SuccessorAnnounced(), INIT, NEVER),
            row(INIT, 0, new ResumePreemption(), INIT, NEVER),
            //
            row(BACKUP, SECOND, new Start(), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, advertisement(0, LOWER), BACKUP, SKEW),
            row(BACKUP, SECOND, advertisement(0, OWN), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, advertisement(101, LOWER), BACKUP, MASTER_DOWN_TIME),
            row(BACKUP, SECOND, advertisement(255, LOWER), BACKUP, MASTER_DOWN_TIME),
            row(BACKUP, SECOND, advertisement(100, LOWER), BACKUP, MASTER_DOWN_TIME),
            row(BACKUP, SECOND, advertisement(100, HIGHER), BACKUP, MASTER_DOWN_TIME),
            row(BACKUP, SECOND, advertisement(100, OWN), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, advertisement(99, HIGHER), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, advertisement(1, HIGHER), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, new AdvertisementReceived(101, LOWER, 2 * SECOND), BACKUP, 2 * MASTER_DOWN_TIME),
            row(BACKUP, MASTER_DOWN_TIME - 1, new TimerExpired(), BACKUP, 1),
            row(
                    BACKUP,
                    MASTER_DOWN_TIME,
                    new TimerExpired(),
                    MASTER,
                    SECOND,
                    changed(BACKUP, MASTER, MASTER_DOWN),
                    ADVERTISEMENT,
                    ACQUIRE,
                    ANNOUNCE),
            row(
                    BACKUP,
                    MASTER_DOWN_TIME + SECOND,
                    new TimerExpired(),
                    MASTER,
                    SECOND,
                    changed(BACKUP, MASTER, MASTER_DOWN),
                    ADVERTISEMENT,
                    ACQUIRE,
                    ANNOUNCE),
            // The timer is so late that the router may have missed a live MASTER, so it listens again.
            row(BACKUP, MASTER_DOWN_TIME + SECOND + 1, new TimerExpired(), BACKUP, MASTER_DOWN_TIME),
            row(BACKUP, SECOND, new PriorityChanged(200), BACKUP, 2 * SECOND + 56 * SECOND / 256),
            row(BACKUP, SECOND, new PriorityChanged(50), BACKUP, 2 * SECOND + 206 * SECOND / 256),
            row(BACKUP, SECOND, new PriorityChanged(100), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(
                    BACKUP,
                    SECOND,
                    new PriorityChanged(255),
                    MASTER,
                    SECOND,
                    changed(BACKUP, MASTER, ADDRESS_OWNER),
                    new SendAdvertisement(255),
                    ACQUIRE,
                    ANNOUNCE),
            row(BACKUP, SECOND, new FaultRaised(TRACKER_FAILED), FAULT, NEVER, changed(BACKUP, FAULT, TRACKER_FAILED)),
            row(BACKUP, SECOND, new FaultCleared(), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, new Reconfigured(SETTINGS), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, new Reconfigured(SLOWER), BACKUP, 2 * MASTER_DOWN_TIME),
            row(BACKUP, SECOND, new Reconfigured(STRONGER), BACKUP, 2 * SECOND + 56 * SECOND / 256),
            row(
                    BACKUP,
                    SECOND,
                    new Reconfigured(OWNER),
                    MASTER,
                    SECOND,
                    changed(BACKUP, MASTER, ADDRESS_OWNER),
                    new SendAdvertisement(255),
                    ACQUIRE,
                    ANNOUNCE),
            row(BACKUP, SECOND, new Stop(), INIT, NEVER, changed(BACKUP, INIT, STOPPED)),
            row(BACKUP, SECOND, new Leave(), INIT, NEVER, changed(BACKUP, INIT, STOPPED)),
            row(BACKUP, SECOND, new Handover(), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, new SuccessorAnnounced(), BACKUP, MASTER_DOWN_TIME - SECOND),
            row(BACKUP, SECOND, new ResumePreemption(), BACKUP, MASTER_DOWN_TIME - SECOND),
            //
            row(MASTER, 1, new Start(), MASTER, SECOND - 1),
            row(MASTER, 1, advertisement(0, LOWER), MASTER, SECOND, ADVERTISEMENT),
            row(MASTER, 1, advertisement(0, HIGHER), MASTER, SECOND, ADVERTISEMENT),
            row(MASTER, 1, advertisement(99, HIGHER), MASTER, SECOND, ADVERTISEMENT, ANNOUNCE),
            row(MASTER, 1, advertisement(100, LOWER), MASTER, SECOND, ADVERTISEMENT, ANNOUNCE),
            row(MASTER, 1, advertisement(100, OWN), MASTER, SECOND - 1),
            row(MASTER, 1, advertisement(200, OWN), MASTER, SECOND - 1),
            row(
                    MASTER,
                    1,
                    advertisement(100, HIGHER),
                    BACKUP,
                    MASTER_DOWN_TIME,
                    ADVERTISEMENT,
                    changed(MASTER, BACKUP, HIGHER_ADDRESS),
                    RELEASE),
            row(
                    MASTER,
                    1,
                    advertisement(101, LOWER),
                    BACKUP,
                    MASTER_DOWN_TIME,
                    ADVERTISEMENT,
                    changed(MASTER, BACKUP, HIGHER_PRIORITY),
                    RELEASE),
            row(
                    MASTER,
                    1,
                    new AdvertisementReceived(101, LOWER, 2 * SECOND),
                    BACKUP,
                    2 * MASTER_DOWN_TIME,
                    ADVERTISEMENT,
                    changed(MASTER, BACKUP, HIGHER_PRIORITY),
                    RELEASE),
            row(MASTER, SECOND - 1, new TimerExpired(), MASTER, 1),
            row(MASTER, SECOND, new TimerExpired(), MASTER, SECOND, ADVERTISEMENT),
            // A late advertisement does not delay the next one, and missed ones are skipped.
            row(MASTER, SECOND + SECOND / 4, new TimerExpired(), MASTER, SECOND - SECOND / 4, ADVERTISEMENT),
            row(MASTER, MASTER_DOWN_TIME, new TimerExpired(), MASTER, 4 * SECOND - MASTER_DOWN_TIME, ADVERTISEMENT),
            // A stalled MASTER gives up its role before anything else, without sending an advertisement.
            row(
                    MASTER,
                    STALL_TIME,
                    new TimerExpired(),
                    BACKUP,
                    MASTER_DOWN_TIME,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE),
            row(
                    MASTER,
                    STALL_TIME,
                    advertisement(50, LOWER),
                    BACKUP,
                    MASTER_DOWN_TIME,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE),
            row(MASTER, STALL_TIME, advertisement(0, LOWER), BACKUP, SKEW, changed(MASTER, BACKUP, STALLED), RELEASE),
            row(MASTER, STALL_TIME, advertisement(200, OWN), MASTER, SECOND - STALL_TIME),
            row(
                    MASTER,
                    STALL_TIME,
                    new PriorityChanged(200),
                    BACKUP,
                    3 * SECOND + 56 * SECOND / 256,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE),
            row(
                    MASTER,
                    STALL_TIME,
                    new Reconfigured(SLOWER),
                    BACKUP,
                    2 * MASTER_DOWN_TIME,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE),
            row(
                    MASTER,
                    STALL_TIME,
                    new FaultRaised(INTERFACE_DOWN),
                    FAULT,
                    NEVER,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE,
                    changed(BACKUP, FAULT, INTERFACE_DOWN)),
            row(
                    MASTER,
                    STALL_TIME,
                    new Stop(),
                    INIT,
                    NEVER,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE,
                    changed(BACKUP, INIT, STOPPED)),
            row(MASTER, 1, new PriorityChanged(50), MASTER, SECOND, new SendAdvertisement(50)),
            row(MASTER, 1, new PriorityChanged(150), MASTER, SECOND, new SendAdvertisement(150)),
            row(MASTER, 1, new PriorityChanged(255), MASTER, SECOND, new SendAdvertisement(255)),
            row(MASTER, 1, new PriorityChanged(100), MASTER, SECOND - 1),
            row(
                    MASTER,
                    1,
                    new FaultRaised(INTERFACE_DOWN),
                    FAULT,
                    NEVER,
                    RESIGN,
                    changed(MASTER, FAULT, INTERFACE_DOWN),
                    RELEASE),
            row(MASTER, 1, new FaultCleared(), MASTER, SECOND - 1),
            row(MASTER, 1, new Reconfigured(SETTINGS), MASTER, SECOND - 1),
            row(MASTER, 1, new Reconfigured(SLOWER), MASTER, 2 * SECOND, ADVERTISEMENT),
            row(MASTER, 1, new Reconfigured(STRONGER), MASTER, SECOND, new SendAdvertisement(200)),
            row(MASTER, 1, new Stop(), INIT, NEVER, RESIGN, changed(MASTER, INIT, STOPPED), RELEASE),
            row(MASTER, 1, new Leave(), MASTER, SUCCESSOR_TIME, RESIGN),
            row(MASTER, 1, new Handover(), MASTER, SUCCESSOR_TIME, RESIGN),
            row(MASTER, 1, new SuccessorAnnounced(), MASTER, SECOND - 1),
            row(MASTER, 1, new ResumePreemption(), MASTER, SECOND - 1),
            row(
                    MASTER,
                    STALL_TIME,
                    new Handover(),
                    BACKUP,
                    MASTER_DOWN_TIME,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE),
            row(
                    MASTER,
                    STALL_TIME,
                    new Leave(),
                    INIT,
                    NEVER,
                    changed(MASTER, BACKUP, STALLED),
                    RELEASE,
                    changed(BACKUP, INIT, STOPPED)),
            //
            row(FAULT, 1, new Start(), FAULT, NEVER),
            row(FAULT, 1, advertisement(0, HIGHER), FAULT, NEVER),
            row(FAULT, 1, advertisement(200, HIGHER), FAULT, NEVER),
            row(FAULT, 1, advertisement(50, HIGHER), FAULT, NEVER),
            row(FAULT, 10 * SECOND, new TimerExpired(), FAULT, NEVER),
            row(FAULT, 1, new PriorityChanged(200), FAULT, NEVER),
            row(FAULT, 1, new PriorityChanged(255), FAULT, NEVER),
            row(FAULT, 1, new FaultRaised(INTERFACE_DOWN), FAULT, NEVER),
            row(FAULT, 1, new FaultCleared(), BACKUP, MASTER_DOWN_TIME, changed(FAULT, BACKUP, FAULT_CLEARED)),
            row(FAULT, 1, new Reconfigured(SLOWER), FAULT, NEVER),
            row(FAULT, 1, new Stop(), INIT, NEVER, changed(FAULT, INIT, STOPPED)),
            row(FAULT, 1, new Leave(), INIT, NEVER, changed(FAULT, INIT, STOPPED)),
            row(FAULT, 1, new Handover(), FAULT, NEVER),
            row(FAULT, 1, new SuccessorAnnounced(), FAULT, NEVER),
            row(FAULT, 1, new ResumePreemption(), FAULT, NEVER));

    private final List<VrrpAction> actions = new ArrayList<>();

    @ParameterizedTest
    @FieldSource("ROWS")
    void handlesEachEventInEachState(Row row) {
        VirtualRouter router = new VirtualRouter(SETTINGS, actions::add);
        long entered = bringTo(router, row.from());
        actions.clear();
        long now = entered + row.after();

        row.event().applyTo(router, now);

        assertThat(router.state()).isEqualTo(row.to());
        assertThat(actions).isEqualTo(row.actions());
        assertThat(router.deadlineNanos() == Long.MAX_VALUE ? NEVER : router.deadlineNanos() - now)
                .isEqualTo(row.due());
    }

    @Test
    void tableCoversAllEventsAndStates() {
        List<Class<?>> events = Arrays.asList(VrrpEvent.class.getPermittedSubclasses());
        for (VrrpState state : VrrpState.values()) {
            Stream<Class<?>> covered = ROWS.stream()
                    .filter(r -> r.from() == state)
                    .map(r -> r.event().getClass());

            assertThat(covered.distinct()).as("%s", state).containsExactlyInAnyOrderElementsOf(events);
        }
    }

    /** Brings the router into a state, and returns the time at which it entered that state. */
    private static long bringTo(VirtualRouter router, VrrpState state) {
        switch (state) {
            case INIT -> {}
            case BACKUP -> router.start(T0);
            case MASTER -> {
                router.start(T0);
                router.timerExpired(T0 + MASTER_DOWN_TIME);
            }
            case FAULT -> {
                router.start(T0);
                router.faultRaised(T0, TRACKER_FAILED);
            }
        }
        assertThat(router.state()).isEqualTo(state);
        return state == MASTER ? T0 + MASTER_DOWN_TIME : T0;
    }

    private static Row row(VrrpState from, long after, VrrpEvent event, VrrpState to, long due, VrrpAction... actions) {
        return new Row(from, after, event, to, due, List.of(actions));
    }

    private static VrrpEvent advertisement(int priority, IpAddress source) {
        return new AdvertisementReceived(priority, source, SECOND);
    }

    private static StateChanged changed(VrrpState from, VrrpState to, TransitionReason reason) {
        return new StateChanged(from, to, reason);
    }
}

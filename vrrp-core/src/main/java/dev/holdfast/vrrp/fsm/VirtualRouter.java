package dev.holdfast.vrrp.fsm;

import dev.holdfast.vrrp.fsm.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.fsm.VrrpAction.Announce;
import dev.holdfast.vrrp.fsm.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.fsm.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.fsm.VrrpAction.StateChanged;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one virtual router (RFC 9568 section 6.4; RFC 3768 section 6.4 for version 2), plus a FAULT
 * state. It has no clock, no thread and no I/O. Methods take the time in nanoseconds of a monotonic clock with any
 * origin, and pass actions to the consumer before they return.
 *
 * <p>Not thread-safe. The consumer must not call back into the router; it reports its results after the call. The
 * steady state ({@link #advertisementReceived} as BACKUP, {@link #timerExpired} as MASTER) does not allocate.
 *
 * <p>The order of actions is: the resignation, while the addresses are still here; then {@link StateChanged}; then the
 * actions of the new state. A new MASTER advertises first, because the timer of the next BACKUP may expire at any
 * moment.
 *
 * <p>The router detects stalls. A MASTER that was silent for longer than Master_Down_Interval (its host was stopped,
 * paused or overloaded) may have a successor. On the next event it releases the addresses and listens for
 * Master_Down_Interval, even as the owner. It does not resign: the other backups would think that the successor had
 * resigned, and would take over after Skew_Time.
 *
 * <p>A planned handover ({@link #handOver}, {@link #leave}) extends the RFC, in which nobody holds the addresses for
 * Skew_Time after a resignation. Here the router stays MASTER until it hears its successor. It then keeps the addresses
 * until {@value #LINGER_NANOS} ns after the successor has announced them ({@link #successorAnnounced}), at most {@value
 * #ANNOUNCEMENT_TIMEOUT_NANOS} ns. During this time it neither advertises nor announces.
 */
public final class VirtualRouter {
    /** The time over which the failovers of routers in doubt are spread. It fits into the margin of a handover. */
    private static final long IN_DOUBT_SPREAD_NANOS = 200_000_000;

    /**
     * The time from the successor's announcement to the release. Meanwhile this host still serves neighbors that
     * missed the announcement or had just asked, and the successor can repeat it.
     */
    public static final long LINGER_NANOS = 150_000_000;

    /** The time from the successor's advertisement to the release, if no announcement arrives. */
    public static final long ANNOUNCEMENT_TIMEOUT_NANOS = 500_000_000;

    /** Three advertisements at the default interval. */
    private static final long TOLERATED_STALL_NANOS = 3_000_000_000L;

    /** No deadline, no preemption planned. */
    private static final long NONE = Long.MAX_VALUE;

    private static final SendAdvertisement RESIGN = new SendAdvertisement(0);
    private static final AcquireAddresses ACQUIRE = new AcquireAddresses();
    private static final ReleaseAddresses RELEASE = new ReleaseAddresses();
    private static final Announce ANNOUNCE = new Announce();

    private final Consumer<? super VrrpAction> actions;
    private RouterSettings settings;
    private SendAdvertisement advertisement;
    private VrrpState state = VrrpState.INIT;
    private long deadlineNanos = NONE;
    private @Nullable TransitionReason fault;
    private boolean groupFault;
    private boolean inGroup;
    private final Handover handover = new Handover();

    /** BACKUP, FAULT: after a handover, priorities don't count until the MASTER is gone. */
    private boolean preemptionSuspended;

    private boolean inDoubt;

    /** None of its advertisements leaves this host. */
    private boolean cannotSend;

    /** BACKUP in a group: its timer has expired, but it waits for the other members. */
    private boolean ready;

    /** BACKUP: the base of Skew_Time and Master_Down_Interval; Active_Adver_Interval in the RFC. */
    private long activeIntervalNanos;

    /** BACKUP: when the preemption delay ends; NONE until the first advertisement of a lower priority arrives. */
    private long preemptAtNanos = NONE;

    /** BACKUP: why the MASTER counts as gone when the running timer expires. */
    private TransitionReason failoverReason = TransitionReason.MASTER_DOWN;

    /** BACKUP: the wait was restarted after a stall of this host, and nobody has been heard since. */
    private boolean waitRestarted;

    /** MASTER: when it last advertised. The timers of the other routers run from this time. */
    private long advertisedAtNanos;

    /**
     * MASTER: the earliest time for the next immediate answer to a rival. Without this limit, two routers that both
     * think they win would answer each other as fast as the link allows.
     */
    private long answerAgainAtNanos;

    /** Set for group members other than the one that breaks ties. */
    private boolean defersTieBreak;

    /** MASTER: when a rival of the same priority and a higher address was heard first; NONE if none was. */
    private long tiedSinceNanos = NONE;

    /**
     * Creates a router in INIT.
     *
     * @param settings its configuration
     * @param actions receives each action at once
     */
    public VirtualRouter(RouterSettings settings, Consumer<? super VrrpAction> actions) {
        this.settings = settings;
        this.actions = actions;
        this.advertisement = new SendAdvertisement(settings.priority());
        this.activeIntervalNanos = settings.advertisementIntervalNanos();
    }

    /** The current state. */
    public VrrpState state() {
        return state;
    }

    /** The current settings. */
    public RouterSettings settings() {
        return settings;
    }

    /** When {@link #timerExpired} is due, on the clock of the callers' {@code now}; {@link Long#MAX_VALUE}: never. */
    public long deadlineNanos() {
        long release = handover.releaseAtNanos();
        if (release == NONE || deadlineNanos == NONE) {
            return Math.min(release, deadlineNanos);
        }
        return release - deadlineNanos < 0 ? release : deadlineNanos;
    }

    /** The priority that its advertisements carry and that it compares others with, 1..255. */
    public int effectivePriority() {
        return advertisement.priority();
    }

    /** The MASTER's advertisement interval as far as this router knows it; its own while it is MASTER. */
    public long activeIntervalNanos() {
        return state == VrrpState.MASTER ? settings.advertisementIntervalNanos() : activeIntervalNanos;
    }

    /** Master_Down_Interval: how long the others may be silent before this router takes over. */
    public long masterDownNanos() {
        return downIntervalNanos(settings.downTimerAdvertisements());
    }

    private long downIntervalNanos(int advertisements) {
        long interval = activeIntervalNanos();
        return advertisements * interval + TimerMath.skewNanos(settings.version(), effectivePriority(), interval);
    }

    /**
     * Leaves INIT: an owner becomes MASTER at once; any other router becomes BACKUP and listens for
     * Master_Down_Interval. A router with a fault enters FAULT. In any other state nothing happens.
     */
    public void start(long now) {
        if (state != VrrpState.INIT) {
            return;
        }
        if (isFaulty()) {
            transition(now, VrrpState.FAULT, faultReason());
        } else {
            joinElection(now, TransitionReason.STARTED);
        }
    }

    /**
     * Handles an advertisement that has passed all checks. It ignores one from its own address (a reflected packet).
     *
     * <p>As BACKUP: priority 0 shortens the wait to Skew_Time. An advertisement that it obeys restarts Master_Down_Interval
     * (version 3 adopts its interval). It ignores a MASTER that it preempts, so the timer runs out.
     *
     * <p>As MASTER: it steps down for a higher priority, or the same from a higher address. It answers other advertisements at
     * once, a rival at most twice per interval. After a rival it also announces, because the rival's gratuitous ARP has
     * redirected the neighbors.
     *
     * @param now the time
     * @param priority 0..255
     * @param family the family of the sender's address
     * @param sourceHigh the sender's address, as in {@link IpAddress#high()}
     * @param sourceLow as in {@link IpAddress#low()}
     * @param intervalNanos the interval it carries, more than 0; version 2 ignores it, because a mismatch is refused
     *     earlier
     */
    public void advertisementReceived(
            long now, int priority, IpFamily family, long sourceHigh, long sourceLow, long intervalNanos) {
        int sourceOrder = compareToOwnSource(family, sourceHigh, sourceLow);
        if (sourceOrder == 0) {
            return;
        }
        checkForStall(now);
        switch (state) {
            case BACKUP -> onAdvertisementAsBackup(now, priority, intervalNanos);
            case MASTER -> {
                if (handover.hasResigned()) {
                    onAdvertisementAfterResigning(now, priority, intervalNanos);
                } else {
                    onAdvertisementAsMaster(now, priority, sourceOrder, intervalNanos);
                }
            }
            case INIT, FAULT -> {}
        }
    }

    /**
     * Handles the deadline: a MASTER advertises, a BACKUP takes over. Does nothing if called early or without a
     * deadline. Pass in waiting advertisements first, or a stall of this host looks like a silent MASTER.
     *
     * <p>A BACKUP that is called more than one advertisement interval late may have missed an advertisement: the kernel queues
     * advertisements for a stopped process, but a paused host loses them. So it listens for Master_Down_Interval again. This
     * makes a real outage longer, but avoids a wrong failover. It waits again only once until it hears an advertisement, so a
     * host that is always late still takes over.
     */
    public void timerExpired(long now) {
        long due = deadlineNanos();
        if (due == NONE || now - due < 0) {
            return;
        }
        checkForStall(now);
        if (deadlineNanos == NONE || now - deadlineNanos < 0) {
            return;
        }
        switch (state) {
            case BACKUP -> backupTimerExpired(now, now - deadlineNanos);
            case MASTER -> {
                if (handover.hasResigned()) {
                    onSuccessorTimeout(now);
                } else {
                    masterTimerExpired(now, now - deadlineNanos);
                }
            }
            case INIT, FAULT -> {}
        }
    }

    /**
     * Trackers or an operator changed the priority. A MASTER advertises it at once: backups that now outrank it stop
     * obeying with the first advertisement they hear, and their preemption delay starts sooner. It does not resign: without a
     * better backup that would only interrupt the service. A BACKUP's timer moves by the difference in skew. If it now
     * outranks the MASTER, it takes over at the latest one Master_Down_Interval after the last advertisement it obeyed.
     *
     * @param priority 1..255; 255 makes it the owner, which is MASTER at once
     */
    public void priorityChanged(long now, int priority) {
        RouterSettings.requirePriority(priority);
        checkForStall(now);
        if (priority == effectivePriority()) {
            return;
        }
        long oldSkew = skewNanos();
        advertisement = new SendAdvertisement(priority);
        switch (state) {
            case MASTER -> advertiseChange(now);
            case BACKUP -> {
                moveDeadline(skewNanos() - oldSkew);
                becomeMasterIfOwner(now);
            }
            case INIT, FAULT -> {}
        }
    }

    /**
     * Enters FAULT until {@link #faultCleared}; a MASTER resigns and releases the addresses. A fault raised in INIT
     * applies at the start. With several faults, the first is the reason.
     *
     * @param reason what failed
     */
    public void faultRaised(long now, TransitionReason reason) {
        if (fault != null) {
            return;
        }
        checkForStall(now);
        fault = reason;
        enterFault(now);
    }

    /**
     * Clears this router's own faults. As after a start, the owner becomes MASTER and any other router listens first.
     * It stays in FAULT while its group has a fault.
     */
    public void faultCleared(long now) {
        checkForStall(now);
        fault = null;
        leaveFault(now);
    }

    /**
     * Stops at once and enters INIT: a MASTER sends priority 0, so that the next one need not wait, and releases the
     * addresses.
     */
    public void stop(long now) {
        checkForStall(now);
        if (handover.isLingering()) {
            release();
        }
        if (state != VrrpState.INIT) {
            transition(now, VrrpState.INIT, TransitionReason.STOPPED);
        }
    }

    /**
     * Stops with a handover and enters INIT. A MASTER is done when it has released its addresses ({@link
     * #holdsAddresses}): a successor has them, or none came. In other states the router stops at once.
     */
    public void leave(long now) {
        checkForStall(now);
        switch (state) {
            case MASTER -> beginHandover(now, VrrpState.INIT);
            case BACKUP, FAULT -> transition(now, VrrpState.INIT, TransitionReason.STOPPED);
            case INIT -> {}
        }
    }

    /**
     * Gives the role to another router, at an operator's request: a MASTER resigns, and becomes BACKUP when it hears a
     * successor. From then on it obeys any MASTER, whatever the priorities and {@code preempt} say, until that one
     * resigns or is silent for Master_Down_Interval, or until {@link #resumePreemption}. Without a successor it stays
     * MASTER. In other states nothing happens.
     */
    public void handOver(long now) {
        boolean wasMaster = state == VrrpState.MASTER;
        checkForStall(now);
        if (state == VrrpState.MASTER) {
            beginHandover(now, VrrpState.MASTER);
        } else if (wasMaster) {
            // The host stalled and another router took over. Leave the role there, as requested.
            preemptionSuspended = true;
        }
    }

    /** The successor in a handover told the neighbors that it has the addresses. Without a handover nothing happens. */
    public void successorAnnounced(long now) {
        checkForStall(now);
        if (handover.hasResigned() || handover.isLingering()) {
            handover.announced(now);
        }
    }

    /**
     * Sets whether advertisements leave this host. A MASTER that can't send gives way to any other MASTER, regardless of
     * priority, and obeys that one until it is gone or until {@link #resumePreemption}.
     */
    public void setCanSend(boolean canSend) {
        cannotSend = !canSend;
    }

    /**
     * Sets whether this host doubts that it could serve, for example before its first health check. It then does not preempt. If a MASTER that it
     * heard goes away, it waits longer than the lowest priority would, so that other BACKUPs come first.
     */
    public void setInDoubt(boolean inDoubt) {
        this.inDoubt = inDoubt;
    }

    /** Lets priorities count again after a handover, for example on a reload. */
    public void resumePreemption(long now) {
        checkForStall(now);
        preemptionSuspended = false;
    }

    /** Whether it is a MASTER that has resigned and waits for its successor; it must not announce its addresses. */
    public boolean isHandingOver() {
        return handover.hasResigned();
    }

    /** Whether the addresses belong on this host: it is MASTER, or is finishing a handover. */
    public boolean holdsAddresses() {
        return state == VrrpState.MASTER || handover.isLingering();
    }

    /** Whether preemption is suspended, for example after a handover. */
    public boolean isPreemptionSuspended() {
        return preemptionSuspended || (inDoubt && state != VrrpState.MASTER);
    }

    /**
     * Applies new settings without leaving the state. The effective priority follows only where the configured one has
     * changed, so that a tracker's weight survives a reload. A MASTER advertises changes at once; a BACKUP whose timing
     * changes restarts its timer, because the old deadline may be too early for the new interval.
     */
    public void reconfigure(long now, RouterSettings settings) {
        checkForStall(now);
        RouterSettings old = this.settings;
        if (settings.equals(old)) {
            return;
        }
        long oldSkew = skewNanos();
        this.settings = settings;
        boolean priorityDiffers = settings.priority() != old.priority();
        if (priorityDiffers) {
            advertisement = new SendAdvertisement(settings.priority());
        }
        switch (state) {
            case MASTER -> advertiseChange(now);
            case BACKUP -> {
                preemptAtNanos = NONE;
                if (settings.version() != old.version()
                        || settings.advertisementIntervalNanos() != old.advertisementIntervalNanos()) {
                    // The MASTER may still use the longer interval. Its next advertisement will show that.
                    adoptInterval(Math.max(activeIntervalNanos, settings.advertisementIntervalNanos()));
                    awaitMaster(now);
                } else {
                    moveDeadline(skewNanos() - oldSkew);
                }
                if (priorityDiffers) {
                    becomeMasterIfOwner(now);
                }
            }
            case INIT, FAULT -> {}
        }
    }

    /**
     * From now on the members of a group decide together who takes over. Where this router would become MASTER by
     * itself, it stays BACKUP and {@link #isReady}, until {@link #becomeMaster}. A MASTER stays one.
     *
     * @param breaksTies whether this member gives way to a higher address at once. The others wait for the rival's
     *     next advertisement. Otherwise two hosts that each have the higher address on one link would both give up the role,
     *     again and again
     */
    public void joinGroup(boolean breaksTies) {
        inGroup = true;
        defersTieBreak = !breaksTies;
    }

    /** Leaves the group. A failover that the group held back happens after another Master_Down_Interval. */
    public void leaveGroup(long now) {
        inGroup = false;
        defersTieBreak = false;
        if (ready) {
            ready = false;
            awaitMaster(now);
        }
        groupFaultChanged(now, false);
    }

    /** Whether it is a BACKUP that only waits for its group to take over. An advertisement that it obeys resets this. */
    public boolean isReady() {
        return ready;
    }

    /** Whether a fault of its own is raised, whatever its group does. */
    public boolean hasFault() {
        return fault != null;
    }

    /** The group takes over: a ready BACKUP becomes MASTER, for the reason that made it ready. */
    public void becomeMaster(long now) {
        if (ready) {
            transition(now, VrrpState.MASTER, failoverReason);
        }
    }

    /**
     * The group gives up the role: a MASTER becomes BACKUP. No successor was heard on this link, so it resigns. Then
     * its successor need not wait for Master_Down_Interval.
     */
    public void becomeBackup(long now) {
        checkForStall(now);
        if (handover.hasResigned()) {
            // The other members already have a successor. This one keeps its addresses until it has one too.
            handover.begin(VrrpState.BACKUP);
        } else if (state == VrrpState.MASTER) {
            transition(now, VrrpState.BACKUP, TransitionReason.SYNC_GROUP);
        }
    }

    /** Sets whether any member of the group has a fault. FAULT lasts until neither the group nor this router has one. */
    public void groupFaultChanged(long now, boolean faulty) {
        if (faulty == groupFault) {
            return;
        }
        checkForStall(now);
        groupFault = faulty;
        if (faulty) {
            enterFault(now);
        } else {
            leaveFault(now);
        }
    }

    private boolean isFaulty() {
        return fault != null || groupFault;
    }

    private TransitionReason faultReason() {
        return fault != null ? fault : TransitionReason.SYNC_GROUP;
    }

    private void enterFault(long now) {
        if (handover.hasResigned() && handover.isStopping()) {
            transition(now, VrrpState.INIT, TransitionReason.STOPPED);
        } else if (state == VrrpState.BACKUP || state == VrrpState.MASTER) {
            transition(now, VrrpState.FAULT, faultReason());
        }
    }

    private void leaveFault(long now) {
        if (state == VrrpState.FAULT && !isFaulty()) {
            joinElection(now, TransitionReason.FAULT_CLEARED);
        }
    }

    private void joinElection(long now, TransitionReason reason) {
        boolean owner = effectivePriority() == RouterSettings.OWNER_PRIORITY && !isPreemptionSuspended();
        if (!owner || inGroup) {
            transition(now, VrrpState.BACKUP, reason);
        }
        if (owner) {
            takeOver(now, TransitionReason.ADDRESS_OWNER);
        }
    }

    private void becomeMasterIfOwner(long now) {
        if (effectivePriority() == RouterSettings.OWNER_PRIORITY) {
            takeOver(now, TransitionReason.ADDRESS_OWNER);
        }
    }

    /** Becomes MASTER. A group member only becomes ready. */
    private void takeOver(long now, TransitionReason reason) {
        if (inGroup) {
            ready = true;
            failoverReason = reason;
            deadlineNanos = NONE;
        } else {
            transition(now, VrrpState.MASTER, reason);
        }
    }

    /**
     * Others may have taken over once the MASTER has been silent for Master_Down_Interval. In a handover it is silent
     * on purpose, so the stall is measured from its deadline instead.
     */
    private void checkForStall(long now) {
        if (handover.isLingering() && now - handover.releaseAtNanos() >= 0) {
            release();
        }
        if (state != VrrpState.MASTER) {
            return;
        }
        if (!handover.hasResigned()) {
            if (now - advertisedAtNanos > shortestMasterDownNanos()) {
                transition(now, VrrpState.BACKUP, TransitionReason.STALLED);
            }
        } else if (now - deadlineNanos > shortestMasterDownNanos()) {
            if (handover.isStopping()) {
                transition(now, VrrpState.INIT, TransitionReason.STOPPED);
            } else {
                preemptionSuspended = true;
                transition(now, VrrpState.BACKUP, TransitionReason.STALLED);
            }
        }
    }

    /**
     * The time after which another router may have taken over. Others may wait for fewer advertisements than this one, so more
     * than the RFC's three count only up to {@link #TOLERATED_STALL_NANOS}.
     */
    private long shortestMasterDownNanos() {
        long standard = downIntervalNanos(RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS);
        return Math.min(masterDownNanos(), Math.max(standard, TOLERATED_STALL_NANOS));
    }

    private void beginHandover(long now, VrrpState fallbackState) {
        boolean begins = !handover.hasResigned();
        handover.begin(fallbackState);
        if (begins && handover.tryUseResignation()) {
            resign(now);
        }
    }

    private void resign(long now) {
        actions.accept(RESIGN);
        deadlineNanos = now + Handover.waitNanos(settings);
    }

    /** Whoever advertises after our resignation is the MASTER now, whatever its priority is. */
    private void onAdvertisementAfterResigning(long now, int priority, long intervalNanos) {
        if (priority == 0) {
            return;
        }
        handover.successorHeard(now);
        adoptInterval(intervalNanos);
        if (handover.isStopping()) {
            transition(now, VrrpState.INIT, TransitionReason.STOPPED);
        } else {
            preemptionSuspended = true;
            transition(now, VrrpState.BACKUP, TransitionReason.HANDED_OVER);
        }
    }

    private void onSuccessorTimeout(long now) {
        if (handover.tryUseResignation()) {
            resign(now);
            return;
        }
        switch (handover.fallbackState()) {
            case INIT -> transition(now, VrrpState.INIT, TransitionReason.STOPPED);
            case BACKUP -> transition(now, VrrpState.BACKUP, TransitionReason.SYNC_GROUP);
            case MASTER, FAULT -> {
                handover.end();
                sendAdvertisement(now);
                actions.accept(ACQUIRE);
                actions.accept(ANNOUNCE);
            }
        }
    }

    private void release() {
        handover.end();
        actions.accept(RELEASE);
    }

    private void onAdvertisementAsBackup(long now, int priority, long intervalNanos) {
        waitRestarted = false;
        if (priority == 0) {
            preemptionSuspended = false;
            if (!ready) {
                deadlineNanos = now + skewNanos() + inDoubtDelayNanos();
            }
            failoverReason = TransitionReason.MASTER_RESIGNED;
        } else if (defersTo(now, priority)) {
            adoptInterval(intervalNanos);
            awaitMaster(now);
            deadlineNanos += inDoubtDelayNanos();
        } else {
            failoverReason = TransitionReason.PREEMPTED_LOWER_PRIORITY;
        }
    }

    /** Whether an advertisement of this priority, not 0, keeps a BACKUP waiting; starts and ends the preemption delay. */
    private boolean defersTo(long now, int priority) {
        if (priority >= effectivePriority() || !settings.preempts(effectivePriority()) || isPreemptionSuspended()) {
            preemptAtNanos = NONE;
            return true;
        }
        if (preemptAtNanos == NONE) {
            preemptAtNanos = now + settings.preemptDelayNanos(effectivePriority());
        }
        return now - preemptAtNanos < 0;
    }

    private void onAdvertisementAsMaster(long now, int priority, int sourceOrder, long intervalNanos) {
        if (priority == 0) {
            sendAdvertisement(now);
        } else if (cannotSend) {
            stepDown(now, intervalNanos, TransitionReason.NOT_HEARD);
            preemptionSuspended = true;
        } else if (priority > effectivePriority()) {
            stepDown(now, intervalNanos, TransitionReason.HIGHER_PRIORITY);
        } else if (priority == effectivePriority() && sourceOrder > 0 && losesTie(now, intervalNanos)) {
            stepDown(now, intervalNanos, TransitionReason.HIGHER_ADDRESS);
        } else {
            if (now - answerAgainAtNanos >= 0 && !settings.lowerPriorityNoAdvertisement()) {
                sendAdvertisement(now);
                // Half an interval: answer each periodic advertisement of the rival, but not its answers to ours.
                answerAgainAtNanos = now + Math.min(intervalNanos, settings.advertisementIntervalNanos()) / 2;
            }
            actions.accept(ANNOUNCE);
        }
    }

    /** Whether to lose a tie now. A member that defers the tie-break first waits to see if the rival's group resigns. */
    private boolean losesTie(long now, long intervalNanos) {
        if (tiedSinceNanos == NONE || now - tiedSinceNanos > 3 * intervalNanos) {
            tiedSinceNanos = now;
        }
        return !defersTieBreak || now - tiedSinceNanos > intervalNanos / 2;
    }

    private void backupTimerExpired(long now, long lateNanos) {
        if (lateNanos > activeIntervalNanos && !waitRestarted) {
            waitRestarted = true;
            awaitMaster(now);
        } else {
            takeOver(now, failoverReason);
        }
    }

    /**
     * Leaves the role to a better MASTER, with one last advertisement unless the settings say otherwise. After a network
     * split, the better MASTER may never have heard this router. The last advertisement makes it announce its addresses again,
     * which corrects the neighbors' caches.
     */
    private void stepDown(long now, long intervalNanos, TransitionReason reason) {
        // If no advertisement got out so far, this could be the first that arrives, and the other MASTER would give
        // way.
        if (settings.higherPrioritySendAdvertisement() && reason != TransitionReason.NOT_HEARD) {
            sendAdvertisement(now);
        }
        adoptInterval(intervalNanos);
        transition(now, VrrpState.BACKUP, reason);
    }

    /** Sends a MASTER's periodic advertisement. A late timer shortens the next interval, so that there is no drift. */
    private void masterTimerExpired(long now, long lateNanos) {
        sendAdvertisement(now);
        deadlineNanos -= lateNanos % settings.advertisementIntervalNanos();
    }

    /** Advertises changed values, unless the MASTER has resigned. */
    private void advertiseChange(long now) {
        if (!handover.hasResigned()) {
            sendAdvertisement(now);
        }
    }

    private void sendAdvertisement(long now) {
        actions.accept(advertisement);
        advertisedAtNanos = now;
        deadlineNanos = now + settings.advertisementIntervalNanos();
    }

    /** A BACKUP that is ready has no deadline to move. */
    private void moveDeadline(long nanos) {
        if (deadlineNanos != NONE) {
            deadlineNanos += nanos;
        }
    }

    /** Arms a BACKUP's timer with Master_Down_Interval. */
    private void awaitMaster(long now) {
        ready = false;
        deadlineNanos = now + settings.downTimerAdvertisements() * activeIntervalNanos + skewNanos();
        failoverReason = TransitionReason.MASTER_DOWN;
    }

    /** Version 3 uses the MASTER's interval (RFC 9568 section 6.4.2); version 2 uses its own. */
    private void adoptInterval(long intervalNanos) {
        activeIntervalNanos =
                settings.version() == VrrpVersion.V3 ? intervalNanos : settings.advertisementIntervalNanos();
    }

    private long skewNanos() {
        return TimerMath.skewNanos(settings.version(), effectivePriority(), activeIntervalNanos);
    }

    /** What {@link #setInDoubt} adds to Skew_Time. Routers in doubt keep their order, or all would take over at once. */
    private long inDoubtDelayNanos() {
        if (!inDoubt) {
            return 0;
        }
        long lowestSkew = TimerMath.skewNanos(settings.version(), 1, activeIntervalNanos);
        long spread = Math.min(activeIntervalNanos, IN_DOUBT_SPREAD_NANOS);
        return lowestSkew - skewNanos() + TimerMath.skewNanos(VrrpVersion.V3, settings.priority(), spread);
    }

    /** The only place that changes the state. It emits the actions for leaving and entering. */
    private void transition(long now, VrrpState to, TransitionReason reason) {
        VrrpState from = state;
        boolean resigns = to != VrrpState.BACKUP || reason == TransitionReason.SYNC_GROUP;
        if (from == VrrpState.MASTER && resigns && !handover.hasResigned() && !handover.isLingering()) {
            actions.accept(RESIGN);
        }
        boolean lingers = handover.isLingering() && (from == VrrpState.MASTER || to == VrrpState.INIT);
        boolean releases = holdsAddresses() && !lingers && to != VrrpState.MASTER;
        if (!lingers) {
            handover.end();
        }
        if (to == VrrpState.MASTER || to == VrrpState.INIT) {
            preemptionSuspended = false;
        }
        boolean noSuccessorHeard = reason == TransitionReason.STALLED || reason == TransitionReason.SYNC_GROUP;
        if (from != VrrpState.BACKUP && (from != VrrpState.MASTER || noSuccessorHeard)) {
            // Forget the interval of the previous MASTER.
            activeIntervalNanos = settings.advertisementIntervalNanos();
        }
        preemptAtNanos = NONE;
        waitRestarted = false;
        ready = false;
        tiedSinceNanos = NONE;
        answerAgainAtNanos = now;
        deadlineNanos = NONE;
        state = to;
        actions.accept(new StateChanged(from, to, reason));
        if (releases) {
            actions.accept(RELEASE);
        }
        switch (to) {
            case MASTER -> {
                sendAdvertisement(now);
                actions.accept(ACQUIRE);
                actions.accept(ANNOUNCE);
            }
            case BACKUP -> awaitMaster(now);
            case INIT, FAULT -> {}
        }
    }

    private int compareToOwnSource(IpFamily family, long sourceHigh, long sourceLow) {
        IpAddress own = settings.source();
        int byFamily = family.compareTo(own.family());
        if (byFamily != 0) {
            return byFamily;
        }
        int byHigh = Long.compareUnsigned(sourceHigh, own.high());
        return byHigh != 0 ? byHigh : Long.compareUnsigned(sourceLow, own.low());
    }
}

package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.election.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.election.VrrpAction.Announce;
import dev.holdfast.vrrp.election.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.election.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.election.VrrpAction.StateChanged;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one virtual router (RFC 9568 section 6.4, or RFC 3768 section 6.4 for version 2), with an
 * additional FAULT state. It has no clock or thread, and performs no I/O. Its methods take the current time, in
 * nanoseconds of any monotonic clock, and pass the resulting actions to a consumer before they return.
 *
 * <p>This class is not thread-safe, and the consumer must not call back into it. The steady state ({@link
 * #advertisementReceived} as BACKUP, and {@link #timerExpired} as MASTER) allocates no memory.
 *
 * <p>In a transition, any resignation (an advertisement with priority 0) comes first, while the VIPs are still on this
 * host. It is followed by {@link StateChanged}, and then by the actions of the new state. A new MASTER advertises
 * before it adds the VIPs, because the timer of the next BACKUP may expire at any moment.
 *
 * <p>The router also detects stalls. If a MASTER has been silent for longer than Master_Down_Interval, because its host
 * was suspended or overloaded, another router may have taken over. On the next event it therefore releases the VIPs and
 * listens for Master_Down_Interval, even if it is the address owner. It does not resign, because the BACKUPs would
 * attribute the resignation to the new MASTER, and take over after Skew_Time.
 *
 * <p>A planned handover ({@link #handOver} or {@link #leave}) extends the RFC, in which no host has the VIPs for
 * Skew_Time after a resignation. Here, the router remains MASTER until it hears its successor. It then
 * <em>lingers</em>: it keeps the VIPs, without advertising or announcing them, until {@link #LINGER_NANOS} after the
 * successor has announced them, or for {@link #ANNOUNCEMENT_TIMEOUT_NANOS} if no announcement arrives.
 */
public final class VirtualRouter {
    /**
     * The range over which the timers of routers {@linkplain #setInDoubt in doubt} are staggered by priority. It must
     * be shorter than the margin that a {@link Handover} allows for its successor.
     */
    private static final long IN_DOUBT_SPREAD_NANOS = 200_000_000;

    /**
     * How long the VIPs are kept after the successor has announced them. In this time, the successor repeats its
     * announcement, and this host serves the neighbors that have missed it.
     */
    public static final long LINGER_NANOS = 150_000_000;

    /** How long the VIPs are kept after the successor's first advertisement, if no announcement arrives. */
    public static final long ANNOUNCEMENT_TIMEOUT_NANOS = 500_000_000;

    /** Three advertisement intervals at the default setting; see {@link #shortestMasterDownNanos}. */
    private static final long TOLERATED_STALL_NANOS = 3_000_000_000L;

    /** The value of a time that is not set. */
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

    /** Whether this router defers to any MASTER regardless of priority, as it does after a handover. */
    private boolean preemptionSuspended;

    private boolean inDoubt;

    /** Whether this host is failing to send advertisements, for example because of its firewall. */
    private boolean cannotSend;

    /** Whether this BACKUP's timer has expired, and it is only waiting for the other members of its sync group. */
    private boolean ready;

    /** The RFC's Active_Adver_Interval, from which a BACKUP computes Skew_Time and Master_Down_Interval. */
    private long activeIntervalNanos;

    /** When a BACKUP's preemption delay ends, or NONE if it has not heard a lower-priority MASTER. */
    private long preemptAtNanos = NONE;

    /** The reason to report if this BACKUP's timer expires and it becomes MASTER. */
    private TransitionReason failoverReason = TransitionReason.MASTER_DOWN;

    /** Whether a BACKUP has restarted its timer after a stall, and has received no advertisement since. */
    private boolean waitRestarted;

    /** When this MASTER last advertised, which is when the other routers restarted their timers. */
    private long advertisedAtNanos;

    /**
     * The earliest time at which this MASTER may respond to another MASTER again. Without this limit, two routers that
     * both consider themselves the winner would respond to each other as fast as the link allows.
     */
    private long answerAgainAtNanos;

    /** Whether another member of the sync group decides ties; see {@link #joinGroup}. */
    private boolean defersTieBreak;

    /** When this MASTER first heard another one with the same priority and a higher address, or NONE. */
    private long tiedSinceNanos = NONE;

    /**
     * Creates a router in the INIT state.
     *
     * @param actions receives each action synchronously
     */
    public VirtualRouter(RouterSettings settings, Consumer<? super VrrpAction> actions) {
        this.settings = settings;
        this.actions = actions;
        this.advertisement = new SendAdvertisement(settings.priority());
        this.activeIntervalNanos = settings.advertisementIntervalNanos();
    }

    public VrrpState state() {
        return state;
    }

    public RouterSettings settings() {
        return settings;
    }

    /** Returns when {@link #timerExpired} must be called, or {@link Long#MAX_VALUE} if no timer is running. */
    public long deadlineNanos() {
        long release = handover.releaseAtNanos();
        if (release == NONE || deadlineNanos == NONE) {
            return Math.min(release, deadlineNanos);
        }
        return release - deadlineNanos < 0 ? release : deadlineNanos;
    }

    /** Returns the priority after the trackers' weights have been applied, from 1 to 255. */
    public int effectivePriority() {
        return advertisement.priority();
    }

    /** Returns the last known advertisement interval of the MASTER, which may be this router. */
    public long activeIntervalNanos() {
        return state == VrrpState.MASTER ? settings.advertisementIntervalNanos() : activeIntervalNanos;
    }

    /** Returns Master_Down_Interval, which is how long the MASTER may be silent before this router takes over. */
    public long masterDownNanos() {
        return downIntervalNanos(settings.downTimerAdvertisements());
    }

    private long downIntervalNanos(int advertisements) {
        long interval = activeIntervalNanos();
        return advertisements * interval + TimerMath.skewNanos(settings.version(), effectivePriority(), interval);
    }

    /**
     * Starts the router, unless it is already running. A router with a fault enters FAULT, the address owner becomes
     * MASTER immediately, and any other router becomes BACKUP and listens for Master_Down_Interval.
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
     * Handles a valid advertisement. One from this router's own address is ignored, because the network has reflected
     * it.
     *
     * <p>A BACKUP shortens its timer to Skew_Time if the MASTER resigns with priority 0. Otherwise it restarts the
     * timer, unless it intends to preempt the sender, in which case it lets the timer expire.
     *
     * <p>A MASTER steps down if the sender has a higher priority, or the same priority and a higher address. Otherwise
     * it responds with an advertisement, at most twice per interval. It also announces the VIPs again, because the
     * other MASTER's gratuitous ARP has redirected the neighbors.
     *
     * @param priority the sender's priority, from 0 to 255
     * @param sourceHigh the {@linkplain IpAddress#high() upper half} of the sender's address
     * @param sourceLow the {@linkplain IpAddress#low() lower half} of the sender's address
     * @param intervalNanos the sender's advertisement interval, which must be positive. Only version 3 uses it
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
     * Handles the deadline, at which a MASTER advertises and a BACKUP takes over. An early call does nothing. Pass in
     * all queued advertisements first, because a stall of this host would otherwise look like a silent MASTER.
     *
     * <p>If the call is more than one advertisement interval late, a BACKUP may have missed an advertisement: the
     * kernel queues packets for a stopped process, but a paused virtual machine loses them. The BACKUP then listens for
     * another Master_Down_Interval, which prolongs a real outage but avoids a spurious failover. It does so only once
     * until the next advertisement arrives, so that a host that is always late still takes over.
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
     * Changes the effective priority. A MASTER advertises it immediately, so that a BACKUP that now has a higher
     * priority can begin to preempt. The MASTER does not resign, because that would only interrupt the service if no
     * better BACKUP exists. A BACKUP adjusts its timer to its new Skew_Time.
     *
     * @param priority from 1 to 255. With 255, the router is the address owner and becomes MASTER immediately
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
     * Enters FAULT until {@link #faultCleared} is called. A MASTER resigns and releases the VIPs. A fault that is
     * raised in INIT takes effect when the router starts. Of several faults, only the first reason is reported.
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
     * Clears this router's own fault. It then rejoins the election as it does after a start, unless another member of
     * its sync group has a fault.
     */
    public void faultCleared(long now) {
        checkForStall(now);
        fault = null;
        leaveFault(now);
    }

    /**
     * Stops immediately and enters INIT. A MASTER releases the VIPs, and resigns so that its successor does not have to
     * wait for Master_Down_Interval.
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
     * Stops gracefully and enters INIT. A MASTER first hands over, and has finished when {@link #holdsAddresses}
     * returns false. In any other state, the router stops immediately.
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
     * Hands the VIPs over to another router, if this one is MASTER. The router resigns, and becomes BACKUP when it
     * hears a successor. If there is none, it remains MASTER. After a handover, preemption is suspended until the new
     * MASTER resigns or fails, or until {@link #resumePreemption} is called.
     */
    public void handOver(long now) {
        boolean wasMaster = state == VrrpState.MASTER;
        checkForStall(now);
        if (state == VrrpState.MASTER) {
            beginHandover(now, VrrpState.MASTER);
        } else if (wasMaster) {
            // The host has stalled, so another router has taken over. Leave the VIPs there, as requested.
            preemptionSuspended = true;
        }
    }

    /** Records that the successor has announced the VIPs. This has no effect unless a handover is in progress. */
    public void successorAnnounced(long now) {
        checkForStall(now);
        if (handover.hasResigned() || handover.isLingering()) {
            handover.announcementHeard(now);
        }
    }

    /**
     * Sets whether this host is able to send advertisements. A MASTER that is not yields to any other MASTER regardless
     * of priority, and then suspends preemption as it does after a handover.
     */
    public void setCanSend(boolean canSend) {
        cannotSend = !canSend;
    }

    /**
     * Sets whether the router is <em>in doubt</em>, meaning that its host may be unable to serve clients, for example
     * because a health check has no result yet. Such a router does not preempt. When the MASTER fails, it waits longer
     * than a router of the lowest priority would, so that any healthy BACKUP takes over first.
     */
    public void setInDoubt(boolean inDoubt) {
        this.inDoubt = inDoubt;
    }

    /** Allows the router to preempt again after a handover, for example when the configuration is reloaded. */
    public void resumePreemption(long now) {
        checkForStall(now);
        preemptionSuspended = false;
    }

    /** Returns whether this MASTER has resigned and is waiting for a successor. It must not announce its VIPs then. */
    public boolean isHandingOver() {
        return handover.hasResigned();
    }

    /** Returns whether the VIPs should be on this host, because the router is MASTER or lingering after a handover. */
    public boolean holdsAddresses() {
        return state == VrrpState.MASTER || handover.isLingering();
    }

    /** Returns whether the router defers to any MASTER regardless of priority, for example after a handover. */
    public boolean isPreemptionSuspended() {
        return preemptionSuspended || (inDoubt && state != VrrpState.MASTER);
    }

    /**
     * Applies new settings without changing the state. The effective priority is only reset if the configured one has
     * changed, so that a tracker's weight survives a reload. A MASTER advertises the changes immediately. A BACKUP
     * restarts its timer if the interval has changed, because the old deadline may be too early for the new interval.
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
     * Makes this router a member of a sync group. Instead of becoming MASTER by itself, it then becomes {@linkplain
     * #isReady ready} and waits for {@link #becomeMaster}. A router that is already MASTER remains so.
     *
     * @param breaksTies whether this member yields immediately to a MASTER with the same priority and a higher address.
     *     The other members wait for that MASTER's next advertisement. Otherwise, two hosts that each have the higher
     *     address on one link would keep yielding to each other
     */
    public void joinGroup(boolean breaksTies) {
        inGroup = true;
        defersTieBreak = !breaksTies;
    }

    /** Leaves the sync group. A router that was ready listens for another Master_Down_Interval before it takes over. */
    public void leaveGroup(long now) {
        inGroup = false;
        defersTieBreak = false;
        if (ready) {
            ready = false;
            awaitMaster(now);
        }
        groupFaultChanged(now, false);
    }

    /** Returns whether this BACKUP would have become MASTER, but is waiting for the rest of its sync group. */
    public boolean isReady() {
        return ready;
    }

    /** Returns whether this router has a fault of its own, as opposed to one of its sync group. */
    public boolean hasFault() {
        return fault != null;
    }

    /** Makes a {@linkplain #isReady ready} BACKUP the MASTER, because its sync group is taking over. */
    public void becomeMaster(long now) {
        if (ready) {
            transition(now, VrrpState.MASTER, failoverReason);
        }
    }

    /**
     * Makes a MASTER a BACKUP, because another member of its sync group has left MASTER. The router resigns, so that
     * its successor does not have to wait for Master_Down_Interval.
     */
    public void becomeBackup(long now) {
        checkForStall(now);
        if (handover.hasResigned()) {
            // The other members already have a successor. This one keeps its VIPs until it has one too.
            handover.begin(VrrpState.BACKUP);
        } else if (state == VrrpState.MASTER) {
            transition(now, VrrpState.BACKUP, TransitionReason.SYNC_GROUP);
        }
    }

    /** Sets whether any member of the sync group has a fault, which keeps this router in FAULT too. */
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

    /** Becomes MASTER or, in a sync group, ready to become MASTER. */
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
     * Applies what has become due before the current event: it ends the lingering after a handover, and leaves MASTER
     * after a stall. During a handover the MASTER is silent on purpose, so a stall is measured from its deadline
     * instead of from its last advertisement.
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
     * Returns how long this MASTER can be silent before another router may have taken over. The others may be
     * configured to wait for fewer advertisements, so a setting above the RFC's three only counts up to {@link
     * #TOLERATED_STALL_NANOS}.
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

    /** Treats any router that advertises after the resignation as the successor, regardless of its priority. */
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

    /**
     * Returns whether this BACKUP accepts a MASTER with the given priority, as opposed to preempting it. This also
     * starts and cancels the preemption delay.
     */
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
                // With half an interval, this router responds to each periodic advertisement of the other MASTER, but
                // not to that MASTER's responses.
                answerAgainAtNanos = now + Math.min(intervalNanos, settings.advertisementIntervalNanos()) / 2;
            }
            actions.accept(ANNOUNCE);
        }
    }

    /**
     * Returns whether to yield to a MASTER with the same priority and a higher address. A member that does not break
     * ties for its sync group first gives the other group time to resign.
     */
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
     * Yields to another MASTER, by default after one final advertisement. When a network partition ends, the other
     * MASTER may not have heard this router yet. The final advertisement makes it announce the VIPs again, which
     * corrects the neighbors' caches.
     */
    private void stepDown(long now, long intervalNanos, TransitionReason reason) {
        // If sending has failed so far, this could be the first advertisement to arrive. The other MASTER might then
        // yield too, which would leave no MASTER at all.
        boolean mayBeHeardFirst = reason == TransitionReason.NOT_HEARD;
        // A BACKUP adopts the interval of the last advertisement. If the other MASTER's is much longer, the BACKUP
        // would
        // time out before hearing it again, take over, and mislead the next BACKUP in the same way when it yields.
        boolean wouldMisleadBackups = settings.version() == VrrpVersion.V3
                && intervalNanos
                        >= RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS * settings.advertisementIntervalNanos();
        if (settings.higherPrioritySendAdvertisement() && !mayBeHeardFirst && !wouldMisleadBackups) {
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

    /** Moves the deadline, if there is one. A BACKUP that is ready has none. */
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

    /**
     * Returns the time that {@link #setInDoubt} adds to Skew_Time. It still depends on the priority, because several
     * routers in doubt would otherwise take over at the same moment.
     */
    private long inDoubtDelayNanos() {
        if (!inDoubt) {
            return 0;
        }
        long lowestSkew = TimerMath.skewNanos(settings.version(), 1, activeIntervalNanos);
        long spread = Math.min(activeIntervalNanos, IN_DOUBT_SPREAD_NANOS);
        return lowestSkew - skewNanos() + TimerMath.skewNanos(VrrpVersion.V3, settings.priority(), spread);
    }

    /** Changes the state, and emits the actions for leaving the old state and entering the new one. */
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

package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpAction;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.SyncGroupManager.RunningGroup;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementAdapter;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher.AdvertisementReceiver;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementPublisher;
import dev.holdfast.vrrp.engine.advertisement.LastAdvertisement;
import dev.holdfast.vrrp.engine.advertisement.SendingInterface;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.host.VipKeeper;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.EventTime;
import dev.holdfast.vrrp.engine.loop.Timers.Timer;
import dev.holdfast.vrrp.engine.neighbors.AddressConflictProbe;
import dev.holdfast.vrrp.engine.neighbors.Announcer;
import dev.holdfast.vrrp.engine.neighbors.OtherInterfaceClaims;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.InstanceErrorLog;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.AddressClaim;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One virtual router on this host. It passes packets, timer expirations and faults to its {@link VirtualRouter} state
 * machine, and performs the resulting actions. Advertisements arrive through the {@link AdvertisementAdapter}, and are
 * sent by the {@link AdvertisementPublisher}.
 *
 * <p>A <em>rival</em> is another host that acts as MASTER while this one is. Errors are reported to the listener, and
 * never stop the event loop. Use this class only on that loop.
 */
final class Instance implements AdvertisementReceiver, Announcer.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Instance.class);
    private static final Duration MIN_RIVAL_RETENTION = Duration.ofSeconds(10);

    /** How long the status shows a rival that has resigned. It was stopped on purpose, so it will probably return. */
    private static final Duration RESIGNED_RIVAL_RETENTION = Duration.ofMinutes(10);

    /** If a MASTER's timer fires later than this, the event loop has stalled. */
    private static final long STALL_THRESHOLD_NANOS = 5_000_000;

    /** The minimum time that a rival must be silent to count as gone, which lets its own hooks finish first. */
    private static final long RIVAL_QUIET_NANOS = 3_000_000_000L;

    private static final long RETRY_SENDING_NANOS = 2_000_000_000;

    private static final VrrpState[] STATES = VrrpState.values();

    private final EngineServices services;
    private final AdvertisementDispatcher dispatcher;
    private final VirtualRouter router;
    private final SendingInterface link;
    private final VipKeeper addresses;
    private final Announcer announcer;
    private final AddressConflictProbe conflicts;
    private final OtherInterfaceClaims claims;
    private final AdvertisementPublisher publisher;
    private final AdvertisementAdapter adapter;
    private final LastAdvertisement lastAdvertisement;
    private final HandoverTracker handovers;
    private final InstanceErrorLog errorLog;

    private final RestoreNotice restoreNotice = new RestoreNotice();
    private final long[] transitions = new long[STATES.length];
    private final List<Timer> timers;
    private @Nullable RunningGroup group;

    private InstanceSpec spec;

    /** The latest result of the trackers, or null if there is none. */
    private @Nullable EffectivePriority trackerResult;

    /** Whether this instance has a fault of its own, as opposed to one of another member of its sync group. */
    private boolean faulty;

    private String reportedFaults = "";

    /** The time of the event that is being handled, in nanoseconds. */
    private long now;

    /** When to send the next test advertisement, after this host has yielded because it could not send. */
    private long retrySendingAtNanos = Long.MAX_VALUE;

    /** When the last rival counts as gone, unless it is heard again. */
    private long rivalGoneAtNanos = Long.MAX_VALUE;

    /** A transition whose report waits for the end of the event, when its actions have been performed. */
    private VrrpAction.@Nullable StateChanged unreportedTransition;

    private EventTime since = EventTime.now();
    private long lastTransitionNanos;

    /**
     * The number of advertisements received before the last transition. Resignations are not counted, because they can
     * still arrive after a handover.
     */
    private long advertisementsAtTransition;

    private TransitionReason reason = TransitionReason.STARTED;

    Instance(EngineServices services, AdvertisementDispatcher dispatcher, InstanceSpec spec) {
        this.services = services;
        this.dispatcher = dispatcher;
        this.spec = spec;

        this.errorLog = new InstanceErrorLog(services.listener(), () -> this.spec.name());
        this.link = new SendingInterface(services, dispatcher, spec);
        this.addresses = new VipKeeper(services, link::ifindex, errorLog, spec);
        this.announcer = new Announcer(services, this);
        this.conflicts = new AddressConflictProbe(services, this::spec);
        this.claims = new OtherInterfaceClaims(services, this);
        this.router = new VirtualRouter(settings(spec, /* source= */ null), this::execute);
        this.publisher = new AdvertisementPublisher(dispatcher, link, router, spec, this::error);
        this.adapter = new AdvertisementAdapter(services, router, publisher, spec, this::error);
        this.lastAdvertisement = adapter.last();
        this.handovers = new HandoverTracker(router);
        this.timers = List.of(
                // Every event begins by expiring the state machine's timer, so there is nothing else to do.
                timer(router::deadlineNanos, () -> {}),
                timer(announcer::deadlineNanos, () -> announcer.announceDue(now)),
                timer(link::retryAtNanos, this::reconcile),
                timer(addresses::retryAtNanos, this::reconcile),
                timer(addresses::renewAtNanos, this::renewAddresses),
                timer(conflicts::probeAtNanos, this::probe),
                timer(restoreNotice::dueAtNanos, this::reportRestored),
                timer(() -> rivalGoneAtNanos, this::rivalGone),
                timer(() -> retrySendingAtNanos, this::retrySending));
    }

    private Timer timer(LongSupplier deadline, Runnable work) {
        return services.timers().create(deadline, _ -> runEvent(work));
    }

    /**
     * Extracts the state machine's settings from a spec.
     *
     * @param source the source address of the advertisements, or null if there is none, in which case the instance is
     *     in FAULT
     * @throws IllegalArgumentException if a value is out of range
     */
    static RouterSettings settings(InstanceSpec spec, @Nullable IpAddress source) {
        return new RouterSettings(
                spec.version(),
                Objects.requireNonNullElseGet(source, () -> new IpAddress(spec.family(), 0, 0)),
                spec.priority(),
                spec.advertisementInterval().toNanos(),
                spec.preempt(),
                spec.preemptDelay().toNanos(),
                spec.initialState(),
                spec.rivals().lowerPriorityNoAdvertisement(),
                spec.rivals().higherPrioritySendAdvertisement(),
                spec.downTimerAdvertisements());
    }

    @Override
    public InstanceSpec spec() {
        return spec;
    }

    /** Returns the state machine, so that the sync group can control it. */
    VirtualRouter router() {
        return router;
    }

    @Override
    public boolean isMaster() {
        return isInMasterState() && !router.isHandingOver();
    }

    private boolean isInMasterState() {
        return router.state() == VrrpState.MASTER;
    }

    // ---- Events

    /** Starts the instance. It checks the interface first, so that it starts in FAULT if that is unusable. */
    void start() {
        runEvent(() -> {
            refreshLink();
            router.start(now);
            repairAddresses();
        });
    }

    /** Handles a change of this host's links or addresses. */
    void hostChanged() {
        runEvent(this::reconcile);
    }

    private void reconcile() {
        refreshLink();
        repairAddresses();
        publisher.prepare();
    }

    /**
     * Releases the VIPs that the next spec no longer contains. Call this on all instances before you {@linkplain
     * #reconfigure reconfigure} any, because a VIP may be moving to another instance.
     */
    void releaseRemoved(InstanceSpec next) {
        runEvent(() -> addresses.releaseRemoved(now, next));
    }

    /** Applies a new spec for the same virtual router, after {@link #releaseRemoved}. */
    void reconfigure(InstanceSpec next) {
        runEvent(() -> {
            if (next.priority() != spec.priority() && trackerResult != null) {
                // The effective priority was based on the old one. The trackers will report a new result.
                trackerResult = new EffectivePriority(next.priority(), trackerResult.faults(), trackerResult.inDoubt());
            }
            List<VipAddress> vipsBefore = addresses.all();
            spec = next;
            announcer.configure();
            adapter.configure(next);
            publisher.configure(next);
            addresses.configure(next);
            dispatcher.specChanged();
            refreshLink();
            router.reconfigure(now, settings(next, link.source()));
            router.resumePreemption(now);
            if (isInMasterState()) {
                addresses.acquire(now);
            }
            repairAddresses();
            if (isMaster() && !vipsBefore.containsAll(addresses.all())) {
                announcer.start(now);
            }
        });
    }

    /** Applies the result of the trackers. */
    void track(EffectivePriority outcome) {
        runEvent(() -> {
            trackerResult = outcome;
            router.priorityChanged(now, outcome.priority());
            router.setInDoubt(outcome.inDoubt());
            updateFaults();
        });
    }

    // ---- Sync group

    void joined(RunningGroup joined) {
        group = joined;
    }

    /** Leaves the sync group, if there is one. */
    void leaveGroup() {
        if (group != null) {
            group = null;
            runEvent(() -> router.leaveGroup(now));
        }
    }

    /** Returns the members of this instance's sync group, or only this instance if it has none. */
    List<Instance> groupMembers() {
        return group == null ? List.of(this) : group.members();
    }

    /** Begins an event in which the sync group controls the state machine. */
    void beginGroupEvent(long at) {
        now = at;
    }

    /** Ends the event that {@link #beginGroupEvent} has begun. */
    void endGroupEvent() {
        reportAndUpdate();
    }

    void drainSocket() {
        dispatcher.drain();
    }

    /**
     * Disbands the sync group before this instance is removed, so that the other members do not fail over. They form a
     * new group afterward.
     */
    void disbandGroup() {
        if (group != null) {
            group.disband();
        }
    }

    /** Lets the instance preempt again after a handover. */
    void resumePreemption() {
        if (router.isPreemptionSuspended()) {
            runEvent(() -> router.resumePreemption(now));
        }
    }

    /**
     * Hands over if this instance is MASTER. Call this for all {@link #groupMembers} in the same task.
     *
     * @return a future that completes on the event loop when the handover has ended
     */
    CompletableFuture<HandoverResult> handOver() {
        if (!isInMasterState()) {
            return CompletableFuture.completedFuture(
                    HandoverResult.refused(spec.name(), HandoverResult.Outcome.NOT_MASTER, router.state()));
        }
        if (addresses.includesOwnAddress()) {
            return CompletableFuture.completedFuture(
                    HandoverResult.refused(spec.name(), HandoverResult.Outcome.OWN_ADDRESSES, router.state()));
        }
        return trackHandover(() -> router.handOver(now));
    }

    /** Stops the instance; a MASTER completes a handover first. */
    CompletableFuture<HandoverResult> leave() {
        return trackHandover(() -> router.leave(now));
    }

    private CompletableFuture<HandoverResult> trackHandover(Runnable command) {
        CompletableFuture<HandoverResult> result =
                handovers.begin(EngineLoop.now(), addresses.all(), lastAdvertisement);
        runEvent(command);
        return result;
    }

    /** Stops immediately: resigns, releases the VIPs and cancels the timers. */
    void stop() {
        runEvent(() -> router.stop(now));
        claims.close();
        addresses.close();
        timers.forEach(Timer::cancel);
        publisher.forget();
        link.close();
    }

    @Override
    public @Nullable RejectReason received(long at, ReceivedDatagram datagram) {
        now = at;
        try {
            long countBefore = lastAdvertisement.count();
            RejectReason rejection = adapter.receive(at, datagram);
            if (rejection != null) {
                return rejection;
            }
            if (isMaster() && lastAdvertisement.count() > countBefore) {
                rivalHeard();
            }
        } catch (RuntimeException e) {
            failed(e);
        }
        settle();
        return null;
    }

    @Override
    public List<VipAddress> addresses() {
        return addresses.all();
    }

    @Override
    public void claimed(AddressClaim claim) {
        // Ignore claims from another interface of this host.
        if (!router.holdsAddresses()
                || services.network().hasMac(claim.mac())
                || addresses.all().stream().noneMatch(vip -> vip.address().equals(claim.address()))) {
            return;
        }
        runEvent(() -> {
            if (isInMasterState()) {
                // Do this during a handover too, because the address owner may return at that moment.
                dispatcher.openOwnerSocket();
            }
            if (handovers.isRunning()) {
                handovers.claimed(now, claim.address());
            } else if (isMaster()) {
                if (conflicts.claimReceived(now, claim)) {
                    rivalHeard();
                    announcer.reannounce(now);
                }
            }
        });
    }

    @Override
    public boolean isAddressee(RawSocket datagram) {
        return adapter.isAddressee(datagram);
    }

    @Override
    public boolean mustNotBlock(long sourceHigh, long sourceLow) {
        return adapter.mustNotBlock(sourceHigh, sourceLow);
    }

    /**
     * Handles one event: it expires the state machine's timer if that is due, runs the work, and then calls {@link
     * #settle}.
     */
    @Override
    public void runEvent(Runnable work) {
        now = EngineLoop.now();
        try {
            expireStateMachineTimer();
            work.run();
            publisher.prepare();
        } catch (RuntimeException e) {
            failed(e);
        }
        settle();
    }

    private void failed(RuntimeException e) {
        LOG.error("({}) Failed to handle an event", spec.name(), e);
        error("unexpected error: " + e);
    }

    /** Finishes an event by reporting any transition, rescheduling the timers and updating the sync group. */
    private void settle() {
        reportAndUpdate();
        RunningGroup syncGroup = group;
        if (syncGroup != null) {
            try {
                syncGroup.settle(now);
            } catch (RuntimeException e) {
                failed(e);
            }
        }
    }

    private void reportAndUpdate() {
        reportTransition();
        handovers.settle(now, spec.name(), lastAdvertisement);
        timers.forEach(Timer::update);
    }

    // ---- Faults and the link

    private void refreshLink() {
        claims.reconcile(spec);
        if (link.refresh(now, spec)) {
            publisher.forget();
            router.reconfigure(now, settings(spec, link.source()));
        }
        updateFaults();
        if (isMaster()) {
            publisher.bringUpVirtualMac();
        }
    }

    private List<String> faults() {
        List<String> faults = new ArrayList<>();
        String linkFault = link.fault();
        if (linkFault != null) {
            faults.add(linkFault);
        }
        if (trackerResult != null) {
            faults.addAll(trackerResult.faults());
        }
        return faults;
    }

    /**
     * Returns this instance's faults or, if it is only in FAULT because of its sync group, those of the other members.
     */
    private List<String> faultsToReport() {
        if (faulty || router.state() != VrrpState.FAULT) {
            return faults();
        }
        return groupMembers().stream()
                .filter(member -> member.faulty)
                .map(member -> "sync group member (" + member.spec.name() + ") " + String.join("; ", member.faults()))
                .toList();
    }

    private void updateFaults() {
        boolean linkFails = link.fault() != null;
        boolean wasFaulty = faulty;
        faulty = linkFails || (trackerResult != null && !trackerResult.faults().isEmpty());
        if (faulty && !wasFaulty) {
            router.faultRaised(now, linkFails ? TransitionReason.INTERFACE_DOWN : TransitionReason.TRACKER_FAILED);
        } else if (!faulty && wasFaulty) {
            router.faultCleared(now);
        }
        String text = String.join("; ", faults());
        if (faulty && wasFaulty && !text.equals(reportedFaults)) {
            error("still in FAULT, but the reason has changed: " + text);
        }
        reportedFaults = text;
    }

    // ---- Actions of the state machine

    private void execute(VrrpAction action) {
        switch (action) {
            case VrrpAction.SendAdvertisement advertisement -> publisher.send(advertisement.priority());
            case VrrpAction.AcquireAddresses _ -> {
                publisher.bringUpVirtualMac();
                addresses.acquire(now);
                conflicts.start(now);
            }
            case VrrpAction.ReleaseAddresses _ -> {
                announcer.cancel();
                addresses.release(now);
                dispatcher.closeOwnerSocket();
                link.bringDown();
                conflicts.stop();
            }
            case VrrpAction.Announce _ -> announcer.reannounce(now);
            case VrrpAction.StateChanged transition -> {
                enterState(transition);
                recordTransition(transition);
            }
        }
    }

    private void enterState(VrrpAction.StateChanged transition) {
        if (transition.to() == VrrpState.MASTER) {
            // The VIPs may still be here from before a handover, but another host has announced them since, so the
            // announcements must start from the beginning.
            announcer.cancel();
        }
        boolean joinsElection = transition.to() == VrrpState.BACKUP && transition.from() != VrrpState.MASTER;
        if (joinsElection && spec.transport() instanceof Transport.Unicast) {
            announcer.announceSource(router.settings().source());
        }
        // A test packet from the virtual MAC would make the switch learn the wrong port.
        boolean testsSending = transition.reason() == TransitionReason.NOT_HEARD
                && spec.virtualMac().isEmpty();
        retrySendingAtNanos = testsSending ? now + RETRY_SENDING_NANOS : Long.MAX_VALUE;
    }

    private void recordTransition(VrrpAction.StateChanged transition) {
        // One event can cause several transitions, so report the previous one before it is overwritten.
        reportTransition();
        rivalGoneAtNanos = Long.MAX_VALUE;
        restoreNotice.cancel();
        unreportedTransition = transition;
        reason = transition.reason();
        since = EventTime.now();
        advertisementsAtTransition = lastAdvertisement.count() - lastAdvertisement.resignations();
        transitions[transition.to().code()]++;
    }

    private void rivalHeard() {
        rivalGoneAtNanos = now + Math.max(RIVAL_QUIET_NANOS, router.masterDownNanos());
    }

    private void rivalGone() {
        rivalGoneAtNanos = Long.MAX_VALUE;
        if (isMaster()) {
            services.listener().rivalGone(spec);
        }
    }

    /** Tests whether advertisements can be sent again, and if so, allows the instance to preempt. */
    private void retrySending() {
        retrySendingAtNanos = Long.MAX_VALUE;
        if (router.state() != VrrpState.BACKUP || !router.isPreemptionSuspended()) {
            return;
        }
        if (publisher.sendTest()) {
            router.resumePreemption(now);
        } else {
            retrySendingAtNanos = now + RETRY_SENDING_NANOS;
        }
    }

    private void repairAddresses() {
        if (router.holdsAddresses() && !isInMasterState()) {
            // After a handover the VIPs linger briefly, but one that disappears is not restored.
            addresses.suspendRepairs();
            return;
        }
        if (!router.holdsAddresses()) {
            // Another program may have brought the virtual MAC up. It must be down while another host is MASTER.
            link.bringDown();
        }
        VipKeeper.Repair repair = addresses.repair(now, isInMasterState());
        if (repair != VipKeeper.Repair.NONE) {
            announcer.start(now);
        }
        if (repair == VipKeeper.Repair.RESTORED) {
            restoreNotice.schedule(now);
        }
    }

    private void reportRestored() {
        // The event may have begun with a transition, which cancels the notice.
        if (restoreNotice.dueAtNanos() <= now) {
            restoreNotice.sent(now);
            if (isMaster()) {
                services.listener().addressesRestored(spec);
            }
        }
    }

    private void renewAddresses() {
        // A renewal adds the address if it is missing, so it must never follow a release.
        if (router.holdsAddresses()) {
            addresses.renew(now);
        }
    }

    private void probe() {
        if (router.holdsAddresses() && !isMaster()) {
            // During a handover, both hosts are expected to have the VIPs, so postpone the probe.
            conflicts.start(now);
        } else if (isMaster() && conflicts.probe(now, addresses.all())) {
            // A conflict has ended, but some neighbors still have the other host's MAC address in their cache.
            announcer.start(now);
        }
    }

    @Override
    public boolean hasConflict() {
        return conflicts.hasActiveConflict(now);
    }

    @Override
    public void announceFailed(VipAddress vip, int failure) {
        error("failed to announce the VIPs on " + spec.deviceOf(vip) + ": " + Errno.describe(failure));
    }

    // ---- Reporting

    private void reportTransition() {
        VrrpAction.StateChanged transition = unreportedTransition;
        if (transition != null) {
            unreportedTransition = null;
            services.listener()
                    .stateChanged(spec, transition.from(), transition.to(), transition.reason(), detail(transition));
            if (transition.from() == VrrpState.MASTER || transition.to() == VrrpState.MASTER) {
                services.listener()
                        .moved(
                                spec,
                                transition.to() == VrrpState.MASTER,
                                transition.reason(),
                                lastAdvertisement.senderSince(lastTransitionNanos),
                                lastAdvertisement.age(now));
            }
            lastTransitionNanos = now;
        }
    }

    private String detail(VrrpAction.StateChanged transition) {
        return switch (transition.reason()) {
            case INTERFACE_DOWN, TRACKER_FAILED -> String.join("; ", faults());
            case SYNC_GROUP -> transition.to() == VrrpState.FAULT ? String.join("; ", faultsToReport()) : "";
            case STOPPED -> {
                if (router.holdsAddresses()) {
                    // The VIPs only outlast a stop if they linger after a handover.
                    yield lastAdvertisement.detail(TransitionReason.HANDED_OVER, now);
                }
                yield transition.from() == VrrpState.MASTER && handovers.isWithoutSuccessor()
                        ? "no other host took over"
                        : "";
            }
            default -> lastAdvertisement.detail(transition.reason(), now);
        };
    }

    private void error(String message) {
        errorLog.report(now, message);
    }

    InstanceStatus status() {
        Map<VrrpState, Long> entered = new EnumMap<>(VrrpState.class);
        for (VrrpState state : STATES) {
            entered.put(state, transitions[state.code()]);
        }
        boolean master = isInMasterState();
        return new InstanceStatus(
                spec,
                router.state(),
                since.onWallClock(),
                reason,
                router.effectivePriority(),
                master ? Optional.ofNullable(link.source()) : lastAdvertisement.sender(),
                master ? router.effectivePriority() : lastAdvertisement.priority(),
                addresses.held(),
                faultsToReport(),
                publisher.sent(),
                lastAdvertisement.count(),
                publisher.resignations(),
                lastAdvertisement.resignations(),
                adapter.rejections(),
                adapter.rejectedSenders(EngineLoop.now()),
                conflicts.current(),
                conflicts.totalCount(),
                adapter.clockDifference(EngineLoop.now()),
                master ? rival() : Optional.empty(),
                adapter.lastSigner(),
                entered);
    }

    /**
     * Returns the rival that this MASTER has heard recently, if any. The retention time is long enough to bridge a
     * failover between two other routers.
     */
    private Optional<IpAddress> rival() {
        boolean resigned = lastAdvertisement.priority() == 0;
        Duration minRetention = resigned ? RESIGNED_RIVAL_RETENTION : MIN_RIVAL_RETENTION;
        long retentionNanos = Math.max(
                minRetention.toNanos(),
                (spec.downTimerAdvertisements() + 2)
                        * spec.advertisementInterval().toNanos());
        boolean heardAsMaster =
                lastAdvertisement.count() - lastAdvertisement.resignations() > advertisementsAtTransition;
        return heardAsMaster ? lastAdvertisement.senderSince(EngineLoop.now() - retentionNanos) : Optional.empty();
    }

    // ---- The state machine's timer

    /**
     * Expires the state machine's timer if it is due. This must come first in every event, because after a stall
     * another router may be MASTER, and this host must then not announce, renew or restore its VIPs. Queued
     * advertisements are read beforehand, so that a stall is not mistaken for a silent MASTER.
     */
    private void expireStateMachineTimer() {
        long at = now;
        long lateNanos = at - router.deadlineNanos();
        if (lateNanos < 0) {
            return;
        }
        // A MASTER that is on time cannot have been replaced, so it advertises without reading first.
        if (!isMaster() || lateNanos > STALL_THRESHOLD_NANOS) {
            drain();
        }
        // Each packet that was read has overwritten the time of this event.
        now = at;
        router.timerExpired(at);
    }

    private void drain() {
        RunningGroup syncGroup = group;
        if (syncGroup != null) {
            syncGroup.drain();
        } else {
            dispatcher.drain();
        }
    }
}

package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.advert.AdvertFilter;
import dev.holdfast.vrrp.engine.advert.AdvertReceiver;
import dev.holdfast.vrrp.engine.advert.AdvertSender;
import dev.holdfast.vrrp.engine.advert.AdvertSigner;
import dev.holdfast.vrrp.engine.advert.InterfacePort;
import dev.holdfast.vrrp.engine.advert.LastAdvert;
import dev.holdfast.vrrp.engine.advert.RefusedSenders;
import dev.holdfast.vrrp.engine.advert.RejectCounter;
import dev.holdfast.vrrp.engine.advert.SendingInterface;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.host.InstanceAddresses;
import dev.holdfast.vrrp.engine.loop.DeadlineQueue;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.EventTime;
import dev.holdfast.vrrp.engine.neighbours.Announcer;
import dev.holdfast.vrrp.engine.neighbours.ConflictProbe;
import dev.holdfast.vrrp.engine.neighbours.DeviceClaims;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.Received;
import dev.holdfast.vrrp.engine.raw.SendBatch;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.ClockDifference;
import dev.holdfast.vrrp.engine.status.HandOverResult;
import dev.holdfast.vrrp.engine.status.InstanceErrorLog;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.fsm.VrrpAction;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.AddressClaim;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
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
 * One virtual router on this host. It feeds datagrams, deadlines and faults to its state machine and runs the resulting
 * actions. Errors are reported to the listener and never stop the loop. Use it only on the event loop.
 */
final class Instance implements AdvertReceiver, Announcer.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Instance.class);
    /** A loop that is this late has stalled. */
    private static final long LATE_NANOS = 5_000_000;

    /**
     * MASTERs with the same interval advertise in this many batches, spread over the interval. A wake-up costs as much
     * as several adverts. A single batch would be worse: 255 adverts fill a receive buffer of the default size, and
     * would delay a take-over.
     */
    private static final int BEATS = 2;

    /** Limits how often old packets trigger the question whether a MASTER is alive. */
    private static final int QUESTIONS_PER_INTERVAL = 8;

    private static final long SPEAK_AGAIN_NANOS = 2_000_000_000;
    private static final int LOWEST_PRIORITY = 1;

    private static final VrrpState[] STATES = VrrpState.values();

    private final EngineServices host;
    private final InterfacePort port;
    private final VirtualRouter router;
    private final SendingInterface footing;
    private final InstanceAddresses addresses;
    private final Announcer announcer;
    private final ConflictProbe conflicts;
    private final DeviceClaims claims;
    private final AdvertSigner signer;
    private final AdvertSender sender;
    private final LastAdvert heard;
    private final HandOverWatch handOvers;
    private final InstanceErrorLog troubles;
    private final RejectCounter rejections = new RejectCounter();
    private final RefusedSenders refusedSenders = new RefusedSenders();
    private final long[] transitions = new long[STATES.length];
    private final List<Timer> timers;
    private @Nullable RunningGroup group;

    private InstanceSpec spec;
    private AdvertFilter filter;
    private @Nullable EffectivePriority trackers;
    private boolean faulty;
    private String toldFaults = "";
    private boolean addressesAgree = true;
    private long addressesToldUntil = Long.MIN_VALUE / 2;

    private long now;

    /** When to test sending again, after this host gave way because it could not send. */
    private long speakAgainAtNanos = Long.MAX_VALUE;

    private long askAgainAtNanos = Long.MIN_VALUE;
    private @Nullable ClockDifference clock;
    private long clockAtNanos;

    /** Whether there was any action besides adverts since the router's timer expired. */
    private boolean changed;

    /** Whether the current advert is a periodic one, which is sent in a batch. */
    private boolean onBeat;

    private VrrpAction.@Nullable StateChanged untold;
    private EventTime since = EventTime.now();
    private TransitionReason reason = TransitionReason.STARTED;

    Instance(EngineServices host, InterfacePort port, InstanceSpec spec) {
        this.host = host;
        this.port = port;
        this.spec = spec;
        this.filter = new AdvertFilter(spec);
        this.signer = new AdvertSigner(spec);
        this.sender = new AdvertSender(signer, host.outbox(), this::advertFailed);
        this.heard = new LastAdvert(spec.family());
        this.troubles = new InstanceErrorLog(host.listener(), () -> this.spec.name());
        this.footing = new SendingInterface(host, port, spec);
        this.addresses = new InstanceAddresses(host, footing::ifindex, troubles, spec);
        this.announcer = new Announcer(host, this);
        this.conflicts = new ConflictProbe(host);
        this.claims = new DeviceClaims(host, this);
        this.router = new VirtualRouter(settings(spec, null), this::carryOut);
        this.handOvers = new HandOverWatch(router);
        this.timers = List.of(
                new RoleTimer(),
                new WorkTimer(announcer::deadlineNanos, () -> announcer.announceDue(now)),
                new WorkTimer(footing::retryAtNanos, this::lookAgain),
                new WorkTimer(addresses::retryAtNanos, this::lookAgain),
                new WorkTimer(addresses::renewAtNanos, this::renewAddresses),
                new WorkTimer(conflicts::probeAtNanos, this::probe),
                new WorkTimer(() -> speakAgainAtNanos, this::speakAgain));
    }

    /**
     * The state machine's part of a spec.
     *
     * @param source the address that adverts come from; null while there is none, which is a fault, so nothing is sent
     * @throws IllegalArgumentException if a value is out of range
     */
    static RouterSettings settings(InstanceSpec spec, @Nullable IpAddress source) {
        return new RouterSettings(
                spec.version(),
                Objects.requireNonNullElseGet(source, () -> new IpAddress(spec.family(), 0, 0)),
                spec.priority(),
                spec.advertInterval().toNanos(),
                spec.preempt(),
                spec.preemptDelay().toNanos(),
                spec.initialState(),
                spec.rivals().lowerPriorityNoAdvert(),
                spec.rivals().higherPrioritySendAdvert(),
                phaseNanos(spec),
                spec.downTimerAdverts());
    }

    /** Instances in one batch differ by nanoseconds, so that they always come in the same order ({@link SendBatch}). */
    private static long phaseNanos(InstanceSpec spec) {
        int vrid = spec.virtualRouterId();
        return spec.advertInterval().toNanos() / BEATS * (vrid % BEATS) + vrid;
    }

    @Override
    public InstanceSpec spec() {
        return spec;
    }

    /** The state machine; only the sync group may use it. */
    VirtualRouter router() {
        return router;
    }

    @Override
    public boolean isMaster() {
        return hasRole() && !router.isHandingOver();
    }

    private boolean hasRole() {
        return router.state() == VrrpState.MASTER;
    }

    // ---- Events

    /** Checks the link first, so that an instance that can't serve starts in FAULT. */
    void start() {
        turn(() -> {
            followLink();
            router.start(now);
            keepAddresses();
        });
    }

    /** Handles a change of this host's links or addresses. */
    void hostChanged() {
        turn(this::lookAgain);
    }

    private void lookAgain() {
        followLink();
        keepAddresses();
        prepareAdverts();
    }

    /**
     * Before {@link #reconfigure} of any instance: releases what its next spec does not have. Later would be
     * too late, for another instance may hold it by then.
     */
    void giveUp(InstanceSpec next) {
        turn(() -> addresses.giveUp(now, next));
    }

    /** Applies a new spec for the same virtual router, after {@link #giveUp}. Unchanged parts are not touched. */
    void reconfigure(InstanceSpec changed) {
        turn(() -> {
            if (changed.priority() != spec.priority() && trackers != null) {
                // It was computed from the old priority. The trackers will report again.
                trackers = new EffectivePriority(changed.priority(), trackers.faults(), trackers.settled());
            }
            List<VipAddress> before = addresses.all();
            spec = changed;
            announcer.configure();
            filter = new AdvertFilter(changed);
            signer.configure(changed);
            addressesAgree = true;
            sender.forget();
            addresses.configure(changed);
            port.specChanged();
            followLink();
            router.reconfigure(now, settings(changed, footing.source()));
            router.standForElection(now);
            if (trackers != null && !trackers.settled()) {
                router.obeyAnyMaster();
            }
            if (hasRole()) {
                addresses.hold(now);
            }
            keepAddresses();
            if (isMaster() && !before.containsAll(addresses.all())) {
                announcer.start(now);
            }
        });
    }

    /** Applies the result of the trackers. */
    void track(EffectivePriority outcome) {
        turn(() -> {
            boolean settles = trackers != null && !trackers.settled() && outcome.settled();
            trackers = outcome;
            router.priorityChanged(now, outcome.priority());
            if (!outcome.settled()) {
                router.obeyAnyMaster();
            } else if (settles) {
                router.standForElection(now);
            }
            judgeFaults();
        });
    }

    // ---- Its sync group

    void joined(RunningGroup joined) {
        group = joined;
    }

    /** Leaves its group, if it has one. */
    void leaveGroup() {
        if (group != null) {
            group = null;
            turn(() -> router.leaveGroup(now));
        }
    }

    /** The instances that hand over with this one: its sync group, or it alone. */
    List<Instance> together() {
        return group == null ? List.of(this) : group.members();
    }

    /** Starts a turn in which the group drives the state machine. */
    void groupActs(long at) {
        now = at;
    }

    /** Ends the group's turn. */
    void groupActed() {
        tellAndUpdate();
    }

    void drainPort() {
        port.drain();
    }

    /**
     * Prepares its removal. The group must not treat this as a lost MASTER, so the remaining members form a new group.
     */
    void takeGroupApart() {
        if (group != null) {
            group.takeApart();
        }
    }

    /** Handles a reload with an unchanged spec: after a hand-over, the instance may preempt again. */
    void reloaded() {
        if (router.obeysAnyMaster()) {
            turn(() -> router.standForElection(now));
        }
    }

    /**
     * Hands over if it is MASTER. Call it for all instances of {@link #together} in the same turn.
     *
     * @return completes on the loop when it is over
     */
    CompletableFuture<HandOverResult> handOver() {
        if (!hasRole()) {
            return CompletableFuture.completedFuture(
                    HandOverResult.refused(spec.name(), HandOverResult.Outcome.NOT_MASTER, router.state()));
        }
        if (addresses.areOwn()) {
            return CompletableFuture.completedFuture(
                    HandOverResult.refused(spec.name(), HandOverResult.Outcome.OWN_ADDRESSES, router.state()));
        }
        return handOver(() -> router.handOver(now));
    }

    /** Stops the instance; a MASTER completes a hand-over first. */
    CompletableFuture<HandOverResult> leave() {
        return handOver(() -> router.leave(now));
    }

    private CompletableFuture<HandOverResult> handOver(Runnable order) {
        CompletableFuture<HandOverResult> result = handOvers.begin(EngineLoop.now(), addresses.all(), heard);
        turn(order);
        return result;
    }

    /** Stops at once: resigns, releases the addresses and cancels the timers. */
    void stop() {
        turn(() -> router.stop(now));
        claims.close();
        addresses.close();
        timers.forEach(host.deadlines()::remove);
        sender.forget();
        footing.close();
    }

    /**
     * A datagram with our virtual router id; no allocation on the way through.
     *
     * @param arrived when it came to this host, a little before {@code at}: what Master_Down_Interval is counted from
     * @return why it was refused, or null
     */
    @Override
    public @Nullable RejectReason received(long at, long arrived, Received from) {
        now = at;
        long sourceHigh = from.sourceHigh();
        long sourceLow = from.sourceLow();
        boolean known = heard.isFrom(sourceHigh, sourceLow);
        RejectReason refused = filter.read(from, known, host.network(), signer);
        if (refused == null) {
            accept(arrived, filter.advert(), sourceHigh, sourceLow, known);
        } else {
            reject(at, refused, sourceHigh, sourceLow, from.hopLimit());
        }
        return refused;
    }

    private void accept(long arrived, AdvertisementReader advert, long sourceHigh, long sourceLow, boolean known) {
        if (!signer.isAdvert()) {
            answer();
            return;
        }
        heard.remember(now, sourceHigh, sourceLow, advert.priority());
        pauseQuestions();
        try {
            if (filter.comparesAddresses(known)) {
                compareAddresses(advert);
            }
            router.heardByOthers(!sender.isUnheard());
            router.advertReceived(
                    arrived, advert.priority(), spec.family(), sourceHigh, sourceLow, advert.intervalNanos());
        } catch (RuntimeException e) {
            failed(e);
        }
        settle();
    }

    private void clockDiffers(long sourceHigh, long sourceLow) {
        ClockDifference known = clock;
        int seconds = signer.secondsAhead();
        if (known == null
                || known.secondsAhead() != seconds
                || known.host().high() != sourceHigh
                || known.host().low() != sourceLow) {
            clock = new ClockDifference(new IpAddress(spec.family(), sourceHigh, sourceLow), seconds);
        }
        clockAtNanos = now;
    }

    /** Asks whether a MASTER is alive. Only a fresh answer distinguishes a wrong clock from a replay. */
    private void askWhetherMasterLives() {
        RawSocket socket = port.socket();
        IpAddress from = footing.source();
        boolean takesPart = router.state() == VrrpState.BACKUP || router.state() == VrrpState.MASTER;
        if (now < askAgainAtNanos || !takesPart || socket == null || from == null || !footing.canSpeak()) {
            return;
        }
        pauseQuestions();
        host.outbox().flush();
        if (signer.ask()) {
            // Never from a virtual MAC: the switch would take this host for the MASTER.
            sender.post(spec, socket, from, socket.ifindex(), router.effectivePriority());
            host.outbox().flush();
        }
    }

    /**
     * Answers the question whether a MASTER is alive. A MASTER that has resigned repeats the resignation, unless it has
     * seen its successor.
     */
    private void answer() {
        boolean resigned = router.isHandingOver();
        if (hasRole() && !(resigned && signer.hasDoubts()) && signer.answer()) {
            sendAdvert(resigned ? 0 : router.effectivePriority());
        }
    }

    /** Whether a question was just sent or a MASTER just heard. Some networks deliver each advert twice. */
    private void pauseQuestions() {
        askAgainAtNanos = now + router.activeIntervalNanos() / QUESTIONS_PER_INTERVAL;
    }

    @Override
    public List<VipAddress> addresses() {
        return addresses.all();
    }

    @Override
    public void claimed(AddressClaim claim) {
        // Another interface of this host may answer for its addresses too; that is no other host.
        if (!router.holdsAddresses()
                || host.network().hasMac(claim.mac())
                || addresses.all().stream().noneMatch(vip -> vip.address().equals(claim.address()))) {
            return;
        }
        turn(() -> {
            if (hasRole()) {
                // Also in a hand-over: the owner may come just then.
                port.hearClaimant();
            }
            if (handOvers.isRunning()) {
                handOvers.claimed(now, claim.address());
            } else if (isMaster()) {
                if (conflicts.heard(now, spec, claim)) {
                    announcer.again(now);
                }
            }
        });
    }

    @Override
    public boolean isMeant(RawSocket by) {
        boolean group = IpAddress.isMulticast(spec.family(), by.destinationHigh(), by.destinationLow());
        return switch (spec.transport()) {
            case Transport.Multicast _ -> group;
            case Transport.Unicast _ -> !group && filter.isPeer(spec.family(), by.sourceHigh(), by.sourceLow());
        };
    }

    /**
     * Whether the flood filter must let this sender pass: the last sender, a peer, or anybody if adverts are signed.
     */
    @Override
    public boolean mustHear(long sourceHigh, long sourceLow) {
        return spec.hmac().isPresent()
                || heard.isFrom(sourceHigh, sourceLow)
                || filter.isPeer(spec.family(), sourceHigh, sourceLow);
    }

    /** Counts a refused datagram and reports it, with a rate limit. */
    private void reject(long at, RejectReason refused, long sourceHigh, long sourceLow, int ttl) {
        if (refused == RejectReason.HMAC_STALE) {
            clockDiffers(sourceHigh, sourceLow);
        }
        if (refused == RejectReason.HMAC_STALE || refused == RejectReason.HMAC_REPLAY) {
            askWhetherMasterLives();
        }
        refusedSenders.remember(at, refused, sourceHigh, sourceLow);
        if (rejections.count(refused, at)) {
            String from = "from " + new IpAddress(spec.family(), sourceHigh, sourceLow);
            String detail = switch (refused) {
                case TTL -> from + ", TTL " + ttl;
                case FOREIGN_ROUTER ->
                    from + ", which names none of the addresses here; each virtual router needs an id of its own";
                case HMAC_STALE -> String.valueOf(clock);
                default -> from;
            };
            host.listener().rejected(spec.name(), refused, detail);
        }
    }

    private void compareAddresses(AdvertisementReader advert) {
        boolean agree = filter.addressesAgree(advert);
        if (agree != addressesAgree) {
            addressesAgree = agree;
            // Two lists that take turns, as after a forged advert, must not fill the log.
            if (!agree && now - addressesToldUntil >= 0) {
                addressesToldUntil = now + RejectCounter.QUIET_NANOS;
                trouble(heard.from() + " advertises " + advert.toAdvertisement().addresses() + ", not "
                        + spec.addresses().stream().map(VipAddress::address).toList());
            }
        }
    }

    /** Runs work in a turn of this instance. The state machine runs first, and changes are reported afterwards. */
    @Override
    public void turn(Runnable work) {
        now = EngineLoop.now();
        try {
            catchUp();
            work.run();
            prepareAdverts();
        } catch (RuntimeException e) {
            failed(e);
        }
        settle();
    }

    private void failed(RuntimeException e) {
        LOG.error("({}) handling an event failed", spec.name(), e);
        trouble("an unexpected " + e);
    }

    /** Ends a turn: updates the deadlines, reports what happened and notifies the group. */
    private void settle() {
        tellAndUpdate();
        RunningGroup members = group;
        if (members != null) {
            try {
                members.settle(now);
            } catch (RuntimeException e) {
                failed(e);
            }
        }
    }

    private void tellAndUpdate() {
        tellTransition();
        handOvers.settle(now, spec.name(), heard);
        DeadlineQueue deadlines = host.deadlines();
        // An iterator would allocate for each packet.
        for (int i = 0; i < timers.size(); i++) {
            deadlines.update(timers.get(i));
        }
    }

    // ---- Faults and the link

    private void followLink() {
        claims.follow(spec);
        if (footing.look(now, spec)) {
            sender.forget();
            router.reconfigure(now, settings(spec, footing.source()));
        }
        judgeFaults();
        if (isMaster()) {
            raise();
        }
    }

    /** A virtual MAC is up while MASTER: before the first advert, and again if somebody set it down. */
    private void raise() {
        int failure = footing.raise();
        if (failure < 0) {
            trouble("its virtual MAC could not be set up: " + Errno.describe(failure));
        }
    }

    private List<String> faults() {
        List<String> faults = new ArrayList<>();
        String link = footing.fault();
        if (link != null) {
            faults.add(link);
        }
        if (trackers != null) {
            faults.addAll(trackers.faults());
        }
        return faults;
    }

    /** Why it is in FAULT: its own faults, or those of the members of its group that have some. */
    private List<String> faultsToTell() {
        return faulty || router.state() != VrrpState.FAULT
                ? faults()
                : together().stream()
                        .filter(member -> member.faulty)
                        .map(member ->
                                "its sync group: (" + member.spec.name() + ") " + String.join("; ", member.faults()))
                        .toList();
    }

    private void judgeFaults() {
        boolean noFooting = footing.fault() != null;
        boolean wasFaulty = faulty;
        faulty = noFooting || (trackers != null && !trackers.faults().isEmpty());
        if (faulty && !wasFaulty) {
            router.faultRaised(now, noFooting ? TransitionReason.INTERFACE_DOWN : TransitionReason.TRACKER_FAILED);
        } else if (!faulty && wasFaulty) {
            router.faultCleared(now);
        }
        String text = String.join("; ", faults());
        if (faulty && wasFaulty && !text.equals(toldFaults)) {
            trouble("is in FAULT for another reason now: " + text);
        }
        toldFaults = text;
    }

    // ---- What the state machine asks for

    private void carryOut(VrrpAction action) {
        if (action instanceof VrrpAction.SendAdvert advert) {
            // Handled separately: a switch over types is slow, because this process runs without the C2 compiler.
            sendAdvert(advert.priority());
        } else {
            changed = true;
            // Send queued adverts first, to keep the order.
            host.outbox().flush();
            change(action);
        }
    }

    private void change(VrrpAction action) {
        switch (action) {
            case VrrpAction.SendAdvert _ -> {}
            case VrrpAction.AcquireAddresses _ -> {
                raise();
                addresses.hold(now);
                conflicts.start(now);
            }
            case VrrpAction.ReleaseAddresses _ -> {
                announcer.cancel();
                addresses.release(now);
                port.ignoreClaimant();
                footing.lower();
                conflicts.stop(spec);
            }
            case VrrpAction.Announce _ -> announcer.again(now);
            case VrrpAction.StateChanged changed -> {
                if (changed.to() == VrrpState.MASTER) {
                    // It may still hold the addresses from before a hand-over, but another host has announced them
                    // since.
                    announcer.cancel();
                }
                // Sending from the virtual MAC would make the switch learn the wrong port.
                speakAgainAtNanos = changed.reason() == TransitionReason.NOT_HEARD
                                && spec.virtualMac().isEmpty()
                        ? now + SPEAK_AGAIN_NANOS
                        : Long.MAX_VALUE;
                tellTransition();
                untold = changed;
                reason = changed.reason();
                since = EventTime.now();
                transitions[changed.to().code()]++;
            }
        }
    }

    private void sendAdvert(int priority) {
        RawSocket socket = footing.socket();
        IpAddress from = footing.source();
        if (socket == null || from == null || !footing.canSpeak()) {
            return;
        }
        raise();
        if (onBeat) {
            sender.post(spec, socket, from, footing.sendIfindex(), priority);
        } else {
            // Send at once, separately from queued adverts: they share a buffer, which is signed again.
            host.outbox().flush();
            sender.post(spec, socket, from, footing.sendIfindex(), priority);
            host.outbox().flush();
        }
    }

    /**
     * Tests sending with an advert of the lowest priority, which displaces no MASTER. If it works, the instance may
     * take the role again.
     */
    private void speakAgain() {
        speakAgainAtNanos = Long.MAX_VALUE;
        RawSocket socket = footing.socket();
        IpAddress from = footing.source();
        if (router.state() != VrrpState.BACKUP || !router.obeysAnyMaster()) {
            return;
        }
        if (socket != null && from != null && footing.canSpeak()) {
            sender.post(spec, socket, from, footing.sendIfindex(), LOWEST_PRIORITY);
            host.outbox().flush();
            if (!sender.reachedNobody()) {
                router.standForElection(now);
                return;
            }
        }
        speakAgainAtNanos = now + SPEAK_AGAIN_NANOS;
    }

    private void advertFailed(int failure) {
        // The right to send was there when the socket was opened.
        String cause = Errno.EPERM.is(failure)
                ? "EPERM, a packet filter of this host (nftables, iptables) drops IP protocol 112"
                : Errno.describe(failure);
        trouble("an advertisement could not be sent on " + spec.interfaceName() + ": " + cause);
    }

    /** Encodes the adverts in advance, so that a take-over does not wait for that. */
    private void prepareAdverts() {
        IpAddress from = footing.source();
        if (from != null && footing.canSpeak() && router.state() != VrrpState.INIT) {
            sender.prepare(spec, from, footing.sendIfindex(), router.effectivePriority());
        }
    }

    private void keepAddresses() {
        if (router.holdsAddresses() && !hasRole()) {
            // During a hand-over, existing addresses stay for a moment, but none is put back.
            addresses.leaveAsTheyAre();
            return;
        }
        if (!router.holdsAddresses()) {
            // Somebody else may have set it up: it must not send while another host has the role.
            footing.lower();
        }
        if (addresses.mend(now, hasRole())) {
            announcer.start(now);
        }
    }

    private void renewAddresses() {
        // The kernel adds an address that is gone, so this must never come after a release.
        if (router.holdsAddresses()) {
            addresses.renew(now);
        }
    }

    private void probe() {
        if (router.holdsAddresses() && !isMaster()) {
            // In a hand-over it is no conflict that another one has them too.
            conflicts.start(now);
        } else if (isMaster() && conflicts.probe(now, spec, addresses.all())) {
            // Some neighbours still have the other host's MAC in their cache.
            announcer.start(now);
        }
    }

    @Override
    public boolean isContested() {
        return conflicts.isOpen(now);
    }

    @Override
    public void announceFailed(VipAddress vip, int failure) {
        trouble("its addresses could not be announced on " + spec.deviceOf(vip) + ": " + Errno.describe(failure));
    }

    // ---- Reporting

    private void tellTransition() {
        VrrpAction.StateChanged changed = untold;
        if (changed != null) {
            untold = null;
            host.listener().stateChanged(spec, changed.from(), changed.to(), changed.reason(), detail(changed));
        }
    }

    private String detail(VrrpAction.StateChanged changed) {
        return switch (changed.reason()) {
            case INTERFACE_DOWN, TRACKER_FAILED -> String.join("; ", faults());
            case SYNC_GROUP -> changed.to() == VrrpState.FAULT ? String.join("; ", faultsToTell()) : "";
            case STOPPED ->
                router.holdsAddresses()
                        ? heard.detail(TransitionReason.HANDED_OVER, now)
                        : changed.from() == VrrpState.MASTER && handOvers.isWithoutSuccessor()
                                ? "nobody took over"
                                : "";
            default -> heard.detail(changed.reason(), now);
        };
    }

    private void trouble(String message) {
        troubles.tell(now, message);
    }

    InstanceStatus status() {
        Map<VrrpState, Long> entered = new EnumMap<>(VrrpState.class);
        for (VrrpState state : STATES) {
            entered.put(state, transitions[state.code()]);
        }
        boolean master = hasRole();
        return new InstanceStatus(
                spec,
                router.state(),
                since.onWallClock(),
                reason,
                router.effectivePriority(),
                master ? Optional.ofNullable(footing.source()) : heard.sender(),
                master ? router.effectivePriority() : heard.priority(),
                addresses.held(),
                faultsToTell(),
                sender.sent(),
                heard.count(),
                sender.resignations(),
                heard.resignations(),
                rejections.counts(),
                // A host that is silent for longer counts as gone.
                refusedSenders.within(router.masterDownNanos(), EngineLoop.now(), spec.family()),
                conflicts.current(),
                conflicts.found(),
                Optional.ofNullable(EngineLoop.now() - clockAtNanos <= router.masterDownNanos() ? clock : null),
                entered);
    }

    // ---- Its deadlines

    /**
     * Runs the state machine first in each turn. After a stall another router may be MASTER, so nothing may be
     * announced, renewed or put back before this check. Waiting adverts are read before any router counts as silent.
     */
    private void catchUp() {
        long at = now;
        long lateNanos = at - router.deadlineNanos();
        if (lateNanos < 0) {
            return;
        }
        // A MASTER that is in time need not listen first: that would cost a system call for each advert.
        if (!isMaster() || lateNanos > LATE_NANOS) {
            drain();
        }
        now = at;
        onBeat = isMaster();
        try {
            router.timerExpired(at);
        } finally {
            onBeat = false;
        }
    }

    private void drain() {
        RunningGroup members = group;
        if (members != null) {
            members.drain();
        } else {
            port.drain();
        }
    }

    /** The state machine's timer. A MASTER's advert may be slightly late; a take-over must be on time. */
    private final class RoleTimer extends Timer {
        @Override
        protected long deadlineNanos() {
            return router.deadlineNanos();
        }

        @Override
        protected boolean isPressing() {
            return router.state() == VrrpState.BACKUP;
        }

        @Override
        protected boolean canWait() {
            return !hasRole();
        }

        @Override
        protected void approach(long at) {
            host.lastRehearsal().accept(spec.family(), at);
        }

        /**
         * Usually this was a periodic advert. It moves only this deadline, which the queue reads anyway. Checking all
         * other deadlines would cost more than the advert.
         */
        @Override
        protected void expire(long at) {
            boolean master = isMaster();
            changed = false;
            run(at);
            if (changed || !master || !isMaster()) {
                settle();
            }
        }

        /** The state machine has already run; nothing else to do. */
        @Override
        protected void work() {}
    }

    /** The other deadlines and their actions. */
    private final class WorkTimer extends Timer {
        private final LongSupplier deadline;
        private final Runnable work;

        WorkTimer(LongSupplier deadline, Runnable work) {
            this.deadline = deadline;
            this.work = work;
        }

        @Override
        protected long deadlineNanos() {
            return deadline.getAsLong();
        }

        @Override
        protected void expire(long at) {
            run(at);
            settle();
        }

        @Override
        protected void work() {
            work.run();
        }
    }

    /** One of its deadlines. */
    private abstract class Timer extends DeadlineQueue.Entry {
        /** What to do when it comes, after the state machine. */
        abstract void work();

        final void run(long at) {
            now = at;
            try {
                catchUp();
                work();
            } catch (RuntimeException e) {
                failed(e);
            }
        }
    }
}

package dev.holdfast.vrrp.fsm;

import dev.holdfast.vrrp.fsm.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.fsm.VrrpAction.Announce;
import dev.holdfast.vrrp.fsm.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.fsm.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.fsm.VrrpAction.StateChanged;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.AdvertisementWriter;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.HmacAuthentication;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates several routers on a virtual clock, using the real state machine, codec and signatures. The link loses,
 * delays, duplicates and reorders advertisements, and can be partitioned. The clocks drift. After the faults of a
 * {@link Schedule}, the routers get time to converge, and then the MASTER fails once more.
 *
 * <p>Some conditions outlast the faults: differing wall clocks, an unrelated virtual router with the same ID, and an
 * address owner that sends from the VIP. As in Linux, a host that has the VIP drops the owner's packets until the
 * engine notices the owner's claim.
 *
 * <p>After convergence, each partition must have exactly one MASTER, which no other router should have preempted, which
 * alone has the VIPs, and which does not change. Without faults, no gap may exceed Master_Down_Interval, and two
 * MASTERs may not overlap for more than one interval. At all times, a router may only send the advertisements that its
 * timers and events account for, and a stalled MASTER may send none.
 *
 * <p>In a handover, a router that has resigned must neither advertise nor announce until it is MASTER again, and may
 * keep the VIPs for at most {@link VirtualRouter#ANNOUNCEMENT_TIMEOUT_NANOS} after it has heard its successor. Without
 * faults, some host must have the VIPs throughout, and the former MASTER must not preempt its successor.
 */
final class Simulation {
    /** Many times what any schedule needs. */
    private static final long MAX_STEPS = 100_000;

    private static final int PARTS = 3;
    private static final int CUT_OFF = 2;
    private static final int VRID = 7;
    private static final List<IpAddress> VIPS = List.of(Schedule.VIP);
    private static final IpAddress FOREIGN_ROUTER = IpAddress.parse("10.1.0.1");
    private static final List<IpAddress> FOREIGN_VIPS = List.of(IpAddress.parse("10.8.8.8"));
    private static final long UTC = 1_800_000_000;
    private static final HmacSettings SIGNED =
            new HmacSettings(List.of(new HmacKey(1, new byte[32])), 1, HmacMode.ENFORCE, 5);

    private final Schedule schedule;
    private final Consumer<TransitionReason> transitions;
    private final @Nullable List<String> trace;
    private final PriorityQueue<Step> steps = new PriorityQueue<>();
    private final List<Host> hosts = new ArrayList<>();
    private final AdvertisementReader reader = new AdvertisementReader();
    private final long interval;
    private final long maxDelay;
    /** Any wait for a MASTER is shorter. */
    private final long longestWait;

    private final long longestContest;
    /** One that speaks from the VIP. */
    private final boolean hasLonelyOwner;

    private long now;
    private long scheduled;
    private int lossPermille;
    private boolean slow;
    private int foreignPriority = -1;
    private long troubledUntil;
    private long lastTransition;
    private final long[] gapSince = {Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE};
    private final long[] crowdedSince = {Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE};

    private record Step(long at, long order, Runnable action) implements Comparable<Step> {
        @Override
        public int compareTo(Step other) {
            int byTime = Long.compare(at, other.at);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    private Simulation(Schedule schedule, Consumer<TransitionReason> transitions, @Nullable List<String> trace) {
        this.schedule = schedule;
        this.transitions = transitions;
        this.trace = trace;
        interval = schedule.interval();
        maxDelay = schedule.maxDelay();
        for (int i = 0; i < schedule.hosts().size(); i++) {
            hosts.add(new Host(i, schedule.hosts().get(i), schedule.driftPpm().get(i)));
        }
        hasLonelyOwner = hosts.stream().anyMatch(Host::hasNoOtherAddress);
        // Where clocks differ, a MASTER is heard when it answers, and whoever leaves may have to say so twice.
        longestWait = withDrift(4 * interval) + 2 * maxDelay + (schedule.signed() ? withDrift(longestHandover()) : 0);
        longestContest = withDrift((schedule.signed() ? 2 : 1) * interval) + (schedule.signed() ? 5 : 3) * maxDelay;
    }

    /**
     * Runs the schedule of this seed.
     *
     * @param transitions hears the reason of each change of state
     * @throws AssertionError if an invariant breaks; the message has the seed, the shortest list of faults found that
     *     breaks one too, and what happened then
     */
    static void run(long seed, Consumer<TransitionReason> transitions) {
        Schedule schedule = Schedule.of(seed);
        try {
            new Simulation(schedule, transitions, null).run();
        } catch (AssertionError | RuntimeException first) {
            throw explain(schedule, first);
        }
    }

    private static AssertionError explain(Schedule schedule, Throwable first) {
        List<Fault> shortest =
                Shrinker.shrink(schedule.faults(), faults -> failure(schedule.with(faults), null) != null);
        Schedule shrunk = schedule.with(shortest);
        List<String> trace = new ArrayList<>();
        Throwable again = failure(shrunk, trace);
        List<String> tail = trace.subList(Math.max(0, trace.size() - 60), trace.size());
        return new AssertionError(
                "seed %d fails: %s%nShrunk from %d to %d faults: %s%n%s%n%s"
                        .formatted(
                                schedule.seed(),
                                first.getMessage(),
                                schedule.faults().size(),
                                shortest.size(),
                                again == null ? "fails only at times: not deterministic" : again.getMessage(),
                                shrunk,
                                String.join("\n", tail)),
                again == null ? first : again);
    }

    private static @Nullable Throwable failure(Schedule schedule, @Nullable List<String> trace) {
        try {
            new Simulation(schedule, _ -> {}, trace).run();
            return null;
        } catch (AssertionError | RuntimeException failure) {
            return failure;
        }
    }

    private void run() {
        for (Fault fault : schedule.faults()) {
            schedule(fault.at(), () -> happen(fault.kind()));
        }
        long troubleEnds = Schedule.FAULT_INTERVALS * interval;
        runUntil(troubleEnds);
        lossPermille = 0;
        slow = false;
        hosts.forEach(Host::recover);
        troubledUntil = now + 2 * interval;

        long preemptDelay = hosts.stream()
                .mapToLong(h -> h.settings.preemptDelayNanos())
                .max()
                .orElseThrow();
        // A late advertisement, two waits of Master_Down, an advertisement to notice by, and the delay before a
        // preemption.
        long settling = withDrift(14 * interval + preemptDelay);
        if (hosts.stream().anyMatch(h -> h.router.isHandingOver())) {
            settling += withDrift(longestHandover());
        }
        settle(settling);
        switch (schedule.finalFailure()) {
            case SLEEPING_BACKUPS -> letBackupsSleep();
            case LEAVE, HAND_OVER -> handOver();
            default -> strike();
        }
        settle(settling);
    }

    private long longestHandover() {
        return hosts.stream()
                        .mapToLong(h -> 2 * Handover.waitNanos(h.settings))
                        .max()
                        .orElseThrow()
                + VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS
                + 4 * maxDelay;
    }

    private void settle(long settling) {
        long settled = now + settling;
        runUntil(settled);
        checkAgreement();
        runUntil(settled + 6 * interval);
        checkAgreement();
        check(lastTransition <= settled, "the state still changes long after the faults");
    }

    private void runUntil(long end) {
        for (Step step = steps.peek(); step != null && step.at() <= end; step = steps.peek()) {
            steps.remove();
            now = step.at();
            step.action().run();
            check(scheduled < MAX_STEPS, "a storm of advertisements");
            watch();
        }
        now = end;
        watch();
    }

    private void happen(Fault.Kind kind) {
        note(kind);
        switch (kind) {
            case Fault.Boot(int host) -> hosts.get(host).boot();
            case Fault.Kill(int host) -> hosts.get(host).kill();
            case Fault.ShutDown(int host) -> hosts.get(host).shutDown();
            case Fault.Leave(int host) -> hosts.get(host).leave();
            case Fault.Handover(int host) -> hosts.get(host).handOver();
            case Fault.Stall(int host, long nanos) -> hosts.get(host).stall(nanos, true);
            case Fault.Pause(int host, long nanos) -> hosts.get(host).stall(nanos, false);
            case Fault.Split(int parts) -> hosts.forEach(h -> h.part = parts >> h.index & 1);
            case Fault.Mend() -> hosts.forEach(h -> h.part = 0);
            case Fault.Lose(int permille) -> lossPermille = permille;
            case Fault.Slow(boolean on) -> slow = on;
            case Fault.Deafen(int host) -> hosts.get(host).deaf = true;
            case Fault.Mute(int host) -> hosts.get(host).mute = true;
            case Fault.Unstop() -> hosts.forEach(Host::unstop);
            case Fault.Tracker(int host, boolean failed) ->
                hosts.get(host)
                        .happens(
                                failed
                                        ? new VrrpEvent.FaultRaised(TransitionReason.TRACKER_FAILED)
                                        : new VrrpEvent.FaultCleared());
            case Fault.Priority(int host, int priority) -> {
                if (hosts.get(host).settings.priority() != RouterSettings.OWNER_PRIORITY) {
                    hosts.get(host).happens(new VrrpEvent.PriorityChanged(priority));
                }
            }
            case Fault.Reload(int host, int intervals, boolean preempt) ->
                hosts.get(host).reload(intervals * schedule.shortest(), preempt);
            case Fault.Readdress(int host, int number) -> hosts.get(host).readdress(Schedule.address(host, number));
            case Fault.SetClock(int host, int seconds) -> hosts.get(host).clockAhead = seconds;
            case Fault.Foreign(int priority) -> {
                boolean isNew = foreignPriority < 0;
                foreignPriority = priority;
                if (isNew) {
                    foreignAdvertisement();
                }
            }
        }
        // Advertisements that are on their way while the link is slow arrive up to two intervals later.
        troubledUntil = Math.max(troubledUntil, now + 2 * interval);
    }

    /** Each connected part with a router that may serve has exactly one MASTER, and nobody there should preempt it. */
    private void checkAgreement() {
        for (int part = 0; part < PARTS; part++) {
            int here = part;
            List<Host> able =
                    hosts.stream().filter(h -> h.part == here && h.isAble()).toList();
            List<Host> masters = able.stream().filter(Host::isMaster).toList();
            if (able.isEmpty()) {
                continue;
            }
            check(masters.size() == 1, "part ", part, " has the masters ", masters, " among ", able);
            Host master = masters.getFirst();
            for (Host host : able) {
                int priority = host.router.effectivePriority();
                check(
                        priority <= master.router.effectivePriority()
                                || !host.router.settings().preempts(priority)
                                || host.router.isPreemptionSuspended(),
                        host,
                        " should have preempted ",
                        master);
            }
        }
    }

    /** Hits a MASTER that others could follow, and checks that the next one is as quick as the protocol promises. */
    private void strike() {
        Host master =
                hosts.stream().filter(h -> h.isAble() && h.isMaster()).findAny().orElse(null);
        if (master == null) {
            return;
        }
        while (now - master.advertisedAt <= maxDelay) {
            // An advertisement still on its way could overtake the resignation and take it back.
            runUntil(now + maxDelay);
        }
        int part = master.part;
        note(schedule.finalFailure() + " " + master);
        // Where clocks differ, a resignation is believed when it is repeated to one who asks, and these are gone by
        // then.
        boolean resigns = switch (schedule.finalFailure()) {
            case SHUT_DOWN, FAULT -> !schedule.signed();
            default -> false;
        };
        long wait = hosts.stream()
                .filter(h -> h != master && h.part == part && h.isAble())
                .mapToLong(h -> resigns ? h.skewNanos() : h.router.masterDownNanos())
                .min()
                .orElse(Long.MAX_VALUE);
        switch (schedule.finalFailure()) {
            case NONE, SLEEPING_BACKUPS, LEAVE, HAND_OVER -> {}
            case KILL -> master.kill();
            case SHUT_DOWN -> master.shutDown();
            case FAULT -> master.happens(new VrrpEvent.FaultRaised(TransitionReason.TRACKER_FAILED));
            case STALL -> master.stall(withDrift(8 * interval), true);
            case PAUSE -> master.stall(withDrift(8 * interval), false);
            case CUT -> master.part = CUT_OFF;
        }
        if (wait == Long.MAX_VALUE) {
            return;
        }
        runUntil(now + withDrift(wait) + 2 * maxDelay);
        check(
                hosts.stream().anyMatch(h -> h.part == part && h.isAble() && h.isMaster()),
                "nobody followed ",
                master,
                " within ",
                wait,
                " ns");
    }

    /** Has a MASTER hand over or leave, and checks that the addresses are always with somebody. */
    private void handOver() {
        Host master =
                hosts.stream().filter(h -> h.isAble() && h.isMaster()).findAny().orElse(null);
        if (master == null || master.hasNoOtherAddress()) {
            return;
        }
        while (now - master.advertisedAt <= maxDelay) {
            runUntil(now + maxDelay);
        }
        int part = master.part;
        boolean forGood = schedule.finalFailure() == Schedule.FinalFailure.LEAVE;
        List<Host> others = hosts.stream()
                .filter(h -> h != master && h.part == part && h.isAble())
                .toList();
        long skew = others.stream().mapToLong(Host::skewNanos).min().orElse(Long.MAX_VALUE);
        note(schedule.finalFailure() + " " + master);
        if (forGood) {
            master.leave();
        } else {
            master.handOver();
        }
        if (others.isEmpty()) {
            runUntil(now + withDrift(longestHandover()));
            check(master.isMaster() != forGood, master, " was followed by nobody");
            check(master.holdsAddresses != forGood, master, " was followed by nobody, holds: ", master.holdsAddresses);
            return;
        }
        // Of two that follow at once the one that gives way may be heard last, and a short interval of its own makes us
        // wait for the other one for too short a time.
        boolean sameInterval = others.stream()
                        .map(h -> h.settings.advertisementIntervalNanos())
                        .distinct()
                        .count()
                == 1;
        long followed = now + withDrift(skew) + 3 * maxDelay;
        if (schedule.signed()) {
            followed += withDrift(longestHandover());
        } else if (others.stream().anyMatch(Host::hasNoOtherAddress)) {
            // Heard from its second advertisement on.
            followed += withDrift(interval);
        }
        long over = followed + withDrift(longestHandover());
        while (now < over && !steps.isEmpty()) {
            runUntil(Math.min(over, Math.max(now, steps.element().at())));
            check(
                    hosts.stream().anyMatch(h -> h.part == part && h.holdsAddresses),
                    "the addresses are with nobody after ",
                    schedule.finalFailure(),
                    " of ",
                    master);
            check(now <= followed || !master.isMaster() || !sameInterval, master, " is still or again MASTER");
        }
        check(!master.holdsAddresses || !sameInterval, master, " still or again holds the addresses");
    }

    /**
     * Checks that a BACKUP does not take over when it resumes from a pause in which it missed a live MASTER's
     * advertisements.
     */
    private void letBackupsSleep() {
        long before = lastTransition;
        for (Host host : hosts) {
            if (host.isAble() && !host.isMaster()) {
                note(host + " sleeps");
                host.stall(withDrift(6 * interval), schedule.seed() % 2 == 0);
            }
        }
        runUntil(now + withDrift(11 * interval));
        check(lastTransition == before, "a backup that slept took over from a living master");
    }

    /** Checks that, without faults, a partition is only briefly without a MASTER or with two. */
    private void watch() {
        if (lossPermille > 0 || slow) {
            troubledUntil = Math.max(troubledUntil, now + 2 * interval);
        }
        int[] able = new int[PARTS];
        int[] masters = new int[PARTS];
        int[] rivals = new int[PARTS];
        int[] advertise = new int[PARTS];
        for (Host host : hosts) {
            if (host.deaf || host.mute) {
                troubledUntil = Math.max(troubledUntil, now);
            }
            if (host.isAble()) {
                able[host.part]++;
                masters[host.part] += host.isMaster() ? 1 : 0;
                boolean resigned = host.router.isHandingOver();
                advertise[host.part] += host.isMaster() && !resigned ? 1 : 0;
                // Until it has waited for long enough, it may not know of an owner that has claimed the address before.
                boolean waits = resigned && !host.hearsClaimant && hasLonelyOwner;
                rivals[host.part] += host.isMaster() && !waits ? 1 : 0;
            }
        }
        for (int part = 0; part < PARTS; part++) {
            gapSince[part] = able[part] > 0 && masters[part] == 0 ? Math.min(gapSince[part], now) : Long.MAX_VALUE;
            // Two that hand over at the same time are both silent, until the first has waited for long enough.
            crowdedSince[part] =
                    rivals[part] > 1 && advertise[part] > 0 ? Math.min(crowdedSince[part], now) : Long.MAX_VALUE;
            check(
                    now - Math.max(gapSince[part], troubledUntil) <= longestWait,
                    "part ",
                    part,
                    " has been without a master for too long");
            check(
                    now - Math.max(crowdedSince[part], troubledUntil) <= longestContest,
                    "part ",
                    part,
                    " has two masters that hear each other and both stay");
        }
    }

    /** Of another virtual router, which all hosts hear. */
    private void foreignAdvertisement() {
        if (foreignPriority >= 0) {
            RouterSettings any = schedule.hosts().getFirst();
            ByteBuffer message = encode(any, FOREIGN_ROUTER, foreignPriority, FOREIGN_VIPS);
            hosts.forEach(host -> host.receive(FOREIGN_ROUTER, message));
            schedule(now + interval, this::foreignAdvertisement);
        }
    }

    private static ByteBuffer encode(
            RouterSettings settings, IpAddress source, int priority, List<IpAddress> addresses) {
        ByteBuffer message = ByteBuffer.allocate(64);
        Advertisement advertisement = new Advertisement(
                settings.version(),
                VRID,
                priority,
                settings.advertisementIntervalNanos(),
                addresses,
                new Authentication.None());
        AdvertisementWriter.encode(advertisement, source, Advertisement.GROUP_IPV4, message);
        return message.flip();
    }

    private void broadcast(Host sender, int priority) {
        IpAddress source = sender.settings.source();
        ByteBuffer message = encode(sender.settings, source, priority, VIPS);
        HmacAuthentication hmac = sender.hmac;
        if (hmac != null) {
            message.limit(message.limit() + hmac.trailerLength());
            hmac.sign(message, source.high(), source.low(), sender.utcSeconds(), (int) (now % 1_000_000_000));
        }
        sender.messages++;
        for (Host receiver : hosts) {
            if (receiver == sender || receiver.part != sender.part || sender.mute || receiver.deaf) {
                continue;
            }
            // The loss and delay of an advertisement must not depend on earlier ones, or shrinking a schedule would
            // change the remaining events.
            long fate = draw(sender.index, receiver.index, sender.messages);
            boolean lost = (fate >>> 10 & 0x3FF) < lossPermille * 1024L / 1000;
            int copies = lost ? 0 : (fate & 0x3F) == 0 ? 2 : 1;
            long longest = slow ? 2 * interval : maxDelay;
            for (int i = 0; i < copies; i++) {
                long delay = 1 + (fate >>> (20 + i)) % longest;
                schedule(now + delay, () -> receiver.receive(source, message));
            }
        }
    }

    /** Gratuitous ARP and its like: as late and as unreliable as advertisements. */
    private void announce(Host sender) {
        sender.announcements++;
        for (Host receiver : hosts) {
            long fate = draw(sender.index + 16, receiver.index, sender.announcements);
            boolean lost = (fate >>> 10 & 0x3FF) < lossPermille * 1024L / 1000;
            if (receiver != sender && receiver.part == sender.part && !sender.mute && !receiver.deaf && !lost) {
                long delay = 1 + (fate >>> 20) % (slow ? 2 * interval : maxDelay);
                schedule(now + delay, receiver::hearAnnouncement);
            }
        }
    }

    /** Returns a non-negative pseudorandom number that depends only on the seed and the arguments. */
    private long draw(long a, long b, long c) {
        long mixed = schedule.seed() * 0x9E3779B97F4A7C15L + (a << 48 ^ b << 40 ^ c);
        mixed = (mixed ^ mixed >>> 30) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
        return (mixed ^ mixed >>> 31) >>> 1;
    }

    private void schedule(long at, Runnable action) {
        steps.add(new Step(at, scheduled++, action));
    }

    /** As long on the slowest clock. */
    private static long withDrift(long nanos) {
        return nanos + nanos / 1_000_000 * 2 * Schedule.MAX_DRIFT_PPM + 1;
    }

    private void note(Object what) {
        if (trace != null) {
            trace.add("%12.3f ms  %s".formatted(now / 1e6, what));
        }
    }

    /** @param message its parts, put together only when it is needed */
    private static void check(boolean holds, Object... message) {
        if (!holds) {
            throw new AssertionError(Stream.of(message).map(String::valueOf).collect(Collectors.joining()));
        }
    }

    /** A simulated host, which performs its router's actions and checks that they are consistent. */
    private final class Host {
        private final int index;
        private final int driftPpm;
        private RouterSettings settings;
        private VirtualRouter router;
        private VrrpState state = VrrpState.INIT;
        private boolean running;
        private boolean faulty;
        private boolean holdsAddresses;
        private boolean leaving;
        private boolean deaf;
        private boolean mute;
        private int part;

        private long stalledUntil;
        private boolean hearsWhileStalled;
        private final List<Runnable> socket = new ArrayList<>();
        private long wakeUp = Long.MAX_VALUE;
        private long alarms;

        private @Nullable HmacAuthentication hmac;
        private int clockAhead;
        private long askAgainAt;
        private boolean hearsClaimant;

        private long messages;
        private long advertisements;
        private long occasions;
        private long lastAdvertisement;
        private long advertisedAt;
        private long announcements;
        private long leftMasterAt;
        /** Since it was last sure of its role. */
        private boolean handedOver;

        Host(int index, RouterSettings settings, int driftPpm) {
            this.index = index;
            this.settings = settings;
            this.driftPpm = driftPpm;
            this.router = new VirtualRouter(settings, this::carryOut);
        }

        long utcSeconds() {
            return UTC + clockAhead + now / 1_000_000_000;
        }

        /** Whether it could be MASTER now. */
        boolean isAble() {
            return running && !faulty && !leaving && now >= stalledUntil;
        }

        boolean isMaster() {
            return state == VrrpState.MASTER;
        }

        /** The wait after a resignation. */
        long skewNanos() {
            return TimerMath.skewNanos(settings.version(), router.effectivePriority(), router.activeIntervalNanos());
        }

        /** This host's clock: another origin, another rate. */
        private long localTime() {
            return now + now / 1_000_000 * driftPpm - (index + 1) * 10L * interval;
        }

        /** When that clock will say this, or a little earlier. */
        private long trueTime(long local) {
            long sinceOrigin = local + (index + 1) * 10L * interval;
            return sinceOrigin - sinceOrigin / (1_000_000 + driftPpm) * driftPpm - 2L * Math.abs(driftPpm);
        }

        void boot() {
            if (!running) {
                running = true;
                faulty = false;
                leaving = false;
                holdsAddresses = false;
                wakeUp = Long.MAX_VALUE;
                state = VrrpState.INIT;
                router = new VirtualRouter(settings, this::carryOut);
                hmac = schedule.signed()
                        ? new HmacAuthentication(SIGNED, IpFamily.IPV4, settings.version(), VRID)
                        : null;
                askAgainAt = Long.MIN_VALUE;
                hearsClaimant = false;
                happens(new VrrpEvent.Start());
            }
        }

        /** Kills the agent without a resignation. The kernel removes the VIPs. */
        void kill() {
            running = false;
            holdsAddresses = false;
            stalledUntil = now;
            socket.clear();
        }

        void shutDown() {
            happens(new VrrpEvent.Stop());
            if (now >= stalledUntil) {
                running = false;
            }
        }

        void leave() {
            happens(new VrrpEvent.Leave());
        }

        /** Nobody can take an address from a host that has no other one; the engine rejects. */
        void handOver() {
            if (!hasNoOtherAddress()) {
                happens(new VrrpEvent.Handover());
            }
        }

        boolean hasNoOtherAddress() {
            return settings.source().equals(Schedule.VIP);
        }

        void hearAnnouncement() {
            if (now < stalledUntil) {
                if (hearsWhileStalled) {
                    socket.add(this::hearAnnouncement);
                }
            } else if (router.holdsAddresses()) {
                hearsClaimant |= isMaster();
                obey(new VrrpEvent.SuccessorAnnounced());
            }
        }

        void stall(long nanos, boolean hears) {
            if (now < stalledUntil) {
                return;
            }
            stalledUntil = now + nanos;
            hearsWhileStalled = hears;
            long end = stalledUntil;
            schedule(end, () -> {
                if (stalledUntil == end) {
                    wake();
                }
            });
        }

        /** What waits in the socket comes first, then the timers, as in the engine. */
        private void wake() {
            stalledUntil = now;
            troubledUntil = Math.max(troubledUntil, now);
            note(this + " wakes up");
            List<Runnable> waiting = List.copyOf(socket);
            socket.clear();
            waiting.forEach(Runnable::run);
            ring(wakeUp);
        }

        void recover() {
            unstop();
            if (now < stalledUntil) {
                wake();
            }
        }

        void unstop() {
            deaf = false;
            mute = false;
        }

        void reload(long advertisementInterval, boolean preempt) {
            occur(() -> {
                reconfigure(settings.source(), advertisementInterval, preempt);
                happens(new VrrpEvent.ResumePreemption());
            });
        }

        void readdress(IpAddress source) {
            if (!hasNoOtherAddress()) {
                occur(() -> reconfigure(source, settings.advertisementIntervalNanos(), settings.preempt()));
            }
        }

        private void reconfigure(IpAddress source, long advertisementInterval, boolean preempt) {
            settings = TestSettings.of(
                    settings.version(),
                    source,
                    settings.priority(),
                    advertisementInterval,
                    preempt,
                    settings.preemptDelayNanos(),
                    settings.initialState(),
                    settings.lowerPriorityNoAdvertisement(),
                    settings.higherPrioritySendAdvertisement());
            happens(new VrrpEvent.Reconfigured(settings));
        }

        void receive(IpAddress source, ByteBuffer message) {
            if (now < stalledUntil) {
                if (hearsWhileStalled) {
                    socket.add(() -> receive(source, message));
                }
                return;
            }
            if (!running || (holdsAddresses && !hearsClaimant && source.equals(Schedule.VIP))) {
                return;
            }
            RejectReason refusal = reader.read(
                    message, IpFamily.IPV4, 0, source.low(), 0, Advertisement.GROUP_IPV4.low(), hmac != null);
            check(refusal == null, "refused: ", refusal);
            if (reader.isForeignRouter(VIPS) || !isBelieved(source)) {
                return;
            }
            if (reader.priority() == 0) {
                occasions++;
            }
            // Half of the hosts are mute by a packet filter of their own, which they know of.
            router.setCanSend(!mute || index % 2 == 0);
            obey(new VrrpEvent.AdvertisementReceived(reader.priority(), source, reader.intervalNanos()));
        }

        /** By its signature, as the engine does it; asks and answers where clocks differ. */
        private boolean isBelieved(IpAddress source) {
            if (hmac == null) {
                return true;
            }
            RejectReason doubt = hmac.verify(reader, source.high(), source.low(), utcSeconds());
            boolean takesPart = state == VrrpState.MASTER || state == VrrpState.BACKUP;
            boolean resigned = router.isHandingOver();
            if (doubt != null) {
                check(doubt == RejectReason.HMAC_STALE || doubt == RejectReason.HMAC_REPLAY, "refused: ", doubt);
                if (takesPart && now >= askAgainAt && hmac.challenge(draw(index, 0xFE, messages))) {
                    pauseQuestions();
                    broadcast(this, router.effectivePriority());
                }
                return false;
            }
            if (hmac.messageKind() != HmacAuthentication.MessageKind.ADVERTISEMENT) {
                if (isMaster() && !(resigned && hmac.hasChallengedSinceLastAdvertisement()) && hmac.respond()) {
                    broadcast(this, resigned ? 0 : router.effectivePriority());
                }
                return false;
            }
            pauseQuestions();
            return true;
        }

        private void pauseQuestions() {
            askAgainAt = now + router.activeIntervalNanos() / 8;
        }

        /** Something other than an advertisement or the timer; a stalled process hears of it when it goes on. */
        void happens(VrrpEvent event) {
            occur(() -> {
                occasions++;
                if (running) {
                    faulty = event instanceof VrrpEvent.FaultRaised
                            || (faulty && !(event instanceof VrrpEvent.FaultCleared));
                    leaving |= event instanceof VrrpEvent.Leave;
                }
                obey(event);
                if (event instanceof VrrpEvent.Stop) {
                    running = false;
                }
            });
        }

        private void occur(Runnable what) {
            if (now < stalledUntil) {
                socket.add(what);
            } else {
                what.run();
            }
        }

        private void obey(VrrpEvent event) {
            if (!running) {
                return;
            }
            if (trace != null) {
                note(this + " <- " + event);
            }
            event.applyTo(router, localTime());
            check(state == router.state(), "a change of state was not told");
            check(holdsAddresses == router.holdsAddresses(), this, " holds addresses: ", holdsAddresses);
            check(
                    isMaster()
                            || !holdsAddresses
                            || localTime() - leftMasterAt < VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS,
                    this,
                    " holds addresses for too long");
            boolean waits = state == VrrpState.MASTER || state == VrrpState.BACKUP || holdsAddresses;
            check(waits == (router.deadlineNanos() != Long.MAX_VALUE), this, " has the wrong deadline");
            setAlarm();
            if (leaving && state == VrrpState.INIT && !holdsAddresses) {
                running = false;
            }
        }

        private void setAlarm() {
            long due = router.deadlineNanos();
            if (due == Long.MAX_VALUE || due == wakeUp) {
                return;
            }
            wakeUp = due;
            // A little late, as timers are; alarms that a later deadline has overtaken ring all the same.
            long late = 1 + draw(index, 0xFF, alarms++) % maxDelay;
            schedule(Math.max(trueTime(due), now) + late, () -> ring(due));
        }

        private void ring(long due) {
            if (now < stalledUntil) {
                return;
            }
            if (due == wakeUp) {
                wakeUp = Long.MAX_VALUE;
            }
            obey(new VrrpEvent.TimerExpired());
        }

        private void carryOut(VrrpAction action) {
            if (trace != null) {
                note(this + " -> " + action);
            }
            switch (action) {
                case SendAdvertisement(int priority) -> sendAdvertisement(priority);
                case AcquireAddresses() -> {
                    check(isMaster(), this, " acquires as no master");
                    check(!holdsAddresses || handedOver, this, " acquires twice");
                    holdsAddresses = true;
                }
                case ReleaseAddresses() -> {
                    check(!isMaster() && holdsAddresses, this, " releases twice or as master");
                    holdsAddresses = false;
                    hearsClaimant = false;
                }
                case Announce() -> {
                    check(isMaster() && holdsAddresses, this, " announces what it does not hold");
                    check(!router.isHandingOver(), this, " has resigned and announces");
                    handedOver = false;
                    announce(this);
                }
                case StateChanged(VrrpState from, VrrpState to, TransitionReason reason) -> {
                    check(from == state && to != from, this, " tells ", action);
                    if (isMaster()) {
                        leftMasterAt = localTime();
                    }
                    state = to;
                    lastTransition = now;
                    occasions++;
                    lastAdvertisement = localTime();
                    transitions.accept(reason);
                }
            }
        }

        private void sendAdvertisement(int priority) {
            check(isMaster(), this, " advertises");
            check(priority == 0 || router.state() == VrrpState.MASTER, this, " advertises while leaving");
            check(priority == 0 || priority == router.effectivePriority(), this, " sends the priority ", priority);
            check(priority == 0 || !router.isHandingOver(), this, " has resigned and advertises");
            handedOver |= router.isHandingOver();
            long patience = handedOver ? Handover.waitNanos(settings) : 0;
            check(
                    localTime() - lastAdvertisement
                            <= TimerMath.masterDownNanos(settings.version(), 1, interval) + patience,
                    this,
                    " slept and speaks before it has listened");
            lastAdvertisement = localTime();
            advertisedAt = now;
            advertisements++;
            // By its timer, and twice in each interval of a rival.
            long accountedFor = 8 + 4 * now / schedule.shortest() + 2 * occasions;
            check(advertisements <= accountedFor, this, " sends too many advertisements");
            broadcast(this, priority);
        }

        @Override
        public String toString() {
            return settings.source() + "/" + router.effectivePriority() + "/" + state;
        }
    }
}

package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.election.VrrpAction.AcquireAddresses;
import dev.holdfast.vrrp.election.VrrpAction.Announce;
import dev.holdfast.vrrp.election.VrrpAction.ReleaseAddresses;
import dev.holdfast.vrrp.election.VrrpAction.SendAdvertisement;
import dev.holdfast.vrrp.election.VrrpAction.StateChanged;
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
 * MASTERs may not overlap for more than one interval, or two if they sign or if one of them is such an owner. At all
 * times, a router may only send the advertisements that its timers and events account for, and a stalled MASTER may
 * send none.
 *
 * <p>In a handover, a router that has resigned must neither advertise nor announce until it is MASTER again, and may
 * keep the VIPs for at most {@link VirtualRouter#ANNOUNCEMENT_TIMEOUT_NANOS} after it has heard its successor. Without
 * faults, some host must have the VIPs throughout, and the former MASTER must not preempt its successor.
 */
final class Simulation {
    /** Detects advertisement storms. A correct run needs only a fraction of this many steps. */
    private static final long MAX_STEPS = 100_000;

    private static final int PARTITIONS = 3;
    private static final int ISOLATED = 2;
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
    /** The longest time that a partition may be without a MASTER. */
    private final long longestWait;

    /** Whether there is an address owner that sends from the VIP, because it has no other address. */
    private final boolean hasOwnerSendingFromVip;

    private long now;
    private long scheduled;
    private int lossPermille;
    private boolean slow;
    private int foreignPriority = -1;
    private long unstableUntil;
    private long lastTransition;
    private final long[] gapSince = {Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE};
    private final long[] overlapSince = {Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE};
    /** Whether an owner that sends from the VIP has taken part in the partition's current overlap. */
    private final boolean[] overlapsWithOwner = new boolean[PARTITIONS];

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
        hasOwnerSendingFromVip = hosts.stream().anyMatch(Host::hasNoOtherAddress);
        // With clock skew, a MASTER is only accepted after it answers a challenge, and may have to resign twice.
        longestWait = withDrift(4 * interval) + 2 * maxDelay + (schedule.signed() ? withDrift(longestHandover()) : 0);
    }

    /** A signed MASTER must first answer a challenge, and an owner that sends from the VIP must first announce it. */
    private long longestOverlap(int partition) {
        return schedule.signed() || overlapsWithOwner[partition]
                ? withDrift(2 * interval) + 5 * maxDelay
                : withDrift(interval) + 3 * maxDelay;
    }

    /**
     * Runs the schedule for a seed.
     *
     * @param transitions receives the reason for each state change
     * @throws AssertionError if an invariant is violated; the message contains the seed, a minimal list of faults that
     *     also fails, and the trace of that run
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
                                again == null ? "the failure is not deterministic" : again.getMessage(),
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
            schedule(fault.at(), () -> inject(fault.kind()));
        }
        long faultsEnd = Schedule.FAULT_INTERVALS * interval;
        runUntil(faultsEnd);
        lossPermille = 0;
        slow = false;
        hosts.forEach(Host::recover);
        unstableUntil = now + 2 * interval;

        long preemptDelay = hosts.stream()
                .mapToLong(h -> h.settings.preemptDelayNanos())
                .max()
                .orElseThrow();
        // Allow for a late advertisement, two Master_Down_Intervals, one more advertisement for the routers to notice
        // each other, and the preemption delay.
        long settling = withDrift(14 * interval + preemptDelay);
        if (hosts.stream().anyMatch(h -> h.router.isHandingOver())) {
            settling += withDrift(longestHandover());
        }
        settle(settling);
        switch (schedule.finalFailure()) {
            case STALL_BACKUPS -> stallBackups();
            case LEAVE, HAND_OVER -> handOver();
            default -> failMaster();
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
        checkConvergence();
        runUntil(settled + 6 * interval);
        checkConvergence();
        check(lastTransition <= settled, "the state still changes after the time allowed for convergence");
    }

    private void runUntil(long end) {
        for (Step step = steps.peek(); step != null && step.at() <= end; step = steps.peek()) {
            steps.remove();
            now = step.at();
            step.action().run();
            check(scheduled < MAX_STEPS, "advertisement storm");
            checkGapsAndOverlaps();
        }
        now = end;
        checkGapsAndOverlaps();
    }

    private void inject(Fault.Kind kind) {
        note(kind);
        switch (kind) {
            case Fault.Boot(int host) -> hosts.get(host).boot();
            case Fault.Kill(int host) -> hosts.get(host).kill();
            case Fault.ShutDown(int host) -> hosts.get(host).shutDown();
            case Fault.Leave(int host) -> hosts.get(host).leave();
            case Fault.Handover(int host) -> hosts.get(host).handOver();
            case Fault.Stall(int host, long nanos) -> hosts.get(host).stall(nanos, true);
            case Fault.Pause(int host, long nanos) -> hosts.get(host).stall(nanos, false);
            case Fault.Partition(int sideMask) -> hosts.forEach(h -> h.partition = sideMask >> h.index & 1);
            case Fault.EndPartition() -> hosts.forEach(h -> h.partition = 0);
            case Fault.PacketLoss(int permille) -> lossPermille = permille;
            case Fault.SlowLink(boolean on) -> slow = on;
            case Fault.BlockIncoming(int host) -> hosts.get(host).incomingBlocked = true;
            case Fault.BlockOutgoing(int host) -> hosts.get(host).outgoingBlocked = true;
            case Fault.Unblock() -> hosts.forEach(Host::unblock);
            case Fault.Tracker(int host, boolean failed) ->
                hosts.get(host)
                        .deliver(
                                failed
                                        ? new VrrpEvent.FaultRaised(TransitionReason.TRACKER_FAILED)
                                        : new VrrpEvent.FaultCleared());
            case Fault.Priority(int host, int priority) -> {
                if (hosts.get(host).settings.priority() != RouterSettings.OWNER_PRIORITY) {
                    hosts.get(host).deliver(new VrrpEvent.PriorityChanged(priority));
                }
            }
            case Fault.Reload(int host, int intervals, boolean preempt) ->
                hosts.get(host).reload(intervals * schedule.shortest(), preempt);
            case Fault.ChangeAddress(int host, int number) ->
                hosts.get(host).changeAddress(Schedule.address(host, number));
            case Fault.SetClock(int host, int seconds) -> hosts.get(host).clockAhead = seconds;
            case Fault.ForeignRouter(int priority) -> {
                boolean isNew = foreignPriority < 0;
                foreignPriority = priority;
                if (isNew) {
                    foreignAdvertisement();
                }
            }
        }
        // Advertisements that were sent while the link was slow arrive up to two intervals later.
        unstableUntil = Math.max(unstableUntil, now + 2 * interval);
    }

    /** Checks that each partition with an eligible router has exactly one MASTER, which no router should preempt. */
    private void checkConvergence() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int here = partition;
            List<Host> eligible = hosts.stream()
                    .filter(h -> h.partition == here && h.isEligible())
                    .toList();
            List<Host> masters = eligible.stream().filter(Host::isMaster).toList();
            if (eligible.isEmpty()) {
                continue;
            }
            check(masters.size() == 1, "partition ", partition, " has the masters ", masters, " among ", eligible);
            Host master = masters.getFirst();
            for (Host host : eligible) {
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

    /** Makes a MASTER fail, and checks that a successor takes over within the time that the protocol guarantees. */
    private void failMaster() {
        Host master = hosts.stream()
                .filter(h -> h.isEligible() && h.isMaster())
                .findAny()
                .orElse(null);
        if (master == null) {
            return;
        }
        while (now - master.advertisedAt <= maxDelay) {
            // An advertisement that is still in flight could arrive after the resignation and cancel it.
            runUntil(now + maxDelay);
        }
        int partition = master.partition;
        note(schedule.finalFailure() + " " + master);
        // With clock skew, a resignation only counts when it is repeated in response to a challenge, which a stopped or
        // faulty router no longer answers.
        boolean resigns = switch (schedule.finalFailure()) {
            case SHUT_DOWN, FAULT -> !schedule.signed();
            default -> false;
        };
        long wait = hosts.stream()
                .filter(h -> h != master && h.partition == partition && h.isEligible())
                .mapToLong(h -> resigns ? h.skewNanos() : h.router.masterDownNanos())
                .min()
                .orElse(Long.MAX_VALUE);
        switch (schedule.finalFailure()) {
            case NONE, STALL_BACKUPS, LEAVE, HAND_OVER -> {}
            case KILL -> master.kill();
            case SHUT_DOWN -> master.shutDown();
            case FAULT -> master.deliver(new VrrpEvent.FaultRaised(TransitionReason.TRACKER_FAILED));
            case STALL -> master.stall(withDrift(8 * interval), true);
            case PAUSE -> master.stall(withDrift(8 * interval), false);
            case ISOLATE -> master.partition = ISOLATED;
        }
        if (wait == Long.MAX_VALUE) {
            return;
        }
        runUntil(now + withDrift(wait) + 2 * maxDelay);
        check(
                hosts.stream().anyMatch(h -> h.partition == partition && h.isEligible() && h.isMaster()),
                "no router took over from ",
                master,
                " within ",
                wait,
                " ns");
    }

    /** Makes a MASTER hand over or leave, and checks that some host has the VIPs at all times. */
    private void handOver() {
        Host master = hosts.stream()
                .filter(h -> h.isEligible() && h.isMaster())
                .findAny()
                .orElse(null);
        if (master == null || master.hasNoOtherAddress()) {
            return;
        }
        while (now - master.advertisedAt <= maxDelay) {
            runUntil(now + maxDelay);
        }
        int partition = master.partition;
        boolean leaves = schedule.finalFailure() == Schedule.FinalFailure.LEAVE;
        List<Host> others = hosts.stream()
                .filter(h -> h != master && h.partition == partition && h.isEligible())
                .toList();
        long skew = others.stream().mapToLong(Host::skewNanos).min().orElse(Long.MAX_VALUE);
        note(schedule.finalFailure() + " " + master);
        if (leaves) {
            master.leave();
        } else {
            master.handOver();
        }
        if (others.isEmpty()) {
            runUntil(now + withDrift(longestHandover()));
            check(master.isMaster() != leaves, master, " is in the wrong state without a successor");
            check(master.holdsAddresses != leaves, master, " has no successor; has the VIPs: ", master.holdsAddresses);
            return;
        }
        // If two successors take over at once, the one that yields may be heard last. If its interval is shorter, the
        // former MASTER then times out before it hears the other one.
        boolean sameInterval = others.stream()
                        .map(h -> h.settings.advertisementIntervalNanos())
                        .distinct()
                        .count()
                == 1;
        long followed = now + withDrift(skew) + 3 * maxDelay;
        if (schedule.signed()) {
            followed += withDrift(longestHandover());
        } else if (others.stream().anyMatch(Host::hasNoOtherAddress)) {
            // An owner that sends from the VIP is only heard from its second advertisement on.
            followed += withDrift(interval);
        }
        long over = followed + withDrift(longestHandover());
        while (now < over && !steps.isEmpty()) {
            runUntil(Math.min(over, Math.max(now, steps.element().at())));
            check(
                    hosts.stream().anyMatch(h -> h.partition == partition && h.holdsAddresses),
                    "no host has the VIPs after ",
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
    private void stallBackups() {
        long before = lastTransition;
        for (Host host : hosts) {
            if (host.isEligible() && !host.isMaster()) {
                note(host + " stalls");
                host.stall(withDrift(6 * interval), schedule.seed() % 2 == 0);
            }
        }
        runUntil(now + withDrift(11 * interval));
        check(lastTransition == before, "a stalled BACKUP took over from a live MASTER");
    }

    /** Checks that, without faults, a partition is only briefly without a MASTER or with two. */
    private void checkGapsAndOverlaps() {
        if (lossPermille > 0 || slow) {
            unstableUntil = Math.max(unstableUntil, now + 2 * interval);
        }
        int[] eligible = new int[PARTITIONS];
        int[] masters = new int[PARTITIONS];
        int[] rivals = new int[PARTITIONS];
        int[] advertising = new int[PARTITIONS];
        for (Host host : hosts) {
            if (host.incomingBlocked || host.outgoingBlocked) {
                unstableUntil = Math.max(unstableUntil, now);
            }
            if (host.isEligible()) {
                eligible[host.partition]++;
                masters[host.partition] += host.isMaster() ? 1 : 0;
                boolean resigned = host.router.isHandingOver();
                advertising[host.partition] += host.isMaster() && !resigned ? 1 : 0;
                // Until its wait ends, a resigned router may be unaware of an owner that claimed the VIP earlier.
                boolean waits = resigned && !host.hearsClaimant && hasOwnerSendingFromVip;
                rivals[host.partition] += host.isMaster() && !waits ? 1 : 0;
                overlapsWithOwner[host.partition] |= host.isMaster() && host.hasNoOtherAddress();
            }
        }
        for (int partition = 0; partition < PARTITIONS; partition++) {
            gapSince[partition] = eligible[partition] > 0 && masters[partition] == 0
                    ? Math.min(gapSince[partition], now)
                    : Long.MAX_VALUE;
            // Two routers that hand over at the same time are both silent until the first one's wait ends.
            overlapSince[partition] = rivals[partition] > 1 && advertising[partition] > 0
                    ? Math.min(overlapSince[partition], now)
                    : Long.MAX_VALUE;
            overlapsWithOwner[partition] &= overlapSince[partition] != Long.MAX_VALUE;
            check(
                    now - Math.max(gapSince[partition], unstableUntil) <= longestWait,
                    "partition ",
                    partition,
                    " has been without a master for too long");
            check(
                    now - Math.max(overlapSince[partition], unstableUntil) <= longestOverlap(partition),
                    "partition ",
                    partition,
                    " has had two masters for too long");
        }
    }

    /** Delivers an advertisement from the unrelated virtual router to all hosts, and schedules the next one. */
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
            if (receiver == sender
                    || receiver.partition != sender.partition
                    || sender.outgoingBlocked
                    || receiver.incomingBlocked) {
                continue;
            }
            // The loss and delay of an advertisement must not depend on earlier ones, or shrinking a schedule would
            // change the remaining events.
            long randomBits = draw(sender.index, receiver.index, sender.messages);
            boolean lost = (randomBits >>> 10 & 0x3FF) < lossPermille * 1024L / 1000;
            int copies = lost ? 0 : (randomBits & 0x3F) == 0 ? 2 : 1;
            long longest = slow ? 2 * interval : maxDelay;
            for (int i = 0; i < copies; i++) {
                long delay = 1 + (randomBits >>> (20 + i)) % longest;
                schedule(now + delay, () -> receiver.receive(source, message));
            }
        }
    }

    /** Simulates a gratuitous ARP, with the same delay and loss as advertisements. */
    private void announce(Host sender) {
        sender.announcements++;
        for (Host receiver : hosts) {
            long randomBits = draw(sender.index + 16, receiver.index, sender.announcements);
            boolean lost = (randomBits >>> 10 & 0x3FF) < lossPermille * 1024L / 1000;
            if (receiver != sender
                    && receiver.partition == sender.partition
                    && !sender.outgoingBlocked
                    && !receiver.incomingBlocked
                    && !lost) {
                long delay = 1 + (randomBits >>> 20) % (slow ? 2 * interval : maxDelay);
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

    /** Extends a duration by the maximum clock drift. */
    private static long withDrift(long nanos) {
        return nanos + nanos * 2 * Schedule.MAX_DRIFT_PPM / 1_000_000 + 1;
    }

    private void note(Object what) {
        if (trace != null) {
            trace.add("%12.3f ms  %s".formatted(now / 1e6, what));
        }
    }

    /** Fails unless the condition holds. The parts of the message are only joined on failure. */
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
        private boolean incomingBlocked;
        private boolean outgoingBlocked;
        private int partition;

        private long stalledUntil;
        private boolean queuesWhileStalled;
        private final List<Runnable> socket = new ArrayList<>();
        private long wakeUp = Long.MAX_VALUE;
        private long timersScheduled;

        private @Nullable HmacAuthentication hmac;
        private int clockAhead;
        private long nextChallengeAt;
        private boolean hearsClaimant;

        private long messages;
        private long advertisements;
        private long triggers;
        private long lastAdvertisement;
        private long advertisedAt;
        private long announcements;
        private long leftMasterAt;
        /** Whether the router has resigned since it last announced the VIPs. */
        private boolean handedOver;

        Host(int index, RouterSettings settings, int driftPpm) {
            this.index = index;
            this.settings = settings;
            this.driftPpm = driftPpm;
            this.router = new VirtualRouter(settings, this::perform);
        }

        long utcSeconds() {
            return UTC + clockAhead + now / 1_000_000_000;
        }

        /** Returns whether the host could be MASTER now. */
        boolean isEligible() {
            return running && !faulty && !leaving && now >= stalledUntil;
        }

        boolean isMaster() {
            return state == VrrpState.MASTER;
        }

        /** Returns Skew_Time, which is how long the router waits after a MASTER resigns. */
        long skewNanos() {
            return TimerMath.skewNanos(settings.version(), router.effectivePriority(), router.activeIntervalNanos());
        }

        /** Returns the time on this host's clock, which has its own origin and rate. */
        private long localTime() {
            return now + now * driftPpm / 1_000_000 - (index + 1) * 10L * interval;
        }

        /** Converts a time on this host's clock to simulation time, to within a nanosecond. */
        private long simulationTime(long local) {
            long sinceOrigin = local + (index + 1) * 10L * interval;
            return sinceOrigin - sinceOrigin * driftPpm / (1_000_000 + driftPpm);
        }

        void boot() {
            if (!running) {
                running = true;
                faulty = false;
                leaving = false;
                holdsAddresses = false;
                wakeUp = Long.MAX_VALUE;
                state = VrrpState.INIT;
                router = new VirtualRouter(settings, this::perform);
                hmac = schedule.signed()
                        ? new HmacAuthentication(SIGNED, IpFamily.IPV4, settings.version(), VRID)
                        : null;
                nextChallengeAt = Long.MIN_VALUE;
                hearsClaimant = false;
                deliver(new VrrpEvent.Start());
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
            deliver(new VrrpEvent.Stop());
            if (now >= stalledUntil) {
                running = false;
            }
        }

        void leave() {
            deliver(new VrrpEvent.Leave());
        }

        /** Requests a handover, unless the VIP is the host's only address, in which case the engine would reject it. */
        void handOver() {
            if (!hasNoOtherAddress()) {
                deliver(new VrrpEvent.Handover());
            }
        }

        boolean hasNoOtherAddress() {
            return settings.source().equals(Schedule.VIP);
        }

        void hearAnnouncement() {
            if (now < stalledUntil) {
                if (queuesWhileStalled) {
                    socket.add(this::hearAnnouncement);
                }
            } else if (router.holdsAddresses()) {
                hearsClaimant |= isMaster();
                applyEvent(new VrrpEvent.SuccessorAnnounced());
            }
        }

        void stall(long nanos, boolean hears) {
            if (now < stalledUntil) {
                return;
            }
            stalledUntil = now + nanos;
            queuesWhileStalled = hears;
            long end = stalledUntil;
            schedule(end, () -> {
                if (stalledUntil == end) {
                    resume();
                }
            });
        }

        /** Ends a stall. As in the engine, queued packets are processed before timers. */
        private void resume() {
            stalledUntil = now;
            unstableUntil = Math.max(unstableUntil, now);
            note(this + " resumes");
            List<Runnable> waiting = List.copyOf(socket);
            socket.clear();
            waiting.forEach(Runnable::run);
            fireTimer(wakeUp);
        }

        void recover() {
            unblock();
            if (now < stalledUntil) {
                resume();
            }
        }

        void unblock() {
            incomingBlocked = false;
            outgoingBlocked = false;
        }

        void reload(long advertisementInterval, boolean preempt) {
            runOrQueue(() -> {
                reconfigure(settings.source(), advertisementInterval, preempt);
                deliver(new VrrpEvent.ResumePreemption());
            });
        }

        void changeAddress(IpAddress source) {
            if (!hasNoOtherAddress()) {
                runOrQueue(() -> reconfigure(source, settings.advertisementIntervalNanos(), settings.preempt()));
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
            deliver(new VrrpEvent.Reconfigured(settings));
        }

        void receive(IpAddress source, ByteBuffer message) {
            if (now < stalledUntil) {
                if (queuesWhileStalled) {
                    socket.add(() -> receive(source, message));
                }
                return;
            }
            if (!running || (holdsAddresses && !hearsClaimant && source.equals(Schedule.VIP))) {
                return;
            }
            RejectReason rejection = reader.read(
                    message, IpFamily.IPV4, 0, source.low(), 0, Advertisement.GROUP_IPV4.low(), hmac != null);
            check(rejection == null, "rejected: ", rejection);
            if (reader.isForeignRouter(VIPS) || !authenticate(source)) {
                return;
            }
            if (reader.priority() == 0) {
                triggers++;
            }
            // On half of the hosts, a local packet filter does the blocking, so they see that sending fails.
            router.setCanSend(!outgoingBlocked || index % 2 == 0);
            applyEvent(new VrrpEvent.AdvertisementReceived(reader.priority(), source, reader.intervalNanos()));
        }

        /** Verifies the signature as the engine does, and sends or answers a challenge if the clocks differ. */
        private boolean authenticate(IpAddress source) {
            if (hmac == null) {
                return true;
            }
            RejectReason rejection = hmac.verify(reader, source.high(), source.low(), utcSeconds());
            boolean takesPart = state == VrrpState.MASTER || state == VrrpState.BACKUP;
            boolean resigned = router.isHandingOver();
            if (rejection != null) {
                check(
                        rejection == RejectReason.HMAC_STALE || rejection == RejectReason.HMAC_REPLAY,
                        "rejected: ",
                        rejection);
                if (takesPart && now >= nextChallengeAt && hmac.challenge(draw(index, 0xFE, messages))) {
                    delayNextChallenge();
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
            delayNextChallenge();
            return true;
        }

        private void delayNextChallenge() {
            nextChallengeAt = now + router.activeIntervalNanos() / 8;
        }

        /** Delivers an event other than an advertisement or a timer. A stalled process receives it when it resumes. */
        void deliver(VrrpEvent event) {
            runOrQueue(() -> {
                triggers++;
                if (running) {
                    faulty = event instanceof VrrpEvent.FaultRaised
                            || (faulty && !(event instanceof VrrpEvent.FaultCleared));
                    leaving |= event instanceof VrrpEvent.Leave;
                }
                applyEvent(event);
                if (event instanceof VrrpEvent.Stop) {
                    running = false;
                }
            });
        }

        private void runOrQueue(Runnable what) {
            if (now < stalledUntil) {
                socket.add(what);
            } else {
                what.run();
            }
        }

        private void applyEvent(VrrpEvent event) {
            if (!running) {
                return;
            }
            if (trace != null) {
                note(this + " <- " + event);
            }
            event.applyTo(router, localTime());
            check(state == router.state(), "a state change was not reported");
            check(holdsAddresses == router.holdsAddresses(), this, " holds addresses: ", holdsAddresses);
            check(
                    isMaster()
                            || !holdsAddresses
                            || localTime() - leftMasterAt < VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS,
                    this,
                    " holds addresses for too long");
            boolean waits = state == VrrpState.MASTER || state == VrrpState.BACKUP || holdsAddresses;
            check(waits == (router.deadlineNanos() != Long.MAX_VALUE), this, " has the wrong deadline");
            scheduleTimer();
            if (leaving && state == VrrpState.INIT && !holdsAddresses) {
                running = false;
            }
        }

        private void scheduleTimer() {
            long due = router.deadlineNanos();
            if (due == Long.MAX_VALUE || due == wakeUp) {
                return;
            }
            wakeUp = due;
            // Like real timers, these fire slightly late. A timer also fires if a later deadline has superseded it.
            long late = 1 + draw(index, 0xFF, timersScheduled++) % maxDelay;
            schedule(Math.max(simulationTime(due), now) + late, () -> fireTimer(due));
        }

        private void fireTimer(long due) {
            if (now < stalledUntil) {
                return;
            }
            if (due == wakeUp) {
                wakeUp = Long.MAX_VALUE;
            }
            applyEvent(new VrrpEvent.TimerExpired());
        }

        private void perform(VrrpAction action) {
            if (trace != null) {
                note(this + " -> " + action);
            }
            switch (action) {
                case SendAdvertisement(int priority) -> sendAdvertisement(priority);
                case AcquireAddresses() -> {
                    check(isMaster(), this, " acquires the VIPs without being MASTER");
                    check(!holdsAddresses || handedOver, this, " acquires twice");
                    holdsAddresses = true;
                }
                case ReleaseAddresses() -> {
                    check(!isMaster() && holdsAddresses, this, " releases the VIPs twice or while MASTER");
                    holdsAddresses = false;
                    hearsClaimant = false;
                }
                case Announce() -> {
                    check(isMaster() && holdsAddresses, this, " announces VIPs that it does not own");
                    check(!router.isHandingOver(), this, " has resigned and announces");
                    handedOver = false;
                    announce(this);
                }
                case StateChanged(VrrpState from, VrrpState to, TransitionReason reason) -> {
                    check(from == state && to != from, this, " reports an inconsistent ", action);
                    if (isMaster()) {
                        leftMasterAt = localTime();
                    }
                    state = to;
                    lastTransition = now;
                    triggers++;
                    lastAdvertisement = localTime();
                    transitions.accept(reason);
                }
            }
        }

        private void sendAdvertisement(int priority) {
            check(isMaster(), this, " advertises without being MASTER");
            check(priority == 0 || router.state() == VrrpState.MASTER, this, " advertises while leaving");
            check(priority == 0 || priority == router.effectivePriority(), this, " sends the priority ", priority);
            check(priority == 0 || !router.isHandingOver(), this, " has resigned and advertises");
            handedOver |= router.isHandingOver();
            long handoverWait = handedOver ? Handover.waitNanos(settings) : 0;
            check(
                    localTime() - lastAdvertisement
                            <= TimerMath.masterDownNanos(settings.version(), 1, interval) + handoverWait,
                    this,
                    " advertises after a stall without listening first");
            lastAdvertisement = localTime();
            advertisedAt = now;
            advertisements++;
            // Allow for the periodic advertisements, and for two answers in each interval of a rival.
            long accountedFor = 8 + 4 * now / schedule.shortest() + 2 * triggers;
            check(advertisements <= accountedFor, this, " sends too many advertisements");
            broadcast(this, priority);
        }

        @Override
        public String toString() {
            return settings.source() + "/" + router.effectivePriority() + "/" + state;
        }
    }
}

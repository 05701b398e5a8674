package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulation scenario: the hosts, a period of random faults, and one final failure after they have converged.
 *
 * @param seed also determines the loss and delay of each advertisement
 * @param hosts the settings of each host's router
 * @param driftPpm how much each host's clock runs fast, in parts per million
 * @param shortest the shortest advertisement interval of any host, in nanoseconds
 * @param interval the longest advertisement interval, to which all other durations are scaled
 * @param signed whether advertisements are signed, using wall clocks that may be wrong
 * @param maxDelay the maximum delay of an advertisement or a timer
 * @param faults the faults, in chronological order
 * @param finalFailure the final failure
 */
record Schedule(
        long seed,
        List<RouterSettings> hosts,
        List<Integer> driftPpm,
        long shortest,
        long interval,
        boolean signed,
        long maxDelay,
        List<Fault> faults,
        FinalFailure finalFailure) {

    static final int MAX_HOSTS = 5;

    /** The VIP. For some address owners, it is also their only address. */
    static final IpAddress VIP = IpAddress.parse("10.9.9.9");

    /** One in this many schedules uses signing, which takes ten times as long to simulate. */
    private static final int ONE_SIGNED_IN = 400;

    /**
     * Longer than any schedule, so that no clock shows the same time twice and an old packet never becomes fresh again.
     */
    private static final int CLOCK_STEP_SECONDS = 1000;

    /** Far more than a bad oscillator drifts, and enough to reorder the deadlines of adjacent priorities. */
    static final int MAX_DRIFT_PPM = 5000;

    /** How long the period of faults lasts, in {@link #interval}s. */
    static final int FAULT_INTERVALS = 30;

    /** The kinds of final failure. */
    enum FinalFailure {
        NONE,
        KILL,
        SHUT_DOWN,
        LEAVE,
        HAND_OVER,
        FAULT,
        STALL,
        PAUSE,
        ISOLATE,
        STALL_BACKUPS
    }

    /** Generates the schedule for a seed. */
    static Schedule of(long seed) {
        // Not java.util.Random: its first draws are nearly the same for all small seeds.
        SplittableRandom random = new SplittableRandom(seed);
        VrrpVersion version = random.nextBoolean() ? VrrpVersion.V2 : VrrpVersion.V3;
        long shortest = switch (version) {
            case V2 -> 1_000_000_000L;
            case V3 -> List.of(10_000_000L, 100_000_000L, 1_000_000_000L).get(random.nextInt(3));
        };
        int longestFactor = version == VrrpVersion.V3 && random.nextInt(3) == 0 ? 6 : 1;
        long interval = shortest * longestFactor;
        // The delay must sometimes exceed the gap between two deadlines, or no races would occur.
        long maxDelay = shortest / List.of(10, 100, 1000).get(random.nextInt(3));
        boolean preempt = random.nextInt(3) > 0;
        long preemptDelay = random.nextBoolean() ? 0 : random.nextLong(5 * interval);
        boolean drifting = random.nextBoolean();
        int count = random.nextInt(2, MAX_HOSTS + 1);
        // Often use only a few distinct priorities, so that ties are common.
        int spread = random.nextBoolean() ? 3 : 254;
        boolean signed = random.nextInt(ONE_SIGNED_IN) == 0;
        if (signed) {
            // A handover waits for the skew time plus 250 ms, and a challenge and its response must fit into that.
            maxDelay = Math.min(maxDelay, 10_000_000);
        }
        List<RouterSettings> hosts = new ArrayList<>();
        List<Integer> drift = new ArrayList<>();
        boolean owned = false;
        for (int i = 0; i < count; i++) {
            boolean owner = random.nextInt(12) == 0;
            // Allow only one owner that sends from the VIP, because two would drop each other's packets. Also avoid
            // signing: with a wrong clock, such an owner is only noticed by the ARP probe that runs every 3 s.
            boolean hasNoOtherAddress = owner && !owned && !signed && random.nextBoolean();
            owned |= owner;
            hosts.add(TestSettings.of(
                    version,
                    hasNoOtherAddress ? VIP : address(i, 0),
                    owner ? 255 : 1 + random.nextInt(spread),
                    shortest * random.nextInt(1, longestFactor + 1),
                    preempt,
                    preemptDelay,
                    random.nextInt(4) == 0 ? VrrpState.MASTER : VrrpState.BACKUP,
                    random.nextInt(4) == 0,
                    random.nextInt(4) == 0));
            drift.add(drifting ? random.nextInt(-MAX_DRIFT_PPM, MAX_DRIFT_PPM + 1) : 0);
        }
        List<Fault> faults = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (signed && random.nextBoolean()) {
                faults.add(new Fault(0, wrongClock(random, i)));
            }
            faults.add(new Fault(random.nextLong(2 * interval), new Fault.Boot(i)));
        }
        for (long at = 0; at < FAULT_INTERVALS * interval; at += random.nextLong(1, 4 * interval)) {
            faults.add(new Fault(at, kind(random, random.nextInt(count), interval, longestFactor)));
        }
        if (random.nextInt(3) > 0) {
            // Usually restore all hosts at the end, so that a successor exists for the final failure.
            for (int i = 0; i < count; i++) {
                faults.add(new Fault(FAULT_INTERVALS * interval, new Fault.Boot(i)));
                faults.add(new Fault(FAULT_INTERVALS * interval, new Fault.Tracker(i, false)));
            }
        }
        Collections.sort(faults);
        FinalFailure finalFailure = FinalFailure.values()[random.nextInt(FinalFailure.values().length)];
        return new Schedule(
                seed,
                List.copyOf(hosts),
                List.copyOf(drift),
                shortest,
                interval,
                signed,
                maxDelay,
                faults,
                finalFailure);
    }

    /** Returns an address that no other host ever has. The number determines which host has the higher address. */
    static IpAddress address(int host, int number) {
        return new IpAddress(IpFamily.IPV4, 0, 0x0A000001L + (long) number * MAX_HOSTS + host);
    }

    /** Returns a copy with only these faults. */
    Schedule with(List<Fault> fewer) {
        return new Schedule(seed, hosts, driftPpm, shortest, interval, signed, maxDelay, fewer, finalFailure);
    }

    private static Fault.Kind wrongClock(SplittableRandom random, int host) {
        return new Fault.SetClock(host, CLOCK_STEP_SECONDS * random.nextInt(-1_000_000, 1_000_000));
    }

    private static Fault.Kind kind(SplittableRandom random, int host, long interval, int longestFactor) {
        return switch (random.nextInt(23)) {
            case 0 -> new Fault.Partition(random.nextInt(1 << MAX_HOSTS));
            case 1, 2 -> new Fault.EndPartition();
            case 3 -> new Fault.PacketLoss(random.nextInt(3) == 0 ? random.nextInt(600) : 0);
            case 4 -> new Fault.Kill(host);
            case 5 -> new Fault.ShutDown(host);
            case 6, 7 -> new Fault.Boot(host);
            case 8 -> new Fault.Stall(host, random.nextLong(8 * interval));
            case 9 -> new Fault.Pause(host, random.nextLong(8 * interval));
            case 10 -> new Fault.Tracker(host, true);
            case 11 -> new Fault.Tracker(host, false);
            case 12 -> new Fault.SlowLink(random.nextBoolean());
            case 13 -> random.nextBoolean() ? new Fault.BlockIncoming(host) : new Fault.BlockOutgoing(host);
            case 14 -> new Fault.Unblock();
            case 15 -> new Fault.Reload(host, random.nextInt(1, longestFactor + 1), random.nextBoolean());
            case 16 -> new Fault.Leave(host);
            case 17, 18 -> new Fault.Handover(host);
            case 19 -> new Fault.ChangeAddress(host, random.nextInt(40));
            case 20 -> wrongClock(random, host);
            // Keep the foreign router rare, because its advertisements slow the simulation down.
            case 21 -> new Fault.ForeignRouter(random.nextInt(4) > 0 ? -1 : random.nextInt(256));
            default -> new Fault.Priority(host, random.nextInt(1, 255));
        };
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(
                "seed " + seed + ", delays up to " + maxDelay / 1e6 + " ms" + (signed ? ", signed" : ""));
        for (int i = 0; i < hosts.size(); i++) {
            text.append("\n  host ")
                    .append(i)
                    .append(": ")
                    .append(hosts.get(i))
                    .append(", clock ")
                    .append(driftPpm.get(i))
                    .append(" ppm");
        }
        faults.forEach(fault -> text.append('\n').append(fault));
        return text.append("\nfinal failure: ").append(finalFailure).toString();
    }
}

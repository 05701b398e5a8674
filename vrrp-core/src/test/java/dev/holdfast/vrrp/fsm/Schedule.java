package dev.holdfast.vrrp.fsm;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * What a simulation goes through: the hosts, what befalls them, and the last blow after they have agreed.
 *
 * @param seed also mixes the fate of each advertisement
 * @param hosts their settings
 * @param driftPpm how much faster than the truth each host's clock runs, in millionths
 * @param shortest the shortest interval of any host, in ns
 * @param interval the longest one, the measure of everything that takes time
 * @param signed whether advertisements are signed, by wall clocks that may be wrong
 * @param maxDelay how long an advertisement travels and how late a timer rings, at most
 * @param troubles in the order of their times
 * @param blow what happens to the MASTER, or to the others, when all is quiet
 */
record Schedule(
        long seed,
        List<RouterSettings> hosts,
        List<Integer> driftPpm,
        long shortest,
        long interval,
        boolean signed,
        long maxDelay,
        List<Trouble> troubles,
        Blow blow) {

    static final int MAX_HOSTS = 5;

    /** The virtual address, which is also the only one of some owners. */
    static final IpAddress VIP = IpAddress.parse("10.9.9.9");

    /** In so many schedules one is signed: it takes ten times as long. */
    private static final int ONE_SIGNED_IN = 400;

    /** Longer than a schedule: no clock comes to a time twice, so that no recording is ever young again. */
    private static final int CLOCK_STEP_SECONDS = 1000;

    /** Far more than a bad oscillator; enough to break the order of neighboring priorities. */
    static final int MAX_DRIFT_PPM = 5000;

    /** How long the trouble lasts, in {@link #interval}s. */
    static final int TROUBLE_INTERVALS = 30;

    /** What the MASTER can come to, or the others. */
    enum Blow {
        NONE,
        KILL,
        SHUT_DOWN,
        LEAVE,
        HAND_OVER,
        FAULT,
        STALL,
        PAUSE,
        CUT,
        SLEEPING_BACKUPS
    }

    /** The schedule of this seed. */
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
        // Far below the distance of two neighboring deadlines would be too kind, above it the races get their turn.
        long maxDelay = shortest / List.of(10, 100, 1000).get(random.nextInt(3));
        boolean preempt = random.nextInt(3) > 0;
        long preemptDelay = random.nextBoolean() ? 0 : random.nextLong(5 * interval);
        boolean drifting = random.nextBoolean();
        int count = random.nextInt(2, MAX_HOSTS + 1);
        // Few different priorities, so that equal ones are common.
        int spread = random.nextBoolean() ? 3 : 254;
        boolean signed = random.nextInt(ONE_SIGNED_IN) == 0;
        if (signed) {
            // A handover waits for 250 ms beside the skew, and the question and its answer travel in that time too.
            maxDelay = Math.min(maxDelay, 10_000_000);
        }
        List<RouterSettings> hosts = new ArrayList<>();
        List<Integer> drift = new ArrayList<>();
        boolean owned = false;
        for (int i = 0; i < count; i++) {
            boolean owner = random.nextInt(12) == 0;
            // Of two such owners neither hears the other. With a wrong clock it takes an ARP probe to hear one, every 3
            // s.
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
        List<Trouble> troubles = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (signed && random.nextBoolean()) {
                troubles.add(new Trouble(0, wrongClock(random, i)));
            }
            troubles.add(new Trouble(random.nextLong(2 * interval), new Trouble.Boot(i)));
        }
        for (long at = 0; at < TROUBLE_INTERVALS * interval; at += random.nextLong(1, 4 * interval)) {
            troubles.add(new Trouble(at, kind(random, random.nextInt(count), interval, longestFactor)));
        }
        if (random.nextInt(3) > 0) {
            // Most of the time they all come back in the end, so that the last blow has somebody left to follow.
            for (int i = 0; i < count; i++) {
                troubles.add(new Trouble(TROUBLE_INTERVALS * interval, new Trouble.Boot(i)));
                troubles.add(new Trouble(TROUBLE_INTERVALS * interval, new Trouble.Fault(i, false)));
            }
        }
        Collections.sort(troubles);
        Blow blow = Blow.values()[random.nextInt(Blow.values().length)];
        return new Schedule(
                seed, List.copyOf(hosts), List.copyOf(drift), shortest, interval, signed, maxDelay, troubles, blow);
    }

    /** An address that no other host ever has; which of two hosts has the higher one depends on the number. */
    static IpAddress address(int host, int number) {
        return new IpAddress(IpFamily.IPV4, 0, 0x0A000001L + (long) number * MAX_HOSTS + host);
    }

    /** The same with these troubles alone. */
    Schedule with(List<Trouble> fewer) {
        return new Schedule(seed, hosts, driftPpm, shortest, interval, signed, maxDelay, fewer, blow);
    }

    private static Trouble.Kind wrongClock(SplittableRandom random, int host) {
        return new Trouble.SetClock(host, CLOCK_STEP_SECONDS * random.nextInt(-1_000_000, 1_000_000));
    }

    private static Trouble.Kind kind(SplittableRandom random, int host, long interval, int longestFactor) {
        return switch (random.nextInt(23)) {
            case 0 -> new Trouble.Split(random.nextInt(1 << MAX_HOSTS));
            case 1, 2 -> new Trouble.Mend();
            case 3 -> new Trouble.Lose(random.nextInt(3) == 0 ? random.nextInt(600) : 0);
            case 4 -> new Trouble.Kill(host);
            case 5 -> new Trouble.ShutDown(host);
            case 6, 7 -> new Trouble.Boot(host);
            case 8 -> new Trouble.Stall(host, random.nextLong(8 * interval));
            case 9 -> new Trouble.Pause(host, random.nextLong(8 * interval));
            case 10 -> new Trouble.Fault(host, true);
            case 11 -> new Trouble.Fault(host, false);
            case 12 -> new Trouble.Slow(random.nextBoolean());
            case 13 -> random.nextBoolean() ? new Trouble.Deafen(host) : new Trouble.Mute(host);
            case 14 -> new Trouble.Unstop();
            case 15 -> new Trouble.Reload(host, random.nextInt(1, longestFactor + 1), random.nextBoolean());
            case 16 -> new Trouble.Leave(host);
            case 17, 18 -> new Trouble.Handover(host);
            case 19 -> new Trouble.Readdress(host, random.nextInt(40));
            case 20 -> wrongClock(random, host);
            // Rarely: it goes on advertising to everybody, which takes time.
            case 21 -> new Trouble.Foreign(random.nextInt(4) > 0 ? -1 : random.nextInt(256));
            default -> new Trouble.Priority(host, random.nextInt(1, 255));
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
        troubles.forEach(trouble -> text.append('\n').append(trouble));
        return text.append("\nthen the last blow: ").append(blow).toString();
    }
}

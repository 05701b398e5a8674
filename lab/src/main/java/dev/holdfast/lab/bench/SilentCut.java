package dev.holdfast.lab.bench;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Sniffer;
import dev.holdfast.lab.Sniffer.Advertisement;
import dev.holdfast.lab.Sniffer.Arp;
import dev.holdfast.vrrp.election.TimerMath;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;

/**
 * Measures failovers after the MASTER's link is cut silently, meaning that it drops all frames but keeps its carrier.
 * The <em>successor</em> is the BACKUP that takes over.
 *
 * <p>The times are kernel timestamps from the successor's switch port: the last advertisement that the successor
 * received, and the first advertisement and ARP packet that it sent. A frame that the cut dropped never reaches that
 * port, so it cannot make a failover look early.
 */
final class SilentCut {
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int QUIET_ADVERTISEMENTS = 6;

    private final Host master;
    private final Host successor;
    private final String successorMac;
    private final Sniffer sniffer;
    private final Duration interval;
    private final Duration masterDown;

    /** Picks the point in the advertisement interval for each cut. The fixed seed gives every run the same points. */
    private final Random phases = new Random(1);

    SilentCut(Pair pair, int intervalMillis) {
        master = pair.high();
        successor = pair.low();
        successorMac = successor.mac();
        interval = Duration.ofMillis(intervalMillis);
        masterDown = Duration.ofNanos(TimerMath.masterDownNanos(VrrpVersion.V3, Pair.LOW, interval.toNanos()));
        sniffer = pair.lab().sniff(successor);
    }

    /**
     * The result of one failover.
     *
     * @param advertisementMillis the time from the expiry of Master_Down_Interval to the successor's first advertisement
     * @param arpMillis the time from the expiry of Master_Down_Interval to the successor's first gratuitous ARP
     */
    record Trial(double advertisementMillis, double arpMillis) {
        /** Returns whether the successor took over too early, because it was too busy to process an advertisement. */
        boolean tooEarly() {
            return advertisementMillis < 0;
        }
    }

    /** Waits until the MASTER has been the only sender for several advertisements. */
    void awaitQuiet() {
        int from = sniffer.advertisements().size();
        waitFor(master + " alone to send advertisements", LIMIT).until(() -> {
            List<Advertisement> received = sniffer.advertisementsFrom(from);
            return received.size() >= QUIET_ADVERTISEMENTS
                    && received.subList(received.size() - QUIET_ADVERTISEMENTS, received.size()).stream()
                            .allMatch(advertisement -> advertisement.source().equals(master.address()));
        });
    }

    /** Cuts the link at a random point in the advertisement interval, measures the failover, and restores the link. */
    Trial run() {
        awaitQuiet();
        Pair.sleep(Duration.ofNanos(phases.nextLong(interval.toNanos())));
        int advertisements = sniffer.advertisements().size();
        int arps = sniffer.arps().size();
        master.link().cut();
        Advertisement first = waitFor(successor + " to send an advertisement", LIMIT)
                .until(
                        () -> sniffer.advertisementsFrom(advertisements).stream()
                                .filter(advertisement -> advertisement.source().equals(successor.address())
                                        && advertisement.priority() > 0)
                                .findFirst()
                                .orElse(null),
                        notNullValue());
        Arp announced = waitFor(successor + " to announce the VIP", LIMIT)
                .until(
                        () -> sniffer.arpsFrom(arps).stream()
                                .filter(arp -> arp.sourceMac().equals(successorMac)
                                        && arp.isGratuitous()
                                        && arp.senderIp().equals(RouterConfig.VIP))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
        // The failover is due one Master_Down_Interval after the last advertisement that reached the successor.
        Instant due = sniffer.advertisementsFrom(Math.max(0, advertisements - QUIET_ADVERTISEMENTS)).stream()
                .filter(advertisement -> advertisement.source().equals(master.address())
                        && advertisement.at().isBefore(first.at()))
                .reduce((_, later) -> later)
                .orElseThrow()
                .at()
                .plus(masterDown);
        master.link().restore();
        return new Trial(millis(due, first.at()), millis(due, announced.at()));
    }

    private static double millis(Instant from, Instant to) {
        return Duration.between(from, to).toNanos() / 1e6;
    }
}

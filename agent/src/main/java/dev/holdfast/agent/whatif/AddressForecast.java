package dev.holdfast.agent.whatif;

import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.SharedAddresses;
import dev.holdfast.agent.status.SharedAddresses.Member;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.vrrp.fsm.TimerMath;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Who holds some virtual addresses after a loss.
 *
 * @param holders no host, one host, or several where they can't hear each other
 * @param afterMillis how long the take-over takes at most; 0 if there is none, or if it waits for Docker
 * @param text the same as a sentence
 */
public record AddressForecast(List<String> addresses, List<String> holders, long afterMillis, String text) {

    static AddressForecast of(SharedAddresses shared, LostNames loss, boolean losesQuorum) {
        List<String> addresses = shared.addresses();
        String subject = shared.text() + ": ";
        if (addresses.stream().allMatch(loss::hasNetworkOf)) {
            return new AddressForecast(
                    addresses, List.of(), 0, subject + "no client can reach it, because its network is down.");
        }
        List<Member> eligible = shared.members().stream()
                .filter(member -> canHold(member, loss))
                .toList();
        List<String> masters = eligible.stream()
                .filter(member -> member.instance().state() == VrrpState.MASTER
                        || loss.hasInterface(member.agent(), member.instance().interfaceName()))
                .map(Member::host)
                .toList();
        if (masters.size() > 1) {
            return new AddressForecast(
                    addresses,
                    masters,
                    0,
                    subject + String.join(" and ", masters) + " hold it at once, because they can't hear each other.");
        }
        Optional<String> externalMaster = shared.heardMaster()
                .filter(master -> shared.in(VrrpState.MASTER).isEmpty() && !loss.has(master));
        if (externalMaster.isPresent()) {
            return new AddressForecast(
                    addresses, List.of(externalMaster.get()), 0, subject + "stays on " + externalMaster.get() + ".");
        }
        Optional<Member> master = eligible.stream()
                .filter(member -> member.instance().state() == VrrpState.MASTER)
                .findFirst();
        List<Member> candidates = eligible.stream()
                .filter(member -> master.isEmpty() || preempts(member, master.get(), loss))
                .sorted(Comparator.comparingInt(member -> -priority(member, loss)))
                .toList();
        Optional<String> healer = shared.members().stream()
                .filter(member -> losesQuorum && eligible.isEmpty() && recoversWithoutLeader(member, loss))
                .max(Comparator.comparingInt(member -> priority(member, loss)))
                .map(Member::host);
        if (healer.isPresent()) {
            return new AddressForecast(
                    addresses,
                    List.of(healer.get()),
                    0,
                    subject + "moves to " + healer.get()
                            + " when Docker reports the lost quorum, because only Docker itself counts then.");
        }
        if (candidates.isEmpty()) {
            return new AddressForecast(
                    addresses,
                    masters,
                    0,
                    subject + (masters.isEmpty() ? "no host can take it." : "stays on " + masters.getFirst() + "."));
        }
        Member next = candidates.getFirst();
        String tiedHosts = candidates.stream()
                .filter(member -> priority(member, loss) == priority(next, loss))
                .map(Member::host)
                .collect(Collectors.joining(" or "));
        long millis = masterDownMillis(next, priority(next, loss), shared);
        return new AddressForecast(
                addresses,
                List.of(next.host()),
                millis,
                String.format(
                        Locale.ROOT,
                        "%smoves to %s within %.1f s.",
                        subject,
                        tiedHosts,
                        Math.ceil(millis / 100.0) / 10));
    }

    /** A BACKUP that already has the higher priority is holding back for a reason, such as a hand-over. */
    private static boolean preempts(Member backup, Member master, LostNames loss) {
        return backup.instance().preempt()
                && backup.priority() <= master.priority()
                && priority(backup, loss) > priority(master, loss);
    }

    private static boolean canHold(Member member, LostNames loss) {
        return !loss.has(member.host())
                && (member.instance().state() == VrrpState.MASTER
                        || member.instance().state() == VrrpState.BACKUP)
                && syncGroup(member).noneMatch(each -> losesInterface(each, loss));
    }

    /** Without a leader, {@code track.swarm} ignores a closed port and a drain, so that somebody can heal. */
    private static boolean recoversWithoutLeader(Member member, LostNames loss) {
        return !loss.has(member.host())
                && member.instance().faults().size() == 1
                && member.instance().trackers().stream()
                        .anyMatch(tracker -> tracker.fault() && tracker.kind() == TrackerKind.SWARM)
                && member.agent()
                        .swarm()
                        .filter(swarm -> swarm.state() == SwarmState.HAS_LEADER)
                        .isPresent()
                && syncGroup(member).noneMatch(each -> losesInterface(each, loss));
    }

    private static boolean losesInterface(Member member, LostNames loss) {
        return (member.instance().trackInterface()
                        && loss.hasInterface(member.agent(), member.instance().interfaceName()))
                || lostWeights(member, loss).anyMatch(weight -> weight == 0);
    }

    /** The member itself, and the other instances of its sync group. */
    private static Stream<Member> syncGroup(Member member) {
        Set<String> names = new HashSet<>(Set.of(member.instance().name()));
        Stream.ofNullable(member.agent().status())
                .flatMap(host -> host.groups().stream())
                .map(HostReport.Group::members)
                .filter(group -> group.contains(member.instance().name()))
                .forEach(names::addAll);
        return member.agent().instances().stream()
                .filter(each -> names.contains(each.name()))
                .map(each -> new Member(member.agent(), each));
    }

    private static int priority(Member member, LostNames loss) {
        return member.priority() == 255
                ? 255
                : Math.max(
                        1,
                        member.priority()
                                - lostWeights(member, loss).map(Math::abs).sum());
    }

    /** The weights of the tracked interfaces that go down. */
    private static IntStream lostWeights(Member member, LostNames loss) {
        return member.instance().trackers().stream()
                .filter(tracker -> tracker.kind() == TrackerKind.INTERFACE
                        && tracker.state() == RiseFall.State.UP
                        && loss.hasInterface(member.agent(), tracker.name()))
                .mapToInt(tracker -> tracker.weight());
    }

    /** A BACKUP uses the MASTER's advert interval (RFC 9568 section 6.1). */
    private static long masterDownMillis(Member backup, int priority, SharedAddresses shared) {
        Member master = shared.in(VrrpState.MASTER).stream().findFirst().orElse(backup);
        long interval = TimeUnit.MILLISECONDS.toNanos(master.instance().advertIntervalMillis());
        VrrpVersion version = backup.instance().version() == 2 ? VrrpVersion.V2 : VrrpVersion.V3;
        return TimeUnit.NANOSECONDS.toMillis(
                backup.instance().downTimerAdverts() * interval + TimerMath.skewNanos(version, priority, interval));
    }
}

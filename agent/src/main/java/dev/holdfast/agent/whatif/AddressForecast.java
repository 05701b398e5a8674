package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.whatif.SharedAddresses.Member;
import dev.holdfast.vrrp.fsm.TimerMath;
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
record AddressForecast(List<String> addresses, List<String> holders, long afterMillis, String text) {

    static AddressForecast of(SharedAddresses shared, Loss loss, boolean losesQuorum) {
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
                .filter(member -> member.is("MASTER") || loss.hasInterface(member.agent(), member.text("interface")))
                .map(Member::host)
                .toList();
        if (masters.size() > 1) {
            return new AddressForecast(
                    addresses,
                    masters,
                    0,
                    subject + String.join(" and ", masters) + " hold it at once, because they can't hear each other.");
        }
        Optional<String> externalMaster =
                shared.heardMaster().filter(master -> shared.in("MASTER").isEmpty() && !loss.has(master));
        if (externalMaster.isPresent()) {
            return new AddressForecast(
                    addresses, List.of(externalMaster.get()), 0, subject + "stays on " + externalMaster.get() + ".");
        }
        Optional<Member> master =
                eligible.stream().filter(member -> member.is("MASTER")).findFirst();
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
    private static boolean preempts(Member backup, Member master, Loss loss) {
        return backup.instance().path("preempt").asBoolean(true)
                && backup.priority() <= master.priority()
                && priority(backup, loss) > priority(master, loss);
    }

    private static boolean canHold(Member member, Loss loss) {
        return !loss.has(member.host())
                && (member.is("MASTER") || member.is("BACKUP"))
                && syncGroup(member).noneMatch(each -> losesInterface(each, loss));
    }

    /** Without a leader, {@code track.swarm} ignores a closed port and a drain, so that somebody can heal. */
    private static boolean recoversWithoutLeader(Member member, Loss loss) {
        return !loss.has(member.host())
                && member.instance()
                        .path("faults")
                        .valueStream()
                        .map(JsonNode::asText)
                        .toList()
                        .equals(List.of("swarm health"))
                && member.agent().at("/status/swarm/state").asText().equals("HAS_LEADER")
                && syncGroup(member).noneMatch(each -> losesInterface(each, loss));
    }

    private static boolean losesInterface(Member member, Loss loss) {
        return (member.instance().path("trackInterface").asBoolean(true)
                        && loss.hasInterface(member.agent(), member.text("interface")))
                || lostWeights(member, loss).anyMatch(weight -> weight == 0);
    }

    /** The member itself, and the other instances of its sync group. */
    private static Stream<Member> syncGroup(Member member) {
        Set<String> names = new HashSet<>(Set.of(member.text("name")));
        for (JsonNode group : member.agent().at("/status/groups")) {
            List<String> members =
                    group.path("members").valueStream().map(JsonNode::asText).toList();
            if (members.contains(member.text("name"))) {
                names.addAll(members);
            }
        }
        return member.agent()
                .at("/status/instances")
                .valueStream()
                .map(instance -> new Member(member.agent(), instance))
                .filter(each -> names.contains(each.text("name")));
    }

    private static int priority(Member member, Loss loss) {
        return member.priority() == 255
                ? 255
                : Math.max(
                        1,
                        member.priority()
                                - lostWeights(member, loss).map(Math::abs).sum());
    }

    /** The weights of the tracked interfaces that go down. */
    private static IntStream lostWeights(Member member, Loss loss) {
        return member.instance()
                .path("trackers")
                .valueStream()
                .filter(tracker -> tracker.path("kind").asText().equals("interface")
                        && tracker.path("state").asText().equals("UP")
                        && loss.hasInterface(
                                member.agent(), tracker.path("name").asText()))
                .mapToInt(tracker -> tracker.path("weight").asInt());
    }

    /** A BACKUP uses the MASTER's advert interval (RFC 9568 section 6.1). */
    private static long masterDownMillis(Member backup, int priority, SharedAddresses shared) {
        Member master = shared.in("MASTER").stream().findFirst().orElse(backup);
        long interval = TimeUnit.MILLISECONDS.toNanos(
                master.instance().path("advertIntervalMillis").asLong());
        VrrpVersion version = backup.text("version").equals("2") ? VrrpVersion.V2 : VrrpVersion.V3;
        return TimeUnit.NANOSECONDS.toMillis(
                backup.instance().path("downTimerAdverts").asInt(3) * interval
                        + TimerMath.skewNanos(version, priority, interval));
    }
}

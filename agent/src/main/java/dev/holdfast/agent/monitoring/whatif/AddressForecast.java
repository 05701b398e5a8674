package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup.Member;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.TimerMath;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.VrrpVersion;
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
 * Predicts which host would own a group of VIPs after a simulated loss, by applying VRRP's election rules to the
 * group's members (one VRRP instance on each host). Part of {@link WhatIf}.
 *
 * <p>A <em>tracker</em> is a health check of an instance. When it fails, the instance loses the tracker's weight from
 * its priority or, if the weight is 0, enters FAULT and cannot own the VIPs.
 *
 * @param holders the hosts that would own the VIPs; several if they could not reach each other
 * @param afterMillis the maximum duration of the failover; 0 if there is none, or if it depends on Docker
 * @param text the forecast as a sentence for operators
 */
public record AddressForecast(List<String> addresses, List<String> holders, long afterMillis, String text) {

    /** Returns the forecast of the first special case that applies, or else that of an ordinary election. */
    static AddressForecast of(AddressGroup group, SimulatedLoss loss, boolean losesQuorum) {
        if (group.addresses().stream().allMatch(loss::isOnLostNetwork)) {
            return ownedBy(group, List.of(), "becomes unreachable, because its network is down.");
        }
        List<Member> eligible =
                group.members().stream().filter(member -> canOwn(member, loss)).toList();
        List<String> masters = findMastersWithoutElection(eligible, loss);
        if (masters.size() > 1) {
            String outcome = "is owned by " + String.join(" and ", masters)
                    + " at the same time, because they cannot receive each other's advertisements.";
            return ownedBy(group, masters, outcome);
        }
        Optional<String> externalMaster = findExternalMaster(group, loss);
        if (externalMaster.isPresent()) {
            return ownedBy(group, List.of(externalMaster.get()), "stays on " + externalMaster.get() + ".");
        }
        if (losesQuorum && eligible.isEmpty()) {
            Optional<AddressForecast> recovery = predictRecoveryFromFault(group, loss);
            if (recovery.isPresent()) {
                return recovery.get();
            }
        }
        return predictElection(group, eligible, loss);
    }

    /**
     * Returns a surviving MASTER that is known only from its advertisements, such as a host that still runs keepalived.
     */
    private static Optional<String> findExternalMaster(AddressGroup group, SimulatedLoss loss) {
        return group.advertisingMaster()
                .filter(master -> group.membersIn(VrrpState.MASTER).isEmpty() && !loss.isLost(master));
    }

    /**
     * Covers a lost quorum that leaves no host eligible for the VIPs. Without a leader, the Swarm tracker only requires
     * Docker to respond, and ignores, for example, that the node is drained. A host that was in FAULT for such a reason
     * can then become MASTER and recover the Swarm.
     */
    private static Optional<AddressForecast> predictRecoveryFromFault(AddressGroup group, SimulatedLoss loss) {
        String when =
                " once Docker reports the lost quorum, because without a leader the Swarm tracker only requires Docker to respond.";
        return findHostThatRecovers(group, loss)
                .map(host -> ownedBy(group, List.of(host), "fails over to " + host + when));
    }

    private static AddressForecast predictElection(AddressGroup group, List<Member> eligible, SimulatedLoss loss) {
        List<Member> candidates = findCandidates(eligible, loss);
        if (!candidates.isEmpty()) {
            return failover(group, candidates, loss);
        }
        List<String> masters = findMastersWithoutElection(eligible, loss);
        String outcome = masters.isEmpty()
                ? "becomes unreachable, because no host can take it over."
                : "stays on " + masters.getFirst() + ".";
        return ownedBy(group, masters, outcome);
    }

    /**
     * Returns the hosts that are MASTER now, or would become MASTER because no advertisement could reach them any more.
     */
    private static List<String> findMastersWithoutElection(List<Member> eligible, SimulatedLoss loss) {
        return eligible.stream()
                .filter(member -> member.instance().state() == VrrpState.MASTER || losesVrrpInterface(member, loss))
                .map(Member::host)
                .toList();
    }

    private static AddressForecast ownedBy(AddressGroup group, List<String> holders, String outcome) {
        return new AddressForecast(group.addresses(), holders, /* afterMillis= */ 0, group.describe() + ": " + outcome);
    }

    private static AddressForecast failover(AddressGroup group, List<Member> candidates, SimulatedLoss loss) {
        Member next = candidates.getFirst();
        String tiedHosts = candidates.stream().map(Member::host).collect(Collectors.joining(" or "));

        long millis = masterDownMillis(next, priorityAfterLoss(next, loss), group);
        double secondsRoundedUp = Math.ceil(millis / 100.0) / 10;
        String text = String.format(
                Locale.ROOT, "%s: fails over to %s within %.1f s.", group.describe(), tiedHosts, secondsRoundedUp);
        return new AddressForecast(group.addresses(), List.of(next.host()), millis, text);
    }

    /** Returns the members that would win an election, or an empty list if the MASTER stays or nobody is eligible. */
    private static List<Member> findCandidates(List<Member> eligible, SimulatedLoss loss) {
        Optional<Member> master = eligible.stream()
                .filter(member -> member.instance().state() == VrrpState.MASTER)
                .findFirst();
        List<Member> candidates = eligible.stream()
                .filter(member -> master.isEmpty() || preempts(member, master.get(), loss))
                .toList();
        return AddressGroup.elect(candidates, member -> priorityAfterLoss(member, loss));
    }

    private static Optional<String> findHostThatRecovers(AddressGroup group, SimulatedLoss loss) {
        List<Member> candidates = group.members().stream()
                .filter(member -> recoversWithoutLeader(member, loss))
                .toList();
        return AddressGroup.elect(candidates, member -> priorityAfterLoss(member, loss)).stream()
                .findFirst()
                .map(Member::host);
    }

    /**
     * Returns whether the loss would make the BACKUP preempt the MASTER. A BACKUP that already has the higher priority
     * is deliberately not preempting, for example after a handover.
     */
    private static boolean preempts(Member backup, Member master, SimulatedLoss loss) {
        return backup.instance().config().preempt()
                && backup.priority() <= master.priority()
                && priorityAfterLoss(backup, loss) > priorityAfterLoss(master, loss);
    }

    private static boolean canOwn(Member member, SimulatedLoss loss) {
        return !loss.isLost(member.host())
                && (member.instance().state() == VrrpState.MASTER
                        || member.instance().state() == VrrpState.BACKUP)
                && syncGroup(member).noneMatch(instance -> entersFault(instance, loss));
    }

    /** Returns whether the member is a surviving manager that only its Swarm tracker keeps in FAULT. */
    private static boolean recoversWithoutLeader(Member member, SimulatedLoss loss) {
        boolean onlySwarmTrackerFails = member.instance().faults().size() == 1
                && member.instance().trackers().stream()
                        .anyMatch(effect -> effect.fault() && effect.tracker().kind() == TrackerKind.SWARM);
        boolean isWorkingManager = member.agent()
                .swarm()
                .filter(swarm -> swarm.is(SwarmState.HAS_LEADER))
                .isPresent();
        return !loss.isLost(member.host())
                && onlySwarmTrackerFails
                && isWorkingManager
                && syncGroup(member).noneMatch(instance -> entersFault(instance, loss));
    }

    /** Returns whether the member would lose an interface that it requires: its own, or one tracked with weight 0. */
    private static boolean entersFault(Member member, SimulatedLoss loss) {
        boolean requiresVrrpInterface = member.instance().config().trackInterface();
        return (requiresVrrpInterface && losesVrrpInterface(member, loss))
                || lostWeights(member, loss).anyMatch(weight -> weight == 0);
    }

    private static boolean losesVrrpInterface(Member member, SimulatedLoss loss) {
        return loss.isInterfaceLost(member.agent(), member.instance().config().interfaceName());
    }

    /** Returns the member itself and the other instances of its sync group, which all enter FAULT if one does. */
    private static Stream<Member> syncGroup(Member member) {
        Set<String> names = new HashSet<>(Set.of(member.instance().name()));
        member.agent().status().stream()
                .flatMap(host -> host.vrrp().groups().stream())
                .map(GroupStatus::members)
                .filter(group -> group.contains(member.instance().name()))
                .forEach(names::addAll);
        return member.agent().instances().stream()
                .filter(instance -> names.contains(instance.name()))
                .map(instance -> new Member(member.agent(), instance));
    }

    private static int priorityAfterLoss(Member member, SimulatedLoss loss) {
        // Trackers do not change the priority of the address owner.
        if (member.priority() == RouterSettings.OWNER_PRIORITY) {
            return RouterSettings.OWNER_PRIORITY;
        }
        // A failure adds a negative weight or withdraws a positive one, so both lower the priority.
        int penalty = lostWeights(member, loss).map(Math::abs).sum();
        return Math.max(1, member.priority() - penalty);
    }

    /** Returns the weights of the tracked interfaces that would go down. */
    private static IntStream lostWeights(Member member, SimulatedLoss loss) {
        return member.instance().trackers().stream()
                .filter(effect -> effect.tracker().kind() == TrackerKind.INTERFACE
                        && effect.tracker().state() == RiseFall.State.UP
                        && loss.isInterfaceLost(member.agent(), effect.tracker().name()))
                .mapToInt(TrackerEffect::weight);
    }

    /**
     * Returns the BACKUP's master-down interval, which is based on the MASTER's advertisement interval (RFC 9568,
     * section 6.1).
     */
    private static long masterDownMillis(Member backup, int priority, AddressGroup group) {
        Member master = group.membersIn(VrrpState.MASTER).stream().findFirst().orElse(backup);
        long interval = TimeUnit.MILLISECONDS.toNanos(master.instance().config().advertisementIntervalMillis());
        VrrpVersion version = backup.instance().config().version() == 2 ? VrrpVersion.V2 : VrrpVersion.V3;
        return TimeUnit.NANOSECONDS.toMillis(backup.instance().config().downTimerAdvertisements() * interval
                + TimerMath.skewNanos(version, priority, interval));
    }
}

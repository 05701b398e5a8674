package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.InstanceReport.TransportMode;
import dev.holdfast.agent.monitoring.status.host.VrrpReport;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Compares the VRRP instances of all hosts for {@link ClusterFindings}. It finds VIPs with two MASTERs, with none, or
 * without a BACKUP, and settings that would break a failover.
 *
 * <p>Each {@link AddressGroup} (VIPs that fail over together) is checked separately. One cause, such as a firewall,
 * often affects many groups, so problems that differ only in their VIPs become one finding.
 */
final class VrrpFindings {
    private static final int MAX_FINDINGS = 50;

    /** A failover briefly leaves two MASTERs or none, so a state counts as settled only after this time. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(4);

    /**
     * The settings, by display name, on which VRRP instances must agree in order to accept each other's advertisements.
     */
    private static final List<Map.Entry<String, Function<InstanceReport.Config, Object>>> MUST_AGREE = List.of(
            Map.entry("virtual router IDs", InstanceReport.Config::vrid),
            Map.entry("VRRP versions", InstanceReport.Config::version),
            Map.entry("transports", config -> config.transport().label()),
            Map.entry("advertisement intervals (ms)", InstanceReport.Config::advertisementIntervalMillis));

    private final List<Agent> agents;
    private final Presence presence;
    private final Instant now;
    private final long unreachableCount;

    /** The affected groups, by finding. The findings still lack their VIPs, which {@link #withVips} adds. */
    private final Map<Finding, List<AddressGroup>> groupsByProblem = new LinkedHashMap<>();

    private VrrpFindings(List<Agent> agents, Presence presence) {
        this.agents = agents;
        this.presence = presence;
        this.now = presence.now();
        this.unreachableCount =
                agents.stream().filter(agent -> !agent.isResponding()).count();
    }

    /** Returns the problems of the VIPs. The first agent must be this host. */
    static List<Finding> of(List<Agent> agents, Presence presence) {
        return new VrrpFindings(agents, presence).collect();
    }

    private List<Finding> collect() {
        for (AddressGroup group : AddressGroup.of(agents)) {
            checkSeveralMasters(group);
            checkNoMaster(group);
            checkMasterHealth(group);
            checkSuccessor(group);
            checkTransports(group);
            checkPriorities(group);
            checkWeights(group);
        }
        return groupsByProblem.entrySet().stream()
                .map(problem -> withVips(problem.getKey(), problem.getValue()))
                .toList();
    }

    private static Finding withVips(Finding finding, List<AddressGroup> groups) {
        List<String> vips =
                groups.stream().flatMap(group -> group.addresses().stream()).toList();
        // RootCauses looks up the subject of a possible effect in failsOn. That subject is a VIP for an address
        // conflict, but an instance name for rejected advertisements, so both are listed.
        Stream<String> instances = groups.stream()
                .flatMap(group -> group.members().stream())
                .map(member -> member.instance().name());
        return finding.withSubject(vips.getFirst())
                .with("vips", VrrpReport.summarize(vips))
                .failingOn(Stream.concat(vips.stream(), instances).distinct().toList());
    }

    private static Finding withoutVips(FindingCode code) {
        return Finding.of(code, /* subject= */ "");
    }

    private void add(AddressGroup group, Finding finding) {
        if (groupsByProblem.size() < MAX_FINDINGS || groupsByProblem.containsKey(finding)) {
            groupsByProblem.computeIfAbsent(finding, _ -> new ArrayList<>()).add(group);
        }
    }

    private void checkSeveralMasters(AddressGroup group) {
        List<Member> masters = group.membersIn(VrrpState.MASTER);
        List<Member> settled = masters.stream().filter(this::isSettled).toList();
        if (settled.size() > 1) {
            add(
                    group,
                    withMismatch(withoutVips(FindingCode.TWO_MASTERS), settled)
                            .with("hosts", hostNames(settled))
                            .with("twoOwners", settled.size() == 2));
        }
    }

    private void checkNoMaster(AddressGroup group) {
        boolean hasMaster = !group.membersIn(VrrpState.MASTER).isEmpty()
                || group.advertisingMaster().isPresent();
        // A host that has never responded to this agent may well own the VIP, so allow it time to connect. If this host
        // is the only one listed, it must have loaded a member list to be sure that there are no others.
        boolean heardAll = agents.stream()
                        .allMatch(agent ->
                                agent.isResponding() || agent.answeredAt().isPresent())
                && (agents.size() > 1
                        || agents.getFirst()
                                .status()
                                .filter(local -> local.peers().configured() > 0)
                                .isPresent());
        Duration settleTime = heardAll ? SETTLE_TIME : KnownPeers.FIRST_CONTACT_TIMEOUT;
        boolean settled = group.members().stream()
                .noneMatch(member -> now.isBefore(member.since().plus(settleTime)));
        boolean otherHostsUnknown = agents.getFirst().lacksPeerChannel() || presence.isIsolated();
        if (hasMaster || !settled || otherHostsUnknown) {
            return;
        }
        add(
                group,
                withoutVips(FindingCode.NO_MASTER)
                        .with("hostsUnreachable", unreachableCount > 0)
                        .with("maintenance", agents.stream().anyMatch(Agent::isInMaintenance)));
    }

    /**
     * Reports a check that keeps failing on the MASTER, which means that no other host does better. Scripts are left
     * out, because a script with a weight often just expresses a preference for a host.
     */
    private void checkMasterHealth(AddressGroup group) {
        for (Member master : group.membersIn(VrrpState.MASTER)) {
            List<TrackerStatus> failing = master.instance().trackers().stream()
                    .filter(TrackerEffect::isFailingCheck)
                    .map(TrackerEffect::tracker)
                    .toList();
            if (!failing.isEmpty()) {
                Finding finding = withoutVips(FindingCode.HEALTH_CHECK_FAILS)
                        .with(
                                "checks",
                                failing.stream().map(TrackerStatus::name).toList())
                        .with("result", failing.getFirst().detail())
                        .with("owner", master.host());
                add(group, finding);
            }
        }
    }

    private void checkSuccessor(AddressGroup group) {
        // A host whose heartbeats still arrive may be a working BACKUP, although its report is missing.
        boolean mayHaveSuccessor = !group.successors().isEmpty()
                || agents.stream()
                        .anyMatch(agent -> agent.isUnreachableBecause(
                                UnreachableReason.SLOW, UnreachableReason.ONE_WAY, UnreachableReason.NOT_UNDERSTOOD));
        List<Member> masters = group.membersIn(VrrpState.MASTER);
        if (masters.size() == 1 && agents.size() > 1 && !mayHaveSuccessor) {
            long hostCount = group.members().size() + unreachableCount;
            add(
                    group,
                    withoutVips(FindingCode.NO_FAILOVER_TARGET)
                            .with("onlyHost", hostCount == 1 ? hostNames(masters) : List.of())
                            .with("hostCount", hostCount)
                            .with("unavailable", hostCount - 1)
                            .with("hostsUnreachable", unreachableCount > 0));
        }
    }

    private boolean isSettled(Member member) {
        return !now.isBefore(member.since().plus(SETTLE_TIME));
    }

    private static Finding withMismatch(Finding finding, List<Member> members) {
        for (var setting : MUST_AGREE) {
            List<String> values = members.stream()
                    .map(member ->
                            setting.getValue().apply(member.instance().config()).toString())
                    .toList();
            if (Set.copyOf(values).size() > 1) {
                return finding.with("setting", setting.getKey()).with("settingValues", values);
            }
        }
        return finding;
    }

    /**
     * Reports a mix of unicast and multicast, which may work now and fail only after a failover. If there are already
     * several MASTERs, that is left to {@link #checkSeveralMasters}.
     */
    private void checkTransports(AddressGroup group) {
        List<String> unicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.UNICAST));
        List<String> multicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.MULTICAST));
        if (group.membersIn(VrrpState.MASTER).size() < 2 && !unicast.isEmpty() && !multicast.isEmpty()) {
            add(
                    group,
                    withoutVips(FindingCode.CONFIGURATION)
                            .with("unicastHosts", unicast)
                            .with("multicastHosts", multicast)
                            .with("file", configFile()));
        }
    }

    private void checkPriorities(AddressGroup group) {
        List<Integer> priorities = group.members().stream()
                .map(member -> member.instance().config().priority())
                .distinct()
                .toList();
        for (int priority : priorities) {
            List<Member> equal =
                    group.membersWhere(instance -> instance.config().priority() == priority);
            if (equal.size() > 1) {
                add(
                        group,
                        withoutVips(FindingCode.CONFIGURATION)
                                .with("hosts", hostNames(equal))
                                .with("priority", priority)
                                .with("file", configFile()));
            }
        }
    }

    /** Reports tracker weights that are too small to ever lower the highest priority below the second highest. */
    private void checkWeights(AddressGroup group) {
        List<Member> ranked = group.members().stream()
                .sorted(Comparator.comparingInt(member -> -priorityRange(member).highest()))
                .toList();
        if (ranked.size() < 2 || unreachableCount > 0) {
            return;
        }
        Member first = ranked.getFirst();
        Member second = ranked.get(1);
        priorityRange(first)
                .neverFallsBelow(
                        first.host(),
                        priorityRange(second),
                        second.host(),
                        second.instance().config().preempt())
                .ifPresent(explanation -> add(
                        group,
                        withoutVips(FindingCode.WEIGHT_TOO_SMALL)
                                .with("owner", first.host())
                                .with("explanation", explanation)
                                .with("preempt", second.instance().config().preempt())
                                .with("file", configFile())));
    }

    /**
     * Returns the range of priorities that the configured weights can cause. The Swarm tracker is ignored, because its
     * penalty is not configured, and is accompanied by a handover.
     */
    private static PriorityRange priorityRange(Member member) {
        return new PriorityRange(
                member.instance().config().priority(),
                member.instance().trackers().stream()
                        .filter(effect -> effect.tracker().kind() != TrackerKind.SWARM)
                        .map(TrackerEffect::weight)
                        .toList());
    }

    /** Returns the path of this host's configuration file, which the remedies use for all hosts. */
    private String configFile() {
        return agents.getFirst()
                .status()
                .map(local -> local.config().file())
                .orElse(DefaultPaths.CONFIG_FILE.toString());
    }

    private static List<String> hostNames(List<Member> members) {
        return members.stream().map(Member::host).sorted().toList();
    }
}

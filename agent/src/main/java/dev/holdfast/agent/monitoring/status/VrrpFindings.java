package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.monitoring.status.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.InstanceReport.TransportMode;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.vrrp.fsm.VrrpState;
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
import java.util.stream.Collectors;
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
    private final Map<Template, List<AddressGroup>> groupsByProblem = new LinkedHashMap<>();

    /** A finding without its VIPs, which {@link #toFinding} appends to the title. */
    private record Template(FindingCode code, String title, String detail, String remedy) {
        Finding toFinding(List<AddressGroup> groups) {
            List<String> addresses =
                    groups.stream().flatMap(group -> group.addresses().stream()).toList();
            // RootCauses looks up the subject of a possible effect in failsOn. That subject is a VIP for an address
            // conflict, but an instance name for rejected advertisements, so both are listed.
            Stream<String> instances = groups.stream()
                    .flatMap(group -> group.members().stream())
                    .map(member -> member.instance().name());
            return new Finding(
                            code,
                            addresses.getFirst(),
                            Printable.shortLine(title + AddressGroup.summarize(addresses)),
                            Printable.shortLine(detail),
                            remedy)
                    .failingOn(Stream.concat(addresses.stream(), instances)
                            .distinct()
                            .toList());
        }
    }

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
            checkSuccessor(group);
            checkTransports(group);
            checkPriorities(group);
            checkWeights(group);
        }
        List<Finding> findings = new ArrayList<>();
        groupsByProblem.forEach((template, groups) -> findings.add(template.toFinding(groups)));
        return findings;
    }

    private void add(FindingCode code, String title, AddressGroup group, String detail, String remedy) {
        Template template = new Template(code, title, detail, remedy);
        if (groupsByProblem.size() < MAX_FINDINGS || groupsByProblem.containsKey(template)) {
            groupsByProblem.computeIfAbsent(template, _ -> new ArrayList<>()).add(group);
        }
    }

    private void checkSeveralMasters(AddressGroup group) {
        List<Member> masters = group.membersIn(VrrpState.MASTER);
        List<Member> settled = masters.stream().filter(this::isSettled).toList();
        if (settled.size() > 1) {
            String prefix = hostNames(settled) + (settled.size() == 2 ? " both own " : " all own ");
            String explanation =
                    "Client connections may break, because the hosts do not receive or accept each other's VRRP advertisements"
                            + describeMismatch(settled) + ".";
            add(FindingCode.TWO_MASTERS, prefix, group, explanation, Advice.remedy(FindingCode.TWO_MASTERS));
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
        String prefix = unreachableCount == 0 ? "No host owns " : "No reachable host owns ";
        String remedy = agents.stream().anyMatch(Agent::isInMaintenance)
                ? ClusterFindings.END_MAINTENANCE
                : Advice.remedy(FindingCode.NO_MASTER);
        add(
                FindingCode.NO_MASTER,
                prefix,
                group,
                "Clients cannot reach the VIP, because no host is eligible to become MASTER.",
                remedy);
    }

    private void checkSuccessor(AddressGroup group) {
        // A host whose heartbeats still arrive may be a working BACKUP, although its report is missing.
        boolean mayHaveSuccessor = !group.successors().isEmpty()
                || agents.stream()
                        .anyMatch(agent -> agent.isUnreachableBecause(
                                UnreachableReason.SLOW, UnreachableReason.ONE_WAY, UnreachableReason.NOT_UNDERSTOOD));
        if (group.membersIn(VrrpState.MASTER).size() == 1 && agents.size() > 1 && !mayHaveSuccessor) {
            add(
                    FindingCode.NO_FAILOVER_TARGET,
                    "No other host is ready to take over ",
                    group,
                    explainMissingSuccessor(group),
                    Advice.remedy(FindingCode.NO_FAILOVER_TARGET));
        }
    }

    private String explainMissingSuccessor(AddressGroup group) {
        int membersBesidesMaster = group.members().size() - 1;
        long unavailable = membersBesidesMaster + unreachableCount;
        if (unavailable == 0) {
            return "Only " + hostNames(group.membersIn(VrrpState.MASTER)) + " is configured for this VIP.";
        }
        String verb = unavailable == 1 ? "is" : "are";
        String caveat = unreachableCount == 0
                ? ""
                : ", although an unreachable host that still runs keepalived could take over";
        return unavailable + " of " + (unavailable + 1) + " hosts " + verb + " unavailable" + caveat + ".";
    }

    private boolean isSettled(Member member) {
        return !now.isBefore(member.since().plus(SETTLE_TIME));
    }

    private static String describeMismatch(List<Member> members) {
        for (var setting : MUST_AGREE) {
            List<String> values = members.stream()
                    .map(member ->
                            setting.getValue().apply(member.instance().config()).toString())
                    .toList();
            if (Set.copyOf(values).size() > 1) {
                return ": their " + setting.getKey() + " differ (" + String.join(" and ", values) + ")";
            }
        }
        return "";
    }

    /**
     * Reports a mix of unicast and multicast, which may work now and fail only after a failover. If there are already
     * several MASTERs, that is left to {@link #checkSeveralMasters}.
     */
    private void checkTransports(AddressGroup group) {
        String unicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.UNICAST));
        String multicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.MULTICAST));
        if (group.membersIn(VrrpState.MASTER).size() < 2 && !unicast.isEmpty() && !multicast.isEmpty()) {
            String explanation =
                    "After a failover, they may not receive each other's advertisements: unicast is used on " + unicast
                            + ", and multicast on " + multicast + ".";
            add(
                    FindingCode.CONFIGURATION,
                    "The hosts mix unicast and multicast for ",
                    group,
                    explanation,
                    editCommand("use unicast on all hosts or on none"));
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
                String prefix = hostNames(equal) + " have the same priority for ";
                String explanation =
                        "Each has priority " + priority + ", so the host with the higher IP address takes over first.";
                add(
                        FindingCode.DUPLICATE_PRIORITY,
                        prefix,
                        group,
                        explanation,
                        editCommand("give each host a distinct priority"));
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
                .ifPresent(
                        explanation -> add(
                                FindingCode.WEIGHT_TOO_SMALL,
                                "A failed health check can never cause a failover of ",
                                group,
                                "The VIP would stay on " + first.host() + ", because " + explanation + ".",
                                editCommand(
                                        second.instance().config().preempt()
                                                ? "on all hosts, make the weight larger than the gap between the priorities, or remove the weight"
                                                : "on all hosts, remove the weight, or set preempt = true and make the weight larger than the gap between the priorities")));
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

    /** Returns the command that edits the configuration. It uses this host's path, because a peer's is untrusted. */
    private String editCommand(String hint) {
        String file = agents.getFirst()
                .status()
                .map(local -> local.config().file())
                .orElse(DefaultPaths.CONFIG_FILE.toString());
        return "sudoedit " + file + "   # " + hint + ", and then run sudo holdfast reload";
    }

    private static String hostNames(List<Member> members) {
        return members.stream().map(Member::host).sorted().collect(Collectors.joining(" and "));
    }
}

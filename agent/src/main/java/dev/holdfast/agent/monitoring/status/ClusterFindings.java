package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.monitoring.status.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.InstanceReport.TransportMode;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.RootCauses;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the problems that only a comparison of the hosts' reports reveals, such as two VRRP MASTERs, two Swarm
 * leaders or an unreachable host, and merges them with the {@link Finding}s that each host has reported itself.
 * The result is the problem list of a {@link ClusterReport}. The first agent is always this host.
 */
public final class ClusterFindings {
    /** The maximum number of findings accepted from one host, and also of findings about virtual addresses. */
    static final int MAX_PER_HOST = 50;

    /** Two hosts may both be MASTER for a moment while one takes over. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(4);

    /** Allows for the skew being measured in whole seconds, with a request that may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** The settings, by display name, on which VRRP instances must agree in order to accept each other's adverts. */
    private static final List<Map.Entry<String, Function<InstanceReport.Config, Object>>> MUST_AGREE = List.of(
            Map.entry("virtual router ids", InstanceReport.Config::vrid),
                    Map.entry("VRRP versions", InstanceReport.Config::version),
            Map.entry("transports", config -> config.transport().label()),
                    Map.entry("intervals (ms)", InstanceReport.Config::advertIntervalMillis));

    private static final String END_MAINTENANCE = "Bring a host back into service: sudo holdfast maintenance off";

    private final List<Agent> agents;
    private final Instant now;
    private final long unreachableCount;
    private final List<Finding> findings = new ArrayList<>();

    /** The addresses affected by each problem, so that one cause yields one finding for all of them. */
    private final Map<Template, List<String>> addressesByProblem = new LinkedHashMap<>();

    /** A finding whose text is {@code before}, then the addresses, then {@code after}. */
    private record Template(FindingCode code, String before, String after, String remedy) {}

    private ClusterFindings(List<Agent> agents, Instant now) {
        this.agents = agents;
        this.now = now;
        this.unreachableCount =
                agents.stream().filter(agent -> !agent.isResponding()).count();
    }

    /** Returns one finding for each root cause, with its effects nested in it. */
    static List<Finding> of(List<Agent> agents, Instant now) {
        ClusterFindings collector = new ClusterFindings(
                agents.stream()
                        .filter(agent -> !agent.isUnreachableBecause(UnreachableReason.NOT_STARTED)
                                && !agent.isUnreachableBecause(UnreachableReason.MAINTENANCE))
                        .toList(),
                now);
        collector.compareHosts();
        agents.forEach(collector::addReported);
        if (agents.stream().anyMatch(Agent::isInMaintenance)) {
            collector.findings.removeIf(finding -> finding.code() == FindingCode.NOBODY_TAKES_OVER);
        }
        return RootCauses.group(collector.findings);
    }

    /** Adds the findings that an agent has reported, corrected with what the other reports show. */
    private void addReported(Agent agent) {
        List<Finding> reported = agent.status().stream()
                .flatMap(status -> status.problems().stream())
                .flatMap(Finding::flatten)
                .limit(MAX_PER_HOST)
                .map(finding -> agent.self() ? finding.asLocal(agent.name()) : finding.asRemote(agent.name()))
                .toList();
        for (Finding finding : reported) {
            Finding corrected = switch (finding.code()) {
                case SWARM_NO_LEADER -> narrowToHostIfLeaderExists(finding);
                case NODE_DOWN, NETWORK_BROKEN -> withAgentName(finding, agent);
                default -> finding;
            };
            boolean causedByMaintenance = agent.isInMaintenance()
                    && corrected.code() == FindingCode.SWARM_NO_LEADER
                    && corrected.subject().equals(agent.name());
            if (!causedByMaintenance) {
                findings.add(corrected);
            }
        }
    }

    /** Turns "the Swarm has no leader" into a problem of the reporting host, if another host has a leader. */
    private Finding narrowToHostIfLeaderExists(Finding noLeader) {
        String host = noLeader.host().orElse("");
        String text = host + " has no contact with the Swarm's leader, which ";
        return agents.stream()
                .filter(agent -> agent.freshSwarm(now)
                        .flatMap(swarm -> swarm.membership().leader())
                        .isPresent())
                .map(agent -> noLeader.withSubjectAndText(host, text + agent.name() + " sees"))
                .findFirst()
                .orElse(noLeader);
    }

    /**
     * Replaces the Swarm's name for a node with the name of its agent. If that agent responds, "node is down" is
     * reworded, because only Docker is affected.
     */
    private Finding withAgentName(Finding finding, Agent reporter) {
        Optional<Agent> agent = findAgentOfNode(finding.subject(), reporter);
        if (agent.isEmpty()) {
            return finding;
        }
        String host = agent.get().name();
        boolean onlyDockerIsDown =
                finding.code() == FindingCode.NODE_DOWN && agent.get().isResponding();
        return finding.withSubjectAndText(
                host, onlyDockerIsDown ? "the Swarm's leader does not hear Docker on " + host : finding.text());
    }

    private Optional<Agent> findAgentOfNode(String hostname, Agent reporter) {
        Optional<Agent> byAddress = reporter.swarm().stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> node.hostname().equals(hostname))
                .flatMap(node ->
                        agents.stream().filter(agent -> agent.addresses().contains(node.address())))
                .findFirst();
        return byAddress.or(() ->
                agents.stream().filter(agent -> agent.name().equals(hostname)).findFirst());
    }

    private void compareHosts() {
        for (Agent agent : agents) {
            checkClock(agent);
            if (!agent.isResponding()) {
                addUnreachable(agent);
            }
        }
        checkLeaders();
        checkAlerts();
        checkServicesInMaintenance();
        Stream.of(SettingKey.values()).forEach(this::checkSetting);
        for (AddressGroup group : AddressGroup.of(agents)) {
            checkHolders(group);
            checkTransports(group);
            checkPriorities(group);
            checkWeights(group);
        }
        addressesByProblem.forEach((template, vips) -> {
            String text = template.before() + AddressGroup.summarize(vips) + template.after();
            add(template.code(), vips.getFirst(), text, template.remedy());
        });
    }

    private void add(FindingCode code, String subject, String text, String remedy) {
        findings.add(new Finding(code, subject, Printable.shortLine(text), remedy));
    }

    private void add(FindingCode code, String before, AddressGroup group, String after, String remedy) {
        Template template = new Template(code, before, after, remedy);
        if (addressesByProblem.size() < MAX_PER_HOST || addressesByProblem.containsKey(template)) {
            addressesByProblem.computeIfAbsent(template, _ -> new ArrayList<>()).addAll(group.addresses());
        }
    }

    private void addUnreachable(Agent agent) {
        String host = agent.name();
        if (agent.self()) {
            add(
                    FindingCode.HOST_SILENT,
                    host,
                    "the agent here hangs: " + agent.error().orElse(""),
                    "sudo systemctl restart holdfast");
            return;
        }
        String text = host + " is " + agent.describeDowntime(now) + ": " + explainUnreachable(agent)
                + ", or a firewall blocks the agents' port (usually 9652)";
        if (!isMember(agent)) {
            add(
                    FindingCode.HOST_NOT_JOINED,
                    host,
                    text,
                    "Install Holdfast on " + host
                            + " and let it join. If it is gone for good, remove it from the Swarm and from the configuration.");
            return;
        }
        List<String> lost = agents.stream()
                .filter(other -> !other.isResponding() && isMember(other))
                .map(Agent::name)
                .sorted()
                .toList();
        boolean noneInService =
                agents.stream().filter(other -> other.isResponding()).allMatch(Agent::isInMaintenance);
        add(
                FindingCode.HOST_SILENT,
                host,
                text,
                (noneInService ? END_MAINTENANCE + ". " : "") + "Switch on " + TextFormat.joinWithAnd(lost)
                        + ", or check the cable and that Holdfast runs there. For a host that is gone for good: sudo holdfast forget "
                        + (lost.size() == 1 ? host : "HOST"));
    }

    /**
     * Returns whether the host has joined the cluster. Of any other host, only the name or only the address is
     * known.
     */
    private static boolean isMember(Agent agent) {
        return agent.node().isPresent() && agent.address().isPresent();
    }

    private String explainUnreachable(Agent agent) {
        if (agent.isUnreachableBecause(UnreachableReason.ONE_WAY)) {
            return "it reported a moment ago, so Holdfast has just stopped there";
        }
        boolean advertises = agents.getFirst().instances().stream()
                // An instance in FAULT still remembers the last MASTER, which may be gone.
                .filter(instance -> instance.state() != VrrpState.FAULT)
                .flatMap(instance -> instance.master().stream())
                .anyMatch(master -> agent.address().equals(Optional.of(master.address())));
        if (advertises) {
            return "it is MASTER, but it runs keepalived or has not joined";
        }
        return "it is down, Holdfast does not run there" + (isMember(agent) ? "" : " or has not joined");
    }

    private void checkClock(Agent agent) {
        long skew = agent.clockSkewSeconds();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            String text = "the clock of " + agent.name() + " is " + Math.abs(skew) + " s "
                    + (skew > 0 ? "ahead of" : "behind") + " this host's";
            add(FindingCode.CLOCK_SKEW, agent.name(), text, "sudo timedatectl set-ntp true   # on both hosts");
        }
    }

    private void checkAlerts() {
        Map<Boolean, String> hostsBySendsAlerts = agents.stream()
                .flatMap(agent -> agent.status().stream())
                .sorted(Comparator.comparing(HostReport::node))
                .collect(Collectors.groupingBy(
                        HostReport::sendsAlerts, Collectors.mapping(HostReport::node, Collectors.joining(" and "))));
        if (hostsBySendsAlerts.size() > 1) {
            add(
                    FindingCode.ALERTS_MISSING,
                    "alerts",
                    "alerts are not set on " + hostsBySendsAlerts.get(false)
                            + ", so no message would tell you of the loss of " + hostsBySendsAlerts.get(true),
                    "Give all hosts a URL with sudo holdfast set alerts URL, or copy alerts.command into the file of each.");
        }
    }

    /** Reports hosts whose configuration file overrides a cluster-wide setting. Other differences are transient. */
    private void checkSetting(SettingKey key) {
        Map<String, SettingStatus> byHost = new TreeMap<>();
        for (Agent agent : agents) {
            agent.status().stream()
                    .flatMap(status -> status.settings().stream())
                    .filter(setting -> setting.key() == key)
                    .forEach(setting -> byHost.put(agent.name(), setting));
        }
        Map<String, List<String>> byValue = new TreeMap<>();
        byHost.forEach((host, setting) ->
                byValue.computeIfAbsent(setting.value(), _ -> new ArrayList<>()).add(host));
        List<String> overridingHosts = byHost.entrySet().stream()
                .filter(host -> host.getValue().inFile()
                        && (byValue.size() > 1 || host.getValue().overridesCluster()))
                .map(Map.Entry::getKey)
                .toList();
        if (!overridingHosts.isEmpty()) {
            String values = byValue.entrySet().stream()
                    .map(entry -> entry.getKey() + " on " + TextFormat.joinWithAnd(entry.getValue()))
                    .collect(Collectors.joining("; "));
            add(
                    FindingCode.SETTING_DIFFERS,
                    key.label(),
                    "the file on " + TextFormat.joinWithAnd(overridingHosts) + " overrides the cluster's " + key.label()
                            + ": " + values,
                    "Remove " + key.path() + " from the file on " + TextFormat.joinWithAnd(overridingHosts)
                            + ", and reload there. To choose for all hosts: sudo holdfast set " + key.label()
                            + " VALUE");
        }
    }

    /**
     * Reports service addresses whose only ready containers are on hosts in maintenance. No single host detects
     * this.
     */
    private void checkServicesInMaintenance() {
        List<String> hostsInMaintenance =
                agents.stream().filter(Agent::isInMaintenance).map(Agent::name).toList();
        agents.getFirst().status().stream()
                .flatMap(local -> local.vrrp().serviceAddresses().stream())
                .filter(address -> address.holders().isEmpty()
                        && !address.ready().isEmpty()
                        && hostsInMaintenance.containsAll(address.ready()))
                .forEach(address -> add(
                        FindingCode.NO_MASTER,
                        address.address(),
                        "no host holds " + address.address() + ", because it has a container only on "
                                + TextFormat.joinWithAnd(address.ready()),
                        END_MAINTENANCE));
    }

    private void checkLeaders() {
        // Maps each cluster id to the nodes that claim to lead it, as node id and agent name.
        Map<String, Map<String, String>> byCluster = new TreeMap<>();
        for (Agent agent : agents) {
            agent.freshSwarm(now)
                    .map(SwarmReport::membership)
                    .filter(SwarmMembership::isOwnNodeLeader)
                    .ifPresent(swarm -> byCluster
                            .computeIfAbsent(swarm.clusterId().orElse(""), _ -> new LinkedHashMap<>())
                            .put(swarm.nodeId().orElseThrow(), agent.name()));
        }
        for (Map<String, String> leaders : byCluster.values()) {
            if (leaders.size() > 1) {
                add(
                        FindingCode.TWO_LEADERS,
                        Finding.SWARM,
                        String.join(" and ", leaders.values())
                                + " each say that they lead this Swarm. An old leader stops that within a minute."
                                + " Otherwise the Swarm is split and its tasks may run twice",
                        """
                        docker node ls   # on each of them; if both still lead, keep the one with more nodes
                        docker service ls; docker secret ls; docker config ls   # on both: what only the other has will be lost
                        docker swarm leave --force   # on the other, after you have made that again; it stops the tasks there
                        docker swarm join-token manager   # on the one that you keep; run what it prints on the other""");
            }
        }
    }

    private void checkHolders(AddressGroup group) {
        List<Member> masters = group.membersIn(VrrpState.MASTER);
        List<Member> settled = masters.stream().filter(this::isSettled).toList();
        if (settled.size() > 1) {
            String prefix = hostNames(settled) + (settled.size() == 2 ? " both hold " : " all hold ");
            String explanation = ", because they don't hear each other" + describeMismatch(settled);
            add(FindingCode.TWO_MASTERS, prefix, group, explanation, Advice.remedy(FindingCode.TWO_MASTERS));
        }
        checkNoMaster(group);
        checkSuccessor(group);
    }

    private void checkNoMaster(AddressGroup group) {
        boolean hasMaster = !group.membersIn(VrrpState.MASTER).isEmpty()
                || group.advertisingMaster().isPresent();
        boolean settled = group.members().stream().allMatch(this::isSettled);
        if (hasMaster || !settled || agents.getFirst().lacksPeerChannel()) {
            return;
        }
        String prefix = unreachableCount == 0 ? "no host holds " : "no host that responds holds ";
        String remedy = agents.stream().anyMatch(Agent::isInMaintenance)
                ? END_MAINTENANCE
                : Advice.remedy(FindingCode.NO_MASTER);
        add(FindingCode.NO_MASTER, prefix, group, "", remedy);
    }

    private void checkSuccessor(AddressGroup group) {
        // A host whose heartbeats still arrive may be a working BACKUP, although its report is missing.
        boolean mayHaveSuccessor = !group.successors().isEmpty()
                || agents.stream().anyMatch(agent -> agent.isUnreachableBecause(UnreachableReason.ONE_WAY));
        if (group.membersIn(VrrpState.MASTER).size() == 1 && agents.size() > 1 && !mayHaveSuccessor) {
            add(
                    FindingCode.NOBODY_TAKES_OVER,
                    "nobody would take over ",
                    group,
                    explainMissingSuccessor(group),
                    Advice.remedy(FindingCode.NOBODY_TAKES_OVER));
        }
    }

    private String explainMissingSuccessor(AddressGroup group) {
        long unavailable = group.members().size() - 1 + unreachableCount;
        if (unavailable == 0) {
            return ": only " + hostNames(group.membersIn(VrrpState.MASTER)) + " is configured for it";
        }
        String verb = unavailable == 1 ? "is" : "are";
        String caveat = unreachableCount == 0 ? "" : ", unless keepalived runs there";
        return ": " + unavailable + " of " + (unavailable + 1) + " hosts " + verb + " not available" + caveat;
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
                return ": their " + setting.getKey() + " differ, " + String.join(" and ", values);
            }
        }
        return "";
    }

    /** Reports a mix of unicast and multicast, which may work now and fail only after a failover. */
    private void checkTransports(AddressGroup group) {
        String unicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.UNICAST));
        String multicast =
                hostNames(group.membersWhere(instance -> instance.config().transport() == TransportMode.MULTICAST));
        if (group.membersIn(VrrpState.MASTER).size() < 2 && !unicast.isEmpty() && !multicast.isEmpty()) {
            String explanation =
                    " may not hear each other after a take-over: unicast on " + unicast + ", multicast on " + multicast;
            add(
                    FindingCode.CONFIGURATION,
                    "the hosts of ",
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
                String explanation = ", " + priority + ": their addresses decide which of them takes over";
                add(
                        FindingCode.DUPLICATE_PRIORITY,
                        prefix,
                        group,
                        explanation,
                        editCommand("priority, on one of them"));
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
                        FindingCode.WEIGHT_TOO_SMALL,
                        "a failed check can never move ",
                        group,
                        ": " + explanation,
                        editCommand("weight, on all hosts")));
    }

    private static PriorityRange priorityRange(Member member) {
        return new PriorityRange(
                member.instance().config().priority(),
                member.instance().trackers().stream()
                        .filter(tracker -> tracker.kind() != TrackerKind.FILE)
                        .map(InstanceReport.Tracker::weight)
                        .toList());
    }

    /** Returns the command that edits the configuration. It uses this host's path, because a peer's is untrusted. */
    private String editCommand(String hint) {
        String file =
                agents.getFirst().status().map(local -> local.config().file()).orElse("/etc/holdfast/holdfast.conf");
        return "sudoedit " + file + "   # " + hint;
    }

    private static String hostNames(List<Member> members) {
        return members.stream().map(Member::host).sorted().collect(Collectors.joining(" and "));
    }
}

package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.Installation;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Builds the problem list of a {@link ClusterReport} from the reports of all agents, of which the first is always this
 * host. An instance serves one call of {@link #of}:
 *
 * <ol>
 *   <li>Compare the reports, to find what no single host can detect, such as an unreachable host or two Swarm leaders.
 *       {@link VrrpFindings} does the same for the VIPs.
 *   <li>Add the {@link Finding}s that each host has reported itself.
 *   <li>Let {@link RootCauses} group the findings under their causes.
 * </ol>
 */
public final class ClusterFindings {
    /** The maximum number of findings accepted from one host, whose report is untrusted. */
    static final int MAX_PER_HOST = 50;

    /** Allows for the skew being measured in whole seconds, with a request that may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** How long a host must be down before {@code forget} is suggested. Most hosts are back by then. */
    private static final Duration GONE_FOR_GOOD = Duration.ofHours(1);

    /** The agents that should be running, whether they respond or not. */
    private final List<Agent> agents;

    private final Presence presence;
    private final Instant now;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterFindings(Presence presence) {
        this.presence = presence;
        this.now = presence.now();
        this.agents = presence.agents().stream()
                .filter(agent ->
                        !agent.isUnreachableBecause(UnreachableReason.NOT_STARTED, UnreachableReason.MAINTENANCE))
                .toList();
    }

    /** Returns one finding for each root cause, with its effects nested in it. */
    static List<Finding> of(Presence presence) {
        ClusterFindings collector = new ClusterFindings(presence);
        collector.compareHosts();
        collector.agents.forEach(collector::addReported);
        collector.findings.addAll(QuorumFindings.of(presence));
        return RootCauses.group(
                collector.findings.stream().map(collector::withInstallation).toList());
    }

    /** Adds the findings that an agent has reported, completed with what the other reports show. */
    private void addReported(Agent agent) {
        boolean inDifferentSwarm = agent.reportsDifferentSwarm();
        if (inDifferentSwarm || agent.swarm().filter(SwarmReport::hasNoSwarm).isPresent()) {
            explainDifferentSwarm(agent).ifPresent(findings::add);
        }
        agent.status().stream()
                .flatMap(status -> status.problems().stream())
                // No agent reports doctor's findings, whose remedies would let a compromised host suggest harmful
                // commands.
                .filter(finding -> finding.code().scope() != FindingCode.Scope.DOCTOR)
                // The nodes and services of a different Swarm are not the cluster's concern.
                .filter(finding -> !inDifferentSwarm || finding.code().scope() == FindingCode.Scope.HOST)
                // Many notes, such as one for each starting service, must not crowd out an error.
                .sorted(Comparator.comparing(Finding::severity))
                .limit(MAX_PER_HOST)
                .map(finding -> agent.self() ? finding.asLocal(agent.name()) : finding.asRemote(agent.name()))
                .map(finding -> withAgentNames(finding, agent))
                .flatMap(finding -> QuorumFindings.complete(finding, presence).stream())
                // An isolated host cannot assess the other hosts, and only a repair of its network would help.
                .filter(finding -> !(presence.isIsolated() && finding.is(Trait.EXPECTED_IN_ISOLATION)))
                .map(finding -> presence.isIsolated() ? finding.withoutRemedy() : finding)
                .forEach(findings::add);
    }

    /**
     * Reports a host that is in a different Swarm, or that is in none although the cluster's Swarm still lists it. The
     * remedy removes nodes, so its values come from a manager of the cluster's Swarm rather than from that host.
     */
    private Optional<Finding> explainDifferentSwarm(Agent agent) {
        Optional<Agent> manager = presence.findHostWithLeader()
                .or(() -> agents.stream()
                        .filter(other ->
                                other.swarm().filter(SwarmReport::isManager).isPresent())
                        .findFirst());
        List<SwarmMembership.Node> oldNodes = manager.flatMap(Agent::swarm).stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> agent.hostsNode(node) && agents.stream().noneMatch(other -> runsOn(other, node)))
                .toList();
        boolean inNoSwarm = !agent.reportsDifferentSwarm();
        if (inNoSwarm && oldNodes.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(FindingCode.DIFFERENT_SWARM, agent.name())
                .with("inNoSwarm", inNoSwarm)
                .with(Finding.RUN_ON, manager.map(Agent::name))
                .with(
                        "oldNodes",
                        oldNodes.stream().map(SwarmMembership.Node::id).toList())
                .with(
                        "oldManagers",
                        oldNodes.stream()
                                .filter(node -> node.role().equals(Optional.of(NodeRole.MANAGER)))
                                .map(SwarmMembership.Node::id)
                                .toList())
                .asLocal(agent.name()));
    }

    private static boolean runsOn(Agent agent, SwarmMembership.Node node) {
        return agent.swarm().flatMap(swarm -> swarm.membership().nodeId()).equals(Optional.of(node.id()));
    }

    /** A host reports Swarm nodes by their host names, which may differ from the names of their agents. */
    private Finding withAgentNames(Finding finding, Agent reporter) {
        return finding.withSubject(
                        finding.is(Trait.ABOUT_NODE) ? toAgentName(finding.subject(), reporter) : finding.subject())
                .failingOn(finding.failsOn().stream()
                        .map(name -> toAgentName(name, reporter))
                        .toList());
    }

    /** Adds how Holdfast is installed on the host on which the remedy must run, so that its commands work there. */
    private Finding withInstallation(Finding finding) {
        return finding.with(
                Finding.INSTALLATION,
                presence.reports()
                        .filter(report -> finding.remedyHost().equals(Optional.of(report.node())))
                        .flatMap(report -> report.config().installation().stream())
                        .map(Installation::label)
                        .findFirst());
    }

    /** Returns the agent's name for a Swarm node, so that all findings about one host have the same subject. */
    private String toAgentName(String nodeName, Agent reporter) {
        return reporter.swarm().stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> node.hostname().equals(Optional.of(nodeName)))
                .flatMap(node -> agents.stream().filter(agent -> agent.hostsNode(node)))
                .findFirst()
                .map(Agent::name)
                .orElse(nodeName);
    }

    private void compareHosts() {
        for (Agent agent : agents) {
            checkClock(agent);
        }
        checkPresence();
        checkLeaders();
        checkAlerts();
        checkServicesInMaintenance();
        SettingKey.KNOWN.forEach(this::checkSetting);
        findings.addAll(VrrpFindings.of(agents, presence));
    }

    private void checkPresence() {
        String self = presence.self().name();
        if (presence.isIsolated()) {
            findings.add(Finding.of(FindingCode.HOST_UNREACHABLE, self)
                    .with("isolatedFrom", namesOf(presence.lost().stream())));
        } else {
            agents.stream()
                    .filter(agent -> !agent.isResponding())
                    .map(this::explainSilence)
                    .forEach(findings::add);
        }
    }

    /** Returns the finding for an agent that has delivered no report, choosing the most specific explanation. */
    private Finding explainSilence(Agent agent) {
        String host = agent.name();
        Finding unreachable = Finding.of(FindingCode.HOST_UNREACHABLE, host);
        if (agent.self()) {
            return unreachable.with("stuck", true);
        }
        if (agent.isUnreachableBecause(UnreachableReason.NOT_UNDERSTOOD)) {
            return Finding.of(FindingCode.AGENT_INCOMPATIBLE, host);
        }
        if (!agent.isMember()) {
            return Finding.of(FindingCode.HOST_NOT_JOINED, host)
                    .with("master", presence.isAdvertisingAsMaster(agent))
                    .with("joinAddress", presence.findOwnAddress());
        }
        if (presence.isAbsencePlanned(agent)) {
            return unreachable.with("expectedBack", true).asNote();
        }
        if (agent.isUnreachableBecause(UnreachableReason.SLOW)) {
            return Finding.of(FindingCode.HOST_SLOW, host);
        }
        Optional<String> signOfLife = presence.findSignOfLife(agent);
        if (signOfLife.isPresent()) {
            return unreachable
                    .with("signOfLife", signOfLife)
                    .with("observer", presence.self().name());
        }
        return unreachable
                .with("downHosts", namesOf(presence.down().stream()))
                .with("downForLong", namesOf(presence.down().stream().filter(this::hasBeenDownForLong)))
                .with("othersInMaintenance", presence.reports().allMatch(HostReport::maintenance));
    }

    private static List<String> namesOf(Stream<Agent> hosts) {
        return hosts.map(Agent::name).toList();
    }

    /**
     * Returns whether the host has been down long enough to suggest forgetting it. If it has never responded to this
     * agent, the oldest state change of a local VRRP instance serves as a lower bound.
     */
    private boolean hasBeenDownForLong(Agent agent) {
        return agent.answeredAt()
                .or(() -> presence.self().instances().stream()
                        .map(InstanceReport::since)
                        .min(Instant::compareTo))
                .filter(since -> !now.isBefore(since.plus(GONE_FOR_GOOD)))
                .isPresent();
    }

    private void checkClock(Agent agent) {
        long skew = agent.clockSkewSeconds();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            findings.add(Finding.of(FindingCode.CLOCK_SKEW, agent.name())
                    .with("observer", agents.getFirst().name())
                    .with("seconds", Math.abs(skew))
                    .with("ahead", skew > 0));
        }
    }

    private void checkAlerts() {
        List<String> withAlerts = findRespondingHosts(HostReport::sendsAlerts);
        List<String> withoutAlerts = findRespondingHosts(report -> !report.sendsAlerts());
        if (!withAlerts.isEmpty() && !withoutAlerts.isEmpty()) {
            findings.add(Finding.of(FindingCode.ALERTS_MISSING, "alerts")
                    .with("silentHosts", withoutAlerts)
                    .with("alertingHosts", withAlerts));
        }
    }

    private List<String> findRespondingHosts(Predicate<HostReport> condition) {
        return presence.reports()
                .filter(condition)
                .map(HostReport::node)
                .sorted()
                .toList();
    }

    /** Reports hosts whose configuration file overrides a cluster-wide setting. Other differences are transient. */
    private void checkSetting(SettingKey key) {
        Map<String, SettingStatus> settingByHost = new TreeMap<>();
        for (Agent agent : agents) {
            agent.status().stream()
                    .flatMap(status -> status.settings().stream())
                    .filter(setting -> setting.key() == key)
                    .forEach(setting -> settingByHost.put(agent.name(), setting));
        }
        Map<String, List<String>> hostsByValue = new TreeMap<>();
        settingByHost.forEach((host, setting) -> hostsByValue
                .computeIfAbsent(setting.value(), _ -> new ArrayList<>())
                .add(host));
        boolean hostsDisagree = hostsByValue.size() > 1;
        List<String> overridingHosts = settingByHost.entrySet().stream()
                .filter(host -> host.getValue().inFile()
                        && (hostsDisagree || host.getValue().overridesCluster()))
                .map(Map.Entry::getKey)
                .toList();
        if (!overridingHosts.isEmpty() || (hostsDisagree && key.isManagerOnly())) {
            List<String> values = hostsByValue.entrySet().stream()
                    .map(entry -> entry.getKey() + " on " + TextFormat.joinWithAnd(entry.getValue()))
                    .toList();
            findings.add(Finding.of(FindingCode.SETTING_DIFFERS, key.label())
                    .with("key", key.path())
                    .with("hosts", overridingHosts)
                    .with("valuesByHost", values)
                    .with(Finding.RUN_ON, overridingHosts.stream().findFirst()));
        }
    }

    /** Reports a service VIP that no host owns, because its only ready containers are on hosts in maintenance mode. */
    private void checkServicesInMaintenance() {
        List<String> hostsInMaintenance =
                agents.stream().filter(Agent::isInMaintenance).map(Agent::name).toList();
        List<ServiceAddress> addresses = agents.getFirst()
                .status()
                .map(local -> local.vrrp().serviceAddresses())
                .orElse(List.of());
        for (ServiceAddress address : addresses) {
            boolean readyOnlyInMaintenance =
                    !address.ready().isEmpty() && hostsInMaintenance.containsAll(address.ready());
            if (address.holders().isEmpty() && readyOnlyInMaintenance) {
                findings.add(Finding.of(FindingCode.NO_MASTER, address.address())
                        .with("vips", address.address())
                        .with("readyHosts", address.ready())
                        .with("maintenance", true));
            }
        }
    }

    /** Reports a split-brain, in which several nodes each consider themselves the leader. */
    private void checkLeaders() {
        // A quarantine keeps two leaders apart on purpose, and reports by itself if it needs a person.
        if (agents.stream()
                .anyMatch(
                        agent -> agent.swarm().flatMap(SwarmReport::quarantine).isPresent())) {
            return;
        }
        // Maps each cluster ID to the nodes that claim to lead it, as node ID and agent name.
        Map<String, Map<String, String>> byCluster = new TreeMap<>();
        for (Agent agent : agents) {
            Optional<SwarmMembership> swarm = agent.freshSwarm(now).map(SwarmReport::membership);
            if (swarm.isPresent() && swarm.get().isOwnNodeLeader()) {
                String clusterId = swarm.get().clusterId().orElse("");
                String nodeId = swarm.get().nodeId().orElseThrow();
                byCluster.computeIfAbsent(clusterId, _ -> new LinkedHashMap<>()).put(nodeId, agent.name());
            }
        }
        for (Map<String, String> leaders : byCluster.values()) {
            if (leaders.size() > 1) {
                findings.add(Finding.of(FindingCode.TWO_LEADERS, Finding.SWARM).with("leaders", leaders.values()));
            }
        }
    }
}

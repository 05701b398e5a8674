package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.monitoring.status.triage.Triage;
import dev.holdfast.agent.runtime.text.Installation;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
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
 *       {@link VrrpFindings} does the same for the VIPs, and {@link QuorumFindings} for a missing leader.
 *   <li>Add the {@link Finding}s that each host has reported itself.
 *   <li>Let {@link Triage} decide which of them are expected.
 *   <li>Let {@link RootCauses} group the findings under their causes.
 * </ol>
 */
public final class ClusterFindings {
    /** Allows for the skew being measured in whole seconds, with a request that may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** How long a host must be down before {@code forget} is suggested. Most hosts are back by then. */
    private static final Duration GONE_FOR_GOOD = Duration.ofHours(1);

    /** The hosts whose agent should be running, whether it responds or not. */
    private final List<Host> hosts;

    private final Presence presence;
    private final Instant now;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterFindings(Presence presence) {
        this.presence = presence;
        this.now = presence.now();
        this.hosts = presence.hosts().stream().filter(Host::isInService).toList();
    }

    /** Returns one finding for each root cause, with its effects nested in it. */
    static List<Finding> of(Presence presence) {
        ClusterFindings collector = new ClusterFindings(presence);
        collector.compareHosts();
        collector.findings.addAll(QuorumFindings.findMissingLeader(presence));
        collector.hosts.forEach(collector::addReported);
        QuorumFindings.findObstacle(presence).ifPresent(collector.findings::add);
        return RootCauses.group(Triage.acrossHosts(collector.findings, presence).stream()
                .map(collector::withInstallation)
                .toList());
    }

    private void addReported(Host host) {
        if (host.hasLeftSwarm()) {
            explainDifferentSwarm(host).ifPresent(findings::add);
        }
        host.status().stream()
                .flatMap(status -> status.problems().stream())
                // No agent reports doctor's findings, whose remedies would let a compromised host suggest harmful
                // commands.
                .filter(finding -> finding.code().scope() != FindingCode.Scope.DOCTOR)
                .filter(finding -> !QuorumFindings.isEvidence(finding) && finding.code() != FindingCode.DIFFERENT_SWARM)
                // Many notes, such as one for each starting service, must not crowd out an error.
                .sorted(Comparator.comparing(Finding::severity))
                .limit(HostReport.MAX_PROBLEMS)
                .map(finding -> withAgentNames(host.attribute(finding), host))
                .map(finding -> finding.with("peer", finding.value("mac").flatMap(this::findHostWithMac)))
                .forEach(findings::add);
    }

    /**
     * Reports a host that is in a different Swarm, or that is in none although the cluster's Swarm still lists it. The
     * remedy removes nodes, so its values come from a manager of the cluster's Swarm rather than from that host.
     */
    private Optional<Finding> explainDifferentSwarm(Host host) {
        Optional<Host> manager = presence.findHostWithLeader()
                .or(() -> hosts.stream()
                        .filter(other ->
                                other.swarm().filter(SwarmReport::isManager).isPresent())
                        .findFirst());
        List<SwarmMembership.Node> oldNodes = manager.flatMap(Host::swarm).stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> host.hasNode(node.id()))
                // The remedy must never remove a node that any agent reports as its own.
                .filter(node ->
                        hosts.stream().noneMatch(other -> other.agent().nodeId().equals(Optional.of(node.id()))))
                .toList();
        boolean inNoSwarm = !host.agent().reportsDifferentSwarm();
        if (inNoSwarm && oldNodes.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(FindingCode.DIFFERENT_SWARM, host.name())
                .with("inNoSwarm", inNoSwarm)
                .with(Finding.RUN_ON, manager.map(Host::name))
                .with(
                        "oldNodes",
                        oldNodes.stream().map(SwarmMembership.Node::id).toList())
                .with(
                        "oldManagers",
                        oldNodes.stream()
                                .filter(node -> node.role().equals(Optional.of(NodeRole.MANAGER)))
                                .map(SwarmMembership.Node::id)
                                .toList())
                .asLocal(host.name()));
    }

    /** A host reports Swarm nodes by their host names, which may differ from the names of their agents. */
    private Finding withAgentNames(Finding finding, Host reporter) {
        return finding.withSubject(
                        finding.is(Trait.ABOUT_NODE) ? toAgentName(finding.subject(), reporter) : finding.subject())
                .failingOn(finding.failsOn().stream()
                        .map(name -> toAgentName(name, reporter))
                        .toList());
    }

    private Optional<String> findHostWithMac(String mac) {
        return presence.reports()
                .filter(report ->
                        report.network().macAddresses().orElse(List.of()).contains(mac))
                .map(HostReport::node)
                .findFirst();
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
    private String toAgentName(String nodeName, Host reporter) {
        return reporter.swarm().stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> node.hostname().equals(Optional.of(nodeName)))
                .flatMap(node -> presence.findByNodeId(node.id()).stream())
                .findFirst()
                .map(Host::name)
                .orElse(nodeName);
    }

    private void compareHosts() {
        hosts.forEach(this::checkClock);
        checkPresence();
        checkLeaders();
        checkAlerts();
        checkServicesInMaintenance();
        SettingKey.KNOWN.forEach(this::checkSetting);
        findings.addAll(VrrpFindings.of(hosts.stream().map(Host::agent).toList(), presence));
    }

    private void checkPresence() {
        String self = presence.self().name();
        if (presence.isIsolated()) {
            findings.add(Finding.of(FindingCode.HOST_UNREACHABLE, self)
                    .with("isolatedFrom", namesOf(presence.hostsWhere(Host::isLost).stream())));
        } else {
            hosts.stream()
                    .filter(host -> host.status().isEmpty())
                    .map(this::explainSilence)
                    .forEach(findings::add);
        }
    }

    /** Returns the finding for a host that has delivered no report, choosing the most specific explanation. */
    private Finding explainSilence(Host host) {
        Finding unreachable = Finding.of(FindingCode.HOST_UNREACHABLE, host.name());
        return switch (host.liveness()) {
            case AWAY -> unreachable.with("expectedBack", true);
            case UNREACHABLE ->
                unreachable
                        .with("signOfLife", host.signOfLife())
                        .with("observer", presence.self().name());
            case DOWN ->
                unreachable
                        .with("downHosts", namesOf(presence.down().stream()))
                        .with("downForLong", namesOf(presence.down().stream().filter(this::hasBeenDownForLong)))
                        .with("othersInMaintenance", presence.reports().allMatch(HostReport::maintenance));
            default -> explainMissingReport(host.agent());
        };
    }

    private Finding explainMissingReport(Agent agent) {
        if (agent.self()) {
            return Finding.of(FindingCode.HOST_UNREACHABLE, agent.name()).with("stuck", true);
        }
        if (agent.isUnreachableBecause(UnreachableReason.NOT_UNDERSTOOD)) {
            return Finding.of(FindingCode.AGENT_INCOMPATIBLE, agent.name());
        }
        if (!agent.isMember()) {
            return Finding.of(FindingCode.HOST_NOT_JOINED, agent.name())
                    .with("master", presence.self().agent().receivesAdvertisementsFrom(agent))
                    .with("joinAddress", presence.findOwnAddress());
        }
        return Finding.of(FindingCode.HOST_SLOW, agent.name());
    }

    private static List<String> namesOf(Stream<Host> hosts) {
        return hosts.map(Host::name).toList();
    }

    /**
     * Returns whether the host has been down long enough to suggest forgetting it. If it has never responded to this
     * agent, the oldest state change of a local VRRP instance serves as a lower bound.
     */
    private boolean hasBeenDownForLong(Host host) {
        return host.agent()
                .answeredAt()
                .or(() -> presence.self().agent().instances().stream()
                        .map(InstanceReport::since)
                        .min(Instant::compareTo))
                .filter(since -> !now.isBefore(since.plus(GONE_FOR_GOOD)))
                .isPresent();
    }

    private void checkClock(Host host) {
        long skew = host.agent().clockSkewSeconds();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            findings.add(Finding.of(FindingCode.CLOCK_SKEW, host.name())
                    .with("observer", presence.self().name())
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
        for (Host host : hosts) {
            host.status().stream()
                    .flatMap(status -> status.settings().stream())
                    .filter(setting -> setting.key() == key)
                    .forEach(setting -> settingByHost.put(host.name(), setting));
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
                namesOf(hosts.stream().filter(host -> host.agent().isInMaintenance()));
        List<ServiceAddress> addresses = presence.self()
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

    private void checkLeaders() {
        if (presence.isSplit()) {
            findings.add(Finding.of(FindingCode.TWO_LEADERS, Finding.SWARM).with("leaders", presence.rivalLeaders()));
        }
    }
}

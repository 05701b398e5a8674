package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.RootCauses;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Builds the problem list of a {@link ClusterReport} from the reports of all agents, of which the first is
 * always this host. An instance serves one call of {@link #of}:
 * <ol>
 * <li>Compare the reports, to find what no single host can detect, such as an unreachable host or two Swarm
 * leaders. {@link VrrpFindings} does the same for the virtual addresses.
 * <li>Add the {@link Finding}s that each host has reported itself.
 * <li>Nest effects under their root causes.
 * </ol>
 */
public final class ClusterFindings {
    /** The maximum number of findings accepted from one host, whose report is untrusted. */
    static final int MAX_PER_HOST = 50;

    /** Allows for the skew being measured in whole seconds, with a request that may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    static final String END_MAINTENANCE = "Bring a host back into service: sudo holdfast maintenance off";

    /** The agents that should be running, whether they respond or not. */
    private final List<Agent> agents;

    private final boolean lacksQuorum;
    private final boolean cutOff;
    private final Instant now;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterFindings(List<Agent> agents, boolean lacksQuorum, boolean cutOff, Instant now) {
        this.agents = agents;
        this.lacksQuorum = lacksQuorum;
        this.cutOff = cutOff;
        this.now = now;
    }

    /** Returns one finding for each root cause, with its effects nested in it. */
    static List<Finding> of(List<Agent> agents, Instant now) {
        List<Agent> expectedToRun = agents.stream()
                .filter(agent -> !agent.isUnreachableBecause(UnreachableReason.NOT_STARTED))
                .filter(agent -> !agent.isUnreachableBecause(UnreachableReason.MAINTENANCE))
                .toList();
        ClusterFindings collector = new ClusterFindings(
                expectedToRun, ClusterReport.lacksQuorum(agents), ClusterReport.isCutOff(agents), now);
        collector.compareHosts();
        agents.forEach(collector::addReported);
        if (agents.stream()
                .anyMatch(agent ->
                        agent.isInMaintenance() || agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK))) {
            // An operator who takes a host out of service accepts that an address may have no standby host.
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
                // Another witness would not help a host that is cut off.
                case HEALING_BLOCKED ->
                    cutOff && finding.subject().equals(Reason.WITNESS_SILENT.label())
                            ? finding.withRemedy(List.of())
                            : finding;
                default -> finding;
            };
            // The subject is the host's name only if the finding was narrowed above: the Swarm itself has a leader.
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
        for (Agent agent : agents) {
            boolean seesLeader = agent.freshSwarm(now)
                    .flatMap(swarm -> swarm.membership().leader())
                    .isPresent();
            if (seesLeader) {
                return noLeader.reworded(
                        host,
                        host + " has no contact with the Swarm's leader",
                        Optional.of(agent.name() + " sees one."));
            }
        }
        return cutOff
                ? noLeader.reworded(
                        Finding.SWARM, host + " has no contact with a leader of the Swarm", Optional.empty())
                : noLeader;
    }

    /** Replaces the Swarm's name for a node with the name of its agent, so that the finding joins that host's others. */
    private Finding withAgentName(Finding finding, Agent reporter) {
        return findAgentOfNode(finding.subject(), reporter)
                .map(agent -> finding.reworded(agent.name(), finding.title(), finding.detail()))
                .orElse(finding);
    }

    private Optional<Agent> findAgentOfNode(String hostname, Agent reporter) {
        Optional<Agent> byAddress = reporter.swarm().stream()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(node -> node.hostname().equals(Optional.of(hostname)))
                .flatMap(node -> node.address().stream())
                .flatMap(address ->
                        agents.stream().filter(agent -> agent.addresses().contains(address)))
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
        SettingKey.KNOWN.forEach(this::checkSetting);
        findings.addAll(VrrpFindings.of(agents, now));
    }

    private void add(FindingCode code, String subject, String title, String detail, String remedy) {
        findings.add(new Finding(code, subject, Printable.shortLine(title), Printable.shortLine(detail), remedy));
    }

    private void addUnreachable(Agent agent) {
        String host = agent.name();
        FindingCode code = FindingCode.HOST_UNREACHABLE;
        String firewall = "a firewall blocks the agents' port (usually 9652).";
        if (agent.self()) {
            add(
                    code,
                    host,
                    "The agent on " + host + " hangs",
                    "Its event loop does not answer.",
                    "sudo systemctl restart holdfast");
        } else if (agent.isUnreachableBecause(UnreachableReason.NOT_UNDERSTOOD)) {
            findings.add(notUnderstood(host));
        } else if (!isMember(agent)) {
            add(
                    FindingCode.HOST_NOT_JOINED,
                    host,
                    host + " has not joined",
                    (isHeardAsMaster(agent)
                                    ? "It is MASTER. It runs keepalived, or "
                                    : "It is down, Holdfast does not run there, or ")
                            + firewall,
                    "Install Holdfast on " + host
                            + " and let it join. If it is gone for good, remove it from the Swarm and from the configuration.");
        } else if (isExcused(agent)) {
            findings.add(new Finding(
                            code,
                            host,
                            host + " is away, and expected back",
                            "Its agent was stopped, as in a reboot or an upgrade, or it has just joined.",
                            List.of())
                    .asNote());
        } else if (agent.isUnreachableBecause(UnreachableReason.ONE_WAY)) {
            add(
                    code,
                    host,
                    agents.getFirst().name() + " can't reach " + host,
                    "It reported a moment ago. So Holdfast has just stopped there, or " + firewall,
                    "sudo holdfast doctor");
        } else if (cutOff) {
            add(
                    code,
                    host,
                    agents.getFirst().name() + " is cut off from the network",
                    "It gets no answer from " + TextFormat.joinWithAnd(silentMembers()) + ", which may be well.",
                    checkCable(agents.getFirst()));
        } else {
            String cause = isHeardAsMaster(agent)
                    ? "It was MASTER a moment ago. It has just failed, runs keepalived, or "
                    : "It is off or cut off, Holdfast does not run there, or ";
            add(code, host, host + " is down", cause + firewall, remedyForLostHosts());
        }
    }

    /** Returns the remedy for a host that is cut off. */
    public static String checkCable(Agent agent) {
        return "Check the cable of " + agent.name() + ", the switch and the router.";
    }

    /** Returns whether the host is away on purpose, and the quorum holds. Docker runs on while its agent is upgraded. */
    private boolean isExcused(Agent agent) {
        boolean allPlanned = agents.stream()
                .allMatch(other -> other.isResponding() || other.isUnreachableBecause(UnreachableReason.EXPECTED_BACK));
        boolean hasLeader = agents.stream()
                .flatMap(other -> other.freshSwarm(now).stream())
                .anyMatch(swarm -> swarm.is(SwarmState.HAS_LEADER));
        return agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK)
                && (!lacksQuorum || (allPlanned && hasLeader));
    }

    private List<String> silentMembers() {
        return agents.stream()
                .filter(other -> !other.isResponding() && isMember(other) && !isExcused(other))
                .filter(other -> !other.isUnreachableBecause(UnreachableReason.NOT_UNDERSTOOD))
                .map(Agent::name)
                .sorted()
                .toList();
    }

    private String remedyForLostHosts() {
        List<String> lost = silentMembers();
        boolean noneInService = agents.stream().filter(Agent::isResponding).allMatch(Agent::isInMaintenance);
        return (noneInService ? END_MAINTENANCE + "\n" : "") + "Switch on " + TextFormat.joinWithAnd(lost)
                + ", or check the cable and that Holdfast runs there.\n"
                + TextFormat.lines(lost, host -> "sudo holdfast forget " + host + "   # only if it is gone for good");
    }

    /**
     * Returns whether the host has joined the cluster. Of any other host, only the name or only the address is
     * known.
     */
    static boolean isMember(Agent agent) {
        return agent.node().isPresent() && agent.address().isPresent();
    }

    private boolean isHeardAsMaster(Agent agent) {
        return agents.getFirst().instances().stream()
                // An instance in FAULT still remembers the last MASTER, which may be gone.
                .filter(instance -> instance.state() != VrrpState.FAULT)
                .flatMap(instance -> instance.master().stream())
                .anyMatch(master -> agent.address().equals(Optional.of(master.address())));
    }

    private void checkClock(Agent agent) {
        long skew = agent.clockSkewSeconds();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            String title = "The clocks of " + agent.name() + " and "
                    + agents.getFirst().name() + " differ";
            String detail =
                    "That of " + agent.name() + " is " + Math.abs(skew) + " s " + (skew > 0 ? "ahead." : "behind.");
            add(FindingCode.CLOCK_SKEW, agent.name(), title, detail, "sudo timedatectl set-ntp true   # on both hosts");
        }
    }

    private void checkAlerts() {
        List<String> withAlerts = findRespondingHosts(HostReport::sendsAlerts);
        List<String> withoutAlerts = findRespondingHosts(report -> !report.sendsAlerts());
        if (!withAlerts.isEmpty() && !withoutAlerts.isEmpty()) {
            add(
                    FindingCode.ALERTS_MISSING,
                    "alerts",
                    "Alerts are not set on " + String.join(" and ", withoutAlerts),
                    "No message would tell you of the loss of " + String.join(" and ", withAlerts) + ".",
                    "Give all hosts a URL with sudo holdfast set alerts URL, or copy alerts.command into the file of each.");
        }
    }

    private List<String> findRespondingHosts(Predicate<HostReport> condition) {
        return agents.stream()
                .flatMap(agent -> agent.status().stream())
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
        if (!overridingHosts.isEmpty()) {
            String values = hostsByValue.entrySet().stream()
                    .map(entry -> entry.getKey() + " on " + TextFormat.joinWithAnd(entry.getValue()))
                    .collect(Collectors.joining("; "));
            add(
                    FindingCode.SETTING_DIFFERS,
                    key.label(),
                    "The file on " + TextFormat.joinWithAnd(overridingHosts) + " overrides the cluster's "
                            + key.label(),
                    "It is " + values + ".",
                    "Remove " + key.path() + " from the file on " + TextFormat.joinWithAnd(overridingHosts)
                            + ", and reload there. Then holdfast set chooses for all hosts.");
        }
    }

    /**
     * Reports a service address (a virtual address that follows a service's containers) that no host holds, because
     * its only ready containers are on hosts in maintenance, which take no address.
     */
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
                String detail = "It has a container only on " + TextFormat.joinWithAnd(address.ready()) + ".";
                add(
                        FindingCode.NO_MASTER,
                        address.address(),
                        "No host holds " + address.address(),
                        detail,
                        END_MAINTENANCE);
            }
        }
    }

    /** Reports a split Swarm, in which several nodes each consider themselves the leader. */
    private void checkLeaders() {
        // Maps each cluster id to the nodes that claim to lead it, as node id and agent name.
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
                add(
                        FindingCode.TWO_LEADERS,
                        Finding.SWARM,
                        String.join(" and ", leaders.values()) + " each say that they lead this Swarm",
                        "An old leader soon stops that. Otherwise the Swarm is split and its tasks may run twice.",
                        """
                        docker node ls   # on each of them; if both still lead, keep the one with more nodes
                        docker service ls; docker secret ls; docker config ls   # on both: what only the other has will be lost
                        docker swarm leave --force   # on the other, after you have made that again; it stops the tasks there
                        docker swarm join-token manager   # on the one that you keep; run what it prints on the other""");
            }
        }
    }

    static Finding notUnderstood(String host) {
        return new Finding(
                FindingCode.AGENT_NOT_UNDERSTOOD,
                host,
                "The agent on " + host + " runs, but its reports can't be read",
                "If it is a manager, that may keep Holdfast from healing the Swarm.",
                Advice.remedy(FindingCode.AGENT_NOT_UNDERSTOOD));
    }
}

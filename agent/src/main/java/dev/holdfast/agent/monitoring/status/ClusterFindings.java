package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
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
import java.util.stream.Collectors;

/**
 * Builds the problem list of a {@link ClusterReport} from the reports of all agents, of which the first is always this
 * host. An instance serves one call of {@link #of}:
 *
 * <ol>
 *   <li>Compare the reports, to find what no single host can detect, such as an unreachable host or two Swarm leaders.
 *       {@link VrrpFindings} does the same for the VIPs.
 *   <li>Add the {@link Finding}s that each host has reported itself.
 *   <li>Let {@link Triage} decide which findings are expected, and which are caused by others.
 * </ol>
 */
public final class ClusterFindings {
    /** The maximum number of findings accepted from one host, whose report is untrusted. */
    static final int MAX_PER_HOST = 50;

    /** Allows for the skew being measured in whole seconds, with a request that may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** How long a host must be down before {@code forget} is suggested. Most hosts are back by then. */
    private static final Duration GONE_FOR_GOOD = Duration.ofHours(1);

    static final String END_MAINTENANCE =
            "Run sudo holdfast maintenance off on one of the hosts to bring it back into service.";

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
        return Triage.ofCluster(collector.findings, presence);
    }

    /** Adds the findings that an agent has reported, corrected with what the other reports show. */
    private void addReported(Agent agent) {
        List<Finding> reported = agent.status().stream()
                .flatMap(status -> status.problems().stream())
                .flatMap(Finding::flatten)
                // Many notes, such as one for each starting service, must not crowd out an error.
                .sorted(Comparator.comparing(Finding::severity))
                .limit(MAX_PER_HOST)
                .map(finding -> agent.self() ? finding.asLocal(agent.name()) : finding.asRemote(agent.name()))
                .toList();
        // A host reports Swarm nodes by their host names, which must be translated to agent names. For the codes from
        // NODE_DOWN to OVERLAY_PACKETS_LOST the node is the subject. Other findings may list nodes in failsOn.
        for (Finding finding : reported) {
            findings.add(
                    switch (finding.code()) {
                        case SWARM_NO_LEADER -> QuorumFindings.explain(finding, presence);
                        case NODE_DOWN,
                                NODE_ON_HOLD,
                                CHECK_PENDING,
                                OVERLAY_BROKEN,
                                DOCKER_RULES_MISSING,
                                OVERLAY_PACKETS_LOST ->
                            finding.reworded(toAgentName(finding.subject(), agent), finding.title(), finding.detail());
                        default ->
                            finding.failingOn(finding.failsOn().stream()
                                    .map(name -> toAgentName(name, agent))
                                    .toList());
                    });
        }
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

    private void add(FindingCode code, String subject, String title, String detail, String remedy) {
        findings.add(new Finding(code, subject, Printable.shortLine(title), Printable.shortLine(detail), remedy));
    }

    private void add(FindingCode code, String subject, String title, String detail) {
        add(code, subject, title, detail, Advice.remedy(code));
    }

    private void checkPresence() {
        String self = presence.self().name();
        if (presence.isIsolated()) {
            add(
                    FindingCode.HOST_UNREACHABLE,
                    self,
                    self + " is isolated from the network",
                    "It cannot reach " + Presence.names(presence.lost()) + ", which may be healthy.",
                    "Check the network connection of " + self + ", including its cable, the switch and the router.");
        } else {
            agents.stream().filter(agent -> !agent.isResponding()).forEach(this::addUnreachable);
        }
    }

    /** Adds the finding for an agent that has delivered no report, choosing the most specific explanation. */
    private void addUnreachable(Agent agent) {
        String host = agent.name();
        FindingCode code = FindingCode.HOST_UNREACHABLE;
        String firewall = "a firewall blocks the agent's port (TCP 9652 by default).";
        Optional<String> signOfLife = presence.findSignOfLife(agent);
        if (agent.self()) {
            add(
                    code,
                    host,
                    "The agent on " + host + " is not responding",
                    "Its event loop is stuck.",
                    "sudo systemctl restart holdfast   # for the container: sudo docker restart holdfast");
        } else if (agent.isUnreachableBecause(UnreachableReason.NOT_UNDERSTOOD)) {
            findings.add(notUnderstood(host));
        } else if (!agent.isMember()) {
            add(
                    FindingCode.HOST_NOT_JOINED,
                    host,
                    host + " has not joined the cluster",
                    (presence.isAdvertisingAsMaster(agent)
                                    ? "It is advertising as MASTER, so either it runs keepalived or "
                                    : "The host is down, Holdfast is not running on it, or ")
                            + firewall);
        } else if (presence.isAbsencePlanned(agent)) {
            findings.add(new Finding(
                            code,
                            host,
                            host + " is offline and expected back",
                            "Its agent was stopped cleanly, as during a reboot or an upgrade, or it has just joined.",
                            List.of())
                    .asNote());
        } else if (agent.isUnreachableBecause(UnreachableReason.SLOW)) {
            add(
                    FindingCode.HOST_SLOW,
                    host,
                    host + " is responding slowly",
                    "Its heartbeats still arrive, but status requests time out.");
        } else if (signOfLife.isPresent()) {
            add(
                    code,
                    host,
                    presence.self().name() + " cannot reach Holdfast on " + host,
                    signOfLife.get() + " The host is overloaded or has just failed, Holdfast is not running on it, or "
                            + firewall,
                    "sudo holdfast doctor   # on " + host);
        } else {
            add(
                    code,
                    host,
                    host + " is down",
                    "The host is off or isolated, Holdfast is not running on it, or " + firewall,
                    remedyForDownHosts());
        }
    }

    private String remedyForDownHosts() {
        List<Agent> goneForGood =
                presence.down().stream().filter(this::hasBeenDownForLong).toList();
        return (presence.reports().allMatch(HostReport::maintenance) ? END_MAINTENANCE + "\n" : "")
                + "Check that " + Presence.names(presence.down())
                + (presence.down().size() == 1 ? " is" : " are")
                + " up and reachable, and that Holdfast is running there.\n"
                + TextFormat.lines(
                        goneForGood,
                        host -> "sudo holdfast forget " + host.name() + "   # only if it is gone for good");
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
            String title = "The clocks of " + agent.name() + " and "
                    + agents.getFirst().name() + " differ";
            String detail = "The clock of " + agent.name() + " is " + Math.abs(skew) + " s "
                    + (skew > 0 ? "ahead." : "behind.");
            add(FindingCode.CLOCK_SKEW, agent.name(), title, detail);
        }
    }

    private void checkAlerts() {
        List<String> withAlerts = findRespondingHosts(HostReport::sendsAlerts);
        List<String> withoutAlerts = findRespondingHosts(report -> !report.sendsAlerts());
        if (!withAlerts.isEmpty() && !withoutAlerts.isEmpty()) {
            add(
                    FindingCode.ALERTS_MISSING,
                    "alerts",
                    "Alerts are not configured on " + String.join(" and ", withoutAlerts),
                    "You would not be notified of the loss of " + String.join(" and ", withAlerts) + ".");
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
        String values = hostsByValue.entrySet().stream()
                .map(entry -> entry.getKey() + " on " + TextFormat.joinWithAnd(entry.getValue()))
                .collect(Collectors.joining("; "));
        if (!overridingHosts.isEmpty()) {
            add(
                    FindingCode.SETTING_DIFFERS,
                    key.label(),
                    "The configuration file on " + TextFormat.joinWithAnd(overridingHosts) + " overrides the cluster's "
                            + key.label(),
                    "The value is " + values + ".",
                    "Remove " + key.path() + " from the file on " + TextFormat.joinWithAnd(overridingHosts)
                            + ", and run sudo holdfast reload there. The value from holdfast set then applies to all hosts.");
        } else if (hostsDisagree && key.isManagerOnly()) {
            add(
                    FindingCode.SETTING_DIFFERS,
                    key.label(),
                    "The hosts disagree about the " + key.label(),
                    "The value is " + values + ".",
                    "Run sudo holdfast set " + key.label() + " VALUE on a manager.");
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
                String detail = "Its only ready containers are on hosts in maintenance mode: "
                        + TextFormat.joinWithAnd(address.ready()) + ".";
                add(
                        FindingCode.NO_MASTER,
                        address.address(),
                        "No host owns " + address.address(),
                        detail,
                        END_MAINTENANCE);
            }
        }
    }

    /** Reports a split-brain, in which several nodes each consider themselves the leader. */
    private void checkLeaders() {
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
                add(
                        FindingCode.TWO_LEADERS,
                        Finding.SWARM,
                        String.join(" and ", leaders.values()) + " each claim to be the Swarm leader",
                        "This is brief if an old leader is stepping down. If it persists, the Swarm has a split-brain, and tasks may run twice.",
                        """
                        sudo docker node ls   # on each of them; if both still lead, keep the one with more nodes
                        sudo docker service ls; sudo docker secret ls; sudo docker config ls   # on both: what only the other has will be lost
                        sudo docker swarm leave --force   # on the other, after you have recreated those objects; this stops its tasks
                        sudo docker swarm join-token manager   # on the one that you keep; run what it prints on the other""");
            }
        }
    }

    static Finding notUnderstood(String host) {
        return Finding.of(
                FindingCode.AGENT_INCOMPATIBLE,
                host,
                "The agent on " + host + " is running, but its reports cannot be read",
                "If it is a manager, this can block a quorum recovery.");
    }
}

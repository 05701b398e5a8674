package dev.holdfast.agent.monitoring.status.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.typesafe.config.Config;
import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Installation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The status of one host, as served by {@code /api/v1/status} and {@code holdfast status --json}, and as sent to other
 * agents. It contains no secrets. The JSON keys are a public interface; the unwrapped records only group them in Java.
 *
 * @param node the host's name in the cluster
 * @param version the version of Holdfast
 * @param problems the host's problems, the most severe first
 * @param swarm the Swarm from this host's point of view; empty if Swarm monitoring is off
 * @param serviceList the Swarm's services; empty on a worker, and in a report to an agent that has not asked for them
 * @param alerts the delivery statistics of notifications; optional in a report from another host
 * @param settings the effective values of the cluster-wide settings
 * @param maintenance whether an operator has taken the host out of service
 * @param linkDown whether all interfaces that VRRP uses are down
 * @param process the counters of the agent process; optional in a report from another host
 */
public record HostReport(
        String node,
        String version,
        List<Finding> problems,
        Config config,
        @JsonUnwrapped VrrpReport vrrp,
        Optional<SwarmReport> swarm,
        @JsonInclude(NON_ABSENT) Optional<ServiceList> serviceList,
        PeersStatus peers,
        Optional<AlertStatus> alerts,
        List<SettingStatus> settings,
        boolean maintenance,
        boolean linkDown,
        Optional<AgentSnapshot.ProcessCounters> process,
        @JsonUnwrapped Network network) {

    /** The maximum number of findings accepted from one host, whose report is untrusted. */
    public static final int MAX_PROBLEMS = 50;

    /**
     * The configuration in use. Its serious warnings are findings, and {@code holdfast check} prints all.
     *
     * @param installation empty if another agent has reported one that this version does not know
     */
    public record Config(String file, Optional<Installation> installation) {}

    /**
     * The host's own addresses, excluding VIPs.
     *
     * @param addresses all routable addresses, without prefix lengths
     * @param interfaces the addresses in CIDR notation of each interface that VRRP or the Swarm uses
     * @param macAddresses the MAC addresses of those interfaces; optional in a report from another host
     */
    public record Network(
            List<String> addresses, Map<String, List<String>> interfaces, Optional<List<String>> macAddresses) {}

    /** Creates this host's report from a snapshot of its agent. */
    public static HostReport of(AgentSnapshot status, Network network) {
        HostReport report = withoutServices(status, network);
        return report.with(
                report.problems,
                status.healing()
                        .flatMap(healing -> ServiceList.of(healing.round().world(), report.problems)));
    }

    /** Like {@link #of}, but without the list of services, which is costly in a large Swarm. */
    public static HostReport withoutServices(AgentSnapshot status, Network network) {
        List<Finding> problems = HostFindings.of(status);
        return new HostReport(
                status.node(),
                status.version(),
                problems,
                new Config(status.configuration().file(), Optional.of(HostCommands.LOCAL)),
                VrrpReport.of(status),
                status.healing().map(SwarmReport::of),
                /* serviceList= */ Optional.empty(),
                status.peers(),
                Optional.of(status.alerts()),
                status.settings(),
                status.plannedWork().inMaintenance(),
                status.linkDown(),
                Optional.of(status.process()),
                network);
    }

    /** Returns a copy without the list of services, which is the largest part of a report from a busy Swarm. */
    public HostReport withoutServiceList() {
        return with(problems, /* newServiceList= */ Optional.empty());
    }

    /**
     * Returns a copy with only as many findings as another agent accepts. With one for each of thousands of stopped
     * services, the whole report would be too large to send.
     */
    public HostReport withAcceptedProblems() {
        return with(problems.stream().limit(MAX_PROBLEMS).toList(), serviceList);
    }

    private HostReport with(List<Finding> newProblems, Optional<ServiceList> newServiceList) {
        return new HostReport(
                node,
                version,
                newProblems,
                config,
                vrrp,
                swarm,
                newServiceList,
                peers,
                alerts,
                settings,
                maintenance,
                linkDown,
                process,
                network);
    }

    /** Returns whether the host has at least one alert receiver configured. */
    public boolean sendsAlerts() {
        return alerts.isPresent() && !alerts.get().receivers().isEmpty();
    }
}

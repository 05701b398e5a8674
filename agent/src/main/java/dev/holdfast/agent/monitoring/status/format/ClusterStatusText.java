package dev.holdfast.agent.monitoring.status.format;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.Host;
import dev.holdfast.agent.monitoring.status.cluster.SwarmOverview;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats a {@link ClusterReport} for {@code holdfast status}: the owner of each VIP, the hosts, the Swarm and its
 * recovery, and the problems.
 */
public final class ClusterStatusText {
    private static final String EMPTY_CELL = "-";

    private ClusterStatusText() {}

    /**
     * Returns the report as lines of text, with times in the clock's time zone. The verbose form adds the services and
     * all effects of each problem.
     */
    public static String format(ClusterReport report, boolean verbose, Clock clock) {
        String serviceAddresses = report.agents()
                .getFirst()
                .status()
                .map(HostStatusText::formatServiceAddresses)
                .orElse("");
        Optional<SwarmOverview> swarm = report.swarm();
        String problems =
                verbose ? TextFormat.findings(report.problems()) : TextFormat.foldedFindings(report.problems());
        String headline = TextFormat.prefixIfPresent(
                        "Holdfast is waiting for you:\n",
                        TextFormat.lines(report.awaitedCommands(), line -> "    " + line))
                + report.summary()
                        .map(summary -> HostCommands.adapt(summary) + "\n")
                        .orElse("");
        String overview =
                TextFormat.table(List.of("VIP", "OWNER", "SINCE", "NEXT"), addressRows(report.agents(), clock))
                        + serviceAddresses + "\n"
                        + formatHosts(report.hosts(), swarm.isPresent())
                        + formatJoinHint(report)
                        + swarm.map(ClusterStatusText::formatSwarm).orElse("")
                        + (verbose && swarm.isPresent() ? "\n" + formatServices(report.serviceList()) : "");
        return (headline.isEmpty() ? "" : headline + "\n")
                + HostCommands.adapt(overview)
                + TextFormat.prefixIfPresent("\n", problems);
    }

    /** Explains why no other host is listed. Returns nothing if others are listed, or if a problem explains it. */
    private static String formatJoinHint(ClusterReport report) {
        Agent local = report.agents().getFirst();
        if (local.lacksPeerChannel()) {
            return report.has(FindingCode.HOST_NOT_JOINED)
                    ? ""
                    : PeersStatus.NO_TOKEN_WARNING + ".\n" + PeersStatus.HOW_TO_JOIN.indent(4);
        }
        if (!report.peers().isEmpty()) {
            return "";
        }
        if (local.status().filter(status -> status.peers().configured() == 0).isPresent()) {
            return "The other hosts are not shown, because this agent has not connected to them yet.\n";
        }
        return "No other host has joined yet. To add one, run this on the new host: sudo holdfast join "
                + report.presence().self().address() + "\n";
    }

    private static Stream<List<String>> addressRows(List<Agent> agents, Clock clock) {
        boolean incomplete = agents.stream().anyMatch(agent -> !agent.isResponding() || agent.lacksPeerChannel());
        List<List<String>> rows = new ArrayList<>();
        for (AddressGroup group : AddressGroup.of(agents)) {
            List<Member> masters = group.membersIn(VrrpState.MASTER);
            String noOwner = incomplete ? "no reachable host" : "no host";
            String owner = masters.isEmpty() ? group.advertisingMaster().orElse(noOwner) : names(masters, " and ");
            String since = masters.isEmpty()
                    ? EMPTY_CELL
                    : TextFormat.ago(masters.getLast().since(), clock);
            String next = group.successors().isEmpty() ? "none known" : names(group.successors(), " or ");
            group.addresses().forEach(address -> rows.add(List.of(address, owner, since, next)));
        }
        return rows.stream().sorted(Comparator.comparing(List::getFirst, AddressGroup.BY_ADDRESS));
    }

    private static String names(List<Member> members, String separator) {
        return members.stream().map(Member::host).collect(Collectors.joining(separator));
    }

    private static String formatHosts(List<Host> hosts, boolean inSwarm) {
        List<String> headers = new ArrayList<>(List.of("HOST", "ADDRESS", "VRRP"));
        if (inSwarm) {
            headers.addAll(List.of("ROLE", "STATUS", "AVAILABILITY"));
        }
        if (hosts.stream().anyMatch(host -> !formatDetails(host).isEmpty())) {
            headers.add("DETAILS");
        }
        return TextFormat.table(headers, hosts.stream().map(host -> hostRow(host, inSwarm, headers.size())));
    }

    private static List<String> hostRow(Host host, boolean inSwarm, int columns) {
        String vrrp =
                host.condition() == Host.Condition.ONLINE ? host.vrrp().orElse(EMPTY_CELL) : words(host.condition());
        List<String> cells = new ArrayList<>(List.of(host.name(), host.address(), vrrp));
        if (inSwarm) {
            cells.addAll(List.of(cell(host.role()), cell(host.nodeState()), cell(host.availability())));
        }
        cells.add(formatDetails(host));
        return cells.subList(0, columns);
    }

    private static String formatDetails(Host host) {
        return Stream.concat(host.details().stream(), host.hold().stream()).collect(Collectors.joining("; "));
    }

    private static String formatSwarm(SwarmOverview swarm) {
        String state = swarm.leader()
                .map(leader -> "leader " + leader)
                .orElse(swarm.description() + " (for details, run: holdfast status " + swarm.source() + ")");
        return "\nSwarm: " + state + "\n"
                + swarm.faultTolerance().map(HealText::formatFaultTolerance).orElse("")
                + TextFormat.lineIfPresent("  ", swarm.warning())
                + HealText.formatPolicy(swarm.policy())
                + swarm.recovery()
                        .map(recovery ->
                                "\nQuorum recovery on " + recovery.host() + ":\n" + formatSteps(recovery.steps()))
                        .orElse("");
    }

    private static String formatSteps(List<SwarmOverview.Step> steps) {
        return TextFormat.lines(
                steps,
                step -> "  %-8s %s%s"
                        .formatted(
                                step.state().label(), step.title(), TextFormat.prefixIfPresent(". ", step.detail())));
    }

    private static String formatServices(Optional<ServiceList> known) {
        if (known.isEmpty()) {
            return "The services are not shown, because no manager has reported them.\n";
        }
        ServiceList list = known.get();
        if (list.services().isEmpty()) {
            return list.current() ? "The Swarm has no services.\n" : "Docker cannot list the services right now.\n";
        }
        return (list.current() ? "" : "Docker cannot list the services right now. These are their last known hosts:\n")
                + TextFormat.table(
                        List.of("SERVICE", "STATE", "REPLICAS", "HOSTS", "DATA"),
                        list.services().stream().map(ClusterStatusText::serviceRow))
                + (list.omitted() > 0 ? "... and " + list.omitted() + " more (see sudo docker service ls)\n" : "");
    }

    private static List<String> serviceRow(ServiceList.Service service) {
        String replicas = service.running().map(String::valueOf).orElse("?")
                + service.desired().map(desired -> "/" + desired).orElse("");
        String data = service.pinning()
                .map(pinning -> words(pinning) + TextFormat.parenthesized(String.join(", ", service.dataHosts())))
                .orElse(EMPTY_CELL);
        String hosts = service.hosts().isEmpty() ? EMPTY_CELL : String.join(", ", service.hosts());
        return List.of(service.name(), words(service.state()), replicas, hosts, data);
    }

    private static String cell(Optional<? extends LabeledEnum> value) {
        return value.map(ClusterStatusText::words).orElse(EMPTY_CELL);
    }

    private static String words(LabeledEnum value) {
        return value.label().replace('-', ' ');
    }
}

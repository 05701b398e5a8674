package dev.holdfast.agent.monitoring.status.format;

import static dev.holdfast.agent.runtime.text.TextFormat.counts;
import static dev.holdfast.agent.runtime.text.TextFormat.lineIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.lines;
import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.table;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.VrrpReport;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import java.time.Clock;
import java.util.List;
import java.util.stream.Stream;

/**
 * Formats a {@link HostReport} for {@code holdfast status HOST}: tables of the VRRP instances and VIPs, the problems,
 * the details of each instance, the Swarm, and the other agents.
 */
public final class HostStatusText {
    /** A peer's VRRP role is not shown if its last heartbeat is older than this. */
    private static final long STALE_SECONDS = 10;

    private static final String EMPTY_CELL = "-";

    private HostStatusText() {}

    /** Returns the report as lines of text, with times in the clock's time zone. */
    public static String format(HostReport report, Clock clock) {
        VrrpReport vrrp = report.vrrp();
        StringBuilder text = new StringBuilder(report.node() + ": holdfast " + report.version() + "\n\n");
        text.append(table(
                List.of("INSTANCE", "STATE", "SINCE", "PRIORITY", "INTERFACE", "VRID", "VIPS", "MASTER"),
                vrrp.instances().stream().map(instance -> instanceRow(instance, clock))));
        if (!vrrp.groups().isEmpty()) {
            Stream<List<String>> rows = vrrp.groups().stream().map(group -> groupRow(group, clock));
            text.append("\n" + table(List.of("GROUP", "STATE", "SINCE", "MEMBERS"), rows));
        }
        text.append(formatServiceAddresses(report));
        vrrp.startsAt()
                .ifPresent(time -> text.append("\nNo instance becomes MASTER before "
                        + TextFormat.localTime(time, clock) + " (startup-delay)\n"));
        return text
                + prefixIfPresent("\n", TextFormat.findings(RootCauses.group(report.problems())))
                + HostCommands.adapt(
                        formatDetails(report, clock),
                        report.config().installation().orElse(HostCommands.LOCAL));
    }

    private static String formatDetails(HostReport report, Clock clock) {
        VrrpReport vrrp = report.vrrp();
        StringBuilder text = new StringBuilder();
        vrrp.instances().forEach(instance -> text.append(formatDetails(instance)));
        vrrp.strayRejects()
                .forEach((interfaceName, reasons) -> text.append(lineIfPresent(
                        "\n" + interfaceName + ": rejected advertisements that match no instance on this host: ",
                        counts(reasons))));

        text.append("\n");
        text.append(HealText.formatStatus(report, clock));
        if (report.peers().enabled()) {
            text.append(formatPeers(report.peers()));
        }
        return text.toString();
    }

    /** Returns a blank line and a table of the service VIPs, or nothing if there are none. */
    static String formatServiceAddresses(HostReport report) {
        List<ServiceAddress> addresses = report.vrrp().serviceAddresses();
        if (addresses.isEmpty()) {
            return "";
        }
        Stream<List<String>> rows = addresses.stream().map(HostStatusText::serviceAddressRow);
        return "\n" + table(List.of("SERVICE VIP", "SERVICE", "OWNER", "READY ON"), rows);
    }

    private static List<String> serviceAddressRow(ServiceAddress address) {
        return List.of(
                address.address(),
                address.service().orElse(EMPTY_CELL),
                joinCell(" and ", address.holders()),
                joinCell(", ", address.ready()));
    }

    private static String joinCell(String separator, List<String> values) {
        return values.isEmpty() ? EMPTY_CELL : String.join(separator, values);
    }

    private static List<String> instanceRow(InstanceReport instance, Clock clock) {
        InstanceReport.Config config = instance.config();
        String configuredPriority =
                config.priority() == instance.effectivePriority() ? "" : " (of " + config.priority() + ")";
        return List.of(
                instance.name(),
                instance.state().name(),
                TextFormat.ago(instance.since(), clock),
                instance.effectivePriority() + configuredPriority,
                config.interfaceName(),
                String.valueOf(config.vrid()),
                String.join(" ", instance.vips().addresses()),
                instance.master()
                        .map(master -> master.address() + " (" + master.priority() + ")")
                        .orElse(EMPTY_CELL));
    }

    private static List<String> groupRow(GroupStatus group, Clock clock) {
        return List.of(
                group.name(),
                group.state().name(),
                TextFormat.ago(group.since(), clock),
                String.join(" ", group.members()));
    }

    private static String formatDetails(InstanceReport instance) {
        StringBuilder text =
                new StringBuilder("\n" + instance.name() + ", last transition: " + instance.reason() + "\n");
        text.append(lines(instance.faults(), fault -> "  fault: " + fault));

        text.append(lineIfPresent(
                "  advertisements rejected since the agent started: ",
                counts(instance.advertisements().rejected())));
        for (TrackerEffect effect : instance.trackers()) {
            TrackerStatus tracker = effect.tracker();
            text.append("  " + tracker.kind().label() + " " + tracker.name() + ": " + tracker.state()
                    + TextFormat.parenthesized(tracker.detail()) + "\n");
        }
        return text.toString();
    }

    private static String formatPeers(PeersStatus peers) {
        String members = peers.configured() == 0 ? "no members yet" : "members: " + peers.configured();
        StringBuilder text = new StringBuilder("\nPeers: " + peers.detail() + "; " + members + "\n");
        if (!peers.agents().isEmpty()) {
            text.append(table(
                    List.of("  AGENT", "ADDRESS", "MEMBER", "LAST SEEN", "VRRP", "SWARM", "CONNECTION"),
                    peers.agents().stream().map(HostStatusText::peerRow)));
        }
        return text + lineIfPresent("  rejected: ", counts(peers.refused()));
    }

    private static List<String> peerRow(PeersStatus.Peer peer) {
        String role = peer.master() ? "MASTER" : "not MASTER";
        return List.of(
                "  " + peer.name().orElse(EMPTY_CELL),
                peer.address().orElse(EMPTY_CELL),
                peer.member() ? "yes" : "no",
                peer.heardSecondsAgo().map(seconds -> seconds + " s ago").orElse("never"),
                peer.hasReportedWithin(STALE_SECONDS) ? role : EMPTY_CELL,
                peer.swarmState().map(SwarmState::name).orElse(EMPTY_CELL),
                peer.connected() ? "connected" : peer.connectionError().orElse(""));
    }
}

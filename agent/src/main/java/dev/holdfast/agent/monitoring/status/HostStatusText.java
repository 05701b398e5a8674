package dev.holdfast.agent.monitoring.status;

import static dev.holdfast.agent.runtime.text.TextFormat.counts;
import static dev.holdfast.agent.runtime.text.TextFormat.lineIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.lines;
import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.table;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Clock;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One host's report as text: a table of the instances, what is wrong with them, and the Swarm. */
public final class HostStatusText {
    /** An agent's report is out of date after this time. */
    private static final long STALE_SECONDS = 10;

    private HostStatusText() {}

    /** {@return lines, with times in the clock's zone} */
    public static String format(HostReport status, Clock clock) {
        StringBuilder text = new StringBuilder(status.node() + ": holdfast " + status.version() + "\n\n");
        text.append(table(
                List.of("INSTANCE", "STATE", "SINCE", "PRIORITY", "INTERFACE", "VRID", "ADDRESSES", "MASTER"),
                status.instances().stream().map(instance -> row(instance, clock))));
        if (!status.groups().isEmpty()) {
            Stream<List<String>> groups = status.groups().stream().map(group -> row(group, clock));
            text.append("\n" + table(List.of("GROUP", "STATE", "SINCE", "MEMBERS"), groups));
        }
        text.append(formatServiceAddresses(status));
        if (status.startsAt() != null) {
            text.append("\nAll instances only listen until " + TextFormat.localTime(status.startsAt(), clock)
                    + " (startup-delay)\n");
        }
        text.append(prefixIfPresent("\n", TextFormat.findings(status.problems())));
        status.instances().forEach(instance -> text.append(details(instance)));
        status.strayRejects()
                .forEach((name, reasons) -> text.append(lineIfPresent(
                        "\n" + name + ": refused adverts that belong to no instance here: ", counts(reasons))));
        return text + "\n" + HealText.formatSummary(status.swarm(), clock.instant())
                + HealText.formatRulePlans(status.managers()) + peers(status.peers());
    }

    /** {@return a table after an empty line; nothing if no address is allowed} */
    static String formatServiceAddresses(@Nullable HostReport status) {
        return status == null || status.serviceAddresses().isEmpty()
                ? ""
                : "\n"
                        + table(
                                List.of("ADDRESS", "SERVICE", "HOST", "READY"),
                                status.serviceAddresses().stream()
                                        .map(it -> List.of(
                                                it.address(),
                                                orDash(it.service()),
                                                orDash(String.join(" and ", it.holders())),
                                                orDash(String.join(", ", it.ready())))));
    }

    private static List<String> row(HostReport.Instance it, Clock clock) {
        HostReport.Master master = it.master();
        return List.of(
                it.name(),
                it.state().name(),
                TextFormat.ago(it.since(), clock),
                it.effectivePriority() + (it.priority() == it.effectivePriority() ? "" : " (of " + it.priority() + ")"),
                it.interfaceName(),
                String.valueOf(it.vrid()),
                String.join(" ", it.addresses()),
                master == null ? "-" : master.address() + " (" + master.priority() + ")");
    }

    private static List<String> row(HostReport.SyncGroup it, Clock clock) {
        return List.of(it.name(), it.state().name(), TextFormat.ago(it.since(), clock), String.join(" ", it.members()));
    }

    private static List<String> row(PeersStatus.Peer peer) {
        Long heard = peer.heardSecondsAgo();
        return List.of(
                "  " + orDash(peer.name()),
                orDash(peer.address()),
                peer.counts() ? "yes" : "no",
                heard == null ? "never" : heard + " s ago",
                heard == null || heard > STALE_SECONDS ? "-" : peer.master() ? "MASTER" : "not MASTER",
                orDash(peer.swarmState()),
                peer.connected() ? "connected" : peer.reason());
    }

    private static String details(HostReport.Instance instance) {
        HostReport.Skew skew = instance.clockDifference();
        return "\n" + instance.name() + ", last change: " + instance.reason() + "\n"
                + lines(instance.faults(), fault -> "  fault: " + fault)
                + lines(
                        instance.vipConflicts(),
                        it -> "  vip conflict: " + it.address() + " is also held by " + it.mac() + "; " + it.advice())
                + lineIfPresent("  clocks differ: ", skew == null ? "" : skew.text())
                + lineIfPresent("  adverts refused since the start, by reason: ", counts(instance.rejected()))
                + lines(
                        instance.trackers(),
                        it -> "  " + it.kind().label() + " " + it.name() + ": " + it.state()
                                + TextFormat.parenthesized(it.detail()));
    }

    private static String peers(PeersStatus peers) {
        if (!peers.enabled()) {
            return "";
        }
        List<String> heads = List.of("  AGENT", "ADDRESS", "COUNTS", "HEARD", "VRRP", "SWARM", "CONNECTION");
        return "\nPeers: " + peers.detail()
                + (peers.configured() == 0 ? "; no agent is named" : "; agents named: " + peers.configured()) + "\n"
                + (peers.peers().isEmpty()
                        ? ""
                        : table(heads, peers.peers().stream().map(HostStatusText::row)))
                + lineIfPresent("  refused: ", counts(peers.refused()));
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }
}

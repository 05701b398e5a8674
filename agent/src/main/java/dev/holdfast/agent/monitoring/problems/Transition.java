package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.monitoring.status.ServiceList;
import dev.holdfast.agent.monitoring.status.SwarmMembership;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The start or the end of a problem, for the log and the history.
 *
 * @param title the statement of what has happened, without a final period
 * @param returned whether a host or the leader is confirmed to be back
 * @param age how long ago it happened; the tracker confirms a change only after a delay
 */
public record Transition(Problem problem, String title, boolean returned, Duration age) {

    /** Describes the end of a problem if the lost host or leader is seen to be back, and returns empty otherwise. */
    public static Optional<String> describeReturn(Finding finding, Presence presence) {
        String subject = finding.subject();
        if (finding.code() == FindingCode.HOST_UNREACHABLE
                && presence.reports().anyMatch(host -> host.node().equals(subject))) {
            return Optional.of(subject + " is reachable again");
        }
        if (finding.code() == FindingCode.SWARM_NO_LEADER && subject.equals(Finding.SWARM) && presence.hasLeader()) {
            return Optional.of("The Swarm has a leader again");
        }
        return Optional.empty();
    }

    /**
     * Describes the end of a problem. If the report confirms a recovery, the text says so. Otherwise it only quotes the
     * problem's title, because the operator may have accepted the fault or removed the affected object.
     */
    public static String describeEnd(Finding finding, String title, ClusterReport report) {
        return describeReturn(finding, report.presence())
                .or(() -> describeRecovery(finding, report))
                .orElse("\"" + title + "\"");
    }

    private static Optional<String> describeRecovery(Finding finding, ClusterReport report) {
        String subject = finding.subject();
        if (finding.code().isServiceFault() || finding.code() == FindingCode.DATA_HOST_UNAVAILABLE) {
            return report.serviceList().stream()
                    .filter(ServiceList::current)
                    .flatMap(list -> list.services().stream())
                    .filter(service -> service.name().equals(subject))
                    .findFirst()
                    .filter(service -> service.state() == ServiceList.State.RUNNING)
                    .map(_ -> subject + " is running normally again");
        }
        if (finding.code() == FindingCode.DOCKER_DOWN) {
            return report.presence()
                    .reports()
                    .filter(host -> host.node().equals(subject))
                    .flatMap(host ->
                            host.swarm().flatMap(swarm -> swarm.lastPoll().state()).stream())
                    .filter(state -> state == SwarmState.HAS_LEADER || state == SwarmState.WORKER)
                    .findFirst()
                    .map(_ -> "Docker is responding again on " + subject);
        }
        return switch (finding.code()) {
            case HOST_UNREACHABLE -> describeAbsence(subject, report);
            case NO_MASTER, VIP_NOT_SERVED ->
                report.findOwner(subject).map(owner -> subject + " is available again on " + owner);
            case NODE_NOT_REMOVED ->
                Optional.of(subject + " has been removed from the Swarm").filter(_ -> isUnlisted(subject, report));
            default -> Optional.empty();
        };
    }

    /** The problem of a lost host also ends when the operator forgets the host, or puts it into maintenance mode. */
    private static Optional<String> describeAbsence(String host, ClusterReport report) {
        List<ClusterReport.Agent> members = report.agents().stream()
                .filter(agent -> agent.isMember() && agent.name().equals(host))
                .toList();
        if (members.isEmpty()) {
            return Optional.of(host + " has been removed from the Holdfast cluster");
        }
        return Optional.of(host + " is in maintenance mode")
                .filter(_ -> members.getFirst().isUnreachableBecause(UnreachableReason.MAINTENANCE));
    }

    private static boolean isUnlisted(String name, ClusterReport report) {
        List<SwarmMembership.Node> nodes = report.presence()
                .views()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .toList();
        return !nodes.isEmpty()
                && nodes.stream()
                        .noneMatch(node ->
                                node.id().equals(name) || node.hostname().equals(Optional.of(name)));
    }

    public boolean isStart() {
        return problem.isFiring();
    }

    /**
     * Returns the details for the start of a problem. They are omitted for a lost host, because they only list possible
     * reasons.
     */
    public Optional<String> detail() {
        return problem.finding()
                .detail()
                .filter(_ -> isStart() && problem.finding().code() != FindingCode.HOST_UNREACHABLE);
    }

    /** Returns the line for the log. */
    public String logLine() {
        String text = isStart()
                ? "Problem: " + title + "." + TextFormat.prefixIfPresent(" ", detail())
                : "Resolved: " + title + " (" + TextFormat.duration(age) + " ago).";
        return Printable.line(HostCommands.adapt(text)) + " ["
                + problem.finding().code().label() + "]";
    }
}

package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The start or the end of a problem, for the log and the history.
 *
 * @param finding what has started. For an end, this is the {@linkplain #confirmEnd confirmed} finding, or else the one
 *     with which the problem began, so that it ends under the same name
 * @param returned whether a host or the leader is confirmed to be back
 * @param continuous whether this agent has seen the problem without a gap. Otherwise the history cannot state how long
 *     a host was unreachable
 * @param age how long ago it happened; the tracker confirms a change only after a delay
 */
public record Transition(Problem problem, Finding finding, boolean returned, boolean continuous, Duration age) {

    /** Returns whether the finding says that the whole Swarm has no leader. */
    public static boolean isLostQuorum(Finding finding) {
        return finding.code() == FindingCode.SWARM_NO_LEADER && finding.isAboutSwarm();
    }

    /** Returns whether the finding is about a lost host or leader that is seen to be back. */
    public static boolean hasReturned(Finding finding, Presence presence) {
        return finding.code() == FindingCode.HOST_UNREACHABLE
                ? presence.reports().anyMatch(host -> host.node().equals(finding.subject()))
                : isLostQuorum(finding) && presence.hasLeader();
    }

    /**
     * Describes the end of a problem. Unless that has been confirmed, the text only quotes the problem's title, because
     * the operator may have accepted the fault or removed the affected object.
     */
    public static String describeEnd(Finding finding, String title) {
        return finding.resolvedTitle().orElse("\"" + title + "\"");
    }

    /** Returns the finding with how its problem has ended, if the report shows that. */
    public static Optional<Finding> confirmEnd(Finding finding, ClusterReport report) {
        String subject = finding.subject();
        Optional<Finding> over = Optional.of(Finding.of(finding.code(), subject).with(Finding.CONFIRMED_OVER, true));
        if (hasReturned(finding, report.presence())) {
            return over;
        }
        if (finding.is(Trait.SERVICE_FAULT)) {
            // A service that has started without its data is running, but not normally.
            return over.filter(_ -> isRunning(subject, report) && !runsWithoutData(subject, report));
        }
        return switch (finding.code()) {
            case DOCKER_DOWN -> over.filter(_ -> isInWorkingSwarm(subject, report));
            case HOST_UNREACHABLE -> confirmAbsence(over.orElseThrow(), report);
            case NO_MASTER, VIP_NOT_SERVED ->
                report.findOwner(subject).map(owner -> over.orElseThrow().with("owner", owner));
            case NODE_NOT_REMOVED -> over.filter(_ -> isUnlisted(subject, report));
            case SERVICE_NOT_PINNED -> over.filter(_ -> isPinned(subject, report));
            case SWARM_DIVERGED -> over.filter(_ -> isMerged(report.presence()));
            default -> Optional.empty();
        };
    }

    private static boolean isPinned(String name, ClusterReport report) {
        return report.serviceList().stream()
                .flatMap(list -> list.services().stream())
                .anyMatch(service ->
                        service.name().equals(name) && service.pinning().orElse(null) == ServiceList.Pinning.PINNED);
    }

    private static boolean isMerged(Presence presence) {
        return presence.hasLeader()
                && !presence.lacksReports()
                && presence.views().allMatch(swarm -> swarm.quarantine().isEmpty());
    }

    public static boolean isRunning(String name, ClusterReport report) {
        return report.serviceList().stream()
                .filter(ServiceList::current)
                .flatMap(list -> list.services().stream())
                .anyMatch(service -> service.name().equals(name) && service.state() == ServiceList.State.RUNNING);
    }

    private static boolean runsWithoutData(String name, ClusterReport report) {
        return report.findings()
                .anyMatch(finding -> (finding.code() == FindingCode.DATA_LEFT_BEHIND
                                || finding.code() == FindingCode.VOLUME_REPLACED)
                        && finding.isProblem()
                        && finding.subject().equals(name));
    }

    private static boolean isInWorkingSwarm(String name, ClusterReport report) {
        return report.presence()
                .reports()
                .filter(host -> host.node().equals(name))
                .flatMap(host -> host.swarm().stream())
                .anyMatch(swarm -> swarm.is(SwarmState.HAS_LEADER) || swarm.is(SwarmState.WORKER));
    }

    /** The problem of a lost host also ends when the operator forgets the host, or puts it into maintenance mode. */
    private static Optional<Finding> confirmAbsence(Finding over, ClusterReport report) {
        List<ClusterReport.Agent> members = report.agents().stream()
                .filter(agent -> agent.isMember() && agent.name().equals(over.subject()))
                .toList();
        if (members.isEmpty()) {
            return Optional.of(over.with("forgotten", true));
        }
        return Optional.of(over.with("inMaintenance", true))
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
    public static Optional<String> detailOf(Finding finding) {
        return finding.detail().filter(_ -> finding.code() != FindingCode.HOST_UNREACHABLE);
    }

    /** Returns the line for the log. */
    public String logLine() {
        String text = isStart()
                ? "Problem: " + finding.title() + "." + TextFormat.prefixIfPresent(" ", detailOf(finding))
                : "Resolved: " + describeEnd(finding, finding.title()) + " (" + TextFormat.duration(age) + " ago).";
        return Printable.line(HostCommands.adapt(text)) + " ["
                + problem.finding().code().label() + "]";
    }
}

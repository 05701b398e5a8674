package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.monitoring.status.ServiceList;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Duration;
import java.util.Optional;

/**
 * The start or the end of a problem, for the log and the history.
 *
 * @param title the statement of what has happened, without a final period
 * @param returned whether a host or the leader was seen to be back.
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
     * Describes the end of a problem by what is measured now. If nothing is, it quotes the problem's title, because the
     * operator may also have accepted the fault or removed its subject.
     */
    public static String describeEnd(Finding finding, String title, ClusterReport report) {
        return describeReturn(finding, report.presence())
                .or(() -> describeRecovery(finding, report))
                .orElse("\"" + title + "\" no longer applies");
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
        return Optional.empty();
    }

    public boolean isStart() {
        return problem.isFiring();
    }

    /** Returns the sentences that follow the title of a start. Those about a lost host only guess at the reason. */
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

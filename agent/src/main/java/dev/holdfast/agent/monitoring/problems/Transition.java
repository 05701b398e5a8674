package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Duration;
import java.util.Optional;

/**
 * The start or the end of a problem, for the log and the history.
 *
 * @param title the statement of what has happened, without a final period
 * @param returned whether a host or the leader was seen to be back. Any other end has the title of its start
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

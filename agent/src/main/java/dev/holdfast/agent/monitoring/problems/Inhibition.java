package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Delay;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Optional;

/**
 * Decides whether another alert already covers a problem, like Alertmanager's inhibition rules. That alert is either the
 * problem's root cause or this host's isolation. Unlike an expected finding, the problem stays in the status.
 *
 * @param isolated whether this host is cut off from the network
 * @param reconnectedAt when this host last reached a lost host again, after at least half of the hosts had been lost
 */
record Inhibition(boolean isolated, Optional<Timestamp> reconnectedAt, Timestamp now) {

    /** Returns whether the problem must not fire, nor be announced if it already has. */
    boolean mutes(Problem problem) {
        Finding finding = problem.finding();
        if (isolated) {
            // From an isolated host everything looks broken, so it only reports the isolation itself.
            return finding.code() != FindingCode.HOST_UNREACHABLE;
        }
        if (!problem.isEffect()) {
            return false;
        }
        boolean isUrgent = finding.isError() || finding.code().definition().delay() != Delay.USUAL;
        return !(isUrgent && problem.cause().leavesVisible(finding));
    }

    /** Returns whether the problem began before this host reconnected, and Docker may not have reconnected yet. */
    boolean mayStemFromIsolation(Problem problem) {
        if (reconnectedAt.isEmpty() || problem.finding().code() == FindingCode.HOST_UNREACHABLE) {
            return false;
        }
        return problem.since().isBefore(reconnectedAt.get())
                && reconnectedAt.get().isYoungerThan(Delays.LONG, now);
    }

    /** Returns whether this host may not have reached all hosts again, or not have received their receipts. */
    boolean isReconnecting() {
        return reconnectedAt.isPresent() && reconnectedAt.get().isYoungerThan(Delays.SHORT, now);
    }
}

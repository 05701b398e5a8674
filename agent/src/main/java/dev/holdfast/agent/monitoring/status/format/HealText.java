package dev.holdfast.agent.monitoring.status.format;

import static dev.holdfast.agent.runtime.text.TextFormat.lineIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.lines;
import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;

import dev.holdfast.agent.monitoring.status.cluster.SwarmOverview;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.PlanReport;
import dev.holdfast.agent.monitoring.status.host.ServicesReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import java.time.Clock;
import java.time.Instant;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Formats the state of the Swarm and of self-healing for {@code holdfast status}. */
final class HealText {
    private HealText() {}

    /** Returns the Swarm section of one host's status. */
    static String formatStatus(HostReport report, Clock clock) {
        if (report.swarm().isEmpty()) {
            return "Swarm: not monitored (Docker was not found on this host, or swarm.enabled is false)\n";
        }
        SwarmReport swarm = report.swarm().get();
        PlanReport plan = swarm.forcePlan();
        Instant now = clock.instant();
        StringBuilder text = new StringBuilder(
                "Swarm: " + swarm.lastPoll().state().map(SwarmState::name).orElse("not checked yet"));
        swarm.lastPoll().since().ifPresent(since -> text.append(" for " + formatAge(since, now)));
        text.append(prefixIfPresent(": ", swarm.lastPoll().detail()) + "\n");
        text.append(formatStaleWarning(swarm, now));
        text.append("VRRP role: " + (swarm.master() ? "MASTER" : "not MASTER") + "\n");
        boolean isManual = swarm.policy() == RecoveryPolicy.MANUAL;
        text.append(formatPolicy(swarm.policy()));
        text.append("Recovery decision: %s [%s]: %s\n"
                .formatted(plan.plan().replace('-', ' '), plan.reasonLabel(), plan.explanation()));
        text.append(lineIfPresent(
                "Waiting until: ",
                plan.waitingUntil().filter(_ -> !isManual).map(time -> TextFormat.localTime(time, clock))));
        text.append(lineIfPresent("Action: ", swarm.remedy()));

        text.append(lineIfPresent("Services: ", swarm.services().map(ServicesReport::text)));
        text.append(prefixIfPresent(
                "Conditions for a forced recovery:\n", lines(swarm.conditions(), HealText::formatCondition)));
        text.append("Forced recoveries: " + swarm.attempts() + " consecutive; " + formatLastForce(swarm, now) + "\n");
        text.append(lineIfPresent("Actions blocked since the agent started: ", TextFormat.counts(swarm.refusals())));

        swarm.membership().leader().ifPresent(leader -> text.append("Leader: " + leader + "\n"));
        text.append(lines(swarm.membership().managers(), manager -> "Manager: " + formatManager(manager)));
        SwarmOverview.faultTolerance(Stream.of(swarm)).ifPresent(spare -> text.append(formatFaultTolerance(spare)));
        text.append(prefixIfPresent("Repairs:\n", formatRulePlans(swarm, clock)));

        return text.toString();
    }

    static String formatPolicy(RecoveryPolicy policy) {
        return "Policy: " + policy.label()
                + (policy == RecoveryPolicy.MANUAL ? " (a forced recovery waits for holdfast heal now)\n" : "\n");
    }

    static String formatFaultTolerance(int managers) {
        return "Fault tolerance: " + managers + (managers == 1 ? " manager" : " managers")
                + (managers == 0 ? " (one more failure loses the quorum)" : "") + "\n";
    }

    /** Returns a line for each rule that acts, waits or refuses. */
    private static String formatRulePlans(SwarmReport swarm, Clock clock) {
        StringBuilder text = new StringBuilder();
        for (SwarmReport.Repair rule : swarm.repairs()) {
            if (!rule.decision().isIdle()) {
                text.append("  " + rule.name() + ": " + formatPlan(rule.decision()) + "\n");
                rule.decision()
                        .waitingUntil()
                        .ifPresent(until -> text.append("    until: " + TextFormat.localTime(until, clock) + "\n"));
            }
        }
        return text.toString();
    }

    private static String formatPlan(PlanReport plan) {
        return plan.plan() + prefixIfPresent(", ", plan.explanation()) + " [" + plan.reasonLabel() + "]";
    }

    private static String formatStaleWarning(SwarmReport swarm, Instant now) {
        if (!swarm.isStale(now)) {
            return "";
        }
        Instant polledAt = swarm.lastPoll().observedAt().orElseThrow();
        return "  This may be out of date: Docker last responded " + formatAge(polledAt, now) + " ago.\n";
    }

    private static String formatLastForce(SwarmReport swarm, Instant now) {
        return swarm.lastForce()
                .map(last -> "the last one was " + formatAge(last.at(), now) + " ago: "
                        + last.result().label())
                .orElse("none on record");
    }

    private static String formatCondition(SwarmReport.Condition condition) {
        String objection =
                condition.objection().map(text -> " Currently: " + text).orElse("");
        return (condition.holds() ? "  yes  " : "  no   ") + condition.text() + objection;
    }

    private static String formatManager(Manager manager) {
        StringJoiner text = new StringJoiner(", ").add(manager.name());
        manager.endpoint().ifPresent(endpoint -> text.add(endpoint.toString()));
        manager.reachability().ifPresent(reachability -> text.add(reachability.label()));
        return text.toString();
    }

    private static String formatAge(Instant time, Instant now) {
        return TextFormat.roughDuration(time.until(now).toSeconds());
    }
}

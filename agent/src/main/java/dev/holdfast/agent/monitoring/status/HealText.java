package dev.holdfast.agent.monitoring.status;

import static dev.holdfast.agent.runtime.text.TextFormat.lineIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.lines;
import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.utc;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import java.time.Instant;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Formats the state of the Swarm and of its healer for {@code holdfast status}. */
final class HealText {
    private HealText() {}

    /** Returns the Swarm section of one host's status. */
    static String formatStatus(HostReport report, Instant now) {
        if (report.swarm().isEmpty()) {
            return "Swarm: not watched (no Docker here yet, or swarm.enabled is false)\n";
        }
        SwarmReport swarm = report.swarm().get();
        PlanReport plan = swarm.forcePlan();
        StringBuilder text = new StringBuilder("Swarm: " + formatState(swarm));
        swarm.lastPoll().since().ifPresent(since -> text.append(" for " + formatAge(since, now)));
        text.append(prefixIfPresent(": ", swarm.lastPoll().detail()) + "\n");
        text.append(formatStaleWarning(swarm, now));
        text.append("Role: " + (swarm.master() ? "MASTER" : "not MASTER") + "\n");
        boolean isManual = swarm.policy() == HealMode.MANUAL;
        text.append("Policy: " + swarm.policy().label()
                + (isManual ? " (a forced recovery waits for holdfast heal now)\n" : "\n"));
        text.append("Now: %s [%s]: %s\n"
                .formatted(plan.plan().label().replace('-', ' '), plan.reasonLabel(), plan.explanation()));
        text.append(lineIfPresent(
                "Until: ", plan.waitingUntil().filter(_ -> !isManual).map(TextFormat::utc)));
        text.append(lineIfPresent("To do: ", swarm.remedy()));

        text.append(lineIfPresent("Services: ", swarm.services().map(ServicesReport::text)));
        text.append(prefixIfPresent(
                "A force needs all of this:\n", lines(swarm.force().conditions(), HealText::formatCondition)));
        text.append("Forces: " + swarm.force().attempts() + " in a row; " + formatLastForce(swarm.force(), now) + "\n");
        text.append(lineIfPresent("Refused since the start: ", TextFormat.counts(swarm.refusals())));

        swarm.membership().leader().ifPresent(leader -> text.append("Leader: " + leader + "\n"));
        text.append(lines(swarm.membership().managers(), manager -> "Manager: " + formatManager(manager)));
        text.append(formatFaultTolerance(Stream.of(swarm)));
        report.repairs().ifPresent(repairs -> text.append(prefixIfPresent("Repairs:\n", formatRulePlans(repairs))));

        return text.toString();
    }

    static String formatState(SwarmReport swarm) {
        return swarm.lastPoll().state().map(SwarmState::toString).orElse("not checked yet");
    }

    /** Returns a line on how many managers may fail. The most pessimistic report counts, because others may be stale. */
    static String formatFaultTolerance(Stream<SwarmReport> reports) {
        Optional<Integer> spareManagers = reports.map(SwarmReport::membership)
                .filter(membership -> membership.leader().isPresent()
                        && !membership.managers().isEmpty())
                .map(membership -> membership.quorum().spareVotes())
                .min(Integer::compare);
        if (spareManagers.isEmpty()) {
            return "";
        }
        if (spareManagers.get() > 0) {
            return "  managers that may fail: " + spareManagers.get() + "\n";
        }
        return "  no manager may fail: the next loss stops the Swarm\n";
    }

    /** Returns a line for each rule that acts, waits or refuses. */
    private static String formatRulePlans(RepairReport repairs) {
        StringBuilder text = new StringBuilder();
        for (RepairReport.RuleStatus rule : repairs.rules()) {
            if (!rule.decision().isIdle()) {
                text.append("  " + rule.name() + ": " + formatPlan(rule.decision()) + "\n");
                rule.decision().waitingUntil().ifPresent(until -> text.append("    until: " + utc(until) + "\n"));
            }
        }
        return text.toString();
    }

    private static String formatPlan(PlanReport plan) {
        return plan.plan().label() + prefixIfPresent(", ", plan.explanation()) + " [" + plan.reasonLabel() + "]";
    }

    private static String formatStaleWarning(SwarmReport swarm, Instant now) {
        if (!swarm.isStale(now)) {
            return "";
        }
        Instant polledAt = swarm.lastPoll().observedAt().orElseThrow();
        return "  this may be out of date: Docker was last read " + formatAge(polledAt, now) + " ago\n";
    }

    private static String formatLastForce(ForceStatus force, Instant now) {
        return force.lastForce()
                .map(last -> "the last one " + formatAge(last.at(), now) + " ago: "
                        + last.result().label())
                .orElse("none on record");
    }

    private static String formatCondition(ForceStatus.ConditionStatus condition) {
        String objection = condition.objection().map(text -> " Now: " + text).orElse("");
        return (condition.holds() ? "  yes  " : "  no   ") + condition.text() + objection;
    }

    private static String formatManager(SwarmMembership.ManagerStatus manager) {
        StringJoiner text = new StringJoiner(", ").add(manager.hostname().orElse(manager.id()));
        manager.endpoint().ifPresent(text::add);
        manager.reachability().ifPresent(reachability -> text.add(reachability.label()));
        return text.toString();
    }

    private static String formatAge(Instant time, Instant now) {
        return TextFormat.roughDuration(time.until(now).toSeconds());
    }
}

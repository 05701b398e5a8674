package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.status.HostStatusText;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;

/**
 * What healing does after the quorum is lost.
 *
 * @param host the MASTER that decides; empty if no host holds a virtual address
 * @param plan {@link Plan#kind()}, for example {@code force} or {@code refuse}; {@code unknown} if only a manager can tell
 * @param reason the name under which {@code heal status} would show that plan
 * @param afterSeconds from the moment when Docker reports that there is no leader
 * @param text the same as a sentence
 */
record HealingForecast(String host, String plan, String reason, long afterSeconds, String text) {

    /** Larger than the number of conditions that can wait. */
    private static final int MAX_WAITS = 10;

    /** Asks the real {@link Conditions} for each host that is MASTER after the loss. */
    static HealingForecast of(SimulatedOutage outage) {
        return outage.masters().stream()
                .map(status -> of(outage, status))
                .min(Comparator.comparing((HealingForecast each) -> !each.heals())
                        .thenComparing(each -> each.reason().equals(Reason.OTHER_MASTER.label())))
                .orElse(new HealingForecast(
                        "",
                        "nothing-to-do",
                        Reason.NOT_MASTER.label(),
                        0,
                        "Nobody heals it: only a host where Holdfast holds a virtual address does."));
    }

    private static HealingForecast of(SimulatedOutage outage, JsonNode status) {
        String host = status.path("node").asText();
        long nanos = 0;
        String waited = "";
        Plan plan = Conditions.decide(outage.seenBy(status, nanos));
        for (int i = 0; i < MAX_WAITS && plan instanceof Plan.Wait wait; i++) {
            nanos = wait.untilNanos();
            waited = wait.reason() == Reason.HOLD
                    ? ""
                    : " Reason for the delay: " + wait.reason().text() + ".";
            plan = Conditions.decide(outage.seenBy(status, nanos));
        }
        if (plan instanceof Plan.Act) {
            plan = outage.missingPromises(status).orElse(plan);
        }
        if (outage.placements() == null && plan instanceof Plan.Act) {
            return new HealingForecast(
                    host, "unknown", "", 0, "Whether and when " + host + " heals it depends on the services.");
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(nanos);
        String text = switch (plan) {
            case Plan.Would _ -> host + " could heal it, but its policy is observe.";
            case Plan.Act _ ->
                host + " heals it " + HostStatusText.span(seconds)
                        + " after Docker reports the loss, which takes 15 to 45 s." + waited
                        + " Healing stops the service containers on " + host
                        + " for about 40 s, and may restart Docker there.";
            default -> host + " does not heal it: " + plan.explanation() + " [" + plan.reasonLabel() + "].";
        };
        return new HealingForecast(host, plan.kind(), plan.reasonLabel(), seconds, text);
    }

    boolean heals() {
        return plan.equals(Action.FORCE.label());
    }
}

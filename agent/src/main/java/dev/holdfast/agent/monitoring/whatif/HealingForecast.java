package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * What healing does after the quorum is lost.
 *
 * @param host the host that decides; empty if no host holds a virtual address
 * @param plan for example {@code force} or {@code refuse}; {@code unknown} if that host can't tell
 * @param reason the name under which {@code heal status} would show that plan
 * @param afterSeconds from the loss to the force
 * @param text the same as a sentence
 */
public record HealingForecast(String host, String plan, String reason, long afterSeconds, String text) {

    /** Asks each host that is MASTER after the loss, and the host that it would ask to heal. */
    static HealingForecast of(HypotheticalLoss loss, BiFunction<String, PeerRequest, PeerReply> agents) {
        return loss.masters().stream()
                .sorted()
                .map(master -> {
                    PeerReply reply = agents.apply(master, new PeerRequest.WhatIf(loss, true, Optional.empty()));
                    String asked = reply instanceof PeerReply.Forecast forecast
                            ? forecast.delegate().orElse(null)
                            : null;
                    return asked == null
                            ? of(master, reply)
                            : of(
                                    asked,
                                    agents.apply(
                                            asked,
                                            new PeerRequest.WhatIf(
                                                    loss, loss.masters().contains(asked), Optional.of(master))));
                })
                .min(Comparator.comparing((HealingForecast each) -> !each.heals())
                        .thenComparing(each -> each.reason().equals(Reason.OTHER_MASTER.label())))
                .orElse(new HealingForecast(
                        "",
                        "nothing-to-do",
                        Reason.NOT_MASTER.label(),
                        0,
                        "Nobody heals it: that starts from a host where Holdfast holds a virtual address."));
    }

    private static HealingForecast of(String host, PeerReply reply) {
        if (!(reply instanceof PeerReply.Forecast it)) {
            return new HealingForecast(
                    host,
                    "unknown",
                    "",
                    0,
                    "It is up to " + host + ", which gives no forecast: " + reply.describeFailure() + ".");
        }
        String why = it.explanation() + " [" + it.reason().label() + "].";
        String text = switch (it.verdict()) {
            case FORCE ->
                host + " heals it " + TextFormat.roughDuration(it.afterSeconds())
                        + " after the loss, or as soon as Docker has noticed it."
                        + it.delay()
                                .map(delay -> " Reason for the delay: " + delay.text() + ".")
                                .orElse("")
                        + " Healing stops the service containers on " + host
                        + " for about half a minute, and restarts Docker there.";
            case WOULD_FORCE -> host + " could heal it, but its policy is observe.";
            case REFUSE, NOTHING_TO_DO -> host + " does not heal it: " + why;
            case UNKNOWN -> host + " can't tell yet whether it heals it: " + why;
        };
        return new HealingForecast(host, it.verdict().label(), it.reason().label(), it.afterSeconds(), text);
    }

    boolean heals() {
        return plan.equals(Action.FORCE.label());
    }
}

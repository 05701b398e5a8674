package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.Forecast.Verdict;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Predicts whether Holdfast would restore a lost quorum by forcing a new cluster. The prediction comes from the agents
 * that would make that decision, each of which simulates the loss with its real rules. Part of {@link WhatIf}.
 *
 * @param host the host that would decide; empty if no host would own a VIP
 * @param plan that host's decision
 * @param reason the reason that {@code holdfast status} would show; empty if the host gave no forecast
 * @param afterSeconds the time from the loss to the forced new cluster
 * @param text the forecast as a sentence for operators
 */
public record HealingForecast(
        Optional<String> host, Verdict plan, Optional<Reason> reason, long afterSeconds, String text) {
    private static final HealingForecast WITHOUT_MASTER = new HealingForecast(
            Optional.empty(),
            Verdict.NOTHING_TO_DO,
            Optional.of(Reason.NOT_MASTER),
            0,
            "Holdfast does not recover the quorum, because only a MASTER starts a recovery and no agent would own a VIP.");

    /** Sorts a host that would recover the quorum first, and a host that merely defers to another MASTER last. */
    private static final Comparator<HealingForecast> MOST_RELEVANT_FIRST = Comparator.comparing(
                    (HealingForecast forecast) -> !forecast.heals())
            .thenComparing(forecast -> forecast.reason().equals(Optional.of(Reason.OTHER_MASTER)));

    /** Requests a forecast from each host that would be a VRRP MASTER after the loss, and returns the most relevant. */
    static HealingForecast of(HypotheticalLoss loss, BiFunction<String, PeerRequest, PeerReply> agents) {
        return loss.masters().stream()
                .sorted()
                .map(master -> requestFrom(master, loss, agents))
                .min(MOST_RELEVANT_FIRST)
                .orElse(WITHOUT_MASTER);
    }

    /**
     * Requests the forecast of a MASTER or, if that MASTER would ask another agent (its delegate) to recover the Swarm,
     * the forecast of that agent.
     */
    private static HealingForecast requestFrom(
            String master, HypotheticalLoss loss, BiFunction<String, PeerRequest, PeerReply> agents) {
        PeerReply reply = agents.apply(master, new PeerRequest.WhatIf(loss, /* master= */ true, Optional.empty()));
        if (reply instanceof PeerReply.Forecast forecast && forecast.delegate().isPresent()) {
            String delegate = forecast.delegate().get();
            PeerRequest request = new PeerRequest.WhatIf(loss, loss.masters().contains(delegate), Optional.of(master));
            return fromReply(delegate, agents.apply(delegate, request));
        }
        return fromReply(master, reply);
    }

    private static HealingForecast fromReply(String host, PeerReply reply) {
        if (reply instanceof PeerReply.Forecast forecast) {
            return new HealingForecast(
                    Optional.of(host),
                    forecast.verdict(),
                    Optional.of(forecast.reason()),
                    forecast.afterSeconds(),
                    describe(host, forecast));
        }
        String text = "The recovery depends on " + host + ", which did not provide a forecast: "
                + reply.describeFailure() + ".";
        return new HealingForecast(Optional.of(host), Verdict.UNKNOWN, Optional.empty(), 0, text);
    }

    private static String describe(String host, PeerReply.Forecast forecast) {
        if (forecast.reason() == Reason.POLICY_MANUAL) {
            return "Holdfast does not recover the quorum automatically, because the policy on " + host
                    + " is manual. It raises a critical alert and waits for you to run sudo holdfast heal now on a surviving manager.";
        }
        String explanation = forecast.explanation() + " [" + forecast.reason().label() + "].";
        String delay = forecast.delay()
                .map(cause -> " Reason for the delay: " + cause.text() + ".")
                .orElse("");
        return switch (forecast.verdict()) {
            case FORCE ->
                host + " forces a new cluster " + TextFormat.roughDuration(forecast.afterSeconds())
                        + " after the failure, or as soon as Docker detects the lost quorum if that takes longer."
                        + delay
                        + " The recovery stops the service containers on " + host
                        + forecast.restartObstacle()
                                .map(obstacle ->
                                        ". Holdfast cannot complete it, because it cannot restart Docker there: "
                                                + obstacle + ".")
                                .orElse(" and restarts Docker there.")
                        + forecast.losses().stream()
                                .flatMap(losses -> losses.describe().stream())
                                .map(sentence -> " " + sentence)
                                .collect(Collectors.joining());
            case WOULD_FORCE -> host + " could recover the quorum, but does not, because its policy is observe.";
            case REFUSE, NOTHING_TO_DO -> host + " does not recover the quorum: " + explanation;
            case UNKNOWN -> host + " cannot tell yet whether it would recover the quorum: " + explanation;
        };
    }

    boolean heals() {
        return plan == Verdict.FORCE;
    }
}

package dev.holdfast.swarm.core.whatif;

import dev.holdfast.swarm.core.force.Healers;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply.Forecast;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Rehearsal;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;

/**
 * Predicts for {@code holdfast whatif} whether and when this host would run
 * {@code docker swarm init --force-new-cluster} after a given loss of hosts. It evaluates the real rule and the
 * real {@link Gate} on a {@link Rehearsal}, and advances the simulated time until the plan is no longer to wait.
 */
public final class Forecasts {
    /**
     * Simulated time between polls. A longer gap would make the last poll stale and restart the hold time, for which
     * the quorum must be lost without interruption.
     */
    private static final Duration TIME_STEP = Duration.ofSeconds(14);

    private static final int MAX_STEPS = 1000;

    private Forecasts() {}

    /** Returns what this host would do after the loss that the request describes. Has no side effects. */
    public static Forecast of(World realWorld, PeerRequest.WhatIf request, Gate gate) {
        Rehearsal dryRun = realWorld.without(request.loss()).after(new Observation.Mastership(request.master()));
        Reason delayReason = null;
        for (int step = 0; ; step++) {
            dryRun = simulatePolls(dryRun, request);
            World world = dryRun.world();
            Plan plan = gate.decide(Rules.FORCE, world);
            String delegate = Healers.toAsk(world).map(AgentReport::agent).orElse(null);
            if (!(plan instanceof Plan.Wait wait)
                    || delegate != null
                    || step == MAX_STEPS
                    || !world.now().isBefore(wait.until())) {
                return new Forecast(
                        verdictOf(plan),
                        plan.reason(),
                        plan.explanation(),
                        world.now().since(realWorld.now()).toSeconds(),
                        delayReason,
                        delegate);
            }
            if (wait.reason() != Reason.HOLD) {
                delayReason = wait.reason();
            }
            // Skip most of a long wait. Only the hold time at its end needs uninterrupted polls.
            Moment next = Moment.later(
                    world.now().plus(TIME_STEP),
                    wait.until().minus(realWorld.settings().heal().hold()));
            dryRun = dryRun.at(Moment.earlier(next, wait.until()));
        }
    }

    /** Simulates one poll of all queries of the rule, and the heal request of a delegating MASTER if there is one. */
    private static Rehearsal simulatePolls(Rehearsal before, PeerRequest.WhatIf request) {
        Rehearsal dryRun = before;
        if (request.askedBy() != null) {
            dryRun = dryRun.after(new Observation.Requested(request.askedBy(), new PeerRequest.Heal()));
        }
        for (Need poll : Rules.FORCE.needs(dryRun.world())) {
            dryRun = dryRun.ask(poll.question());
        }
        return dryRun;
    }

    private static Forecast.Verdict verdictOf(Plan plan) {
        return switch (plan) {
            case Plan.Act _ -> Forecast.Verdict.FORCE;
            case Plan.Would _ -> Forecast.Verdict.WOULD_FORCE;
            case Plan.Refuse _ -> Forecast.Verdict.REFUSE;
            case Plan.Nothing _ -> Forecast.Verdict.NOTHING_TO_DO;
            case Plan.Wait _ -> Forecast.Verdict.UNKNOWN;
        };
    }
}

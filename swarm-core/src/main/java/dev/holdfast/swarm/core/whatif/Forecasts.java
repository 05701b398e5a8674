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

/** Plays the loss of the quorum through on one host, until its plan is no longer to wait. */
public final class Forecasts {
    /** Shorter than a gap that would restart the hold. */
    private static final Duration STEP = Duration.ofSeconds(14);

    private static final int MAX_STEPS = 1000;

    private Forecasts() {}

    public static Forecast of(World real, PeerRequest.WhatIf question, Gate gate) {
        Rehearsal play = real.without(question.loss()).after(new Observation.Mastership(question.master()));
        Reason delay = null;
        for (int step = 0; ; step++) {
            play = sense(play, question);
            World world = play.world();
            Plan plan = gate.decide(Rules.FORCE, world);
            String asks = Healers.toAsk(world).map(AgentReport::agent).orElse(null);
            if (!(plan instanceof Plan.Wait wait)
                    || asks != null
                    || step == MAX_STEPS
                    || !world.now().isBefore(wait.until())) {
                return new Forecast(
                        kind(plan),
                        plan.reason(),
                        plan.explanation(),
                        world.now().since(real.now()).toSeconds(),
                        delay,
                        asks);
            }
            delay = wait.reason() == Reason.HOLD ? delay : wait.reason();
            // Of a long wait only the last hold must be watched.
            Moment next = Moment.later(
                    world.now().plus(STEP),
                    wait.until().minus(real.settings().heal().hold()));
            play = play.at(Moment.earlier(next, wait.until()));
        }
    }

    private static Rehearsal sense(Rehearsal before, PeerRequest.WhatIf question) {
        Rehearsal play = question.askedBy() == null
                ? before
                : before.after(new Observation.Requested(question.askedBy(), new PeerRequest.Heal()));
        for (Need need : Rules.FORCE.needs(play.world())) {
            play = play.ask(need.question());
        }
        return play;
    }

    private static Forecast.Verdict kind(Plan plan) {
        return switch (plan) {
            case Plan.Act _ -> Forecast.Verdict.FORCE;
            case Plan.Would _ -> Forecast.Verdict.WOULD_FORCE;
            case Plan.Refuse _ -> Forecast.Verdict.REFUSE;
            case Plan.Nothing _ -> Forecast.Verdict.NOTHING_TO_DO;
            case Plan.Wait _ -> Forecast.Verdict.UNKNOWN;
        };
    }
}

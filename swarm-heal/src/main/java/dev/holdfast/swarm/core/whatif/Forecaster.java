package dev.holdfast.swarm.core.whatif;

import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply.Forecast;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DryRun;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import java.time.Duration;
import java.util.Optional;

/**
 * Predicts for {@code holdfast whatif} whether and when this host would force a new cluster after a given loss of
 * hosts. It evaluates the real rule and the real {@link Gate} on a {@link DryRun}, and advances the simulated time
 * until the plan is no longer to wait.
 *
 * <p>The {@link Gate} holds the safety checks that every action must pass, and a {@link DryRun} is a copy of the
 * agent's state in which queries are simulated. The <em>recovery delay</em> ({@code swarm.heal.hold}) is how long the
 * quorum must be lost before a recovery starts. A <em>delegate</em> is the manager that a MASTER asks to perform the
 * recovery in its place.
 */
public final class Forecaster {
    /**
     * Simulated time between polls. A longer gap would make the last poll stale and restart the recovery delay, for
     * which the quorum must be lost without interruption.
     */
    private static final Duration TIME_STEP = Duration.ofSeconds(14);

    private static final int MAX_STEPS = 1000;

    private Forecaster() {}

    /** Returns what this host would do after the loss that the request describes. Has no side effects. */
    public static Forecast forecast(World realWorld, PeerRequest.WhatIf request, Gate gate) {
        if (realWorld.policy() == RecoveryPolicy.MANUAL) {
            // Neither the delays nor a delegate matter, because the recovery starts with the operator.
            return refusal(new Plan.Refuse(Reason.POLICY_MANUAL), realWorld);
        }
        DryRun dryRun =
                realWorld.simulateLoss(request.loss()).update(new Observation.MastershipChanged(request.master()));
        // The latest reason to wait, apart from the recovery delay, which precedes every forced recovery.
        Optional<Reason> delayReason = Optional.empty();
        for (int step = 0; ; step++) {
            dryRun = simulatePolls(dryRun, request);
            World world = dryRun.world();
            Plan plan = gate.decide(Rules.FORCE, world);
            if (plan.reason() == Reason.FENCE_CHECK_PENDING) {
                // The fence check is only requested once all other queries have a result.
                dryRun = simulatePolls(dryRun, request);
                plan = gate.decide(Rules.FORCE, dryRun.world());
            }
            Optional<String> delegate = HealerSelection.findDelegate(world).map(Heartbeat::agent);
            long elapsedSeconds = world.now().since(realWorld.now()).toSeconds();
            Forecast forecast = new Forecast(
                    verdictOf(plan),
                    plan.reason(),
                    plan.explanation(),
                    elapsedSeconds,
                    delayReason,
                    delegate,
                    Recovery.findRestartObstacle(realWorld),
                    Optional.of(realWorld.recoveryLosses()));
            if (!(plan instanceof Plan.Wait wait)) {
                return forecast;
            }
            // A wait without a future deadline is waiting for an event, so advancing the simulated time would not end
            // it.
            boolean endsByItself = world.now().isBefore(wait.until());
            if (!endsByItself || delegate.isPresent() || step == MAX_STEPS) {
                return forecast;
            }
            if (wait.reason() != Reason.RECOVERY_DELAY) {
                delayReason = Optional.of(wait.reason());
            }
            // Skip most of a long wait. Only the recovery delay at its end needs uninterrupted polls.
            Timestamp lastDelayStart =
                    wait.until().minus(realWorld.config().heal().recoveryDelay());
            Timestamp nextPoll = Timestamp.later(world.now().plus(TIME_STEP), lastDelayStart);
            dryRun = dryRun.advanceTo(Timestamp.earlier(nextPoll, wait.until()));
        }
    }

    /** Returns the forecast of a host that would not recover the Swarm, however long it waited. */
    public static Forecast refusal(Plan.Refuse refusal, World realWorld) {
        return new Forecast(
                Forecast.Verdict.REFUSE,
                refusal.reason(),
                refusal.explanation(),
                /* afterSeconds= */ 0,
                /* delay= */ Optional.empty(),
                /* delegate= */ Optional.empty(),
                Recovery.findRestartObstacle(realWorld),
                /* losses= */ Optional.empty());
    }

    /**
     * Simulates one poll of all queries of the rule, and the recovery request of a delegating MASTER if there is one.
     */
    private static DryRun simulatePolls(DryRun before, PeerRequest.WhatIf request) {
        DryRun dryRun = before;
        if (request.askedBy().isPresent()) {
            dryRun = dryRun.update(
                    new Observation.PeerRequested(request.askedBy().get(), new PeerRequest.Heal()));
        }
        for (PollRequest poll : Rules.FORCE.pollRequests(dryRun.world())) {
            dryRun = dryRun.simulateQuery(poll.query());
        }
        return dryRun;
    }

    private static Forecast.Verdict verdictOf(Plan plan) {
        return switch (plan) {
            case Plan.Act _ -> Forecast.Verdict.FORCE;
            case Plan.WouldAct _ -> Forecast.Verdict.WOULD_FORCE;
            case Plan.Refuse _ -> Forecast.Verdict.REFUSE;
            case Plan.Nothing _ -> Forecast.Verdict.NOTHING_TO_DO;
            case Plan.Wait _ -> Forecast.Verdict.UNKNOWN;
        };
    }
}

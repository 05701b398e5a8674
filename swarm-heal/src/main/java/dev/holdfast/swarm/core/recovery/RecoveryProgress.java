package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery.Phase;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How far this host's quorum recovery has come. The status, the findings and the history all describe a recovery from
 * this record, so they cannot disagree. No rule depends on it. Like the {@link Recovery} itself, it is derived from the
 * journal and from Docker's state, so it is also known after a restart of the agent.
 *
 * <p>The phases are CHECK, FORCE, HOLD, SNAPSHOT, RESTART, ACTIVATE and DONE, in that order.
 *
 * @param phase the current phase; {@link Phase#DONE} once the Swarm has a leader and nothing is left to do now
 * @param detail what the phase is waiting for, or why it is blocked or has failed, as a clause without a final period
 * @param skipped the earlier phases that were passed over. A completed recovery has skipped {@link Phase#RESTART} if
 *     restarting Docker would have cost the quorum again, and returns to that phase later
 */
public record RecoveryProgress(Phase phase, State state, Optional<String> detail, List<Phase> skipped) {

    /** How long a step must keep failing to be reported. Steps often fail briefly while Docker elects a leader. */
    private static final Duration REPORT_FAILURE_AFTER = Duration.ofSeconds(10);

    /**
     * How long a recovery may wait for its next step before it is reported as blocked. Normal waits take up to two
     * minutes. Only the report depends on this time, so a longer wait, such as {@code Timing.WRITER_STOP}, continues.
     */
    private static final Duration STALL_TIME = Duration.ofMinutes(3);

    /** The state of the current phase. */
    public enum State implements LabeledEnum {
        /** The recovery is going as planned, which includes waiting for something. */
        NORMAL,
        /** The safety checks refuse to force a new cluster, or a later phase needs the operator. */
        BLOCKED,
        /** Docker did not force a new cluster, and the Swarm still has no leader. */
        FAILED
    }

    /** Returns whether the host is forcing or has forced a new cluster. */
    public boolean hasForced() {
        return phase != Phase.CHECK && state != State.FAILED;
    }

    /** Returns whether the host has forced a new cluster, but cannot complete the recovery by itself. */
    public boolean isIncomplete() {
        return hasForced() && state == State.BLOCKED;
    }

    /**
     * Returns the progress, or empty if this host is not recovering the Swarm and has not done so recently.
     *
     * @param forcePlan the current plan of the rule that forces a new cluster
     * @param holdPlan the current plan of {@link HoldRule}
     * @param recoverPlan the current plan of {@link RecoverRule}
     */
    public static Optional<RecoveryProgress> of(World world, Plan forcePlan, Plan holdPlan, Plan recoverPlan) {
        if (Recovery.isRunning(Action.FORCE, world)) {
            return upToForce(Phase.FORCE, State.NORMAL, Optional.empty());
        }
        Optional<RecoveryProgress> afterForce =
                Recovery.of(world).flatMap(recovery -> afterForce(recovery, holdPlan, recoverPlan));
        if (afterForce.isPresent()) {
            return afterForce;
        }
        if (world.hasLeader()) {
            // If a force was interrupted, it may be unknown whether it took effect, and therefore whether Docker needs
            // a restart. No repairs follow such a force, so the operator has to decide.
            return Recovery.isInDoubt(world)
                    ? upToForce(Phase.FORCE, State.BLOCKED, Optional.of(Reason.RESULT_UNKNOWN.text()))
                    : Optional.empty();
        }
        Optional<String> failure = findForceFailure(world);
        if (failure.isPresent()) {
            return upToForce(Phase.FORCE, State.FAILED, failure);
        }
        if (!world.docker().is(SwarmState.NO_LEADER) || forcePlan.reason() == Reason.NOT_MASTER) {
            return Optional.empty();
        }
        if (!world.policy().forcesAutomatically()) {
            String detail = "the policy is " + world.policy().label() + ", so the recovery waits for an operator";
            return upToForce(Phase.CHECK, State.BLOCKED, Optional.of(detail));
        }
        State state = forcePlan instanceof Plan.Refuse ? State.BLOCKED : State.NORMAL;
        return upToForce(Phase.CHECK, state, explainWait(forcePlan));
    }

    /** Returns the progress after a successful force, or empty if that recovery no longer explains Docker's state. */
    private static Optional<RecoveryProgress> afterForce(Recovery recovery, Plan holdPlan, Plan recoverPlan) {
        if (isRestartLeftToOperator(recovery)) {
            Optional<String> blocker = recovery.findRestartBlocker().map(Plan::explanation);
            return reached(Phase.RESTART, State.BLOCKED, blocker, recovery);
        }
        Phase phase = visiblePhase(recovery);
        Optional<String> failingStep = findFailingStep(recovery);
        if (failingStep.isPresent()) {
            return reached(phase, State.BLOCKED, failingStep, recovery);
        }
        if (isQuiet(recovery) && shouldBeProceeding(recovery)) {
            return reached(phase, State.BLOCKED, Optional.of(describeStall(recovery, recoverPlan)), recovery);
        }
        if (!recovery.world().hasLeader()) {
            String detail = "waiting for Docker to " + (phase == Phase.RESTART ? "start and " : "") + "elect a leader";
            return awaitsLeader(recovery)
                    ? reached(phase, State.NORMAL, Optional.of(detail), recovery)
                    : Optional.empty();
        }
        if (isComplete(recovery)) {
            return reached(Phase.DONE, State.NORMAL, Optional.empty(), recovery);
        }
        if (phase == Phase.DONE) {
            // No step is due, but the completion cannot be confirmed right now.
            return Optional.empty();
        }
        Plan plan = phase == Phase.HOLD || phase == Phase.ACTIVATE ? holdPlan : recoverPlan;
        return reached(phase, State.NORMAL, explainWait(plan), recovery);
    }

    /** Returns the error of the latest attempt to force a new cluster, unless there has been a leader since then. */
    private static Optional<String> findForceFailure(World world) {
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> force.failed()
                        && force.endedAt().isYoungerThan(Outcomes.MAX_AGE, world.now())
                        && world.docker().leaderSeenAt().isBefore(force.endedAt()))
                .map(ActionHistory.Entry::message);
    }

    /** A recovery passes over the RESTART phase if Holdfast cannot restart Docker, although the restart is still needed. */
    private static boolean isRestartLeftToOperator(Recovery recovery) {
        return recovery.phase().isAfter(Phase.RESTART)
                && recovery.hasInspectedDaemon()
                && (recovery.world().hasLeader() || recovery.hasLeftNodeStopped())
                && recovery.needsRestart();
    }

    /** Describes the latest failure, if the steps have been failing without a break for the {@link #REPORT_FAILURE_AFTER}. */
    private static Optional<String> findFailingStep(Recovery recovery) {
        List<ActionHistory.Entry> failures = recovery.steps().entries().reversed().stream()
                .filter(step -> step.wasExecuted() && Recovery.STEP_ACTIONS.contains(step.action()))
                .takeWhile(ActionHistory.Entry::failed)
                .toList();
        if (recovery.phase() == Phase.DONE || failures.isEmpty()) {
            return Optional.empty();
        }
        ActionHistory.Entry latest = failures.getFirst();
        ActionHistory.Entry earliest = failures.getLast();
        if (earliest.endedAt()
                .isYoungerThan(REPORT_FAILURE_AFTER, recovery.world().now())) {
            return Optional.empty();
        }
        return Optional.of("the " + latest.action().label() + " step failed: " + latest.message());
    }

    /**
     * Returns whether nothing has happened for the {@link #STALL_TIME}. A new state of Docker, for example after an
     * operator has restarted it, counts as progress too.
     */
    private static boolean isQuiet(Recovery recovery) {
        World world = recovery.world();
        return recovery.lastProgress().hasReachedAge(STALL_TIME, world.now())
                && world.docker().lastPoll().stream()
                        .anyMatch(poll -> poll.unchangedSince().hasReachedAge(STALL_TIME, world.now()));
    }

    private static String describeStall(Recovery recovery, Plan recoverPlan) {
        String stall = "there has been no progress for " + STALL_TIME.toMinutes() + " minutes";
        Optional<String> wait = explainWait(recoverPlan);
        if (wait.isPresent()) {
            return stall + " (" + wait.get() + ")";
        }
        return recovery.world().hasLeader() ? stall : stall + ", and Docker reports no leader";
    }

    /** Returns whether the recovery is unfinished, and has no good reason to wait. */
    private static boolean shouldBeProceeding(Recovery recovery) {
        if (!recovery.world().hasLeader()) {
            return awaitsLeader(recovery);
        }
        // Once other managers are back, the restart may be deferred for as long as it would cost the quorum. That is
        // only a problem if it leaves this node drained.
        boolean staysDrained = recovery.isDrained() && !recovery.hasTried(Action.ACTIVATE);
        return recovery.phase() != Phase.DONE && (recovery.world().docker().isSoleManager() || staysDrained);
    }

    private static boolean isComplete(Recovery recovery) {
        return recovery.hasInspectedDaemon()
                && !Recovery.isInProgress(recovery.world())
                && !recovery.isDrained()
                && !recovery.willRestartSoon();
    }

    /**
     * Returns whether the missing leader is a result of the recovery. If there was still a leader long after the latest
     * step, or if the last phase has begun, the Swarm has lost its quorum again instead.
     */
    private static boolean awaitsLeader(Recovery recovery) {
        return !recovery.hasTried(Action.ACTIVATE)
                && recovery.world()
                        .docker()
                        .leaderSeenAt()
                        .isBefore(recovery.lastProgress().plus(Timing.STEP));
    }

    /**
     * Returns the phase that the operator sees. {@link Recovery#phase} depends on the nodes, which Docker does not list
     * without a leader. Two steps interrupt the leader, so the phase is then RESTART if Holdfast has begun to restart
     * Docker, and otherwise FORCE.
     */
    private static Phase visiblePhase(Recovery recovery) {
        if (recovery.world().hasLeader()) {
            return recovery.phase();
        }
        return recovery.hasTried(Action.RESTART_DOCKER) || Recovery.isRunning(Action.RESTART_DOCKER, recovery.world())
                ? Phase.RESTART
                : Phase.FORCE;
    }

    private static Optional<String> explainWait(Plan plan) {
        boolean isWaiting = plan instanceof Plan.Wait || plan instanceof Plan.Refuse;
        return isWaiting ? Optional.of(plan.explanation()) : Optional.empty();
    }

    private static Optional<RecoveryProgress> upToForce(Phase phase, State state, Optional<String> detail) {
        return Optional.of(new RecoveryProgress(phase, state, detail, List.of()));
    }

    private static Optional<RecoveryProgress> reached(
            Phase phase, State state, Optional<String> detail, Recovery recovery) {
        List<Phase> skipped = Stream.of(Phase.values())
                .filter(earlier -> phase.isAfter(earlier) && recovery.hasSkipped(earlier))
                .toList();
        return Optional.of(new RecoveryProgress(phase, state, detail, skipped));
    }
}

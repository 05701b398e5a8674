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
 * <p>The phases are CHECK, FORCE, HOLD, SNAPSHOT, RESTART, ACTIVATE and DONE, in that order. The first of these
 * situations that applies determines the progress:
 *
 * <ol>
 *   <li>The call to force a new cluster is running: FORCE, normal.
 *   <li>A new cluster was forced, but a later step needs the operator: that step's phase, blocked.
 *   <li>A new cluster was forced, and the later steps are under way or complete: the current phase, normal.
 *   <li>The last attempt has failed, or its result is unknown: FORCE, failed or blocked.
 *   <li>This host is responsible for a Swarm without a leader: CHECK, blocked if a safety check refuses.
 * </ol>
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
            return Optional.of(upToForce(Phase.FORCE, State.NORMAL, Optional.empty()));
        }
        return Recovery.of(world)
                .flatMap(recovery ->
                        whileBlocked(recovery, recoverPlan).or(() -> whileProceeding(recovery, holdPlan, recoverPlan)))
                .or(() -> afterUnsuccessfulForce(world))
                .or(() -> whileChecking(world, forcePlan));
    }

    private static Optional<RecoveryProgress> whileChecking(World world, Plan forcePlan) {
        if (!world.docker().is(SwarmState.NO_LEADER) || forcePlan.reason() == Reason.NOT_MASTER) {
            return Optional.empty();
        }
        if (!world.policy().forcesAutomatically()) {
            String detail = "the policy is " + world.policy().label() + ", so the recovery waits for an operator";
            return Optional.of(upToForce(Phase.CHECK, State.BLOCKED, Optional.of(detail)));
        }
        State state = forcePlan instanceof Plan.Refuse ? State.BLOCKED : State.NORMAL;
        return Optional.of(upToForce(Phase.CHECK, state, explainWait(forcePlan)));
    }

    /** Returns the progress if the latest attempt to force a new cluster has failed, or if its result is unknown. */
    private static Optional<RecoveryProgress> afterUnsuccessfulForce(World world) {
        if (world.hasLeader()) {
            // If a force was interrupted, it may be unknown whether it took effect, and therefore whether Docker needs
            // a restart. No repairs follow such a force, so the operator has to decide.
            return Recovery.isInDoubt(world)
                    ? Optional.of(upToForce(Phase.FORCE, State.BLOCKED, Optional.of(Reason.RESULT_UNKNOWN.text())))
                    : Optional.empty();
        }
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> force.failed() && force.endedAt().isYoungerThan(Outcomes.MAX_AGE, world.now()))
                // If there has been a leader since then, the failure belongs to an earlier loss of the quorum.
                .filter(force -> world.docker().leaderSeenAt().isBefore(force.endedAt()))
                .map(force -> upToForce(Phase.FORCE, State.FAILED, Optional.of(force.message())));
    }

    /** Returns the progress if a restart is left to the operator, a step keeps failing, or the recovery has stalled. */
    private static Optional<RecoveryProgress> whileBlocked(Recovery recovery, Plan recoverPlan) {
        World world = recovery.world();
        // A recovery passes over the RESTART phase if Holdfast cannot restart Docker, so a restart that is left to the
        // operator shows as one that is still needed in a later phase.
        boolean isRestartLeftOver = recovery.phase().isAfter(Phase.RESTART)
                && recovery.hasInspectedDaemon()
                && (world.hasLeader() || recovery.hasLeftNodeStopped())
                && recovery.needsRestart();
        if (isRestartLeftOver) {
            Optional<String> blocker = recovery.findRestartBlocker().map(Plan::explanation);
            return Optional.of(afterForce(Phase.RESTART, State.BLOCKED, blocker, recovery));
        }
        return findFailingStep(recovery)
                .or(() -> findStall(recovery, recoverPlan))
                .map(obstacle -> afterForce(visiblePhase(recovery), State.BLOCKED, Optional.of(obstacle), recovery));
    }

    /** Describes the latest failure, if the steps have been failing without a break for the {@link #REPORT_FAILURE_AFTER}. */
    private static Optional<String> findFailingStep(Recovery recovery) {
        List<ActionHistory.Entry> failures = recovery.steps().entries().reversed().stream()
                .filter(step -> step.wasExecuted() && Recovery.STEP_ACTIONS.contains(step.action()))
                .takeWhile(ActionHistory.Entry::failed)
                .toList();
        if (recovery.phase() == Phase.DONE
                || failures.isEmpty()
                || failures.getLast()
                        .endedAt()
                        .isYoungerThan(REPORT_FAILURE_AFTER, recovery.world().now())) {
            return Optional.empty();
        }
        ActionHistory.Entry latest = failures.getFirst();
        return Optional.of("the " + latest.action().label() + " step failed: " + latest.message());
    }

    /** Describes the stall, if nothing has happened for the {@link #STALL_TIME} although the recovery is unfinished. */
    private static Optional<String> findStall(Recovery recovery, Plan recoverPlan) {
        World world = recovery.world();
        // A new state of Docker, for example after an operator has restarted it, counts as progress too.
        boolean isQuiet = recovery.lastProgress().hasReachedAge(STALL_TIME, world.now())
                && world.docker().lastPoll().stream()
                        .anyMatch(poll -> poll.unchangedSince().hasReachedAge(STALL_TIME, world.now()));
        if (!isQuiet || !shouldBeProceeding(recovery)) {
            return Optional.empty();
        }
        String cause = explainWait(recoverPlan)
                .map(wait -> " (" + wait + ")")
                .orElse(world.hasLeader() ? "" : ", and Docker reports no leader");
        return Optional.of("there has been no progress for " + STALL_TIME.toMinutes() + " minutes" + cause);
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

    private static Optional<RecoveryProgress> whileProceeding(Recovery recovery, Plan holdPlan, Plan recoverPlan) {
        Phase phase = visiblePhase(recovery);
        if (!recovery.world().hasLeader()) {
            String detail = "waiting for Docker to " + (phase == Phase.RESTART ? "start and " : "") + "elect a leader";
            return Optional.of(afterForce(phase, State.NORMAL, Optional.of(detail), recovery))
                    .filter(_ -> awaitsLeader(recovery));
        }
        if (isComplete(recovery)) {
            return Optional.of(afterForce(Phase.DONE, State.NORMAL, Optional.empty(), recovery));
        }
        if (phase == Phase.DONE) {
            // No step is due, but the completion cannot be confirmed right now.
            return Optional.empty();
        }
        Plan plan = phase == Phase.HOLD || phase == Phase.ACTIVATE ? holdPlan : recoverPlan;
        return Optional.of(afterForce(phase, State.NORMAL, explainWait(plan), recovery));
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
        return Optional.of(plan.explanation()).filter(_ -> plan instanceof Plan.Wait || plan instanceof Plan.Refuse);
    }

    private static RecoveryProgress upToForce(Phase phase, State state, Optional<String> detail) {
        return new RecoveryProgress(phase, state, detail, List.of());
    }

    private static RecoveryProgress afterForce(Phase phase, State state, Optional<String> detail, Recovery recovery) {
        List<Phase> skipped = Stream.of(Phase.values())
                .filter(earlier -> phase.isAfter(earlier) && recovery.hasSkipped(earlier))
                .toList();
        return new RecoveryProgress(phase, state, detail, skipped);
    }
}

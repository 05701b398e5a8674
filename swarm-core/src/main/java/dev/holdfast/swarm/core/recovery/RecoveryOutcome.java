package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Outcomes;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Describes how this host's latest forced recovery has ended, for the findings and the history. No rule depends on it.
 * Like the {@link Recovery} itself, it is derived from the journal and from Docker's state, so it is also known after
 * a restart of the agent.
 */
public sealed interface RecoveryOutcome {

    /**
     * How long a step must keep failing before that is reported. Steps often fail briefly while Docker elects a leader.
     * This does not affect when or how often a step is retried.
     */
    Duration RETRY_TIME = Duration.ofSeconds(10);

    /**
     * How long a recovery may wait for its next step before it is reported as stalled. Normal waits take up to two
     * minutes. Only the report depends on this time, so a longer wait, such as {@code Timing.WRITER_STOP}, continues.
     */
    Duration STALL_TIME = Duration.ofMinutes(3);

    /**
     * The Swarm has a leader, and no step is left to do now.
     *
     * @param restartDeferred whether Docker has not been restarted, because that would have cost the quorum again
     */
    record Completed(Timestamp at, boolean restartDeferred) implements RecoveryOutcome {}

    /** Docker did not force a new cluster, and the Swarm still has no leader. */
    record Failed(String error) implements RecoveryOutcome {}

    /** Docker has forced a new cluster, but a later step keeps failing or is left to the operator. */
    record Incomplete(String obstacle) implements RecoveryOutcome {}

    /** Docker has forced a new cluster and no step fails, but nothing has happened for the {@link #STALL_TIME}. */
    record Stalled() implements RecoveryOutcome {}

    /** Returns the outcome, or empty if there was no recent recovery, or if it is still under way. */
    static Optional<RecoveryOutcome> of(World world) {
        if (world.history().running().stream().anyMatch(entry -> entry.action() == Action.FORCE)) {
            return Optional.empty();
        }
        Optional<Recovery> recovery = Recovery.of(world);
        if (recovery.isPresent()) {
            return findObstacle(recovery.get(), world)
                    .<RecoveryOutcome>map(Incomplete::new)
                    .or(() -> Optional.of(new Stalled()).filter(_ -> isStalled(recovery.get(), world)))
                    .or(() -> findCompletion(recovery.get(), world));
        }
        if (world.hasLeader()) {
            // If a force was interrupted, it may be unknown whether it took effect, and therefore whether Docker needs
            // a restart. No repairs follow such a force, so the operator has to decide.
            return Optional.<RecoveryOutcome>of(new Incomplete(Reason.RESULT_UNKNOWN.text()))
                    .filter(_ -> Recovery.isInDoubt(world));
        }
        return world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> force.failed() && force.endedAt().isYoungerThan(Outcomes.MAX_AGE, world.now()))
                // If there has been a leader since then, the failure belongs to an earlier loss of the quorum.
                .filter(force -> world.docker().leaderSeenAt().isBefore(force.endedAt()))
                .map(force -> new Failed(force.message()));
    }

    /** Returns what keeps the recovery from finishing: a restart that is left to the operator, or a failing step. */
    private static Optional<String> findObstacle(Recovery recovery, World world) {
        Recovery.Phase phase = recovery.phase();
        // A recovery skips the RESTART phase if Holdfast cannot restart Docker, so a restart that is left to the
        // operator shows as one that is still needed in a later phase.
        if (phase == Recovery.Phase.ACTIVATE || phase == Recovery.Phase.DONE) {
            // "Stuck" describes Docker, which has stopped its Swarm node and cannot start it again. It is unrelated to
            // Stalled, which describes a recovery without progress.
            boolean restartIsDue =
                    knowsDaemon(world) && (world.hasLeader() || recovery.isStuck()) && recovery.needsRestart();
            if (restartIsDue) {
                return recovery.findRestartBlocker().map(Plan::explanation);
            }
        }
        return phase == Recovery.Phase.DONE ? Optional.empty() : findFailingStep(recovery, world);
    }

    /** Describes the latest failure, if the steps have been failing without a break for the {@link #RETRY_TIME}. */
    private static Optional<String> findFailingStep(Recovery recovery, World world) {
        List<ActionHistory.Entry> failures = recovery.steps().entries().reversed().stream()
                .filter(step -> step.wasExecuted() && Recovery.STEP_ACTIONS.contains(step.action()))
                .takeWhile(ActionHistory.Entry::failed)
                .toList();
        if (failures.isEmpty() || failures.getLast().endedAt().isYoungerThan(RETRY_TIME, world.now())) {
            return Optional.empty();
        }
        ActionHistory.Entry latest = failures.getFirst();
        return Optional.of("the " + latest.action().label() + " step failed: " + latest.message());
    }

    /** Returns whether nothing has happened for the {@link #STALL_TIME}, although the recovery is unfinished. */
    private static boolean isStalled(Recovery recovery, World world) {
        // A new state of Docker, for example after an operator has restarted it, counts as progress too.
        boolean isQuiet = recovery.lastProgress().hasReachedAge(STALL_TIME, world.now())
                && world.docker().lastPoll().stream()
                        .anyMatch(poll -> poll.unchangedSince().hasReachedAge(STALL_TIME, world.now()));
        if (!isQuiet) {
            return false;
        }
        boolean hasActivated = recovery.hasTried(Action.ACTIVATE);
        if (!world.hasLeader()) {
            // If there was still a leader long after the latest step, the current outage is a new one.
            return !hasActivated
                    && world.docker()
                            .leaderSeenAt()
                            .isBefore(recovery.lastProgress().plus(Timing.STEP));
        }
        // For the sole manager, any unfinished phase is a stall. Once other managers are back, the restart may be
        // deferred for as long as it would cost the quorum. The wait is then only a stall if this node is still drained
        // and no activation has been tried.
        return recovery.phase() != Recovery.Phase.DONE
                && (world.docker().isSoleManager() || (recovery.isDrained() && !hasActivated));
    }

    private static Optional<RecoveryOutcome> findCompletion(Recovery recovery, World world) {
        if (!world.hasLeader()
                || !knowsDaemon(world)
                || Recovery.isInProgress(world)
                || recovery.isDrained()
                || recovery.willRestartSoon()) {
            return Optional.empty();
        }
        // The last step makes this node active again, unless the node did not have to be drained.
        Timestamp end = recovery.steps().executed(Action.ACTIVATE).stream()
                .filter(step ->
                        step.succeeded() && step.operation().nodeIds().stream().anyMatch(world::isOwnNode))
                .map(ActionHistory.Entry::endedAt)
                .findFirst()
                .orElse(world.now());
        return Optional.of(new Completed(end, recovery.needsRestart()));
    }

    /** Whether Docker has already restarted is only known once the daemon has been inspected. */
    private static boolean knowsDaemon(World world) {
        return world.successfulResult(new Query.InspectDaemon()).isPresent();
    }
}

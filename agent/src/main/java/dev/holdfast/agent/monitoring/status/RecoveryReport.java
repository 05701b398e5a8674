package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The progress of a quorum recovery on the host that performs it, from the safety checks to the end of the {@link
 * Recovery}.
 *
 * @param forced whether the safety checks are over, and the host is forcing or has forced a new cluster
 * @param steps all steps, in order; exactly one is running or blocked
 */
public record RecoveryReport(boolean forced, List<Step> steps) {
    /** If the Swarm has no leader this long after the latest step, it has lost its quorum again. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(90);

    /** The state of a step. */
    public enum State implements LabeledEnum {
        DONE,
        /** The step was not needed. */
        SKIPPED,
        RUNNING,
        /** The recovery cannot continue by itself. */
        BLOCKED,
        @JsonEnumDefaultValue
        PENDING
    }

    /**
     * One step.
     *
     * @param detail what the step is waiting for, or why it is blocked
     */
    public record Step(String title, State state, Optional<String> detail) {}

    private enum Stage {
        CHECK("Run the safety checks"),
        FORCE("Force a new cluster"),
        HOLD("Drain or pause the affected nodes"),
        SNAPSHOT("Write a Raft snapshot"),
        RESTART("Restart Docker"),
        ACTIVATE("Reactivate the node");

        private final String title;

        Stage(String title) {
            this.title = title;
        }
    }

    /** Returns the progress of this host's recovery, or empty if it is not recovering the Swarm. */
    static Optional<RecoveryReport> of(Round round) {
        World world = round.world();
        if (world.history().running().stream().anyMatch(entry -> entry.action() == Action.FORCE)) {
            return Optional.of(atStage(Stage.FORCE, State.RUNNING, Optional.empty(), ActionHistory.EMPTY));
        }
        return Recovery.of(world)
                .flatMap(recovery -> afterForce(recovery, round))
                .or(() -> beforeForce(round));
    }

    private static Optional<RecoveryReport> beforeForce(Round round) {
        Plan plan = round.plan(Rules.FORCE);
        if (!round.world().docker().is(SwarmState.NO_LEADER) || plan.reason() == Reason.NOT_MASTER) {
            return Optional.empty();
        }
        RecoveryPolicy policy = round.world().policy();
        if (!policy.forcesAutomatically()) {
            String detail = "The policy is " + policy.label() + ", so the recovery waits for an operator.";
            return Optional.of(atStage(Stage.CHECK, State.BLOCKED, Optional.of(detail), ActionHistory.EMPTY));
        }
        State state = plan instanceof Plan.Refuse ? State.BLOCKED : State.RUNNING;
        Optional<String> detail = plan instanceof Plan.Act ? Optional.empty() : explain(plan);
        return Optional.of(atStage(Stage.CHECK, state, detail, ActionHistory.EMPTY));
    }

    private static Optional<RecoveryReport> afterForce(Recovery recovery, Round round) {
        Plan plan = round.plan(Rules.RECOVER);
        if (plan instanceof Plan.Refuse) {
            return Optional.of(atStage(Stage.RESTART, State.BLOCKED, explain(plan), recovery.steps()));
        }
        if (!round.world().hasLeader()) {
            return withoutLeader(recovery);
        }
        return switch (recovery.phase()) {
            case AWAIT_HOLDS -> running(Stage.HOLD, explainWait(round.plan(Rules.HOLD)), recovery);
            case SNAPSHOT -> running(Stage.SNAPSHOT, explainWait(plan), recovery);
            case RESTART -> running(Stage.RESTART, explainWait(plan), recovery);
            case AWAIT_RESTART -> running(Stage.RESTART, Optional.of("Waiting for Docker to start."), recovery);
            case ACTIVATE -> running(Stage.ACTIVATE, explainWait(round.plan(Rules.HOLD)), recovery);
            case DONE -> Optional.empty();
        };
    }

    /**
     * Infers the current step from the journal. {@link Recovery#phase} cannot be used here, because it depends on the
     * nodes, which Docker does not list without a leader.
     */
    private static Optional<RecoveryReport> withoutLeader(Recovery recovery) {
        World world = recovery.world();
        boolean restarting =
                recovery.steps().lastExecuted(Action.RESTART_DOCKER).isPresent()
                        || world.history().running().stream()
                                .anyMatch(entry -> entry.action() == Action.RESTART_DOCKER);
        if (hasSucceeded(Action.ACTIVATE, recovery.steps())
                || recovery.lastProgress().hasReachedAge(LEADER_TIMEOUT, world.now())) {
            return Optional.empty();
        }
        return restarting
                ? running(Stage.RESTART, Optional.of("Waiting for Docker to start and elect a leader."), recovery)
                : running(Stage.FORCE, Optional.of("Waiting for Docker to elect a leader."), recovery);
    }

    private static Optional<RecoveryReport> running(Stage stage, Optional<String> detail, Recovery recovery) {
        return Optional.of(atStage(stage, State.RUNNING, detail, recovery.steps()));
    }

    /**
     * Returns the report in which the current stage has the given state, and the others are done, skipped or pending.
     */
    private static RecoveryReport atStage(Stage current, State state, Optional<String> detail, ActionHistory history) {
        List<Step> steps = Stream.of(Stage.values())
                .map(stage -> stage == current
                        ? new Step(stage.title, state, detail)
                        : new Step(stage.title, stateOf(stage, current, history), Optional.empty()))
                .toList();
        return new RecoveryReport(current != Stage.CHECK, steps);
    }

    private static State stateOf(Stage stage, Stage current, ActionHistory history) {
        if (stage.compareTo(current) > 0) {
            return State.PENDING;
        }
        boolean skipped = switch (stage) {
            case HOLD -> !hasSucceeded(Action.DRAIN, history) && !hasSucceeded(Action.PAUSE, history);
            case SNAPSHOT -> !hasSucceeded(Action.SNAPSHOT, history);
            default -> false;
        };
        return skipped ? State.SKIPPED : State.DONE;
    }

    private static boolean hasSucceeded(Action action, ActionHistory history) {
        return history.executed(action).stream().anyMatch(ActionHistory.Entry::succeeded);
    }

    private static Optional<String> explainWait(Plan plan) {
        return plan instanceof Plan.Wait || plan instanceof Plan.Refuse ? explain(plan) : Optional.empty();
    }

    private static Optional<String> explain(Plan plan) {
        String text = plan.explanation();
        return Optional.of(Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".");
    }
}

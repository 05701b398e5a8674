package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes the calls that change the Swarm, each with a line in the journal and in the log before and after it. */
final class RepairRunner {

    /** Pause after a failed or refused call. */
    static final Duration PAUSE = Duration.ofSeconds(30);

    private static final Duration MAX_PAUSE = Duration.ofMinutes(10);
    private static final int MAX_DOUBLINGS = 10;

    private final Journal journal;
    private final SwarmAdministration administration;
    private final HealClock clock;

    private int failedJoins;
    private volatile BooleanSupplier observing = () -> false;

    RepairRunner(Journal journal, SwarmAdministration administration, HealClock clock) {
        this.journal = journal;
        this.administration = administration;
        this.clock = clock;
    }

    void setObserving(BooleanSupplier policyIsObserve) {
        observing = policyIsObserve;
    }

    boolean isObserving() {
        return observing.getAsBoolean();
    }

    /** Under policy observe the agent still brings back a node that it took out itself. */
    boolean isAllowed(Plan.Act act) {
        return !isObserving() || act.reason() == Reason.REJOINING;
    }

    /**
     * Makes a call, unless the policy has become observe since the plan was made, or the journal can't be written.
     *
     * @return null if it was made and succeeded; only the next poll shows its effect
     */
    synchronized Keeper.@Nullable Obstacle perform(Plan.Act act, Function<SwarmAdministration, ApiReply<String>> call) {
        if (!isAllowed(act)) {
            return pauseWith(new Plan.Refuse(Reason.POLICY_OBSERVE, ""), PAUSE);
        }
        ApiReply<String> reply =
                journal.perform(act, () -> isAllowed(act) ? call.apply(administration) : new ApiReply.NotAsked<>());
        boolean succeeded = reply instanceof ApiReply.Ok<String>;
        if (act.action() == Action.JOIN) {
            failedJoins = succeeded ? 0 : failedJoins + 1;
        }
        if (succeeded) {
            return null;
        }
        return pauseWith(
                new Plan.Refuse(Reason.CALL_FAILED, act.action().label() + "; " + reply.text()),
                act.action() == Action.JOIN ? pauseBeforeNextJoin() : PAUSE);
    }

    /** {@return an obstacle that replaces the action with this plan during the pause} */
    Keeper.Obstacle pauseWith(Plan plan, Duration pause) {
        return new Keeper.Obstacle(plan, clock.nanos() + pause.toNanos());
    }

    /** Doubles the pause after each failed join. If the leader can't connect back, each try leaves a node entry. */
    private Duration pauseBeforeNextJoin() {
        long pause = PAUSE.toNanos() << Math.clamp(failedJoins - 1L, 0, MAX_DOUBLINGS);
        return Duration.ofNanos(Math.min(pause, MAX_PAUSE.toNanos()));
    }

    long nanos() {
        return clock.nanos();
    }

    StateFolder folder() {
        return journal.folder();
    }

    Journal journal() {
        return journal;
    }
}

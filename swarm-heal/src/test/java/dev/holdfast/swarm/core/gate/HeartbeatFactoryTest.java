package dev.holdfast.swarm.core.gate;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests for how long an agent's report announces a cluster-wide action, which makes the other agents wait. */
class HeartbeatFactoryTest {

    /** How long a cluster-wide action stays announced after it has ended. */
    private static final int SETTLE_SECONDS = 30;

    private static final Plan.Act RESTART = new Plan.Act(
            new Operation.RestartDocker(Set.of(), List.of(), Optional.empty()),
            Reason.OVERLAY_PARTITIONED,
            RequiredPolicy.AT_LEAST_MANUAL);

    private final WorldBuilder builder = new WorldBuilder().withLeader(leader(1), manager(2), manager(3));

    @Test
    void announcesActionForAsLongAsItRuns() {
        builder.recordAction(RESTART, Result.RUNNING).runSeconds(3 * SETTLE_SECONDS);

        assertThat(announcedAction()).contains(Action.RESTART_DOCKER);
    }

    @Test
    void doesNotAnnounceCanceledAction() {
        builder.recordAction(RESTART, Result.CANCELED);

        assertThat(announcedAction()).isEmpty();
    }

    @Test
    void announcesInterruptedActionUntilClusterHasSettled() {
        builder.recordAction(RESTART, Result.UNKNOWN).restartAgent();

        builder.runSeconds(SETTLE_SECONDS - 1);
        assertThat(announcedAction()).contains(Action.RESTART_DOCKER);

        builder.runSeconds(1);
        assertThat(announcedAction()).isEmpty();
    }

    private Optional<Action> announcedAction() {
        return HeartbeatFactory.create("a1", builder.world()).healing().intent();
    }
}

package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the log lines for results. The nodes m1 to m3 are named host1 to host3, and service s1 is named web. */
class PlanLogTest {
    private final World world = createWorld();

    private static World createWorld() {
        WorldBuilder builder = new WorldBuilder().withLeader(leader(1), manager(2), manager(3));
        RuleFixtures.deploy(builder, new ServiceBuilder("web").id("s1").build(), "m1");
        return builder.runSeconds(20).world();
    }

    static Stream<Arguments> activities() {
        return Stream.of(
                Arguments.of(new Operation.Pause(List.of("m2")), "pausing node host2"),
                Arguments.of(new Operation.Drain(List.of("m3", "m2"), Set.of()), "draining nodes host2, host3"),
                Arguments.of(new Operation.Activate("m2"), "reactivating node host2"),
                Arguments.of(new Operation.StartService("s1"), "restarting service web"),
                Arguments.of(new Operation.StartService("deleted"), "restarting service deleted"),
                Arguments.of(new Operation.StartContainer("0123456789abcdef"), "starting container 0123456789ab"),
                Arguments.of(new Operation.Remove("m2"), "removing node m2"));
    }

    @ParameterizedTest
    @MethodSource("activities")
    void namesTheAffectedObject(Operation operation, String activity) {
        assertThat(PlanLog.lineForResult(operation, Result.FAILURE, "timed out", world))
                .isEqualTo("Swarm: An error occurred while Holdfast was " + activity + ": timed out");
    }

    @Test
    void distinguishesAResultThatWasDeterminedAfterward() {
        Plan.Act act = new Plan.Act(new Operation.Activate("m2"), Reason.HOLDS_ENDED, RequiredPolicy.ANY, "host2");
        ActionHistory.Entry entry = ActionHistory.Entry.begin(1, act, world.now())
                .end(Result.SUCCESS, "inferred from Docker's state", world.now());
        assertThat(PlanLog.lineForLateResult(entry, world))
                .isEqualTo("Swarm: Holdfast has determined the result of reactivating node host2: success"
                        + " (inferred from Docker's state)");
    }
}

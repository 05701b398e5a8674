package dev.holdfast.swarm.core.gate;

import static dev.holdfast.swarm.core.rules.Rules.HOLD;
import static dev.holdfast.swarm.core.rules.Rules.PIN;
import static dev.holdfast.swarm.core.rules.Rules.RECOVER;
import static dev.holdfast.swarm.core.rules.Rules.REJOIN;
import static dev.holdfast.swarm.core.rules.Rules.RESTORE_CONTAINERS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class RoundTest {
    private static final Plan.Act ADD_PIN = act(new Operation.Pin(List.of()));
    private static final Plan.Act PAUSE = act(new Operation.Pause(List.of("n2")));
    private static final Plan.Act ACTIVATE = act(new Operation.Activate("n2"));
    private static final Plan.Act DRAIN = act(new Operation.Drain(List.of("n1"), Set.of()));
    private static final Plan.Act START = act(new Operation.StartContainer("c1"));
    private static final Plan.Act STOP = act(new Operation.StopContainer("c2"));
    private static final Map<Rules, Plan.Act> STARTING = Map.of(RESTORE_CONTAINERS, START);

    static Stream<Arguments> turns() {
        return Stream.of(
                row("nothing to do", Map.of(), Map.of(), null),
                row("the first rule wins", Map.of(), Map.of(HOLD, PAUSE, RECOVER, DRAIN), RECOVER),
                row("a pin overtakes a start", STARTING, Map.of(PIN, ADD_PIN), PIN),
                row("a pause overtakes a start", STARTING, Map.of(HOLD, PAUSE), HOLD),
                row("an activation waits for a start", STARTING, Map.of(HOLD, ACTIVATE), null),
                row("a pause stays behind a waiting drain", STARTING, Map.of(HOLD, PAUSE, RECOVER, DRAIN), null),
                row(
                        "a pause overtakes a waiting start",
                        Map.of(REJOIN, STOP),
                        Map.of(RESTORE_CONTAINERS, START, HOLD, PAUSE),
                        HOLD),
                row("a pin waits for a drain", Map.of(RECOVER, DRAIN), Map.of(PIN, ADD_PIN), null),
                row("a pin waits for a pause", Map.of(HOLD, PAUSE), Map.of(PIN, ADD_PIN), null),
                row("a running action does not begin again", STARTING, Map.of(), null));
    }

    @ParameterizedTest
    @MethodSource("turns")
    void choosesNextAction(Map<Rules, Plan.Act> running, Map<Rules, Plan.Act> admitted, Optional<Rules> expected) {
        World world = World.initial(
                new FakeClock().timestamp(), ReconcilerFixture.config(RecoveryPolicy.GUARDED), PersistentState.INITIAL);
        Round round = Round.evaluate(world, Gate.ALL).withPlans(admitted).withPlans(running);

        assertThat(round.findNextToRun(running)).isEqualTo(expected);
    }

    private static Arguments row(
            String name, Map<Rules, Plan.Act> running, Map<Rules, Plan.Act> admitted, @Nullable Rules expected) {
        return Arguments.argumentSet(name, running, admitted, Optional.ofNullable(expected));
    }

    private static Plan.Act act(Operation operation) {
        return new Plan.Act(operation, Reason.RECOVERING, RequiredPolicy.ANY);
    }
}

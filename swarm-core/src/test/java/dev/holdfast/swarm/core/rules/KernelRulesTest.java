package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Question;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KernelRulesTest {

    private static final Endpoint SECOND = new Endpoint("10.0.0.2", 2377);

    private final ForcedHost host = new ForcedHost();

    @ParameterizedTest
    @CsvSource(textBlock = """
            # name, seconds until it is made anew, policy, tries
            vx-001001-k3x9a, 100, GUARDED, 1
            vx-001001-k3x9a,   8, GUARDED, 0
            vx-001001-k3x9a, 100, OBSERVE, 0
            vx-office,       100, GUARDED, 0
            """)
    void onlyAnEnginesLinkThatStaysIsRemoved(String name, int lifetime, HealMode policy, int tries) {
        host.result = Result.FAILURE;
        host.scene.policy(policy);
        for (int second = 0; second < 39; second++) {
            host.scene
                    .fact(new Question.LinksDown(), Map.of(second / lifetime, name))
                    .fact(new Question.LinkDown(second / lifetime), true);
            host.run(1);
        }
        assertThat(host.count(Action.REMOVE_LINK)).isEqualTo(tries);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # stalled, answers, policy, seconds, resets
            true,  true,  GUARDED,    2,  1
            false, true,  GUARDED,  100,  0
            true,  false, GUARDED,  100,  0
            true,  true,  OBSERVE,  100,  0
            true,  true,  GUARDED,   60,  2
            true,  true,  GUARDED, 3600, 20
            true,  true,  GUARDED, 3610, 21
            """)
    void onlyAStalledConnectionToAManagerThatAnswersIsReset(
            boolean stalled, boolean answers, HealMode policy, int seconds, int resets) {
        host.scene
                .policy(policy)
                .engine(SwarmState.ELECTING)
                .fact(new Question.Stalled(), stalled ? Set.of(SECOND) : Set.of())
                .fact(new Question.Connect(SECOND), answers);
        assertThat(host.run(seconds).count(Action.RECONNECT)).isEqualTo(resets);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # here,     second,     third,      resets of the connection to the second
            NO_LEADER,  NO_LEADER,  HAS_LEADER, 0
            NO_LEADER,  NO_LEADER,  NO_LEADER,  1
            NO_LEADER,  HAS_LEADER, NO_LEADER,  1
            HAS_LEADER, NO_LEADER,  HAS_LEADER, 1
            """)
    void managersThatWereLeftOutReachTheLeaderFirst(SwarmState here, SwarmState second, SwarmState third, int resets) {
        host.scene
                .engine(here)
                .hears(Scene.report(2, second, null))
                .hears(Scene.report(3, third, null))
                .fact(new Question.Stalled(), Set.of(SECOND))
                .fact(new Question.Connect(SECOND), true);
        assertThat(host.run(1).count(Action.RECONNECT)).isEqualTo(resets);
    }
}

package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the two rules that repair the kernel's network state: {@link RemoveLinkRule} deletes VXLAN links that Docker
 * has leaked, and {@link ReconnectRule} resets stalled TCP connections to other managers. The agent runs on m1, one of
 * three managers. It acts in the policy {@code GUARDED}, and only reports in {@code OBSERVE}.
 */
class KernelRulesTest {

    /** A link that has been down for this long counts as leaked. */
    private static final int LEAKED_AFTER_SECONDS = 10;

    private static final int REMOVAL_BACKOFF_SECONDS = 30;
    private static final Endpoint M2_ENDPOINT = new Endpoint("10.0.0.2", 2377);

    private final RecoveryFixture host = new RecoveryFixture();

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case,                     link name,       seconds until it is recreated, policy, removal attempts
            leaked link,                vx-001001-k3x9a, 100, GUARDED, 1
            short-lived link,           vx-001001-k3x9a,   8, GUARDED, 0
            observe policy,               vx-001001-k3x9a, 100, OBSERVE, 0
            not a link of Docker,       vx-office,       100, GUARDED, 0
            """)
    void removesOnlyDockerLinksThatStayDown(
            String description, String name, int lifetime, RecoveryPolicy policy, int attempts) {
        // The stubbed link never disappears, so the removal fails. The test ends just before the retry.
        host.actionResult = Result.FAILURE;
        host.builder.withPolicy(policy);
        for (int second = 0; second < LEAKED_AFTER_SECONDS + REMOVAL_BACKOFF_SECONDS - 1; second++) {
            // A recreated link has a new interface index.
            int linkIndex = second / lifetime;
            host.builder
                    .stub(new Query.ListDownLinks(), Map.of(linkIndex, name))
                    .stub(new Query.CheckLinkDown(linkIndex), true);
            host.runSeconds(1);
        }
        assertThat(host.count(Action.REMOVE_LINK)).isEqualTo(attempts);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case,                      stalled, accepts new connections, policy, seconds to run, resets
            manager is back,             true,  true,  GUARDED,    2,  1
            connection works,            false, true,  GUARDED,  100,  0
            manager is still away,       true,  false, GUARDED,  100,  0
            observe policy,                true,  true,  OBSERVE,  100,  0
            one reset per 30 seconds,    true,  true,  GUARDED,   60,  2
            at most 20 resets per hour,  true,  true,  GUARDED, 3600, 20
            next hour allows more,       true,  true,  GUARDED, 3610, 21
            """)
    void resetsStalledConnectionToReachableManagerWithinRateLimit(
            String description,
            boolean stalled,
            boolean acceptsConnections,
            RecoveryPolicy policy,
            int seconds,
            int resets) {
        host.builder
                .withPolicy(policy)
                .withDocker(SwarmState.ELECTING)
                .stub(new Query.FindStalledConnections(), stalled ? Set.of(M2_ENDPOINT) : Set.of())
                .stub(new Query.ProbeTcpPort(M2_ENDPOINT), acceptsConnections);
        assertThat(host.runSeconds(seconds).count(Action.RECONNECT)).isEqualTo(resets);
    }

    /** Two managers without a leader would only start elections between themselves, which delays their return. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, of m2, of m3, expected resets of the connection to m2
            NO_LEADER,  NO_LEADER,  HAS_LEADER, 0
            NO_LEADER,  NO_LEADER,  NO_LEADER,  1
            NO_LEADER,  HAS_LEADER, NO_LEADER,  1
            HAS_LEADER, NO_LEADER,  HAS_LEADER, 1
            """)
    void doesNotReconnectLeaderlessManagersWhileLeaderExistsElsewhere(
            SwarmState m1State, SwarmState m2State, SwarmState m3State, int resets) {
        host.builder
                .withDocker(m1State)
                .receiveReports(WorldBuilder.report(2, m2State))
                .receiveReports(WorldBuilder.report(3, m3State))
                .stub(new Query.FindStalledConnections(), Set.of(M2_ENDPOINT))
                .stub(new Query.ProbeTcpPort(M2_ENDPOINT), true);
        assertThat(host.runSeconds(1).count(Action.RECONNECT)).isEqualTo(resets);
    }
}

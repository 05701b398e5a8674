package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.SwarmAdministration.PlacedService;
import dev.holdfast.swarm.SwarmNode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes; the third has returned and lost its tasks at raft's index 20. */
class TaskRebalancePolicyTest {

    private static final List<SwarmNode> NODES = List.of(Looks.manager(1), Looks.manager(2), Looks.manager(3));

    private static PlacedService service(int replicas, long version, Map<String, Integer> running) {
        return Looks.placed("s1", "web", replicas, false, false, version, running, Map.of("n3", 20L));
    }

    private static String plan(PlacedService... services) {
        Plan plan = TaskRebalancePolicy.decide(NODES, List.of(services), _ -> "");
        return plan.kind() + " " + plan.reasonLabel();
    }

    @ParameterizedTest
    @CsvSource({
        "2, 1, 0, 10, rebalance host-idle",
        "2, 0, 0, 10, rebalance host-idle",
        // Nothing is gained, or it is there already.
        "1, 1, 0, 10, nothing-to-do as-it-should-be",
        "1, 0, 0, 10, nothing-to-do as-it-should-be",
        "2, 1, 1, 10, nothing-to-do as-it-should-be",
        // Somebody has updated it since.
        "2, 1, 0, 21, nothing-to-do as-it-should-be"
    })
    void aServiceComesBackOnceToAHostThatItLost(int first, int second, int third, long version, String plan) {
        Map<String, Integer> running = new java.util.HashMap<>(Map.of("n1", first, "n2", second, "n3", third));
        running.values().removeIf(count -> count == 0);
        assertThat(plan(service(first + second + third, version, running))).isEqualTo(plan);
    }

    @Test
    void whatIsNotWholeOrMustNotRunTwiceIsLeftAlone() {
        assertThat(plan(service(4, 10, Map.of("n1", 2, "n2", 1)))).isEqualTo("nothing-to-do as-it-should-be");
        assertThat(plan(Looks.placed("s1", "db", 3, true, false, 10, Map.of("n1", 2, "n2", 1), Map.of("n3", 20L))))
                .isEqualTo("nothing-to-do as-it-should-be");
    }

    @Test
    void oneServiceAtATime() {
        PlacedService updating = Looks.placed("s2", "api", 2, false, true, 30, Map.of("n1", 1), Map.of());
        assertThat(plan(service(3, 10, Map.of("n1", 2, "n2", 1)), updating))
                .isEqualTo("nothing-to-do change-under-way");
    }

    @Test
    void aHostWhereItNeverRanMayBeForbidden() {
        assertThat(plan(Looks.placed("s1", "web", 3, false, false, 10, Map.of("n1", 2, "n2", 1), Map.of("n2", 20L))))
                .isEqualTo("nothing-to-do as-it-should-be");
    }
}

package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.cluster.Placements;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.plan.Plan;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes that last changed at raft's index 10. The third has returned. */
class TaskRebalancePolicyTest {

    private static final List<SwarmNode> NODES = List.of(Looks.manager(1), Looks.manager(2), Looks.manager(3));
    private static final String NOTHING = "nothing-to-do as-it-should-be";

    private static SwarmService web(int replicas, long version, boolean once, boolean changing) {
        Map<String, String> labels = Map.of("holdfast.once", Boolean.toString(once));
        return new SwarmService("web", "web", replicas, labels, List.of(), version, changing, false, false);
    }

    private static String plan(Placements.Service... services) {
        Plan plan = TaskRebalancePolicy.decide(NODES, Looks.placements(services), _ -> "");
        return plan.kind() + " " + plan.reasonLabel();
    }

    /** A host that has joined under a new id has no record of the tasks that it lost, so none is needed. */
    @ParameterizedTest
    @CsvSource({
        "n1 n1 n2, 5, rebalance host-idle",
        "n1 n1, 5, rebalance host-idle",
        // Nothing is gained, or it is there already.
        "n1 n2, 5, nothing-to-do as-it-should-be",
        "n1, 5, nothing-to-do as-it-should-be",
        "n1 n1 n2 n3, 5, nothing-to-do as-it-should-be",
        // Somebody has updated it since.
        "n1 n1 n2, 11, nothing-to-do as-it-should-be"
    })
    void aServiceComesBackOnceToAHostThatItLost(String nodes, long version, String plan) {
        String[] tasks = nodes.split(" ", -1);
        assertThat(plan(Looks.service(web(tasks.length, version, false, false), List.of(), tasks)))
                .isEqualTo(plan);
    }

    @Test
    void aSingleTaskMovesOnlyIfThatEvensTheLoad() {
        assertThat(plan(Looks.service("a", "n1"), Looks.service("b", "n1"), Looks.service("c", "n2")))
                .isEqualTo("rebalance host-idle");
        assertThat(plan(
                        Looks.service("a", "n1"),
                        Looks.service("b", "n1"),
                        Looks.service("c", "n2"),
                        Looks.service("d", "n3")))
                .isEqualTo(NOTHING);
    }

    @Test
    void whatIsNotWholeOrMustNotRunTwiceIsLeftAlone() {
        assertThat(plan(Looks.service(web(4, 5, false, false), List.of(), "n1", "n1", "n2")))
                .isEqualTo(NOTHING);
        assertThat(plan(Looks.service(web(3, 5, true, false), List.of(), "n1", "n1", "n2")))
                .isEqualTo(NOTHING);
    }

    @Test
    void oneServiceAtATime() {
        assertThat(plan(Looks.service("api", "n1", "n1"), Looks.service(web(2, 30, false, true), List.of(), "n2")))
                .isEqualTo("nothing-to-do change-under-way");
    }

    @Test
    void aHostThatItsConstraintsForbidIsNotIdle() {
        assertThat(plan(Looks.service(web(3, 5, false, false), List.of("node.id != n3"), "n1", "n1", "n2")))
                .isEqualTo(NOTHING);
    }
}

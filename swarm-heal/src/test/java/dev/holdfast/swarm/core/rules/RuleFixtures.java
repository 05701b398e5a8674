package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;

/**
 * Helpers that the tests of the rules share: they prepare a {@link WorldBuilder}, and summarize plans for assertions.
 */
public final class RuleFixtures {
    private RuleFixtures() {}

    /** Returns the facts of the default cluster, but with another id. */
    static ClusterFacts clusterWithId(String id) {
        ClusterFacts base = WorldBuilder.CLUSTER;
        return new ClusterFacts(id, base.autolock(), base.dataPathPort(), base.trustRoot(), base.forceRotate());
    }

    /** Returns the facts of the default cluster, but without its CA certificate. */
    static ClusterFacts clusterWithoutCa() {
        ClusterFacts base = WorldBuilder.CLUSTER;
        return new ClusterFacts(
                base.id(), base.autolock(), base.dataPathPort(), /* trustRoot= */ Optional.empty(), base.forceRotate());
    }

    /** Returns the container c1 of task t1, which belongs to the given service and runs on node m1. */
    public static TaskContainer localContainer(String service, boolean paused) {
        return new TaskContainer(
                "c1",
                "t1",
                service,
                service,
                "m1",
                paused,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ false,
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
    }

    static WorldBuilder worldWithoutServices() {
        Workload workload = new Workload(List.of(), List.of(), /* includesEndedTasks= */ true);
        return new WorldBuilder().stub(new Query.ListServices(), new ApiReply.Ok<>(workload));
    }

    /** Makes the given service the only one in the Swarm, with one task on the given node. */
    static void deploy(WorldBuilder builder, SwarmService service, String nodeId) {
        SwarmTask task = new TaskBuilder("t", service.id()).nodeId(nodeId).build();
        Workload workload = new Workload(List.of(service), List.of(task), /* includesEndedTasks= */ true);
        builder.stub(new Query.ListServices(), new ApiReply.Ok<>(workload));
    }

    /**
     * Returns the plan's kind, its target if it has one, and its reason, for example {@code demote m3
     * stale-node-entry}.
     */
    static String summarize(Plan plan) {
        Plan proposed = plan instanceof Plan.WouldAct would ? would.act() : plan;
        String target = proposed instanceof Plan.Act act ? act.subject() : "";
        return (plan.kind() + " " + target).strip() + " " + plan.reasonLabel();
    }
}

package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Creates the action that forces a new cluster, for tests that only need to find it in the journal. */
public final class ForceFixtures {
    private ForceFixtures() {}

    /**
     * Returns the action that runs {@code docker swarm init --force-new-cluster} on host 1 of a {@link WorldBuilder}.
     *
     * @param lostNodes the IDs of the nodes that were unreachable
     * @param pins the placement constraints that must follow, to keep services with their data
     */
    public static Plan.Act forceOnHost1(Set<String> lostNodes, List<Operation.ServicePin> pins) {
        ForceRequest request = new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 0, Optional.empty());
        Operation.Force force = new Operation.Force(
                request,
                /* nodeId= */ Optional.of("m1"),
                /* epoch= */ 1,
                /* daemonRunId= */ Optional.of("first"),
                lostNodes,
                /* tasks= */ Set.of(),
                pins,
                /* hasUnnamedVolumes= */ false,
                /* emptiedServices= */ Optional.of(List.of()));
        return new Plan.Act(force, Reason.QUORUM_LOST, RequiredPolicy.GUARDED);
    }
}

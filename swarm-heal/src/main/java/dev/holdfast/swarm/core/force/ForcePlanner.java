package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.StoppedTasks;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Builds the plan for a forced recovery that {@link ForceConditions} has allowed. Besides the request to Docker, the
 * plan records what the later steps of the recovery need: the lost nodes, the local tasks that will be stopped, and the
 * placement constraints (pins) that keep services with their data.
 */
final class ForcePlanner {
    private ForcePlanner() {}

    static Plan plan(World world, Reason reason, String evidence) {
        // AdvertiseAddressUsable is one of the conditions and cannot be overridden, so it has accepted the address.
        if (!(AdvertiseAddressUsable.chooseAddress(world).orElse(null)
                instanceof AdvertiseAddress.Usable(InetAddress address))) {
            throw new IllegalStateException("no condition has checked the advertise address");
        }
        ForceRequest request = new ForceRequest(address, world.swarmPort(), world.cluster());
        Optional<String> daemonRunId =
                world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::runId);
        List<String> emptiedServices = world.recoveryLosses().services();
        Operation.Force force = new Operation.Force(
                request,
                world.nodeId(),
                nextEpoch(world),
                daemonRunId,
                Outage.lostNodes(world),
                StoppedTasks.localTaskIds(world),
                DataSafety.pinsForForce(world),
                /* hasUnnamedVolumes= */ !emptiedServices.isEmpty(),
                Optional.of(emptiedServices));
        RequiredPolicy requiredPolicy = reason == Reason.OPERATOR_REQUEST ? RequiredPolicy.ANY : RequiredPolicy.GUARDED;
        return new Plan.Act(
                force, reason, requiredPolicy, evidence + "; the advertise address is " + address.getHostAddress());
    }

    /**
     * Returns the epoch for a new forced recovery. The epoch counts the cluster's forced recoveries. The result exceeds
     * every epoch that this host has had, so that the new Raft state can be distinguished from the state that it
     * replaces.
     */
    private static long nextEpoch(World world) {
        long knownEpoch = Math.max(
                world.stateVersion().epoch(),
                world.persistentState()
                        .nodeRoles()
                        .ownNode()
                        .map(OwnNode::epoch)
                        .orElse(0L));
        long lastForcedEpoch =
                world.history().lastForce().map(Operation.Force::epoch).orElse(0L);
        return Math.min(1 + Math.max(knownEpoch, lastForcedEpoch), StateVersion.MAX_EPOCH);
    }
}

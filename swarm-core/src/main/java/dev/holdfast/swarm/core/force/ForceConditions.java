package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether this host may force, that is, run {@code docker swarm init --force-new-cluster}. A force is
 * allowed only if every {@link ForceCondition} holds; otherwise the first failing condition supplies the plan.
 *
 * <p>The conditions err on the side of waiting: without a quorum the services keep running, but a wrong force
 * destroys the cluster.
 */
public final class ForceConditions {

    /** All conditions, in evaluation order. */
    public static final List<ForceCondition> ALL = List.of(
            new HostIsMaster(),
            new NoManualRepairNeeded(),
            new LeaderLost(),
            new NobodySeesLeader(),
            new NotAutolocked(),
            new BackoffElapsed(),
            new HoldElapsed(),
            new BootGraceElapsed(),
            new NoQuorumAlive(),
            new NoManagerHidden(),
            new ManagersAreStable(),
            new NotRestoredFromBackup(),
            new RaftStateIsNewest(),
            new OnlyOneMasterHeals(),
            new WitnessesAnswer(),
            new AdvertiseAddressUsable(),
            new DataStaysWithServices(),
            new WorthTheOutage());

    private ForceConditions() {}

    /**
     * The result of one condition, for the status output.
     *
     * @param description the requirement, as text for the operator
     * @param objection the plan to follow instead of a force; empty if the condition holds
     */
    public record Evaluation(String description, Optional<Plan> objection) {}

    /** Returns the objection of the first failing condition, or a force if all conditions hold. */
    public static Plan decide(List<ForceCondition> conditions, World world) {
        for (ForceCondition condition : conditions) {
            Optional<Plan> objection = condition.findObjection(world);
            if (objection.isPresent()) {
                return objection.get();
            }
        }
        return planForce(world, Reason.QUORUM_LOST, describeEvidence(world));
    }

    /**
     * Returns the plan for {@code holdfast heal now}. The request skips every {@link OverridableCondition}, but not
     * the conditions that prevent damage. For example, if broken managers still accept connections, the operator
     * must first stop Docker on them.
     */
    public static Plan decideOnOperatorRequest(List<ForceCondition> conditions, World world) {
        String overridden =
                findOverriddenObjections(world).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String detail = describeEvidence(world) + (overridden.isEmpty() ? "" : "; overruled: " + overridden);
        return objections(conditions, world, condition -> !(condition instanceof OverridableCondition))
                .findFirst()
                .orElseGet(() -> planForce(world, Reason.OPERATOR_REQUEST, detail));
    }

    private static Stream<Plan> objections(
            List<ForceCondition> conditions, World world, Predicate<ForceCondition> selector) {
        return conditions.stream().filter(selector).flatMap(condition -> condition.findObjection(world).stream());
    }

    /** Returns the current objections that {@code holdfast heal now} overrides. */
    public static List<Plan> findOverriddenObjections(World world) {
        // NobodySeesLeader and NoQuorumAlive are not overridable, but are less strict for an operator's request. They
        // count as overridden if they object only without the request.
        World withoutRequest = world.update(new Observation.OperatorRequested(OperatorRequest.IDLE));
        return objections(
                        ALL,
                        withoutRequest,
                        condition -> condition instanceof OverridableCondition
                                || condition.findObjection(world).isEmpty())
                .toList();
    }

    /** Evaluates every condition in order, without stopping at the first objection. */
    public static List<Evaluation> evaluateAll(World world) {
        return ALL.stream()
                .map(condition -> new Evaluation(condition.description(), condition.findObjection(world)))
                .toList();
    }

    private static Plan planForce(World world, Reason reason, String evidence) {
        // AdvertiseAddressUsable is one of the conditions and cannot be overridden, so it has accepted the address.
        if (!(AdvertiseAddressUsable.chooseAddress(world).orElse(null)
                instanceof AdvertiseAddress.Usable(InetAddress address))) {
            throw new IllegalStateException("no condition asks for the address");
        }
        ForceRequest request = new ForceRequest(address, ownRaftPort(world), world.cluster());
        Optional<String> daemonRunId =
                world.successfulResult(new Query.InspectDaemon()).flatMap(DaemonInfo::runId);
        boolean hasUnnamedVolumes = world.containers().stream().anyMatch(TaskContainer::hasAnonymousVolume);
        Operation.Force force = new Operation.Force(
                request,
                world.nodeId(),
                nextEpoch(world),
                daemonRunId,
                Outage.lostNodes(world),
                StoppedTasks.localTaskIds(world),
                DataSafety.pinsForForce(world),
                hasUnnamedVolumes);
        return new Plan.Act(force, reason, evidence + "; advertising " + address.getHostAddress());
    }

    private static int ownRaftPort(World world) {
        List<Manager> listedByDocker = world.docker().snapshot().orElseThrow().managers();
        return Stream.concat(world.managers().stream(), listedByDocker.stream())
                .filter(manager -> manager.id().equals(world.nodeId()))
                .flatMap(manager -> manager.endpoint().stream())
                .map(Endpoint::port)
                .findFirst()
                .orElse(Endpoint.SWARM_PORT);
    }

    /**
     * Returns the epoch (a counter of the cluster's forces) for a new force. It exceeds every epoch that this host
     * has had, so that the forced Raft state can be told from the state that it replaces.
     */
    private static long nextEpoch(World world) {
        long knownEpoch = Math.max(
                world.stateVersion().epoch(),
                world.persistentState().nodeRoles().ownNode().epoch());
        long lastForcedEpoch =
                world.history().lastForce().map(Operation.Force::epoch).orElse(0L);
        return Math.min(1 + Math.max(knownEpoch, lastForcedEpoch), StateVersion.MAX_EPOCH);
    }

    private static String describeEvidence(World world) {
        List<String> parts = new ArrayList<>(List.of(NoQuorumAlive.describeCounts(world)));
        for (Witness witness : world.config().heal().effectiveWitnesses()) {
            world.result(new Query.ProbeWitness(witness)).ifPresent(answer -> parts.add(answer.detail()));
        }
        parts.add(Outage.of(world, world.docker().leaderSeenAt()).describe());
        return String.join("; ", parts);
    }
}

package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.FenceChecks;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Decides whether this host may force a new cluster. That is allowed only if every {@link ForceCondition} holds;
 * otherwise the first failing condition supplies the plan.
 *
 * <p>The conditions err on the side of waiting: without a quorum the services keep running, but a wrong forced recovery
 * interrupts them and splits the cluster.
 */
public final class ForceConditions {

    /** All conditions, in evaluation order. */
    public static final List<ForceCondition> ALL = List.of(
            new HostIsMaster(),
            new NoManualRepairNeeded(),
            new LeaderLost(),
            new NotYielding(),
            new NobodySeesLeader(),
            new NotAutolocked(),
            new BackoffElapsed(),
            new RecoveryDelayElapsed(),
            new BootGraceElapsed(),
            new NoQuorumAlive(),
            new NoManagerHidden(),
            new ManagersAreStable(),
            new NotRestoredFromBackup(),
            new RaftStateIsNewest(),
            new OnlyOneMasterHeals(),
            new WitnessesAnswer(),
            new AdvertiseAddressUsable(),
            new CanQuarantine(),
            new DataStaysWithServices(),
            new WorthTheOutage(),
            new LostManagersAreOff());

    private ForceConditions() {}

    /**
     * The result of one condition, for the status output.
     *
     * @param description the requirement, as text for the operator
     * @param objection the plan to follow instead of a forced recovery; empty if the condition holds
     */
    public record Evaluation(String description, Optional<Plan> objection) {}

    /** Returns the objection of the first failing condition, or a forced recovery if all conditions hold. */
    public static Plan decide(List<ForceCondition> conditions, World world) {
        for (ForceCondition condition : conditions) {
            Optional<Plan> objection = condition.findObjection(world);
            if (objection.isPresent()) {
                return objection.get();
            }
        }
        return ForcePlanner.plan(world, Reason.QUORUM_LOST, describeEvidence(world));
    }

    /**
     * Returns the plan for {@code holdfast heal now}. The request skips every {@link OverridableCondition}, but not
     * the conditions that prevent damage. For example, if broken managers still accept connections, the operator
     * must first stop Docker on them.
     */
    public static Plan decideOnOperatorRequest(List<ForceCondition> conditions, World world) {
        String overridden =
                findOverriddenObjections(world).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String detail = describeEvidence(world) + (overridden.isEmpty() ? "" : "; overridden: " + overridden);
        for (ForceCondition condition : conditions) {
            if (condition instanceof OverridableCondition) {
                continue;
            }
            Optional<Plan> objection = condition.findObjection(world);
            if (objection.isPresent()) {
                return objection.get();
            }
        }
        return ForcePlanner.plan(world, Reason.OPERATOR_REQUEST, detail);
    }

    /** Returns the current objections that {@code holdfast heal now} overrides. */
    public static List<Plan> findOverriddenObjections(World world) {
        // NobodySeesLeader and NoQuorumAlive are not overridable, but are less strict for an operator's request. They
        // count as overridden if they object only without the request.
        World withoutRequest = world.update(new Observation.OperatorRequested(OperatorRequest.IDLE));
        List<Plan> overridden = new ArrayList<>();
        for (ForceCondition condition : ALL) {
            boolean passesWithRequest = condition instanceof OverridableCondition
                    || condition.findObjection(world).isEmpty();
            if (passesWithRequest) {
                condition.findObjection(withoutRequest).ifPresent(overridden::add);
            }
        }
        return List.copyOf(overridden);
    }

    /** Evaluates every condition in order, without stopping at the first objection. */
    public static List<Evaluation> evaluateAll(World world) {
        return ALL.stream()
                .map(condition -> new Evaluation(condition.description(), condition.findObjection(world)))
                .toList();
    }

    private static String describeWitness(Witness.ProbeResult probe) {
        boolean answered = probe.outcome() == Witness.Outcome.ANSWERED;
        return (answered ? "the witness " : "the witness check failed: ") + probe.detail();
    }

    private static String describeEvidence(World world) {
        List<String> parts = new ArrayList<>(List.of(NoQuorumAlive.describeCounts(world)));
        for (Witness witness : world.config().heal().effectiveWitnesses()) {
            world.result(new Query.ProbeWitness(witness))
                    .map(ForceConditions::describeWitness)
                    .ifPresent(parts::add);
        }
        if (world.transientState()
                .fenceChecks()
                .latest()
                .filter(FenceChecks.Attempt::isConfirmed)
                .isPresent()) {
            parts.add("the fence check confirmed that the lost managers are powered off");
        }
        parts.add(Outage.of(world, world.docker().leaderSeenAt()).describe());
        return String.join("; ", parts);
    }
}

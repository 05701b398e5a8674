package dev.holdfast.swarm;

import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.services.ServiceHealth;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The status of healing. Immutable.
 *
 * @param state null before the first poll of the engine, and when healing is disabled
 * @param stateDetail the state as text, with the engine's own message
 * @param fault why the engine cannot be asked; null unless the state is {@link SwarmState#DOCKER_DOWN}
 * @param stateSince since when every poll had this state; null if {@code state} is null
 * @param observedAt when the engine was last polled; null if {@code state} is null
 * @param mode the active policy
 * @param master whether this host is MASTER
 * @param plan the latest decision
 * @param waitingUntil when the decision can change at the earliest; null unless the plan is to wait
 * @param attempts force calls that count towards {@code max-attempts} now
 * @param forces force calls of this process by result; every result is present
 * @param refusals refusals of this process by reason; absent is zero
 * @param nodeId this node's id in the Swarm, empty if none
 * @param clusterId empty if not known
 * @param managers the managers last known: of the last leader, or else of the engine's own list
 * @param leader null if there is none, or this node may not know it
 * @param configuredMode the policy of the configuration
 * @param modeSince since when an operator overrides the policy; null if not overridden
 * @param stateVersion how new this node's copy of the cluster is
 * @param outage what the services have lost since there is no leader; null unless this host is MASTER and has no leader
 * @param services their health; null without a leader
 * @param cure the plan for what this agent's force has left broken
 * @param cures how often this process ran each action; absent is zero
 * @param diagnosis a known problem of this node and its fix, or null
 * @param conditions the conditions for a force and their results; empty unless this host is MASTER and has no leader
 * @param lastForce the latest force call, also of an earlier run; null if there is none on record
 * @param runningServices the ids of the services that have a container here; null on a manager with a leader, and if unknown
 */
public record HealStatus(
        @Nullable SwarmState state,
        String stateDetail,
        @Nullable ConnectionFault fault,
        @Nullable Instant stateSince,
        @Nullable Instant observedAt,
        HealMode mode,
        boolean master,
        Plan plan,
        @Nullable Instant waitingUntil,
        int attempts,
        Map<ForceResult, Long> forces,
        Map<Reason, Long> refusals,
        String nodeId,
        String clusterId,
        List<Manager> managers,
        @Nullable Manager leader,
        HealMode configuredMode,
        @Nullable Instant modeSince,
        @Nullable LastForce lastForce,
        StateVersion stateVersion,
        @Nullable Outage outage,
        @Nullable ServiceHealth services,
        Plan cure,
        Map<Action, Journal.Count> cures,
        @Nullable BrokenNodeDiagnosis diagnosis,
        List<Conditions.Checked> conditions,
        @Nullable Set<String> runningServices) {

    /**
     * A force call.
     *
     * @param at when it ended
     * @param result null if its end is not on record
     */
    public record LastForce(Instant at, @Nullable ForceResult result) {}

    /** {@return a copy with the current policy and MASTER state} A poll can take 20 s without a leader. */
    HealStatus withLatest(HealMode activeMode, HealMode configured, @Nullable Instant since, boolean masterNow) {
        boolean same = masterNow == master;
        Plan fresh = masterNow ? new Plan.Wait(Reason.FIRST_LOOK, "", 0) : new Plan.Nothing(Reason.NOT_MASTER, "");
        return new HealStatus(
                state,
                stateDetail,
                fault,
                stateSince,
                observedAt,
                activeMode,
                masterNow,
                same ? plan : fresh,
                same ? waitingUntil : null,
                attempts,
                forces,
                refusals,
                nodeId,
                clusterId,
                managers,
                leader,
                configured,
                since,
                lastForce,
                stateVersion,
                outage,
                services,
                cure,
                cures,
                diagnosis,
                conditions,
                runningServices);
    }

    public HealStatus {
        forces = Map.copyOf(forces);
        refusals = Map.copyOf(refusals);
        managers = List.copyOf(managers);
        cures = Map.copyOf(cures);
        conditions = List.copyOf(conditions);
    }
}

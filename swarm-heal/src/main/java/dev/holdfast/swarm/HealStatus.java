package dev.holdfast.swarm;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.force.Conditions;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.Reconciler;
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
        Map<Action, HealStatus.Count> cures,
        @Nullable Diagnosis diagnosis,
        List<Conditions.Checked> conditions,
        @Nullable Set<String> runningServices) {

    /**
     * A force call.
     *
     * @param at when it ended
     * @param result null if its end is not on record
     */
    public record LastForce(Instant at, @Nullable ForceResult result) {}

    // TEMPORARY, all of this type.
    public static final List<Action> CURES = List.of(Action.RESTART_ENGINE);
    public static final List<Action> REPAIRS = List.of(Action.LEAVE);

    public record Count(long succeeded, long failed) {
        public static final Count NONE = new Count(0, 0);
    }

    public static HealStatus of(Reconciler loop) {
        Round round = loop.round();
        World w = round.world();
        SwarmSnapshot s = w.engine().snapshot();
        var poll = w.engine().poll();
        Plan plan = round.plan(Rules.FORCE);
        Moment set = w.settings().policySet();
        return new HealStatus(
                w.engine().state(),
                s == null ? "" : s.detail(),
                s == null ? null : s.fault(),
                poll == null ? null : poll.since().wall(),
                poll == null ? null : poll.seen().wall(),
                w.settings().heal().mode(),
                w.role().isMaster(),
                plan,
                plan instanceof Plan.Wait wait ? wait.until().wall() : null,
                0,
                Map.of(
                        ForceResult.SUCCESS,
                        loop.journal().counts().getOrDefault(new Journal.Outcome(Action.FORCE, Result.SUCCESS), 0L)),
                loop.refusals(),
                s == null ? "" : s.nodeId(),
                w.clusterId(),
                w.managers(),
                s == null ? null : s.leader().orElse(null),
                w.settings().configuredPolicy(),
                set == null ? null : set.wall(),
                null,
                w.memory().copy().version(),
                null,
                ServiceHealth.of(w).orElse(null),
                round.plan(Rules.RESTART_ENGINE),
                Map.of(),
                null,
                List.of(),
                null);
    }

    public HealStatus {
        forces = Map.copyOf(forces);
        refusals = Map.copyOf(refusals);
        managers = List.copyOf(managers);
        cures = Map.copyOf(cures);
        conditions = List.copyOf(conditions);
    }
}

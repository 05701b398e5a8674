package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Executes {@link ManagerCountPolicy} or {@link StaleNodePolicy}. */
final class ManagerCountKeeper implements Keeper {

    /** How long a node is not promoted after a demotion or a failed call. */
    static final Duration PROMOTION_BACKOFF = Duration.ofMinutes(10);

    private final Function<ManagerCountPolicy.Inputs, Plan> policy;
    private final Peers peers;
    private final RepairRunner repairs;
    private final Map<String, Long> backoffUntil = new HashMap<>();
    private NodeHistory history = NodeHistory.NONE;

    ManagerCountKeeper(Function<ManagerCountPolicy.Inputs, Plan> policy, Peers peers, RepairRunner repairs) {
        this.policy = policy;
        this.peers = peers;
        this.repairs = repairs;
    }

    @Override
    public Plan plan(Maintenance.Round round, ManagersConfig config) {
        long now = round.nowNanos();
        // Also while not MASTER, so that a new MASTER knows for how long a manager has been gone.
        history = history.after(round.snapshot());
        backoffUntil.values().removeIf(until -> until - now <= 0);
        Set<String> agentNodes = peers.heardWithin(SwarmSnapshot.MAX_AGE, now).stream()
                .map(AgentReport::nodeId)
                .filter(id -> !id.isEmpty())
                .collect(Collectors.toSet());
        return policy.apply(new ManagerCountPolicy.Inputs(
                config, round.master(), round.snapshot(), history, agentNodes, backoffUntil.keySet(), now));
    }

    @Override
    public @Nullable Obstacle act(Plan.Act act, ManagersConfig config) {
        boolean promotes = act.action() == Action.PROMOTE;
        Obstacle failed = repairs.perform(
                act,
                swarm -> act.action() == Action.REMOVE
                        ? swarm.removeNode(act.subject())
                        : swarm.setRole(act.subject(), promotes ? "manager" : "worker"));
        if (failed != null || !promotes) {
            backoffUntil.put(act.subject(), repairs.nanos() + PROMOTION_BACKOFF.toNanos());
        }
        return failed == null
                ? null
                : new Obstacle(
                        new Plan.Wait(Reason.BACKOFF, act.explanation(), failed.untilNanos()), failed.untilNanos());
    }
}

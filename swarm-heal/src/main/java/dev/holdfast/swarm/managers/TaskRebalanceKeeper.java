package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.cluster.Placements;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Executes {@link TaskRebalancePolicy}. */
final class TaskRebalanceKeeper implements Keeper {

    /** Interval between placement checks, and so between two rebalanced services. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    /** Pause before a service is rebalanced again, in case it can't run on that host. */
    private static final Duration REPEAT_PAUSE = Duration.ofDays(1);

    private final SwarmAdministration administration;
    private final RepairRunner repairs;
    private NodeHistory history = NodeHistory.NONE;
    private Plan latest = Plan.allWell();
    private final Map<String, Long> movedAtNanos = new HashMap<>();
    private @Nullable Long askedNanos;

    TaskRebalanceKeeper(SwarmAdministration administration, RepairRunner repairs) {
        this.administration = administration;
        this.repairs = repairs;
    }

    @Override
    public Plan plan(Maintenance.Round round, ManagersConfig config) {
        history = history.after(round.snapshot());
        movedAtNanos.values().removeIf(at -> round.nowNanos() - at >= REPEAT_PAUSE.toNanos());
        ManagerCountPolicy.Inputs in = new ManagerCountPolicy.Inputs(
                config, round.master(), round.snapshot(), history, Set.of(), Set.of(), round.nowNanos());
        if (!config.rebalance() || !TaskRebalancePolicy.isStable(in)) {
            latest = Plan.allWell();
            return latest;
        }
        Long asked = askedNanos;
        if (asked == null || round.nowNanos() - asked >= CHECK_INTERVAL.toNanos()) {
            askedNanos = round.nowNanos();
            latest = administration.placements() instanceof ApiReply.Ok<Placements>(var placements)
                    ? TaskRebalancePolicy.decide(round.snapshot().nodes(), placements, this::risk)
                    : new Plan.Nothing(Reason.ENGINE_NOT_READY, "");
        }
        return latest;
    }

    private String risk(String serviceId) {
        return movedAtNanos.containsKey(serviceId)
                ? "it was moved within the last day"
                : administration.moveRisk(serviceId).text();
    }

    @Override
    public @Nullable Obstacle act(Plan.Act act, ManagersConfig config) {
        latest = new Plan.Nothing(Reason.CHANGE_UNDER_WAY, act.detail());
        movedAtNanos.put(act.subject(), repairs.nanos());
        return repairs.perform(act, swarm -> swarm.reschedule(act.subject()));
    }
}

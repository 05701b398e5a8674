package dev.holdfast.agent.commands;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.Orders;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answers to {@code holdfast heal now}. */
public final class HealNow {
    private HealNow() {}

    /** Another manager, and whether it answers. */
    public record Other(String name, String answer) {}

    /** A precaution that the order overrides. */
    public record Overruled(String reason, String text) {}

    /** What it would do. */
    public record Preview(
            @Nullable SwarmState state,
            String detail,
            boolean wouldForce,
            @Nullable String advertise,
            String reason,
            String explanation,
            List<Other> managers,
            List<Overruled> overruled) {
        static Preview of(Orders.Preview preview) {
            World world = preview.world();
            SwarmSnapshot seen = world.engine().snapshot();
            Plan plan = preview.plan();
            return new Preview(
                    world.engine().state(),
                    seen == null ? "" : seen.detail(),
                    plan instanceof Plan.Act,
                    plan instanceof Plan.Act act && act.call() instanceof Call.Force force
                            ? force.request().advertiseAddress().getHostAddress()
                            : null,
                    plan.reasonLabel(),
                    plan.explanation(),
                    world.membership().others().stream()
                            .map(manager -> new Other(
                                    manager.displayName(),
                                    Evidence.answer(manager, world).label()))
                            .toList(),
                    preview.overruled().stream()
                            .map(one -> new Overruled(one.reasonLabel(), one.explanation()))
                            .toList());
        }
    }

    /**
     * What it did.
     *
     * @param result null if the engine was not called
     */
    public record Outcome(@Nullable String result, String detail, String reason, String explanation) {
        static Outcome of(Orders.Outcome outcome) {
            History.Entry entry = outcome.entry();
            Plan plan = outcome.plan();
            if (entry == null) {
                return new Outcome(null, "", plan.reasonLabel(), plan.explanation());
            }
            return entry.wasMade()
                    ? new Outcome(entry.result().label(), entry.answer(), plan.reasonLabel(), plan.explanation())
                    : new Outcome(null, "", entry.result().label(), entry.answer());
        }
    }
}

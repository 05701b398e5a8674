package dev.holdfast.agent.commands;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.Orders;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answers to {@code holdfast heal now}. */
public final class HealNow {
    private HealNow() {}

    /** Another manager, and whether it answers. */
    public record Other(String name, Evidence.Answer answer) {}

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
                            .map(manager -> new Other(manager.displayName(), Evidence.answer(manager, world)))
                            .toList(),
                    preview.overruled().stream()
                            .map(one -> new Overruled(one.reasonLabel(), one.explanation()))
                            .toList());
        }
    }

    /**
     * What it did.
     *
     * @param result {@link Result#CANCELLED} if the engine was not called
     */
    public record Outcome(Result result, boolean networkWorks, String detail) {
        static Outcome order(Orders orders) {
            Orders.Outcome outcome = orders.heal();
            History.Entry entry = outcome.entry();
            return entry == null
                    ? new Outcome(Result.CANCELLED, false, outcome.plan().withLabel())
                    : new Outcome(
                            entry.result(), entry.result() == Result.SUCCESS && orders.awaitNetwork(), entry.answer());
        }
    }
}

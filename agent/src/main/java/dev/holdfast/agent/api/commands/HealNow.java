package dev.holdfast.agent.api.commands;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.ManagerProbes;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.HealRequests;
import java.util.List;
import java.util.Optional;

/** The agent's responses to {@code holdfast heal now}, with which an operator requests a forced recovery. */
public final class HealNow {
    private HealNow() {}

    /** Another Swarm manager, and whether it is reachable. */
    public record OtherManager(String name, ManagerProbes.Liveness liveness) {}

    /** A safety check that blocks automatic recovery, but that the operator's request overrides. */
    public record OverriddenCondition(String reason, String text) {}

    /**
     * What the command would do, shown to the operator for confirmation.
     *
     * @param state the Swarm's state as the local Docker daemon reports it, once it has been polled
     * @param detail further information on that state
     * @param advertise the advertise address of the new cluster; empty unless {@code wouldForce} is true
     * @param reason the label of the reason for the decision
     * @param explanation the same reason as a sentence
     */
    public record Preview(
            Optional<SwarmState> state,
            String detail,
            boolean wouldForce,
            Optional<String> advertise,
            String reason,
            String explanation,
            List<OtherManager> managers,
            List<OverriddenCondition> overridden) {
        static Preview of(HealRequests.Preview preview) {
            World world = preview.world();
            Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
            Plan plan = preview.plan();
            Optional<String> advertise = Optional.empty();
            if (plan instanceof Plan.Act act && act.operation() instanceof Operation.Force force) {
                advertise = Optional.of(force.request().advertiseAddress().getHostAddress());
            }
            return new Preview(
                    world.docker().state(),
                    snapshot.map(SwarmSnapshot::detail).orElse(""),
                    plan instanceof Plan.Act,
                    advertise,
                    plan.reasonLabel(),
                    plan.explanation(),
                    world.membership().others().stream()
                            .map(manager ->
                                    new OtherManager(manager.displayName(), ManagerProbes.livenessOf(manager, world)))
                            .toList(),
                    preview.overridden().stream()
                            .map(condition -> new OverriddenCondition(condition.reasonLabel(), condition.explanation()))
                            .toList());
        }
    }

    /**
     * What the command did.
     *
     * @param result the result of the forced recovery; {@link Result#CANCELED} if Docker was never called
     * @param networkWorks whether the forced recovery succeeded and the overlay networks came up again
     * @param detail Docker's response, or the reason for the cancellation
     */
    public record Outcome(Result result, boolean networkWorks, String detail) {
        static Outcome healAndWait(HealRequests requests) {
            HealRequests.Outcome outcome = requests.heal();
            // Without an entry in the action history, no forced recovery was started, and the plan says why.
            if (outcome.entry().isEmpty()) {
                return new Outcome(
                        Result.CANCELED,
                        /* networkWorks= */ false,
                        outcome.plan().explanation());
            }
            ActionHistory.Entry entry = outcome.entry().get();
            boolean networkWorks = entry.result() == Result.SUCCESS && requests.awaitNetwork();
            return new Outcome(entry.result(), networkWorks, entry.message());
        }
    }
}

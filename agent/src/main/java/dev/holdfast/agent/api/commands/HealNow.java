package dev.holdfast.agent.api.commands;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.ManagerProbes;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.docker.OwnContainer;
import dev.holdfast.swarm.loop.HealRequests;
import dev.holdfast.swarm.loop.Reconciler;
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
     * @param losses sentences that name the containers and services that would lose their anonymous volumes
     */
    public record Preview(
            Optional<SwarmState> state,
            String detail,
            boolean wouldForce,
            Optional<String> advertise,
            String reason,
            String explanation,
            List<OtherManager> managers,
            List<OverriddenCondition> overridden,
            List<String> losses) {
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
                            .toList(),
                    world.recoveryLosses().describe());
        }
    }

    /** How far the recovery has got after a new cluster was forced. */
    public enum Progress implements LabeledEnum {
        /** The overlay networks are up again. */
        COMPLETE,
        /** Holdfast is about to restart Docker, which stops its container and every command that runs in it. */
        RESTART_DUE,
        /** Holdfast cannot restart Docker. */
        RESTART_BLOCKED,
        /** The overlay networks did not come up in time. */
        NETWORK_DOWN
    }

    /**
     * What the command did.
     *
     * @param result the result of the forced recovery; {@link Result#CANCELED} if Docker was never called
     * @param progress present if the result is a success
     * @param host the name of this host in the Swarm
     * @param detail Docker's response, or the reason for the cancellation or the blocked restart
     */
    public record Outcome(Result result, Optional<Progress> progress, String host, String detail) {
        static Outcome heal(Reconciler reconciler) {
            HealRequests.Outcome outcome = reconciler.healRequests().heal();
            World world = reconciler.world();
            String host = world.self().map(SwarmNode::name).orElse("This host");
            // Without an entry in the action history, no forced recovery was started, and the plan says why.
            Result result = outcome.entry().map(ActionHistory.Entry::result).orElse(Result.CANCELED);
            String detail = outcome.entry().map(ActionHistory.Entry::message).orElseGet(outcome.plan()::explanation);
            if (result != Result.SUCCESS) {
                return new Outcome(result, Optional.empty(), host, detail);
            }
            Optional<String> obstacle = Recovery.findRestartObstacle(world);
            Progress progress;
            if (obstacle.isPresent()) {
                progress = Progress.RESTART_BLOCKED;
            } else if (OwnContainer.exists()) {
                progress = Progress.RESTART_DUE;
            } else {
                progress = reconciler.healRequests().awaitNetwork() ? Progress.COMPLETE : Progress.NETWORK_DOWN;
            }
            return new Outcome(result, Optional.of(progress), host, obstacle.orElse(detail));
        }
    }
}

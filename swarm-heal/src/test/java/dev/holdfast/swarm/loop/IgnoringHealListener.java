package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import org.slf4j.LoggerFactory;

/** A listener for tests that need only some of the events. */
public interface IgnoringHealListener extends HealListener {
    @Override
    default void onAddressesAssessed(AddressTracking tracking) {}

    @Override
    default void onRoundCompleted(Round round) {}

    @Override
    default void onPlanChanged(Rules rule, Plan plan) {}

    @Override
    default void onActionEnded(ActionHistory.Entry entry) {}

    @Override
    default void onInternalError(RuntimeException error) {
        LoggerFactory.getLogger(IgnoringHealListener.class).error("A reconciliation step failed", error);
    }
}

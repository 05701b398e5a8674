package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;

/**
 * Receives notifications from the {@link Reconciler}, for the agent's status, history and VRRP tracking. In each
 * <em>round</em> of the reconciler, every rule produces a {@link Plan}: to act, wait, refuse or do nothing. Methods are
 * called from several threads and must not block.
 */
public interface HealListener {

    /**
     * Called in each round with how well this host can serve its VIPs. Unlike {@link #onRoundCompleted},
     * this is called even before the first poll of Docker, which is slow without a quorum.
     */
    void onAddressesAssessed(AddressTracking tracking);

    /** Called at the end of each reconciliation round. */
    void onRoundCompleted(Round round);

    /** Called when the kind or the reason of a rule's plan changes. */
    void onPlanChanged(Rules rule, Plan plan);

    /** Called when an operation has ended or was canceled. */
    void onActionEnded(ActionHistory.Entry entry);

    /** Called when one part of a round throws an exception. The rest of the round continues. */
    void onInternalError(RuntimeException error);
}

package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.plan.Plan;
import org.jspecify.annotations.Nullable;

/** The engine stops the node before it checks the address. After a wrong one, only an engine restart helps. */
final class AddressToAdvertise implements Condition {

    @Override
    public String sentence() {
        return "This host has an address to advertise that does not move.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        return situation.advertise() instanceof AdvertiseAddress.Unusable(var reason, String detail)
                ? new Plan.Refuse(reason, detail)
                : null;
    }
}

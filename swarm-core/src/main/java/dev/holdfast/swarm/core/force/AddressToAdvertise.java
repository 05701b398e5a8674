package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** The engine stops the node before it checks the address. After a wrong one, only an engine restart helps. */
final class AddressToAdvertise implements Condition {

    @Override
    public String sentence() {
        return "This host has an address to advertise that does not move.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        return of(world) instanceof AdvertiseAddress.Unusable(Reason reason, String detail)
                ? new Plan.Refuse(reason, detail)
                : null;
    }

    /** {@return null until the host's addresses are known} */
    static @Nullable AdvertiseAddress of(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        SwarmConfig config = world.settings().swarm();
        return world.answer(new Question.Addresses())
                .map(local -> AdvertiseAddress.choose(
                        config.advertiseAddress(), seen == null ? "" : seen.nodeAddress(), local, config.vips()))
                .orElse(null);
    }
}
